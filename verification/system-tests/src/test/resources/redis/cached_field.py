"""Reads one hash field through redis-py's client-side cache, and prints each new value that the cache gives."""
import sys
import time

import redis
from redis.cache import CacheConfig

client = redis.Redis("127.0.0.1", int(sys.argv[1]), protocol=3, decode_responses=True, cache_config=CacheConfig())
last = None
while True:
    try:
        value = client.hmget("h", ["f"])[0] or "nothing"
        if value != last and client.get_cache().size > 0:
            print("cached", value, flush=True)
            last = value
    except redis.RedisError as error:
        if "7.4" in str(error):
            raise
        print(error, file=sys.stderr)
    time.sleep(0.02)
