#!/bin/sh
lock=${1:-http://127.0.0.1:8080}/v1/kv/lock/nightly

# Only one process creates the key. Its revision, in the ETag, is the fencing token.
token=$(curl -sf -D - -X PUT "$lock?ttl=10s" -H 'If-None-Match: *' -d "$(hostname)" | tr -d '\r' | sed -n 's/^ETag: //ip')
[ -n "$token" ] || { echo "another process has the lock"; exit 1; }

# Every few seconds: renew it. HTTP 412: it is lost, stop working.
curl -sf -X POST "$lock?touch=10s" -H "If-Match: $token" || exit 1

echo "written: the report" # send the token with the write: the receiver refuses smaller ones

# Release it, but not another process's.
curl -sf -X DELETE "$lock" -H "If-Match: $token"
