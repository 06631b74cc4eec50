import sys
from urllib.error import HTTPError
from urllib.request import Request, urlopen

kv = (sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:8080") + "/v1/kv"

# Log in.
urlopen(Request(f"{kv}/session/77de?ttl=30m", b"alice", method="PUT"))

# With each request of the user: read the session and let it live for another 30 minutes.
try:
    print(urlopen(Request(f"{kv}/session/77de?touch=30m&include=value", method="POST")).read().decode())
except HTTPError as error:
    print("please log in" if error.code == 404 else error)

urlopen(Request(f"{kv}/session/77de", method="DELETE"))  # log out
