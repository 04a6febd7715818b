// The size of each cache, and which node has a copy of which key in what state (MESI).

const { get, post, remove, segment, noteRole, mayRead } = require('./api.js');
const { h, show, number, count, shortened } = require('./dom.js');
const { cacheTable, entryForm, keyText, openEntry } = require('./entries.js');

const STATES = {
  M: ['Modified', 'written here; main memory may be older'],
  E: ['Exclusive', 'the only copy; equal to main memory'],
  S: ['Shared', 'other nodes may have it too'],
  I: ['Invalid', 'no copy'],
};
const ROWS = 24;
let box;
let frame;
let finder;
let after = '';
let pinned = new Set();
let before = new Map();
let isAsking = false;
let lastStats = null;

function cell(key, node, state) {
  const id = `${key} ${node}`;
  const isNew = before.has(id) && before.get(id) !== state;
  before.set(id, state);
  const [name, meaning] = STATES[state] ?? ['Unknown', 'this member has no HTTP API'];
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

/** Joins the lines of all nodes: one row a key, with each node's state. */
function rows(nodes, answers, asked) {
  const all = new Map(asked.map(row => [`/${row.key}`, { id: `/${row.key}`, key: row.key, states: row.states }]));
  answers.forEach((answer, index) => answer?.lines.forEach(line => {
    // A cache's own line without a key keeps its generation: nobody has put it there.
    if (line.cache && !line.key) return;
    const id = `${line.cache ?? ''}/${keyText(line)}`;
    if (!all.has(id)) all.set(id, { id, cache: line.cache, key: line.key, key_base64: line.key_base64, states: {} });
    all.get(id).states[nodes[index]] = line.state;
  }));
  return [...all.values()];
}

async function refresh() {
  if (isAsking) return;
  isAsking = true;
  try {
    const status = await get('cluster');
    noteRole(status);
    show(box.querySelector('.stored'), cacheTable(frame, status.state.caches ?? [], finder));
    show(box.querySelector('.headline'), headline(status.state.caches ?? []));
    if (!mayRead()) return;
    const all = status.client ? [...status.members, { id: status.node, live: true }] : status.members;
    const nodes = all.map(node => node.id);
    // A member that is embedded in an application has no HTTP API. Its states are known only for keys that the user names.
    const closed = new Set(all.filter(node => node.live && !node.http && node.id !== status.node).map(node => node.id));
    const path = id => `cache?limit=${ROWS}&after=${segment(after)}${id === status.node ? '' : `&at=${segment(id)}`}`;
    const answers = await Promise.all(all.map(node => node.live && !closed.has(node.id) ? get(path(node.id)).catch(() => null) : null));
    // Keys that the user has named are shown first, also where no node has a copy.
    const asked = await Promise.all([...pinned].map(key => get(`cache-states/${segment(key)}`).catch(() => null)));
    const own = answers[nodes.indexOf(status.node)];
    show(box.querySelector('.tiles'), rates(own.stats));
    show(box.querySelector('.scope'), scope(status, own));
    const shown = rows(nodes, answers, asked.filter(Boolean));
    show(box.querySelector('.grid thead'), h('tr', {}, h('th', {}, 'Key'), nodes.map(node => h('th', { class: 'mesi' }, node))));
    show(box.querySelector('.grid tbody'), shown.map(row => h('tr', { 'data-key': row.id },
      h('td', { class: 'text' }, row.cache ? [h('span', { class: 'faint' }, `${shortened(row.cache, 32)} › `), h('button', { class: 'link', title: keyText(row), onclick: () => openEntry(frame, row.cache, row) }, shortened(keyText(row), 48))]
        : h('button', { class: 'link', title: row.key, onclick: () => choose(row.key) }, shortened(row.key, 48))),
      nodes.map(node => cell(row.id, node, row.states[node] ?? (closed.has(node) ? '?' : 'I'))))));
    const next = answers.map(answer => answer?.next).filter(Boolean).sort()[0];
    box.querySelector('.next').disabled = !next;
    box.querySelector('.next').onclick = () => { after = next; refresh(); };
    box.querySelector('.first').disabled = !after;
    const select = box.querySelector('select');
    const open = nodes.filter(node => !closed.has(node));
    if (select.options.length !== open.length) show(select, open.map(node => h('option', { value: node, selected: node === status.node }, node)));
    box.querySelector('.empty').hidden = shown.length > 0;
  } finally {
    isAsking = false;
  }
}

function choose(key) {
  box.querySelector('[name=key]').value = key;
  box.querySelector('[name=value]').focus();
}

function form() {
  const key = h('input', { name: 'key', placeholder: 'Key', 'aria-label': 'Key in the unnamed cache', required: true, maxlength: 512 });
  const value = h('input', { name: 'value', 'data-needs': 'write', placeholder: 'Value', 'aria-label': 'Value' });
  const at = h('select', { 'aria-label': 'Node that reads or writes' });
  const path = () => `cache/${segment(key.value)}?at=${segment(at.value)}`;
  const run = (action, done) => {
    if (!key.reportValidity()) return;
    pinned = new Set([key.value, ...pinned].slice(0, 8));
    frame.act(action, done);
  };
  return h('form', { class: 'inline', onsubmit: event => { event.preventDefault(); run(() => get(path()), answer => `${at.value} read ${answer.value ?? '(bytes)'}, ${answer.hit ? 'from its own copy' : 'from another node or the store'}`); } },
    key, value, h('label', {}, 'at ', at),
    h('button', { type: 'submit' }, 'Get'),
    h('button', { type: 'button', 'data-needs': 'write', onclick: () => run(() => post(path(), { value: value.value }), answer => `${at.value} wrote version ${answer.version}`) }, 'Put'),
    h('button', { type: 'button', class: 'danger', 'data-needs': 'write', onclick: () => run(() => remove(path()), answer => answer.deleted ? 'Removed from the unnamed cache' : 'The unnamed cache has no such key') }, 'Remove'));
}

module.exports = {
  name: 'cache',
  title: 'Caches',
  open(main, theFrame) {
    frame = theFrame;
    before = new Map();
    lastStats = null;
    finder = entryForm(frame);
    box = h('div', { class: 'page' },
      h('section', { class: 'headline' }),
      h('section', { class: 'parts' }, h('div', { class: 'stored' }), finder),
      h('section', { class: 'parts', 'data-needs': 'read' }, h('div', { class: 'scope' }), h('div', { class: 'tiles' })),
      h('section', { class: 'parts', 'data-needs': 'read' },
        h('div', {}, h('h2', {}, 'Copies at the servers'), h('p', { class: 'faint' }, "The copies at an application's clients are not listed.")),
        h('div', {},
          h('div', { class: 'scroll' }, h('table', { class: 'grid' }, h('thead'), h('tbody'))),
          h('p', { class: 'empty faint', hidden: true }, 'No server has a copy of an entry.'),
          h('div', { class: 'buttons' }, h('button', { class: 'small first', onclick: () => { after = ''; refresh(); } }, 'First'), h('button', { class: 'small next' }, 'Next'))),
        h('dl', { class: 'legend' }, Object.entries(STATES).map(([letter, [name, meaning]]) => h('div', {}, h('span', { class: `state ${letter}` }, letter), ` ${name}: ${meaning}`)))),
      h('section', { class: 'parts', 'data-needs': 'read' },
        h('div', {}, h('h2', {}, 'The unnamed cache'), h('p', { class: 'faint' }, 'HTTP callers use this cache. These buttons do not affect named caches.')),
        form()));
    main.append(box);
  },
  refresh,
};
