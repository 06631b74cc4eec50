import sys
from urllib.error import HTTPError
from urllib.request import Request, urlopen

kv = (sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:8080") + "/v1/kv"


def lock(method, parameters="", **headers):
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    return urlopen(Request(f"{kv}/lock/nightly{parameters}", b"", headers, method=method))


try:
    # Only one process creates the key. Its revision, in the ETag, is the fencing token.
    token = lock("PUT", "?ttl=10s", If_None_Match="*").headers["ETag"]
except HTTPError as error:
    sys.exit("another process has the lock" if error.code == 412 else error)

lock("POST", "?touch=10s", If_Match=token)  # every few seconds; an error says that it is lost
print("written: the report")  # send the token with the write: the receiver refuses smaller ones
lock("DELETE", If_Match=token)
