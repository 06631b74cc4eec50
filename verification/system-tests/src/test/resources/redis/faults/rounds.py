"""The writers that the Python programs share; see FaultedLibraries.java."""
import itertools
import os
import threading
import time


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def start_writers(library, send, pipeline_size=40):
    """Calls send(kind, round, pushes) for ever, on a thread for each kind."""

    def write(kind, size):
        for number in itertools.count(time.time_ns() // 1_000_000):
            pushes = [(f"{library}:{kind}:{i % 20}", f"{number}.{i}") for i in range(size)]
            try:
                send(kind, number, pushes)
                say(library, "done", kind, number, size)
            except Exception as error:
                say(library, "failed", kind, number, repr(error))
            time.sleep(max(0.2, size / 400))

    for kind_and_size in ("lone", 1), ("pipeline", pipeline_size), ("multi", 3):
        threading.Thread(target=write, args=kind_and_size, daemon=True).start()
