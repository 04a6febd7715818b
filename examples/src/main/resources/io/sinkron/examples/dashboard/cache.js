// The size of each cache, and which node has a copy of which key in what state (MESI).

const { get } = require('./api.js');
const { h, show, number, count, shortened } = require('./dom.js');
const { noteRole, mayRead } = require('./token.js');
const { refreshAll } = require('./follow.js');
const { act } = require('./actions.js');
const { closePanel } = require('./panel.js');
const { keyText, named, unnamed, openEntry, removeEntry } = require('./entries.js');
const { cacheTable, entryForm } = require('./stored.js');
const { readCopies } = require('./copies.js');

const STATES = {
  M: ['Modified', 'written here; main memory may be older'],
  E: ['Exclusive', 'the only copy; equal to main memory'],
  S: ['Shared', 'other nodes may have it too'],
  I: ['Invalid', 'no copy of a value'],
};
const MAX_PINNED = 8;
let box;
let finder;
let after = '';
let pinned = [];
let before = new Map();
let lastStats = null;

function cell(key, node, state) {
  const id = `${key} ${node}`;
  const isNew = before.has(id) && before.get(id) !== state;
  before.set(id, state);
  const [name, meaning] = STATES[state] ?? ['Unknown', 'this node has no HTTP API, has not answered, or runs an older release'];
  return h('td', { class: 'mesi' }, h('span', { class: `state ${state}${isNew ? ' flash' : ''}`, title: `${name}: ${meaning}` }, state));
}

function rates(stats) {
  const now = { at: performance.now(), ...stats };
  const was = lastStats;
  lastStats = now;
  const rate = name => was ? Math.round((now[name] - was[name]) / (now.at - was.at) * 1_000) : 0;
  const reads = stats.hits + stats.misses;
  const tile = (title, value, small) => h('div', { class: 'tile' }, h('span', { class: 'faint' }, title), h('b', {}, value), h('span', { class: 'faint' }, small));
  return [
    tile('Hit rate', reads ? `${(100 * stats.hits / reads).toFixed(1)} %` : 'no reads', `${count(rate('hits'), 'hit')} a second`),
    tile('Misses', number(stats.misses), `${number(rate('misses'))} a second`),
    tile('Invalidations', number(stats.invalidations), `${number(rate('invalidations'))} a second`),
    tile('Write-backs', number(stats.write_backs), `${number(rate('write_backs'))} a second`),
    tile('Evictions', number(stats.evictions), `${number(rate('evictions'))} a second`),
  ];
}

function headline(caches) {
  const entries = caches.reduce((sum, cache) => sum + cache.entries, 0);
  return [h('h1', {}, caches.length ? `${count(entries, 'entry', 'entries')} in ${count(caches.length, 'cache')}` : 'No caches are listed'),
    h('p', { class: 'faint' }, 'Sizes are for the whole cluster, as last measured.', !mayRead() && ' Keys and values need a token with the role read.')];
}

/** A node counts only its own reads, so the hits of an application's clients are missing here. */
function scope(status, own) {
  return [h('h2', {}, `Reads and writes at ${status.node}`),
    h('p', { class: 'faint' }, `These numbers leave out the hits of all ${status.client ? 'other ' : ''}clients and of the ${status.client ? '' : 'other '}members; each has its own in its metrics. `,
      `${status.node} has ${count(own.size, 'copy', 'copies')}, and room for ${number(own.capacity)}.`)];
}

function turnTo(cursor) {
  after = cursor;
  refreshAll();
}

