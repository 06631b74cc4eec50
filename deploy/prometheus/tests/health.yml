# promtool test rules deploy/prometheus/tests/*.yml
#
# Nodes that are sick or dead.

rule_files:
  - ../rules/*.yml

evaluation_interval: 1m

group_eval_order:
  - flotilla-requests
  - flotilla-raft
  - flotilla-disk
  - flotilla-process
  - flotilla-leaders
  - flotilla-replication
  - flotilla-storage
  - flotilla-traffic
  - flotilla-processes
  - flotilla-security

tests:
  - name: a degraded node, which two balancers report
    interval: 1m
    input_series:
      - series: flotilla_health_degraded{job="flotilla-balancer", instance="a:8080", node="n1"}
        values: 0+0x4 1+0x9 0+0x5
      - series: flotilla_health_degraded{job="flotilla-balancer", instance="b:8080", node="n1"}
        values: 0+0x4 1+0x9 0+0x5
      - series: flotilla_health_degraded{job="flotilla-balancer", instance="a:8080", node="n2"}
        values: 0+0x20
      - series: flotilla_health_score{job="flotilla-balancer", instance="a:8080", node="n1"}
        values: 12+0x20
      - series: flotilla_health_score{job="flotilla-balancer", instance="a:8080", node="n2"}
        values: 40+0x20
    alert_rule_test:
      - eval_time: 5m
        alertname: FlotillaNodeDegraded
      - eval_time: 7m
        alertname: FlotillaNodeDegraded
        exp_alerts:
          - exp_labels: {severity: warning, node: n1}
            exp_annotations:
              summary: Node n1 is degraded.
              description: >-
                n1 has worked much worse than the other nodes, so its leaderships move away. Its score is now 12, and
                "flotilla nodes" names the reason.
              runbook_url: docs/operate/runbook.md#flotillanodedegraded
      - eval_time: 16m
        alertname: FlotillaNodeDegraded

  - name: a dead node
    interval: 1m
    input_series:
      - series: flotilla_health_dead{job="flotilla-balancer", instance="a:8080", node="n3"}
        values: 0+0x9 1+0x10
    alert_rule_test:
      - eval_time: 9m
        alertname: FlotillaNodeDead
      - eval_time: 12m
        alertname: FlotillaNodeDead
        exp_alerts:
          - exp_labels: {severity: warning, node: n3}
            exp_annotations:
              summary: Node n3 is dead.
              description: >-
                1 of the balancers report that n3 is dead. Its replicas move to other nodes, if there are any and it is
                not paused.
              runbook_url: docs/operate/runbook.md#flotillanodedead
