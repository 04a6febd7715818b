// Places owners and locks of the wait-for graph in columns. Pure: no DOM.

/** Waiters drawn for one lock; the others are one node together. */
const MAX_WAITERS = 6;
/** Locks drawn; the summary counts all. */
const MAX_LOCKS = 60;

const ownerId = owner => `${owner.session}/${owner.owner}`;

/**
 * Builds the graph: an edge from each waiting owner to the lock, one from the lock to each owner that holds it.
 *
 * @param locks as GET /locks/{name} answers, those with waiters
 * @returns {{nodes: Map, edges: Array}} nodes {id, kind: 'owner' | 'lock' | 'more', …}, edges {from, to, kind: 'waits' | 'holds', mode, isCycle}
 */
function graph(locks) {
  const nodes = new Map();
  const edges = [];
  const owner = view => {
    const id = ownerId(view);
    if (!nodes.has(id)) nodes.set(id, { id, kind: 'owner', owner: view.owner, session: view.session, waits: [], holds: [] });
    return nodes.get(id);
  };
  for (const lock of locks) {
    const id = `lock ${lock.lock}`;
    nodes.set(id, { id, kind: 'lock', lock: lock.lock, waiters: lock.waiters.length, mode: lock.holders[0]?.mode ?? null });
    for (const holder of lock.holders) {
      owner(holder).holds.push({ lock: lock.lock, ...holder });
      edges.push({ from: id, to: ownerId(holder), kind: 'holds', mode: holder.mode });
    }
  }
  for (const lock of locks) {
    const id = `lock ${lock.lock}`;
    let shown = 0;
    for (const waiter of lock.waiters) {
      // An owner that is in the picture anyway is always joined to what it waits for.
      if (shown >= MAX_WAITERS && !nodes.has(ownerId(waiter))) continue;
      owner(waiter).waits.push({ lock: lock.lock, ...waiter });
      edges.push({ from: ownerId(waiter), to: id, kind: 'waits', mode: waiter.mode, position: waiter.position });
      shown++;
    }
    if (shown < lock.waiters.length) {
      const more = `more ${lock.lock}`;
      nodes.set(more, { id: more, kind: 'more', lock: lock.lock, count: lock.waiters.length - shown });
      edges.push({ from: more, to: id, kind: 'waits', mode: 'exclusive', position: Infinity });
    }
  }
  return { nodes, edges };
}

/** Marks edges that close a cycle, and gives each node its column: 0 for those who wait for nothing, at the right. */
function layers({ nodes, edges }) {
  const next = new Map([...nodes.keys()].map(id => [id, []]));
  edges.forEach(edge => next.get(edge.from).push(edge));
  const layer = new Map();
  const open = new Set();
  for (const start of nodes.keys()) {
    const stack = [[start, 0]];
    if (!layer.has(start)) open.add(start);
    while (stack.length) {
      const top = stack[stack.length - 1];
      const [id, index] = top;
      if (layer.has(id)) {
        stack.pop();
        continue;
      }
      const edge = next.get(id)[index];
      if (!edge) {
        layer.set(id, 1 + Math.max(-1, ...next.get(id).filter(out => !out.isCycle).map(out => layer.get(out.to))));
        open.delete(id);
        stack.pop();
        continue;
      }
      top[1]++;
      edge.isCycle = open.has(edge.to);
      if (!edge.isCycle && !layer.has(edge.to)) {
        open.add(edge.to);
        stack.push([edge.to, 0]);
      }
    }
  }
  return layer;
}

/**
 * Gives each node x, y (its middle) and width.
 *
 * @param space the width that there is; columns become narrower to fit, but stay readable
 * @returns {{nodes, edges, width, height}}
 */
function place(locks, { space = 1_200, height: row = 44 } = {}) {
  const { nodes, edges } = graph(locks);
  const layer = layers({ nodes, edges });
  const columns = [];
  for (const node of nodes.values()) {
    node.layer = layer.get(node.id);
    (columns[node.layer] ??= []).push(node);
  }
  // Order each column by the mean place of what it points at, so that lines cross seldom.
  const at = new Map();
  for (const nodesOfColumn of columns) {
    if (!nodesOfColumn) continue;
    const rank = node => {
      const targets = edges.filter(edge => edge.from === node.id && at.has(edge.to));
      const position = Math.min(99, ...targets.map(edge => edge.position ?? 0));
      return targets.length ? targets.reduce((sum, edge) => sum + at.get(edge.to), 0) / targets.length + position / 1_000 : Infinity;
    };
    const ranks = new Map(nodesOfColumn.map(node => [node, rank(node)]));
    nodesOfColumn.sort((a, b) => ranks.get(a) - ranks.get(b) || a.id.localeCompare(b.id));
    nodesOfColumn.forEach((node, index) => at.set(node.id, index - (nodesOfColumn.length - 1) / 2));
  }
  const used = columns.filter(Boolean);
  const most = Math.max(1, ...used.map(nodesOfColumn => nodesOfColumn.length));
  const column = Math.max(156, Math.min(240, space / used.length));
  used.forEach((nodesOfColumn, index) => nodesOfColumn.forEach((node, place) => {
    node.x = (used.length - 1 - index + 0.5) * column;
    node.y = ((most - nodesOfColumn.length) / 2 + place + 0.5) * row;
  }));
  return { nodes, edges, column, width: used.length * column, height: most * row };
}

/** Returns cycles of owners that wait for each other and share no owner, each as its edges. */
function cycles(edges) {
  const next = new Map();
  for (const edge of edges) {
    if (!next.has(ownerId(edge.from))) next.set(ownerId(edge.from), []);
    next.get(ownerId(edge.from)).push(edge);
  }
  const found = [];
  for (const start of next.keys()) {
    // Each edge is followed once. The path has the edges from the start to the present owner.
    const path = [];
    const places = new Map();
    for (let id = start; ;) {
      if (places.has(id)) {
        const cycle = path.splice(places.get(id));
        found.push(cycle);
        for (const { from } of cycle) {
          next.delete(ownerId(from));
          places.delete(ownerId(from));
        }
      }
      const edge = next.get(id)?.pop();
      if (edge) {
        places.set(id, path.push(edge) - 1);
        id = ownerId(edge.to);
      } else if (path.length) {
        id = ownerId(path.pop().from);
        places.delete(id);
      } else {
        break;
      }
    }
  }
  return found;
}

/** For each owner that waits for nothing: how many owners wait for it, directly or through others. The greatest first. */
function blockers(edges) {
  const waitsFor = new Map();
  const waiting = new Set();
  for (const { from, to } of edges) {
    const id = ownerId(from);
    waiting.add(id);
    if (!waitsFor.has(ownerId(to))) waitsFor.set(ownerId(to), []);
    waitsFor.get(ownerId(to)).push(id);
  }
  const result = [];
  const owners = new Map(edges.flatMap(({ from, to }) => [[ownerId(from), from], [ownerId(to), to]]));
  for (const [id, owner] of owners) {
    if (waiting.has(id)) continue;
    const seen = new Set([id]);
    const queue = [id];
    while (queue.length) {
      for (const waiter of waitsFor.get(queue.pop()) ?? []) {
        if (!seen.has(waiter)) {
          seen.add(waiter);
          queue.push(waiter);
        }
      }
    }
    result.push({ owner, blocked: seen.size - 1 });
  }
  return result.sort((a, b) => b.blocked - a.blocked);
}

module.exports = { MAX_WAITERS, MAX_LOCKS, ownerId, graph, place, cycles, blockers };
