#!/bin/sh
kv=${1:-http://127.0.0.1:8080}/v1/kv

# Log in.
curl -sf -X PUT "$kv/session/9a02?ttl=30m" -d alice

# With each request of the user: read the session and let it live for another 30 minutes.
curl -sf -X POST "$kv/session/9a02?touch=30m&include=value" || echo "please log in"
echo

# Log out.
curl -sf -X DELETE "$kv/session/9a02"
