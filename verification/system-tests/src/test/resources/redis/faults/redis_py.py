"""A subscriber and three writers with default settings. Arguments: PORT LIBRARY."""
import sys
import time

import redis
from rounds import say, start_writers

port, library = sys.argv[1:]
# Unlike from_url, this constructor repeats commands since version 6.
client = redis.Redis(host="127.0.0.1", port=int(port), db=1, username="default", password=library)


def send(kind, _, pushes):
    if kind == "lone":
        client.rpush(*pushes[0])
        return
    pipeline = client.pipeline(transaction=kind == "multi")
    for push in pushes:
        pipeline.rpush(*push)
    pipeline.execute()


start_writers(library, send)
while True:
    try:
        with client.pubsub(ignore_subscribe_messages=True) as subscriber:
            subscriber.subscribe("news")
            for message in subscriber.listen():
                say(library, "heard", message["data"].decode())
    except redis.ConnectionError as error:
        # An application must expect this of any Redis. Other errors end it.
        print(repr(error), file=sys.stderr)
        time.sleep(0.2)
