"""redis-py with TLS and a token that may use the keys shop:*. Arguments: PORT CA_FILE TOKEN."""
import sys

import redis

port, ca, token = sys.argv[1:]


def connect(**login):
    return redis.Redis("localhost", int(port), ssl=True, ssl_ca_certs=ca, ssl_check_hostname=True,
                       decode_responses=True, socket_timeout=60, **login)


def show(what, call):
    try:
        print(f"{what}: {call()}")
    except redis.RedisError as error:
        print(f"{what}: {type(error).__name__} {error}")


def double(pipe):
    count = int(pipe.get("shop:py"))
    pipe.multi()
    pipe.set("shop:py", 2 * count)


shop = connect(password=token)
show("set", lambda: shop.set("shop:py", 20, ex=600))
show("watch", lambda: shop.transaction(double, "shop:py"))
show("script", lambda: shop.register_script("return redis.call('incrby', KEYS[1], 2)")(["shop:py"]))
show("named user", lambda: connect(username="ann", password=token).get("shop:py"))
show("other key", lambda: shop.get("bank:1"))
show("wrong token", lambda: connect(password=token + "x").get("shop:py"))
show("no token", lambda: connect().get("shop:py"))
