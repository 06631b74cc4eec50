"""A subscriber and three writers that repeat what go-redis 9.22 repeats by default. Arguments: PORT LIBRARY."""
import socket
import sys
import time

from rounds import say, start_writers

port, library = sys.argv[1:]
READ_SECONDS = 5
REPEATS = 3
REPEATED = ("LOADING ", "TRYAGAIN ", "READONLY ", "MASTERDOWN ", "CLUSTERDOWN ", "NOREPLICAS ", "ERR max number of clients")


class Refusal(Exception):
    pass


class Connection:
    def __init__(self):
        self.socket = socket.create_connection(("127.0.0.1", int(port)), READ_SECONDS)
        self.replies = self.socket.makefile("r", newline="\r\n")
        for command in ("AUTH", "default", library), ("SELECT", "1"):
            self.write([command])
            raise_first([self.read()])

    def write(self, commands):
        text = "".join(f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words) for words in commands)
        self.socket.sendall(text.encode())

    def read(self):
        line = self.replies.readline().strip()
        if not line:
            raise ConnectionError("closed")
        if line[0] == "*":
            return [self.read() for _ in range(int(line[1:]))]
        if line[0] == "$":
            return self.replies.readline().strip()
        return Refusal(line[1:]) if line[0] == "-" else line[1:]

    def is_usable(self):
        """The pool drops a connection that was closed, or has data, while it was idle."""
        self.socket.setblocking(False)
        try:
            self.socket.recv(1, socket.MSG_PEEK)
            return False
        except OSError as error:
            return isinstance(error, BlockingIOError)
        finally:
            self.socket.settimeout(READ_SECONDS)


def raise_first(replies):
    for reply in replies:
        if isinstance(reply, Refusal):
            raise reply


idle = {}


def send(kind, number, pushes):
    commands = [("RPUSH", *push) for push in pushes]
    if kind == "multi":
        commands = [("MULTI",), *commands, ("EXEC",)]
    for attempt in range(REPEATS + 1):
        may_repeat = attempt < REPEATS
        try:
            connection = idle.pop(kind, None)
            if not (connection and connection.is_usable()):
                connection = Connection()
            connection.write(commands)
            may_repeat &= kind != "multi"
            replies = [connection.read()]
            if may_repeat and isinstance(replies[0], Refusal):
                say(library, "refused", kind, number, replies[0])
            replies += [connection.read() for _ in commands[1:]]
            idle[kind] = connection
            # Only the first reply decides whether all commands are sent again.
            may_repeat &= isinstance(replies[0], Refusal)
            raise_first(replies)
            return
        except Refusal as refusal:
            if not (may_repeat and str(refusal).startswith(REPEATED)):
                raise
        except OSError as error:
            if isinstance(error, TimeoutError):
                say(library, "unanswered", kind, number)
            if not may_repeat:
                raise
        finally:
            connection = None
        time.sleep(0.02 * 2**attempt)


# More than a balancer commits at once.
start_writers(library, send, pipeline_size=300)
while True:
    try:
        subscriber = Connection()
        subscriber.socket.settimeout(None)
        subscriber.write([("SUBSCRIBE", "news")])
        while True:
            # An error in place of the confirmation is dropped.
            message = subscriber.read()
            if isinstance(message, list) and message[0] == "message":
                say(library, "heard", message[2])
    except (OSError, Refusal):
        time.sleep(0.1)
