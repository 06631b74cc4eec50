"""Celery with default settings; see FaultedLibraries.java. Arguments: PORT, and worker or producer."""
import itertools
import sys
import time

from celery import Celery
from kombu.transport.redis import Transport
from rounds import say

port, role = sys.argv[1:]
app = Celery(broker=f"redis://:celery-{role}@127.0.0.1:{port}/2")


@app.task(name="note")
def note(number):
    say("celery", "done", "task", number, 0)


def keep_polling(transport, connection, loop, register=Transport.register_with_event_loop):
    """Celery 5.2 may stop polling for good after it has connected again, also to a real Redis.

    It stops when any of its connections closes, even an unused one. Here only the next transport ends the polling.
    """
    loop.on_tick.difference_update([poll for poll in loop.on_tick if poll.__module__ == Transport.__module__])
    register(transport, connection, loop)
    transport.cycle._on_connection_disconnect = lambda closed: None


if role == "worker":
    Transport.register_with_event_loop = keep_polling
    app.worker_main(["worker", "--concurrency=1"])
    sys.exit()

for number in itertools.count():
    try:
        note.delay(number)
        # The worker hears a ping through its subscription. On a busy machine, it misses the default timeout of 1 s.
        if number % 20 == 0 and app.control.ping(limit=1, timeout=5):
            say("celery", "done", "ping", number, 0)
    except Exception as error:
        print(repr(error), file=sys.stderr)
    # So often that a fault is likely to find the worker in a MULTI, with which it takes or ends a task.
    time.sleep(0.03)
