import json
import sys
from urllib.error import HTTPError
from urllib.request import Request, urlopen

url = (sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:8080") + "/v1/kv:txn"


def txn(*ops):
    """The results, or None if a condition or a bound did not hold."""
    request = Request(url, json.dumps({"ops": ops}).encode(), {"Content-Type": "application/json"})
    try:
        return json.load(urlopen(request))["results"]
    except HTTPError as error:
        if error.code == 412:
            return None
        raise


def transfer(source, target, amount):
    """One request and no read. If the bound refuses the first half, the second has no effect either."""
    return txn(
        {"op": "add", "key": f"account/{source}", "delta": -amount, "min": 0},
        {"op": "add", "key": f"account/{target}", "delta": amount},
    )


def set_email(user, address):
    """The keys below owner/ are a unique index. It starts again if a key that it read changes."""
    for _ in range(20):
        owner, old = txn({"op": "get", "key": f"owner/{address}"}, {"op": "get", "key": f"email/{user}"})
        if "value" in owner:
            return owner["value"] == user
        writes = [
            {"op": "put", "key": f"owner/{address}", "value": user, "if_absent": True},
            {"op": "put", "key": f"email/{user}", "value": address, "if_change_revision": old["change_revision"]},
        ]
        if "value" in old:
            writes.append({"op": "delete", "key": f"owner/{old['value']}"})
        if txn(*writes):
            return True
    raise RuntimeError("the keys keep changing")


txn({"op": "put", "key": "account/ann", "value": "100"}, {"op": "put", "key": "account/bob", "value": "0"})
for _ in range(2):
    print("paid" if transfer("ann", "bob", 70) else "too little money")

ann, bob = txn({"op": "get", "key": "account/ann"}, {"op": "get", "key": "account/bob"})
print(f"ann {ann['value']}, bob {bob['value']}")

for name in ("ann", "bob"):
    print("changed" if set_email(name, "ann@example.org") else "the address is taken")
