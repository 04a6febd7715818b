// The names under which the owners of locks are shown: the same in the graph, the cards, the table and the panels.

const { ownerId } = require('./layout.js');

/** The owners that the library names itself. Their requests' labels say more. */
const UNNAMED = /^((thread|request|candidate)-\d+(-run-\d+)?|call-[0-9a-f]{8,}-[0-9a-f-]+)$/;

let sessions = new Map();
/** The labels of the requests of the holders and waiters that are shown, by their owners. */
let labels = new Map();
/** What tells an owner from others of the same name. */
let suffixes = new Map();

function plainName(owner) {
  const session = sessions.get(owner.session);
  const ofRequest = owner.label || labels.get(ownerId(owner));
  if (ofRequest && (UNNAMED.test(owner.owner) || (owner.owner === 'default' && !session?.label))) return ofRequest;
  if (owner.owner !== 'default') return owner.owner;
  return session?.label || `session ${owner.session.slice(0, 8)}`;
}

/**
 * Learns the names from the answers of one refresh.
 *
 * @param owners the holders and waiters that are shown
 * @param groups lists of owners that are shown together, and so need different names
 */
function learnNames(knownSessions, owners, groups) {
  sessions = new Map(knownSessions.map(session => [session.session, session]));
  labels = new Map(owners.map(owner => [ownerId(owner), owner.label]));
  suffixes = new Map();
  for (const group of groups) {
    const byName = new Map();
    for (const owner of group) byName.set(plainName(owner), (byName.get(plainName(owner)) ?? new Map()).set(ownerId(owner), owner));
    for (const namesakes of [...byName.values()].filter(each => each.size > 1)) {
      const isOwnerEnough = new Set([...namesakes.values()].map(each => each.owner)).size === namesakes.size;
      namesakes.forEach(({ session, owner }, id) => suffixes.set(id, isOwnerEnough ? owner : `${UNNAMED.test(owner) ? `${owner}, ` : ''}…${session.slice(-6)}`));
    }
  }
}

const label = owner => suffixes.has(ownerId(owner)) ? `${plainName(owner)} (${suffixes.get(ownerId(owner))})` : plainName(owner);

const nodeOf = owner => sessions.get(owner.session)?.node;

module.exports = { learnNames, label, nodeOf };
