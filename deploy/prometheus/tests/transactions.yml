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
      - series: flotilla_txn_oldest_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0 10 70 130 0
      - series: flotilla_txn_oldest_lock_seconds{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x4
      - series: flotilla_txn_oldest_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g2"}
        values: 0 12 0 0 0
      - series: flotilla_txn_oldest_lock_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g3"}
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
