// A deadlock as a card: its ring, its sentence, and its text for a ticket.

const { h, s, count, dateTime, copy, fitted, shortened } = require('./dom.js');
const { label } = require('./owners.js');

/** Owners in a ring; a longer cycle has one stop for the rest. The sentence names all. */
const MAX_OWNERS = 12;
const WIDTH = 340;
const ROW = 42;
const BOX = { width: 164, height: 24 };

/**
 * Draws owners and locks in turns, clockwise from the top. The ring grows downwards, so its text has one size for any number of owners.
 */
function ring(cycle, isRefused) {
  const shown = cycle.length > MAX_OWNERS ? cycle.slice(0, MAX_OWNERS - 1) : cycle;
  const stops = shown.flatMap(step => [{ kind: 'owner', text: step.name }, { kind: 'lock', text: step.waits_for }]);
  if (shown !== cycle) stops.push({ kind: 'more', text: count(cycle.length - shown.length, 'more owner') }, { kind: 'lock', text: cycle.at(-1).waits_for });
  const bottom = stops.length / 2;
  const side = (WIDTH - BOX.width) / 2 - 2;
  stops.forEach((stop, index) => {
    stop.x = index % bottom === 0 ? 0 : index < bottom ? side : -side;
    stop.y = Math.min(index, stops.length - index) * ROW;
    stop.label = fitted(stop.text, BOX.width - (stop.kind === 'lock' ? 32 : 20));
  });
  const edge = (from, index) => {
    const to = stops[(index + 1) % stops.length];
    const down = Math.sign(to.y - from.y);
    // The arrows at the top and at the bottom lean towards the middle.
    const [x1, x2] = from.x === to.x ? [from.x, to.x] : [from.x || to.x * 0.6, to.x || from.x * 0.6];
    return s('path', { class: isRefused && !index ? 'edge refused' : 'edge', 'marker-end': 'url(#ring-arrow)', d: `M${x1} ${from.y + down * BOX.height / 2}L${x2} ${to.y - down * (BOX.height / 2 + 2)}` });
  };
  const box = (stop, index) => s('g', { class: `${stop.kind}${isRefused && !index ? ' victim' : ''}`, transform: `translate(${stop.x} ${stop.y})` },
    s('title', {}, stop.text),
    s('rect', { x: -BOX.width / 2, y: -BOX.height / 2, ...BOX, rx: stop.kind === 'lock' ? 5 : BOX.height / 2 }),
    stop.kind === 'lock' && s('path', { class: 'icon', d: 'M-4 -1h8v6h-8zM-2.4 -1v-2a2.4 2.4 0 0 1 4.8 0v2', transform: `translate(${12 - BOX.width / 2} 0)` }),
    s('text', { x: stop.kind === 'lock' ? 8 : 0, y: 4, 'text-anchor': 'middle' }, stop.label));
  return s('svg', { viewBox: `${-WIDTH / 2} ${-BOX.height} ${WIDTH} ${bottom * ROW + 2 * BOX.height}`, class: 'ring', role: 'img', 'aria-label': `A cycle of ${count(cycle.length, 'owner')}` },
    s('defs', {}, s('marker', { id: 'ring-arrow', viewBox: '0 0 8 8', refX: 6, refY: 4, markerWidth: 5, markerHeight: 5, orient: 'auto' }, s('path', { d: 'M0 0.6 7.4 4 0 7.4z' }))),
    stops.map(edge), stops.map(box));
}

/** Two owners in a row that want one lock stand in its queue: the second need not hold it. */
const relation = (step, next) => step.waits_for === next.waits_for ? 'behind' : 'held by';

const withNext = (cycle, make) => cycle.map((step, index) => make(step, cycle[(index + 1) % cycle.length], index));

function sentence(cycle, isRefused) {
  return h('ol', { class: 'sentence', tabindex: cycle.length > MAX_OWNERS && 0 }, withNext(cycle, (step, next, index) => h('li', {},
    h('b', {}, step.name), isRefused ? index ? ' waited for ' : ' asked for ' : ' waits for ', h('code', {}, step.waits_for),
    `, ${relation(step, next)} `, h('b', {}, next.name), index === cycle.length - 1 ? '.' : ';')));
}

function ticket(at, cycle) {
  const mode = name => name ? ` (${name})` : '';
  const lines = withNext(cycle, (step, next, index) =>
    `  ${index + 1}. ${step.name} (session ${step.session}) asks for ${step.waits_for}${mode(step.mode)},\n     ${relation(step, next)} ${next.name}${mode(step.held_mode)}`);
  const opening = at === undefined
    ? [`These owners wait for each other at ${new Date().toISOString()}.`]
    : [`Sinkron refused a deadlock at ${new Date(at).toISOString()}.`, `Refused: ${cycle[0].name}, asking for ${cycle[0].waits_for}.`];
  return [...opening, '', ...lines, '', 'To avoid it, take the locks in the same order everywhere, or all at once (lockAll).'].join('\n');
}

/**
 * Returns the card of a deadlock.
 *
 * @param deadlock as GET /locks-graph lists it; without at_ms if its owners still wait
 */
function deadlockCard({ at_ms: at, cycle: steps }) {
  const cycle = steps.map(step => ({ ...step, name: label(step) }));
  const isRefused = at !== undefined;
  return h('article', { class: 'card deadlock' },
    h('p', {}, isRefused
      ? [h('b', { class: 'refused' }, shortened(cycle[0].name, 48)), ' was refused ', h('code', {}, shortened(cycle[0].waits_for, 48)), ` on ${dateTime(at)}: a cycle of ${count(cycle.length, 'owner')}.`]
      : [h('b', { class: 'refused' }, count(cycle.length, 'owner')), ' wait for each other until one gives up or loses its lock.']),
    ring(cycle, isRefused),
    h('div', {}, sentence(cycle, isRefused), h('button', { class: 'small', onclick: event => copy(ticket(at, cycle), event.currentTarget) }, 'Copy as text')));
}

/** Returns the card of the first deadlock, and those of the others folded away under a word such as "earlier". */
const deadlockCards = ([first, ...others], word) => first && [deadlockCard(first),
  others.length > 0 && h('details', {}, h('summary', {}, count(others.length, `${word} deadlock`)), h('div', { class: 'cards' }, others.map(deadlockCard)))];

module.exports = { deadlockCards };
