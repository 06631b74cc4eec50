# Opens a port for Redis's clients whose reads may be 100 ms old: docs/concepts/guarantees.md.
#
#   docker compose -f compose.yaml -f compose.redis.yaml -f compose.redis-stale.yaml up -d

services:
  balancer:
    environment:
      FLOTILLA_BALANCER_REDIS_STALE_LISTEN: "0.0.0.0:6380"
      FLOTILLA_BALANCER_REDIS_STALE_ADVERTISE: "balancer:6380"
    ports:
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:${FLOTILLA_REDIS_STALE_PORT:-6380}:6380"
