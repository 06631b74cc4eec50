# Opens the balancer's port for Redis's clients. Name both files in each command, or set COMPOSE_FILE in .env.
#
#   docker compose -f compose.yaml -f compose.redis.yaml up -d

services:
  balancer:
    environment:
      FLOTILLA_BALANCER_REDIS_LISTEN: "0.0.0.0:6379"
      FLOTILLA_BALANCER_REDIS_ADVERTISE: "balancer:6379"
    ports:
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:${FLOTILLA_REDIS_PORT:-6379}:6379"
