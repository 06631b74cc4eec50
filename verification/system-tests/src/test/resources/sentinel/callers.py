"""See SentinelClients.java. The argument is "worker" for Celery's worker, or "callers" for its producer and redis-py."""
import os
import sys
import threading
import time

from celery_settings import app
from concurrent_discovery import assert_no_sentinel_is_forgotten
from redis_settings import master, sentinel


def now():
    return time.time_ns() // 1_000_000


def report(library, event, mark):
    # Celery's worker redirects sys.stdout.
    os.write(1, f"{library} {event} {int(mark)} {now()}\n".encode())


def repeat(seconds, step):
    while True:
        try:
            step()
        except Exception as error:
            print(now(), step.__name__, repr(error), file=sys.stderr)
        time.sleep(seconds)


@app.task(name="note")
def note(mark):
    report("celery", "took", mark)


def enqueue():
    note.delay(now())


def write():
    mark = now()
    master.sadd("written:redis-py", mark)
    report("redis-py", "wrote", mark)
    master.publish("redis-py", mark)
    master.rpush("jobs:redis-py", mark)


def listen():
    with master.pubsub(ignore_subscribe_messages=True) as subscriber:
        subscriber.subscribe("redis-py")
        for message in subscriber.listen():
            report("redis-py", "heard", message["data"])


def work():
    while job := master.blpop("jobs:redis-py", 2):
        report("redis-py", "took", job[1])


if sys.argv[1] == "worker":
    app.worker_main(["worker", "--concurrency=1"])
else:
    assert_no_sentinel_is_forgotten(type(sentinel))
    for step in (write, listen, work):
        threading.Thread(target=repeat, args=(0.5, step)).start()
    repeat(1, enqueue)
