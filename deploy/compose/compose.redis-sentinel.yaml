# Adds three balancers for Sentinel's clients, any of which may fail: docs/operate/compose.md.
#
#   docker compose -f compose.yaml -f compose.redis-sentinel.yaml up -d
#
# Clients connect to the addresses that the balancers advertise, so each port has the same number inside and outside its container.

x-environment: &environment
  FLOTILLA_JAVA_OPTS: ${FLOTILLA_JAVA_OPTS:--Dsun.net.inetaddr.ttl=2}
  FLOTILLA_LOG_LEVEL: ${FLOTILLA_LOG_LEVEL:-INFO}
  FLOTILLA_BALANCER_SENTINEL_MASTERS: ${SENTINEL_MASTERS:-mymaster}
  FLOTILLA_BALANCER_SENTINEL_ANONYMOUS: ${SENTINEL_ANONYMOUS:-false}

# These settings repeat the balancer of compose.yaml, because "extends" would also copy its published ports.
x-balancer: &balancer
  image: ${FLOTILLA_IMAGE:-flotilla:0.8.0}
  pull_policy: ${FLOTILLA_PULL_POLICY:-never}
  restart: unless-stopped
  depends_on:
    admin: {condition: service_completed_successfully}
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: ["/tmp:rw,exec,nosuid,nodev,mode=1777,size=128m"]
  ulimits: {nofile: 65536}
  logging:
    driver: json-file
    options: {max-size: 16m, max-file: "4"}
  networks: [nodes, default]
  mem_limit: 1g
  healthcheck:
    test: [CMD, /opt/flotilla/probe, "8080", /readyz]
    interval: 5s
    timeout: 8s
    retries: 6
    start_period: 120s

services:
  admin:
    environment:
      SENTINEL_BALANCERS: b1 b2 b3
      SENTINEL_HOST: ${SENTINEL_HOST:-}

  b1:
    <<: *balancer
    command: [balancer, b1, --cluster, /etc/flotilla/cluster.yaml]
    environment:
      <<: *environment
      FLOTILLA_BALANCER_HTTP_ADVERTISE: "b1:8080"
      FLOTILLA_BALANCER_ETCD_ADVERTISE: "b1:2379"
      FLOTILLA_BALANCER_REDIS_LISTEN: "0.0.0.0:6381"
      FLOTILLA_BALANCER_REDIS_ADVERTISE: "${SENTINEL_HOST:-b1}:6381"
      FLOTILLA_BALANCER_REDIS_SENTINEL_LISTEN: "0.0.0.0:26381"
      FLOTILLA_BALANCER_REDIS_SENTINEL_ADVERTISE: "${SENTINEL_HOST:-b1}:26381"
    ports:
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:6381:6381"
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:26381:26381"
    volumes: ["b1:/var/lib/flotilla", "./config:/etc/flotilla:ro", "balancer-tls:/etc/flotilla-tls:ro"]

  b2:
    <<: *balancer
    command: [balancer, b2, --cluster, /etc/flotilla/cluster.yaml]
    environment:
      <<: *environment
      FLOTILLA_BALANCER_HTTP_ADVERTISE: "b2:8080"
      FLOTILLA_BALANCER_ETCD_ADVERTISE: "b2:2379"
      FLOTILLA_BALANCER_REDIS_LISTEN: "0.0.0.0:6382"
      FLOTILLA_BALANCER_REDIS_ADVERTISE: "${SENTINEL_HOST:-b2}:6382"
      FLOTILLA_BALANCER_REDIS_SENTINEL_LISTEN: "0.0.0.0:26382"
      FLOTILLA_BALANCER_REDIS_SENTINEL_ADVERTISE: "${SENTINEL_HOST:-b2}:26382"
    ports:
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:6382:6382"
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:26382:26382"
    volumes: ["b2:/var/lib/flotilla", "./config:/etc/flotilla:ro", "balancer-tls:/etc/flotilla-tls:ro"]

  b3:
    <<: *balancer
    command: [balancer, b3, --cluster, /etc/flotilla/cluster.yaml]
    environment:
      <<: *environment
      FLOTILLA_BALANCER_HTTP_ADVERTISE: "b3:8080"
      FLOTILLA_BALANCER_ETCD_ADVERTISE: "b3:2379"
      FLOTILLA_BALANCER_REDIS_LISTEN: "0.0.0.0:6383"
      FLOTILLA_BALANCER_REDIS_ADVERTISE: "${SENTINEL_HOST:-b3}:6383"
      FLOTILLA_BALANCER_REDIS_SENTINEL_LISTEN: "0.0.0.0:26383"
      FLOTILLA_BALANCER_REDIS_SENTINEL_ADVERTISE: "${SENTINEL_HOST:-b3}:26383"
    ports:
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:6383:6383"
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:26383:26383"
    volumes: ["b3:/var/lib/flotilla", "./config:/etc/flotilla:ro", "balancer-tls:/etc/flotilla-tls:ro"]

  prometheus:
    volumes: ["./config/sentinel-targets.yml:/etc/prometheus/sentinel-targets.yml:ro"]

volumes:
  b1:
  b2:
  b3:
