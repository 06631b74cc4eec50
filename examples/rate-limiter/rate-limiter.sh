#!/bin/sh
kv=${1:-http://127.0.0.1:8080}/v1/kv

# Three calls a minute. The first one starts the minute. HTTP 412: the sum would be more than max.
for call in 1 2 3 4; do
  status=$(curl -s -o /dev/null -w '%{http_code}' -X POST "$kv/calls/bob?add=1&max=3&ttl=1m")
  case $status in
    200 | 201) echo "allowed" ;;
    412) echo "too many calls" ;;
    *) echo "the request failed: HTTP status $status" >&2; exit 1 ;;
  esac
done
