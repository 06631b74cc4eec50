import sys

import redis

db = redis.Redis.from_url(sys.argv[1] if len(sys.argv) > 1 else "redis://127.0.0.1:6379", decode_responses=True)


def order(customer):
    def attempt(steps):
        if int(steps.get("stock:lamp")) == 0:
            return "sold out"
        steps.multi()
        steps.decr("stock:lamp")
        steps.lpush("shipping", customer)
        return "ordered"

    return db.transaction(attempt, "stock:lamp", value_from_callable=True)


def work():
    while customer := db.blmove("shipping", "shipping:active", 1, "RIGHT", "LEFT"):
        print("shipped to", customer)
        db.pipeline().incr("shipped:lamp").lrem("shipping:active", 1, customer).execute()


db.set("stock:lamp", 1)
print(order("ann"))
print(order("bob"))
work()
