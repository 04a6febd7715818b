// The panel at the side, which follows its subject for as long as it is open.

const { h, show } = require('./dom.js');
const { follow } = require('./follow.js');

const panel = h('aside', { id: 'details', hidden: true, tabindex: -1, 'aria-label': 'Details' });
let loop = null;
let opener = null;

function closePanel() {
  loop?.end();
  if (panel.contains(document.activeElement)) opener.focus({ preventScroll: true });
  panel.hidden = true;
  panel.replaceChildren();
}

/**
 * Opens the panel. Returns a function that loads it again at once.
 *
 * @param load reads the subject and resolves to the panel's content; called about once a second
 */
function openPanel(title, load) {
  closePanel();
  opener = document.activeElement;
  const warning = h('p', { class: 'outdated', role: 'alert' });
  const body = h('div', { class: 'loading' }, 'Loading…');
  panel.append(h('div', { class: 'bar' }, h('h2', {}, title), h('button', { class: 'quiet', 'aria-label': 'Close', onclick: closePanel }, '✕')), warning, body);
  panel.hidden = false;
  panel.focus();
  loop = follow(load, (problem, content) => {
    const isFirst = body.className === 'loading';
    show(warning, problem && [h('b', {}, 'This panel is not up to date. '), problem.message]);
    body.className = problem ? 'stale' : '';
    if (!problem || isFirst || problem.status === 403) show(body, content);
    if (isFirst) body.querySelector('[autofocus]')?.focus();
  });
  return loop.refresh;
}

module.exports = { panel, openPanel, closePanel };
