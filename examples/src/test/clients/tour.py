"""Uses the generated Python client, and prints what GeneratedClientsTest expects of each language."""
import sys

import openapi_client as api

client = api.ApiClient(api.Configuration(host=sys.argv[1]))
name = "python/tour"

locks, sessions = api.LocksApi(client), api.SessionsApi(client)
session = sessions.open_session(open_session_request=api.OpenSessionRequest(ttl_ms=600_000)).session
sessions.keep_alive(session)
wanted = api.AcquireLockRequest(session=session, mode="exclusive")
first = locks.acquire_lock(name, wanted, idempotency_key="first").token
locks.release_lock(name, api.ReleaseLockRequest(session=session, token=first))
token = locks.acquire_lock(name, wanted).token
print("token", token)
try:
    locks.acquire_lock(name, api.AcquireLockRequest(session=session, mode="exclusive", owner="rival"))
except api.ApiException as refused:
    problem = refused.data.actual_instance
    print("refused", problem.code, "by", problem.holders[0].token)

queues = api.QueuesApi(client)
queues.enqueue(name, api.EnqueueRequest(messages=[api.NewMessage(body="größe")]))
queues.redrive(name, api.RedriveRequest(to=name + "-moved"))
delivery = queues.dequeue(name + "-moved", dequeue_request=api.DequeueRequest(wait_ms=20_000)).messages[0]
print("received", f"{delivery.body == 'größe'} {delivery.enqueued_at_ms > 2**40}".lower())
print("acked", queues.ack(name + "-moved", api.AckRequest(receipts=[delivery.receipt])).acked)

cache = api.CacheApi(client)
cache.write_key(name, api.WriteKeyRequest(value="one", if_version=0))
version = cache.read_key(name).version
cache.write_key(name, api.WriteKeyRequest(value="two", if_version=version))
try:
    cache.write_key(name, api.WriteKeyRequest(value="three", if_version=version))
except api.ApiException as refused:
    print("refused", refused.data.code)
read = cache.read_key(name)
print("read", read.value, read.version)

print("leader", api.ClusterApi(client).show_cluster().leader)