async function refresh() {
  const status = await get('cluster');
  noteRole(status);
  show(box.querySelector('.stored'), cacheTable(status.state.caches ?? [], finder));
  show(box.querySelector('.headline'), headline(status.state.caches ?? []));
  if (!mayRead()) return;
  const { nodes, rows, next, own } = await readCopies(status, after, pinned);
  show(box.querySelector('.tiles'), rates(own.stats));
  show(box.querySelector('.scope'), scope(status, own));
  show(box.querySelector('.grid thead'), h('tr', {}, h('th', {}, 'Key'), nodes.map(node => h('th', { class: 'mesi' }, node.id))));
  show(box.querySelector('.grid tbody'), rows.map(row => h('tr', { 'data-key': row.id },
    h('td', { class: 'text' }, row.cache && h('span', { class: 'faint' }, `${shortened(row.cache, 32)} › `),
      h('button', { class: 'link', title: keyText(row), onclick: () => row.cache ? openEntry(named(row.cache, row)) : choose(row.key) }, shortened(keyText(row), 48))),
    nodes.map(node => cell(row.id, node.id, row.states[node.id])))));
  Object.assign(box.querySelector('.next'), { disabled: !next, onclick: () => turnTo(next) });
  box.querySelector('.first').disabled = !after;
  show(box.querySelector('select'), nodes.filter(node => node.isOpen).map(node => h('option', { 'data-key': node.id, value: node.id, selected: node.isSelf }, node.id)));
  show(box.querySelector('.empty'), !rows.length && (after || next ? 'No copies on this page.' : 'No server that was asked has a copy of an entry.'));
}

function choose(key) {
  box.querySelector('[name=key]').value = key;
  box.querySelector('[name=value]').focus();
}

function form() {
  const key = h('input', { name: 'key', placeholder: 'Key', 'aria-label': 'Key in the unnamed cache', required: true, maxlength: 512 });
  const value = h('input', { name: 'value', 'data-needs': 'write', placeholder: 'Value', 'aria-label': 'Value' });
  const at = h('select', { 'aria-label': 'Node that reads or writes' });
  /** Returns a handler that gives an action the entry which the form names. */
  const withEntry = action => event => {
    event.preventDefault();
    if (!key.reportValidity()) return;
    pinned = [...new Set([key.value, ...pinned])].slice(0, MAX_PINNED);
    action(unnamed(key.value, at.value), at.value);
  };
  const read = withEntry((subject, node) => act('get', async () => {
    const entry = await subject.read().finally(() => openEntry(subject));
    return `${node} read version ${entry.version}, ${entry.hit ? 'from its own copy' : 'from another node or the store'}`;
  }));
  const put = withEntry((subject, node) => act('put', async () => {
    closePanel(); // An open entry is read again and again, which would hide what the put does to the copies.
    return `${node} wrote version ${(await subject.put(value.value)).version}`;
  }));
  value.onkeydown = event => {
    if (event.key === 'Enter' && !event.repeat && !event.isComposing) put(event);
  };
  return h('form', { class: 'inline', onsubmit: read },
    key, value, h('label', {}, 'at ', at),
    h('button', { type: 'submit' }, 'Get'),
    h('button', { type: 'button', 'data-needs': 'write', onclick: put }, 'Put'),
    h('button', { type: 'button', class: 'danger', 'data-needs': 'write', onclick: withEntry(subject => removeEntry(subject)) }, 'Remove'));
}

module.exports = {
  name: 'cache',
  title: 'Caches',
  open(main) {
    before = new Map();
    lastStats = null;
    finder = entryForm();
    box = h('div', { class: 'page' },
      h('section', { class: 'headline' }),
      h('section', { class: 'parts' }, h('div', { class: 'stored' }), finder),
      h('section', { class: 'parts', 'data-needs': 'read' }, h('div', { class: 'scope' }), h('div', { class: 'tiles' })),
      h('section', { class: 'parts', 'data-needs': 'read' },
        h('div', {}, h('h2', {}, 'Copies at the servers'), h('p', { class: 'faint' }, "The copies at an application's clients are not listed.")),
        h('div', {},
          h('div', { class: 'scroll' }, h('table', { class: 'grid' }, h('thead'), h('tbody'))),
          h('p', { class: 'empty faint' }),
          h('div', { class: 'buttons pager' }, h('button', { class: 'small first', onclick: () => turnTo('') }, 'First'), h('button', { class: 'small next' }, 'Next'))),
        h('dl', { class: 'legend' }, Object.entries(STATES).map(([letter, [name, meaning]]) => h('div', {}, h('span', { class: `state ${letter}` }, letter), ` ${name}: ${meaning}`)))),
      h('section', { class: 'parts', 'data-needs': 'read' },
        h('div', {}, h('h2', {}, 'The unnamed cache'), h('p', { class: 'faint' }, 'HTTP callers use this cache. These buttons do not affect named caches.')),
        form()));
    main.append(box);
  },
  refresh,
};
