// Uses the generated TypeScript client, and prints what GeneratedClientsTest expects of each language.
import * as api from './index';

declare const process: { argv: string[] };

async function refusalOf(call: Promise<unknown>): Promise<unknown> {
  return call.then(
    () => Promise.reject(new Error('the request was not refused')),
    (error: api.ResponseError) => error.response.json(),
  );
}

async function tour() {
  const client = new api.Configuration({ basePath: process.argv[2] });
  const name = 'typescript/tour';

  const locks = new api.LocksApi(client);
  const sessions = new api.SessionsApi(client);
  const { session } = await sessions.openSession({ openSessionRequest: { ttlMs: 600_000 } });
  await sessions.keepAlive({ session });
  const wanted = { session, mode: api.Mode.Exclusive };
  const first = await locks.acquireLock({ name, acquireLockRequest: wanted, idempotencyKey: 'first' });
  await locks.releaseLock({ name, releaseLockRequest: { session, token: first.token } });
  console.log(`token ${(await locks.acquireLock({ name, acquireLockRequest: wanted })).token}`);
  const busy = api.LockTimeoutProblemFromJSON(
    await refusalOf(locks.acquireLock({ name, acquireLockRequest: { ...wanted, owner: 'rival' } })),
  );
  console.log(`refused ${busy.code} by ${busy.holders[0].token}`);

  const queues = new api.QueuesApi(client);
  const moved = `${name}-moved`;
  await queues.enqueue({ queue: name, enqueueRequest: { messages: [{ body: 'größe' }] } });
  await queues.redrive({ queue: name, redriveRequest: { to: moved } });
  const [delivery] = (await queues.dequeue({ queue: moved, dequeueRequest: { waitMs: 20_000 } })).messages;
  console.log(`received ${delivery.body === 'größe'} ${delivery.enqueuedAtMs > 2 ** 40}`);
  console.log(`acked ${(await queues.ack({ queue: moved, ackRequest: { receipts: [delivery.receipt] } })).acked}`);

  const cache = new api.CacheApi(client);
  const write = (value: string, ifVersion: number) => cache.writeKey({ key: name, writeKeyRequest: { value, ifVersion } });
  await write('one', 0);
  const { version } = await cache.readKey({ key: name });
  await write('two', version);
  console.log(`refused ${api.VersionMismatchProblemFromJSON(await refusalOf(write('three', version))).code}`);
  const read = await cache.readKey({ key: name });
  console.log(`read ${read.value} ${read.version}`);

  console.log(`leader ${(await new api.ClusterApi(client).showCluster()).leader}`);
}

tour();
