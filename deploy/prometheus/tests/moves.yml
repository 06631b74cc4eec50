# promtool test rules deploy/prometheus/tests/*.yml
#
# Slots that move between groups.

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
  - name: a long change that makes progress
    interval: 1m
    input_series:
      - series: flotilla_move_slots_left{job="flotilla-balancer", instance="balancer:8080"}
        values: 4000-100x30
      - series: flotilla_ring_epoch{job="flotilla-balancer", instance="balancer:8080"}
        values: 1+2x30
      - series: flotilla_move_oldest_age_seconds{job="flotilla-balancer", instance="balancer:8080"}
        values: 3+0x30
    alert_rule_test:
      - eval_time: 30m
        alertname: FlotillaMoveStuck

  - name: a cluster at rest
    interval: 1m
    input_series:
      - series: flotilla_move_slots_left{job="flotilla-balancer", instance="balancer:8080"}
        values: 0+0x30
      - series: flotilla_ring_epoch{job="flotilla-balancer", instance="balancer:8080"}
        values: 7+0x30
      - series: flotilla_move_oldest_age_seconds{job="flotilla-balancer", instance="balancer:8080"}
        values: 0+0x30
    alert_rule_test:
      - eval_time: 30m
        alertname: FlotillaMoveStuck

  - name: no move begins any more
    interval: 1m
    input_series:
      - series: flotilla_move_slots_left{job="flotilla-balancer", instance="balancer:8080"}
        values: 4000-100x5 3500+0x24
      - series: flotilla_ring_epoch{job="flotilla-balancer", instance="balancer:8080"}
        values: 1+2x5 11+0x24
      - series: flotilla_move_oldest_age_seconds{job="flotilla-balancer", instance="balancer:8080"}
        values: 0+0x30
    alert_rule_test:
      - eval_time: 14m
        alertname: FlotillaMoveStuck
      - eval_time: 16m
        alertname: FlotillaMoveStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla-balancer}
            exp_annotations:
              summary: A move of slots does not end, as flotilla-balancer sees it.
              description: >-
                flotilla-balancer reports that 3500 slots still have to move, and that a move has made no progress
                for five minutes or more.
              runbook_url: docs/operate/runbook.md#flotillamovestuck

  - name: one move fails again and again while others end
    interval: 1m
    input_series:
      - series: flotilla_move_slots_left{job="flotilla-balancer", instance="balancer:8080"}
        values: 4000-100x30
      - series: flotilla_ring_epoch{job="flotilla-balancer", instance="balancer:8080"}
        values: 1+2x30
      - series: flotilla_move_oldest_age_seconds{job="flotilla-balancer", instance="balancer:8080"}
        values: 0+60x30
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaMoveStuck
      - eval_time: 12m
        alertname: FlotillaMoveStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla-balancer}
            exp_annotations:
              summary: A move of slots does not end, as flotilla-balancer sees it.
              description: >-
                flotilla-balancer reports that 2800 slots still have to move, and that a move has made no progress
                for five minutes or more.
              runbook_url: docs/operate/runbook.md#flotillamovestuck
