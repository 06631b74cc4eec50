# Nine nodes in three groups, a group for etcd's clients and a balancer, on one machine; with --profile observability
# Prometheus and Grafana too, and with --profile backup the backup service.
#
#   ../docker/build.sh                                                    # once: the image
#   docker compose up -d
#   docker compose run --rm admin flotilla init --timeout 3m              # once, for a new cluster
#   docker compose run --rm admin flotilla access enable                  # once: prints root's token
#
# All connections use TLS. Ports are open on the loopback address only, and nodes have a network of their own.

name: flotilla

x-service: &service
  image: ${FLOTILLA_IMAGE:-flotilla:0.8.0}
  # The image is built here. Never pull another one of the same name.
  pull_policy: ${FLOTILLA_PULL_POLICY:-never}
  restart: unless-stopped
  depends_on: &certificates
    admin: {condition: service_completed_successfully}
  # Leadership transfer and flush take a few seconds, longer on a busy disk.
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # exec: the balancer's Netty unpacks its native transport here.
  tmpfs: ["/tmp:rw,exec,nosuid,nodev,mode=1777,size=128m"]
  ulimits: {nofile: 65536}
  environment:
    # A restarted container has another address. Java caches addresses for 30 s by default.
    FLOTILLA_JAVA_OPTS: ${FLOTILLA_JAVA_OPTS:--Dsun.net.inetaddr.ttl=2}
    FLOTILLA_LOG_LEVEL: ${FLOTILLA_LOG_LEVEL:-INFO}
  logging: &logging
    driver: json-file
    options: {max-size: 16m, max-file: "4"}

x-node: &node
  <<: *service
  networks: [nodes]
  # A node sizes its heap and its caches from this limit.
  mem_limit: 1g
  # The image's health check asks whether the node is alive, not whether it is ready: a group without a majority needs
  # its nodes, so nothing may restart them.

