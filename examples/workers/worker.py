"""Turns the messages of the queue `orders` into invoices, while it holds the lock `invoicing`.

    python3 worker.py http://127.0.0.1:8081 http://127.0.0.1:8082 http://127.0.0.1:8083

Start several: one works, and the others wait for the lock. A worker that loses its lock or its session exits with the
status 3, so let a supervisor start it again. SINKRON_TOKEN has the token, if the servers ask for one.

The body of an order is its number, as text of at most 128 bytes. Any other message becomes a dead letter, so give
`orders` a dead-letter queue.
"""
import http.client
import json
import os
import signal
import sys
import threading
import time
import urllib.error
import urllib.request
import uuid

TTL_SECONDS = 10
servers = sys.argv[1:]
current = 0  # the server that has answered last
session = token = expiry = None
is_leaving = False


class Refused(Exception):
    """The cluster has refused a request, and a repetition would not change that."""

    def __init__(self, problem):
        super().__init__(problem["detail"])
        self.code = problem["code"]


def call(method, path, body=None, wait_seconds=0):
    """Repeats a request at one server after the other, until one of them answers it."""
    global current
    # All attempts have the same key. If an attempt had its effect and only its answer was lost, the next gets that answer.
    headers = {"Idempotency-Key": str(uuid.uuid4()), "Content-Type": "application/json"}
    if "SINKRON_TOKEN" in os.environ:
        headers["Authorization"] = "Bearer " + os.environ["SINKRON_TOKEN"]
    data = None if body is None else json.dumps(body).encode()
    while True:
        tried = current
        url = f"{servers[tried]}{path}?timeout_ms={(wait_seconds + 2) * 1000}"
        try:
            request = urllib.request.Request(url, data, headers, method=method)
            with urllib.request.urlopen(request, timeout=wait_seconds + 3) as answer:
                return json.loads(answer.read() or "{}")
        except urllib.error.HTTPError as error:
            if error.code < 500 and error.code != 429:
                raise Refused(json.load(error)) from None
        except (OSError, http.client.HTTPException):
            pass  # The server is down or silent.
        current = (tried + 1) % len(servers)
        time.sleep(0.2)


def stop(reason):
    print(f"stopped: {reason}", flush=True)
    os._exit(0 if is_leaving else 3)


def extend(asked_at):
    """Moves the moment at which this worker stops, because the cluster may give its lock to another one soon after."""
    global expiry
    if expiry:
        expiry.cancel()
    # The time counts from before the request, and a tenth is left for clocks that run at different speeds.
    expiry = threading.Timer(asked_at + 0.9 * TTL_SECONDS - time.monotonic(), stop, ["no server has confirmed the session"])
    expiry.daemon = True
    expiry.start()


def keep_alive():
    try:
        while True:
            time.sleep(TTL_SECONDS / 5)
            asked_at, held = time.monotonic(), token
            call("POST", f"/sessions/{session}/keepalive", {})
            extend(asked_at)
            # An administrator can release the lock while the session lives on.
            if held and all(hold["token"] != held for hold in call("GET", f"/sessions/{session}")["holds"]):
                stop("the lock was released by force")
    except Refused as refusal:
        stop(refusal)


def acquire():
    wanted = {"session": session, "mode": "exclusive", "wait_ms": 20_000}
    while True:
        try:
            return call("POST", "/locks/invoicing/acquire", wanted, wait_seconds=20)["token"]
        except Refused as refusal:
            if refusal.code != "lock-timeout":
                raise


def work():
    wanted = {"session": session, "wait_ms": 2_000, "visibility_timeout_ms": 5_000}
    for order in call("POST", "/queues/orders/dequeue", wanted, wait_seconds=2)["messages"]:
        number = order.get("body", "")  # A binary message has `body_base64` instead.
        if not 0 < len(number.encode()) <= 128:
            rejection = {"receipts": [order["receipt"]], "dead_letter": True, "reason": "not an order number"}
            call("POST", "/queues/orders/nack", rejection)
            continue
        # An order may be delivered twice; `dedup_id` makes one invoice of both deliveries. It is the sender's number,
        # because the message's own id changes in a redrive.
        invoice = {"body": "invoice for " + number, "dedup_id": number, "headers": {"idempotency-key": number}}
        call("POST", "/queues/invoices/enqueue", {"messages": [invoice]})
        call("POST", "/queues/orders/ack", {"receipts": [order["receipt"]]})


if not servers:
    sys.exit(__doc__)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
extend(time.monotonic())
session = call("POST", "/sessions", {"ttl_ms": TTL_SECONDS * 1000})["session"]
try:
    threading.Thread(target=keep_alive, daemon=True).start()
    print(f"waiting in session {session}", flush=True)
    token = acquire()
    print(f"working with token {token}", flush=True)
    while True:
        work()
except Refused as refusal:
    stop(refusal)
finally:
    is_leaving = True
    call("DELETE", f"/sessions/{session}")  # The next worker gets the lock at once.
