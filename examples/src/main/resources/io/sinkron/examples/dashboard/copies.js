// Finds out which node has a copy of which key, in what state (MESI). The state ? stands for a node that could not be asked.

const { get, segment } = require('./api.js');

const ROWS = 24;
/** Lines that each node lists. Some only record that their key has no value, and get no row. */
const LINES = 100;
/** How long the table waits for another node. */
const PATIENCE_MILLIS = 3_000;

/** Returns the nodes of the table. A member that is embedded in an application has no HTTP API, so it is not open. */
function nodesOf(status) {
  const all = status.client ? [...status.members, { id: status.node, live: true }] : status.members;
  return all.map(({ id, live, http }) => ({ id, live, isSelf: id === status.node, isOpen: id === status.node || live && Boolean(http) }));
}

/** Joins the nodes' lists, as far as all of them reach. Returns the rows, and the cursor of the next page. */
function join(nodes, answers) {
  // The lines of a 1.1.0 server have no cursors.
  const lists = answers.map(answer => answer?.lines.every(line => line.cursor) ? answer : null);
  const [end] = lists.filter(list => list?.next).map(list => list.lines.at(-1).cursor).sort();
  const unlisted = Object.fromEntries(nodes.map((node, index) => [node.id, lists[index] || !node.live ? 'I' : '?']));
  const rows = new Map();
  lists.forEach((list, index) => list?.lines.forEach(line => {
    // A cache's own line without a key keeps its generation: nobody has put it there.
    if (line.absent || line.cache && !line.key || end && line.cursor > end) return;
    if (!rows.has(line.cursor)) rows.set(line.cursor, { ...line, id: line.cursor.replaceAll('\0', ''), states: { ...unlisted } });
    rows.get(line.cursor).states[nodes[index].id] = line.state;
  }));
  const cursors = [...rows.keys()].sort();
  return { rows: cursors.slice(0, ROWS).map(cursor => rows.get(cursor)), next: cursors.length > ROWS ? cursors[ROWS - 1] : end };
}

/** Returns the row of a key of the unnamed cache, with the states of all nodes. Only a node with a copy knows whether that has a value. */
async function rowOf(key, nodes) {
  const path = `cache-states/${segment(key)}`;
  const answer = await get(path).catch(() => ({ states: {} }));
  const holder = nodes.find(node => node.isOpen && (answer.states[node.id] ?? 'I') !== 'I');
  const { states, absent } = !holder || holder.isSelf ? answer : await get(`${path}?at=${segment(holder.id)}`, PATIENCE_MILLIS).catch(() => answer);
  return { id: `/${key}`, key, states: Object.fromEntries(nodes.map(({ id }) => [id, absent ? 'I' : states[id] ?? '?'])) };
}

/**
 * Reads a page of the table. Resolves to its nodes and rows, the next page's cursor, and the asked node's own answer.
 *
 * @param pinned keys of the unnamed cache that come first on the first page, also where no node has a copy
 */
async function readCopies(status, after, pinned) {
  const nodes = nodesOf(status);
  const path = `cache?limit=${LINES}&after=${segment(after)}`;
  const [answers, first] = await Promise.all([
    Promise.all(nodes.map(node => node.isSelf ? get(path) : node.isOpen ? get(`${path}&at=${segment(node.id)}`, PATIENCE_MILLIS).catch(() => null) : null)),
    Promise.all(after ? [] : pinned.map(key => rowOf(key, nodes)))]);
  const { rows, next } = join(nodes, answers);
  return { nodes, rows: [...first, ...rows.filter(row => row.cache || !pinned.includes(row.key))], next, own: answers[nodes.findIndex(node => node.isSelf)] };
}

module.exports = { readCopies };