services:
  # Creates the certificates and exits. Also runs the operator's commands.
  admin:
    <<: *service
    restart: "no"
    depends_on: {}
    networks: [nodes]
    mem_limit: 512m
    entrypoint: [env]
    command: [bash, /etc/flotilla/certificates.sh]
    healthcheck: {disable: true}
    environment: {FLOTILLA_CLUSTER: /etc/flotilla/cluster.yaml, FLOTILLA_TLS_DIRECTORY: /var/lib/flotilla/tls}
    volumes:
      - admin:/var/lib/flotilla
      - ./config:/etc/flotilla:ro
      - node-tls:/etc/flotilla-tls
      - balancer-tls:/etc/flotilla-balancer-tls
      - backup-tls:/etc/flotilla-backup-tls
      - monitor:/etc/flotilla-monitor

  n1:
    <<: *node
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --name, n1]
    volumes: ["n1:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]
  n2:
    <<: *node
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --name, n2]
    volumes: ["n2:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]
  n3:
    <<: *node
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --name, n3]
    volumes: ["n3:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]
  n4:
    <<: *node
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --name, n4]
    volumes: ["n4:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]
  n5:
    <<: *node
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --name, n5]
    volumes: ["n5:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]
  n6:
    <<: *node
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --name, n6]
    volumes: ["n6:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]
  n7:
    <<: *node
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --name, n7]
    volumes: ["n7:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]
  n8:
    <<: *node
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --name, n8]
    volumes: ["n8:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]
  n9:
    <<: *node
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --name, n9]
    volumes: ["n9:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]

  # A node that the cluster file does not name. It registers itself; copy this service for more.
  n10:
    <<: *node
    profiles: [grow]
    command: [node, --cluster, /etc/flotilla/cluster.yaml, --grpc, "n10:7001", --listen, 0.0.0.0, --name, n10]
    volumes: ["n10:/var/lib/flotilla", "./config:/etc/flotilla:ro", "node-tls:/etc/flotilla-tls:ro"]

  balancer:
    <<: *service
    command: [balancer, --cluster, /etc/flotilla/cluster.yaml]
    networks: [nodes, default]
    mem_limit: 1g
    ports:
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:${FLOTILLA_PORT:-8080}:8080"
      - "${FLOTILLA_PUBLISH:-127.0.0.1}:${FLOTILLA_ETCD_PORT:-2379}:2379" # for etcd's clients
    # For log files only.
    volumes: ["balancer:/var/lib/flotilla", "./config:/etc/flotilla:ro", "balancer-tls:/etc/flotilla-tls:ro"]
    # Healthy when every group has a leader, so `up --wait` returns when the cluster works.
    healthcheck:
      test: [CMD, /opt/flotilla/probe, "8080", /readyz]
      interval: 5s
      timeout: 8s
      retries: 6
      start_period: 120s

  # Takes backups, archives the log and prunes. The volume backups is on the nodes' machine, so it protects against
  # mistakes only: name a bucket in .env, or mount another disk.
  backup:
    <<: *service
    profiles: [backup]
    command: backup run ${BACKUP_TARGET:-/var/backups/flotilla} --cluster /etc/flotilla/cluster.yaml ${BACKUP_OPTIONS:-}
    networks: [nodes, default]
    mem_limit: 512m
    # It has no port. The nodes report the age of the newest restorable point.
    healthcheck: {disable: true}
    environment: &target
      FLOTILLA_BACKUP_KEY: # only if it is set: an empty one is refused
      AWS_REGION: ${AWS_REGION:-}
      AWS_ENDPOINT_URL: ${AWS_ENDPOINT_URL:-}
      AWS_ACCESS_KEY_ID: ${AWS_ACCESS_KEY_ID:-}
      AWS_SECRET_ACCESS_KEY: ${AWS_SECRET_ACCESS_KEY:-}
      AWS_CA_BUNDLE: ${BACKUP_CA_BUNDLE:-}
      HTTPS_PROXY: ${BACKUP_PROXY:-}
    volumes: ["spool:/var/lib/flotilla", "backups:/var/backups/flotilla", "./config:/etc/flotilla:ro", "backup-tls:/etc/flotilla-tls:ro"]

  # For a new cluster, in place of flotilla init: docker compose run --rm restore [--to TIME]
  restore:
    <<: *service
    profiles: [restore]
    restart: "no"
    entrypoint: flotilla restore ${BACKUP_TARGET:-/var/backups/flotilla} --cluster /etc/flotilla/cluster.yaml --work-dir /var/lib/flotilla --timeout 3m
    networks: [nodes, default]
    mem_limit: 1g
    healthcheck: {disable: true}
    environment:
      <<: *target
      FLOTILLA_TLS_CERTIFICATE: /etc/flotilla-tls/balancer.crt
      FLOTILLA_TLS_KEY: /etc/flotilla-tls/balancer.key
    volumes: ["restore:/var/lib/flotilla", "backups:/var/backups/flotilla:ro", "./config:/etc/flotilla:ro", "balancer-tls:/etc/flotilla-tls:ro"]

  prometheus:
    profiles: [observability]
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}
    networks: [nodes, default]
    depends_on: *certificates
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=${PROMETHEUS_RETENTION:-15d}
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 1g
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    volumes:
      - prometheus:/prometheus
      - monitor:/etc/flotilla-monitor:ro
      - ../prometheus/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/rules:/etc/prometheus/rules:ro
    logging: *logging

  grafana:
    profiles: [observability]
    image: ${GRAFANA_IMAGE:-grafana/grafana:12.1.0}
    # Anonymous read-only access. The dashboards come from files.
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_AUTH_BASIC_ENABLED: "false"
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    tmpfs: ["/tmp:mode=1777,size=64m"]
    mem_limit: 512m
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    volumes:
      - grafana:/var/lib/grafana
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - ../grafana/dashboards:/etc/grafana/dashboards:ro
    logging: *logging

networks:
  nodes: {internal: true}

volumes:
  admin:
  node-tls:
  balancer-tls:
  backup-tls:
  monitor:
  n1:
  n2:
  n3:
  n4:
  n5:
  n6:
  n7:
  n8:
  n9:
  n10:
  balancer:
  spool:
  backups:
  restore:
  prometheus:
  grafana:
