// Breaks nodes of the demo, so that one sees what the cluster does about it.

const { get, post, segment } = require('./api.js');
const { h, show } = require('./dom.js');
const { act } = require('./actions.js');

const ACTIONS = {
  running: [['kill', 'Kill', 'as a power failure would'], ['isolate', 'Cut off', 'no message gets in or out'], ['pause', 'Pause', 'messages and disk stand still, as in a long garbage collection']],
  killed: [['restart', 'Start again', 'with its existing data']],
  isolated: [['heal', 'Reconnect', 'messages pass']],
  paused: [['heal', 'Resume', 'from where it was paused']],
};
const TEXT = { running: 'runs', killed: 'is dead', isolated: 'is cut off', paused: 'is paused' };
let box;

/** The page comes from one of the nodes: when that one goes, the page moves to another. */
const run = (node, action, title) => act(`fault ${node.id}`, async () => {
  const answer = await post(`demo/faults/${segment(node.id)}/${action}`);
  if (answer.next && action === 'kill') {
    // All nodes are on one machine, and only the browser knows the name by which it reaches that machine.
    const next = new URL('#faults', answer.next);
    next.hostname = location.hostname;
    setTimeout(() => location.replace(next), 400);
  }
  return `${node.id}: ${title.toLowerCase()}`;
});

async function refresh() {
  const { nodes } = await get('demo/faults');
  show(box.querySelector('.cards'), nodes.map(node => h('article', { class: `card fault ${node.state}` },
    h('div', { class: 'bar' }, h('h2', {}, node.id), h('span', {}, h('span', { class: node.state === 'running' ? 'dot good' : 'dot bad' }), ` ${TEXT[node.state]}`)),
    node.serves_page && h('p', { class: 'faint' }, 'This page comes from here. When it is killed, the page moves to another node.'),
    ACTIONS[node.state].map(([action, title, meaning]) => h('div', { class: 'action', 'data-key': action }, h('button', {
      class: action === 'kill' ? 'danger' : '', onclick: () => run(node, action, title),
    }, title), h('span', { class: 'faint' }, meaning))))));
}

module.exports = {
  name: 'faults',
  title: 'Break it',
  open(main) {
    box = h('div', { class: 'page' },
      h('section', { class: 'headline' }, h('h1', {}, 'Break it'),
        h('p', {}, 'Each node has its own log on disk and talks to the others over TCP. Break one and watch the other pages: locks stay held, no acknowledged message is lost, and another node leads within a second or two.')),
      h('div', { class: 'cards' }));
    main.append(box);
  },
  refresh,
};
