# promtool test rules deploy/prometheus/tests/*.yml
#
# Transactions that span groups.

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
  - name: a lock stays in g1, one ends after an election in g2, and those of g3 are abandoned and resolved
    interval: 1m
    input_series:
      - series: flotilla_txn_oldest_ordinary_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0 10 70 130 0
      - series: flotilla_txn_oldest_ordinary_lock_seconds{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x4
      - series: flotilla_txn_oldest_ordinary_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g2"}
        values: 0 12 0 0 0
      - series: flotilla_txn_oldest_ordinary_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g3"}
        values: 4+0x4
    alert_rule_test:
      - eval_time: 1m
        alertname: FlotillaLockStuck
      - eval_time: 2m
        alertname: FlotillaLockStuck
        exp_alerts:
          - exp_labels: {severity: warning, group: g1}
            exp_annotations:
              summary: A transaction keeps keys of group g1 locked.
              description: >-
                The oldest lock in g1 is 1m 10s old. Requests for its key wait, and fail at their deadline.
              runbook_url: docs/operate/runbook.md#flotillalockstuck
      - eval_time: 4m
        alertname: FlotillaLockStuck

  - name: a large command holds locks in g1 for five minutes, and an ordinary transaction is stuck in g2
    interval: 1m
    input_series:
      - series: flotilla_txn_oldest_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0 10+60x5
      - series: flotilla_txn_oldest_ordinary_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0+0x6
      - series: flotilla_txn_oldest_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g2"}
        values: 0 10 70 0 0 0 0
      - series: flotilla_txn_oldest_ordinary_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g2"}
        values: 0 10 70 0 0 0 0
    alert_rule_test:
      - eval_time: 2m
        alertname: FlotillaLockStuck
        exp_alerts:
          - exp_labels: {severity: warning, group: g2}
            exp_annotations:
              summary: A transaction keeps keys of group g2 locked.
              description: The oldest lock in g2 is 1m 10s old. Requests for its key wait, and fail at their deadline.
              runbook_url: docs/operate/runbook.md#flotillalockstuck
      - eval_time: 6m
        alertname: FlotillaLockStuck

  - name: one balancer refuses one command, and the other has refused none since its restart
    interval: 1m
    input_series:
      - series: flotilla_redis_limit_exceeded_total{job="flotilla-balancer", instance="b1:8080", limit="memory"}
        values: 0+0x10 1+0x12
      - series: flotilla_redis_limit_exceeded_total{job="flotilla-balancer", instance="b2:8080", limit="time"}
        values: 7+0x5 0+0x17
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaLimitExceeded
      - eval_time: 12m
        alertname: FlotillaLimitExceeded
        exp_alerts:
          - exp_labels: {severity: warning, limit: memory}
            exp_annotations:
              summary: Redis commands exceed the limit 'memory'.
              description: >-
                The limit 'memory' refused commands, 1 in the last ten minutes.
                `flotilla status` names the command, the key and the remedy.
              runbook_url: docs/operate/runbook.md#flotillalimitexceeded
      - eval_time: 22m
        alertname: FlotillaLimitExceeded
