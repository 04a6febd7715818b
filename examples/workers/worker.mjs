// Turns the messages of the queue `orders` into invoices, while it holds the lock `invoicing`. Needs Node.js 26.
//
//     node worker.mjs http://127.0.0.1:8081 http://127.0.0.1:8082 http://127.0.0.1:8083
//
// Start several: one works, and the others wait for the lock. A worker that loses its lock or its session exits with
// the status 3, so let a supervisor start it again. SINKRON_TOKEN has the token, if the servers ask for one.
//
// The body of an order is its number, as text of at most 128 bytes. Any other message becomes a dead letter, so give
// `orders` a dead-letter queue.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

const TTL_MS = 10_000;
const servers = process.argv.slice(2);
let current = 0; // the server that has answered last
let session, token, expiry;

/** The cluster has refused a request, and a repetition would not change that. */
class Refused extends Error {
  constructor(problem) {
    super(problem.detail);
    this.code = problem.code;
  }
}

/** Repeats a request at one server after the other, until one of them answers it. */
async function call(method, path, body, waitMs = 0) {
  // All attempts have the same key. If an attempt had its effect and only its answer was lost, the next gets that answer.
  const headers = { 'Idempotency-Key': randomUUID(), 'Content-Type': 'application/json' };
  if (process.env.SINKRON_TOKEN) headers.Authorization = `Bearer ${process.env.SINKRON_TOKEN}`;
  for (;;) {
    const tried = current;
    try {
      const url = `${servers[tried]}${path}?timeout_ms=${waitMs + 2_000}`;
      const signal = AbortSignal.timeout(waitMs + 3_000);
      const answer = await fetch(url, { method, headers, body: JSON.stringify(body), signal });
      const json = JSON.parse((await answer.text()) || '{}');
      if (answer.ok) return json;
      if (answer.status < 500 && answer.status !== 429) throw new Refused(json);
    } catch (error) {
      if (error instanceof Refused) throw error; // Otherwise the server is down or silent.
    }
    current = (tried + 1) % servers.length;
    await sleep(200);
  }
}

function stop(reason) {
  console.log(`stopped: ${reason}`);
  process.exit(3);
}

/** Moves the moment at which this worker stops, because the cluster may give its lock to another one soon after. */
function extend(askedAt) {
  clearTimeout(expiry);
  // The time counts from before the request, and a tenth is left for clocks that run at different speeds.
  expiry = setTimeout(stop, askedAt + 0.9 * TTL_MS - performance.now(), 'no server has confirmed the session');
}

async function keepAlive() {
  for (;;) {
    await sleep(TTL_MS / 5);
    const [askedAt, held] = [performance.now(), token];
    await call('POST', `/sessions/${session}/keepalive`, {});
    extend(askedAt);
    // An administrator can release the lock while the session lives on.
    if (held && (await call('GET', `/sessions/${session}`)).holds.every((hold) => hold.token !== held)) {
      stop('the lock was released by force');
    }
  }
}

async function acquire() {
  const wanted = { session, mode: 'exclusive', wait_ms: 20_000 };
  for (;;) {
    try {
      return (await call('POST', '/locks/invoicing/acquire', wanted, wanted.wait_ms)).token;
    } catch (refusal) {
      if (refusal.code !== 'lock-timeout') throw refusal;
    }
  }
}

async function work() {
  console.log(`waiting in session ${session}`);
  token = await acquire();
  console.log(`working with token ${token}`);
  const wanted = { session, wait_ms: 2_000, visibility_timeout_ms: 5_000 };
  for (;;) {
    for (const order of (await call('POST', '/queues/orders/dequeue', wanted, wanted.wait_ms)).messages) {
      const number = order.body; // A binary message has `body_base64` instead.
      if (!number || Buffer.byteLength(number) > 128) {
        const rejection = { receipts: [order.receipt], dead_letter: true, reason: 'not an order number' };
        await call('POST', '/queues/orders/nack', rejection);
        continue;
      }
      // An order may be delivered twice; `dedup_id` makes one invoice of both deliveries. It is the sender's number,
      // because the message's own id changes in a redrive.
      const invoice = { body: `invoice for ${number}`, dedup_id: number, headers: { 'idempotency-key': number } };
      await call('POST', '/queues/invoices/enqueue', { messages: [invoice] });
      await call('POST', '/queues/orders/ack', { receipts: [order.receipt] });
    }
  }
}

if (servers.length === 0) {
  console.error('Name the servers: node worker.mjs http://127.0.0.1:8081 http://127.0.0.1:8082');
  process.exit(1);
}
extend(performance.now());
session = (await call('POST', '/sessions', { ttl_ms: TTL_MS })).session;
const terminated = new Promise((resolve) => process.on('SIGTERM', resolve).on('SIGINT', resolve));
await Promise.race([keepAlive(), work(), terminated]).catch((refusal) => stop(refusal.message));
await call('DELETE', `/sessions/${session}`); // The next worker gets the lock at once.
process.exit(0);
