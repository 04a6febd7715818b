/**
 * The safety invariants, checked from outside during a simulation.
 * {@link io.sinkron.transport.inmemory.sim.invariant.RaftInvariants} derives a copy of each node's log, in memory and on disk,
 * from the node's writes, and compares it with all others and with every sent message;
 * {@link io.sinkron.transport.inmemory.sim.invariant.CacheInvariants} compares the cache lines of all nodes. The workloads
 * check the guarantees to clients (lock exclusion, no lost messages, no stale reads). A violation names one of these:
 *
 * <ul>
 *   <li>R1: one leader a term, ever, with the votes of a majority of each half of its configuration
 *   <li>R2, R3: a log has no gaps; two logs that agree on index and term agree on everything before (rolling hash)
 *   <li>R4: a leader of the highest term has every committed entry
 *   <li>R5: one sequence of committed entries; none is ever cut; applied without gaps
 *   <li>R6: term, commit, applied never fall; term and vote survive restarts
 *   <li>R7: one vote a server and term; a node whose disk was lost is another server
 *   <li>R8: votes, terms and acknowledged entries are on disk before they are spoken of; what was durable is there
 *       after a restart
 *   <li>R9: a commit is durable on a majority of each half of the configuration in force (voters of the right identity;
 *       learners never count), by an entry of the leader's own term
 *   <li>R10: equal states at equal indexes; a snapshot holds committed entries only
 *   <li>R11: the voters change by steps that keep a majority in common (the same, joint, left), and not again before
 *       the last change is committed
 *   <li>R12: reads by index are linearizable, by a round or by the leader's lease: looks at locks are calls in the
 *       histories of L17 (those at a hold that no client was told of aside), a look at a queue counts what was stored
 *       before
 *   <li>R15: stamps and terms never fall along a log
 *   <li>R16: the cluster's time doesn't jump further than wall clocks are apart
 *   <li>T1: a minority of wrong wall clocks doesn't date the cluster
 *   <li>T2: the cluster's time passes no faster than the fastest clock, also when the leader changes
 *   <li>T3: a member with a lease is neither ahead of its leader's time nor behind it
 *   <li>T4: the cluster's time passes no slower than the slowest clock
 *   <li>T5: a new leader continues that time; after a cold start with right wall clocks, the downtime counts
 *   <li>L1: no two clients that may rely on their sessions hold one lock in modes that don't go together
 *   <li>L3: a token asked for after another was known is greater
 *   <li>L6: without sessions there are no holds and no waiters
 *   <li>L8: no replica's wait-for graph has a cycle, by an algorithm that shares nothing with the detector
 *   <li>L13: a hold is as deep as its grants
 *   <li>L16: a session isn't ended before its client stops relying on it, for every clock rate in the bound
 *   <li>L17: the history of each lock is linearizable
 *   <li>Q1: an acknowledged message was delivered or is still there
 *   <li>Q2, Q3: what arrives was sent, as it was sent; a refused message never arrives
 *   <li>Q4: after a confirmed ack no delivery begins
 *   <li>Q5: two deliveries overlap, by the store's clock, only after a give-back or an extension
 *   <li>Q6, Q7, Q9: receipts act on their own delivery; deliveries are numbered; a repeated request stores once
 *   <li>M1: a single writer or many readers, over all nodes with a valid lease
 *   <li>M2: the history of each key is linearizable, reads from a node's own lines included; acknowledged {@code
 *       BACKED_UP} writes survive the loss of any one node, {@code WRITE_THROUGH} ones any loss
 *   <li>M3: readable copies are equal
 *   <li>M3: after healing, every node has the last write of every key
 *   <li>I1: a node refuses the disk of another one
 *   <li>I2: a node comes up on a full disk
 *   <li>H1: if a node's calls have failed or stood still for ten seconds, a finding says why
 *   <li>H2: a healed cluster has no finding
 *   <li>G0: the machine never throws, and a node that was started rightly doesn't stop
 *   <li>G2: each message survives the codec
 *   <li>G3: each call ends once, by its deadline
 *   <li>G4: a working majority serves while the others stay broken
 *   <li>G5: a healed cluster serves again
 *   <li>G6: a healed group takes in all nodes as voters
 * </ul>
 *
 * <p>{@code BACKED_UP} is judged only in runs in which at most one node is faulty at a time, or no process dies.
 */
package io.sinkron.transport.inmemory.sim.invariant;
