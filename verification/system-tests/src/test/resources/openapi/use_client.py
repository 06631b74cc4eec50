"""A session store and a rate limiter on the generated client. Argument: the balancer's URL."""
import sys

from openapi_client import (ApiClient, ApiException, Batch, BatchOperation, Configuration, DefaultApi, KeysApi, Txn,
                            TxnOperation, WatchEvent)

MINUTE = 60_000
HOUR = 60 * MINUTE

client = ApiClient(Configuration(host=sys.argv[1]))
keys = KeysApi(client)


def changes(stream):
    for line in stream:
        if line.startswith(b"data: "):
            yield WatchEvent.from_json(line.removeprefix(b"data: ").decode()).changes


def is_within(millis, ttl):
    return ttl - 10 * MINUTE < millis <= ttl


events = changes(DefaultApi(client).watch_keys_without_preload_content(prefix="session"))
assert next(events) == [], "the watch has started"
watched = (change for event in events for change in event)

keys.set_key("session-1", b"alice", ttl="1h")
created = next(watched)
assert (created.type, created.key, created.value, created.expires_in_millis) == ("put", "session-1", "alice", HOUR), created

keys.set_key("session-1", b"bob", keep_ttl=True)
assert next(watched).expires_at_millis == created.expires_at_millis
assert keys.get_key("session-1") == b"bob"

put = BatchOperation(op="put", key="session-1", value="carol", keep_ttl=True, ttl="9h")
absent = BatchOperation(op="touch", key="absent", ttl="9h")
kept, missed = keys.run_batch(Batch(ops=[put, absent])).results
assert is_within(kept.expires_in_millis, HOUR), kept
assert (missed.status, missed.expires_in_millis) == (404, None), missed
assert next(watched).expires_at_millis == created.expires_at_millis

[listed] = keys.list_keys(prefix="session").keys
assert listed.expires_at_millis == created.expires_at_millis and is_within(listed.expires_in_millis, HOUR), listed

keys.delete_key("session-1")
assert next(watched).cause == "deleted"
keys.set_key("session-2", b"dave", ttl="1ms")
assert [next(watched).cause, next(watched).cause] == [None, "expired"]


def count(ttl):
    windows = [TxnOperation(op="add", key=f"calls-{limit}", delta=1, max=limit, ttl=ttl) for limit in (100, 2)]
    return keys.run_transaction(Txn(ops=windows)).results


assert [result.expires_in_millis for result in count("1h")] == [HOUR, HOUR]
assert all(is_within(result.expires_in_millis, HOUR) for result in count("9h"))
try:
    count("9h")
except ApiException as refusal:
    problem = refusal.data
    assert (problem.code, problem.op) == ("OUT_OF_BOUNDS", 1) and is_within(problem.expires_in_millis, HOUR), problem
    print("rate limited")
