"""Celery with default settings; see FaultedLibraries.java. Arguments: PORT, and worker or producer."""
import itertools
import sys
import time

from celery import Celery
from rounds import say

port, role = sys.argv[1:]
app = Celery(broker=f"redis://:celery-{role}@127.0.0.1:{port}/2")


@app.task(name="note")
def note(number):
    say("celery", "done", "task", number, 0)


if role == "worker":
    app.worker_main(["worker", "--concurrency=1"])
    sys.exit()

for number in itertools.count():
    try:
        note.delay(number)
        # The worker hears a ping through its subscription.
        if number % 20 == 0 and app.control.ping(limit=1):
            say("celery", "done", "ping", number, 0)
    except Exception as error:
        print(repr(error), file=sys.stderr)
    # So often that a fault is likely to find the worker in a MULTI, with which it takes or ends a task.
    time.sleep(0.03)
