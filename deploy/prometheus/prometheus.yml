# Prometheus for a cluster in containers: nodes n1 to n9 and the balancer. For `flotilla up` use prometheus-local.yml.
#
# Use one Prometheus for each cluster: names of groups and nodes are unique within one cluster only.

global:
  # A failover takes a second or two. Longer intervals would miss it.
  scrape_interval: 5s
  # A node whose loop hangs answers 503 after 2 s.
  scrape_timeout: 4s
  # Three scrapes for each evaluation. No alert fires faster.
  evaluation_interval: 15s

rule_files:
  - rules/*.yml

# The receiver of alerts. Without it only Prometheus' own page shows them.
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["alertmanager:9093"]

scrape_configs:
  # The rules expect these two job names. Add no target label named node, group or peer: the metrics have these labels, and
  # Prometheus would rename them.
  - job_name: flotilla-node
    scheme: https
    tls_config: &certificate
      ca_file: /etc/flotilla-monitor/ca.crt
      cert_file: /etc/flotilla-monitor/monitor-prometheus.crt
      key_file: /etc/flotilla-monitor/monitor-prometheus.key
    static_configs:
      - targets:
          - n1:8081
          - n2:8081
          - n3:8081
          - n4:8081
          - n5:8081
          - n6:8081
          - n7:8081
          - n8:8081
          - n9:8081

  - job_name: flotilla-balancer
    scheme: https
    tls_config: *certificate
    static_configs:
      - targets:
          - balancer:8080
    # compose.redis-sentinel.yaml mounts this file, which may be missing.
    file_sd_configs:
      - files: [sentinel-targets.yml]
