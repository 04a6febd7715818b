// Questions to the user.

const { h } = require('./dom.js');

/** Shows a question, and resolves to its answer, or to null after Escape. Each question has a dialog of its own, so it inherits no input from an earlier one. */
function ask(content) {
  return new Promise(resolve => {
    const dialog = h('dialog', { onclose: () => answer(null) }, content(answer));
    function answer(value) {
      dialog.close();
      dialog.remove();
      resolve(value);
    }
    document.body.append(dialog);
    dialog.showModal();
  });
}

/** Asks before something is changed; resolves to whether the user agrees. */
const confirm = (title, text, action) => ask(answer => [h('h2', {}, title), h('p', {}, text), h('div', { class: 'buttons' },
  h('button', { onclick: () => answer(false) }, 'Go back'), h('button', { class: 'danger', onclick: () => answer(true) }, action))]).then(Boolean);

module.exports = { ask, confirm };
