# promtool test rules deploy/prometheus/tests/*.yml
#
# Groups without a margin, wrong time and failing tasks.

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
  - name: a group has one voter
    interval: 1m
    input_series:
      - series: flotilla_raft_voters{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 3+0x40
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x40
      - series: flotilla_raft_voters{job="flotilla-node", instance="n1:8081", node="n1", group="g2"}
        values: 1+0x40
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g2"}
        values: 1+0x40
    alert_rule_test:
      - eval_time: 29m
        alertname: FlotillaGroupFragile
      - eval_time: 31m
        alertname: FlotillaGroupFragile
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla-node, group: g2}
            exp_annotations:
              summary: Group g2 survives the loss of no node.
              description: >-
                The voters of g2 number 1, while other groups have three or more.
              runbook_url: docs/operate/runbook.md#flotillagroupfragile

  - name: all groups have one voter
    interval: 1m
    input_series:
      - series: flotilla_raft_voters{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x40
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x40
      - series: flotilla_raft_voters{job="flotilla-node", instance="n1:8081", node="n1", group="g2"}
        values: 1+0x40
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g2"}
        values: 1+0x40
    alert_rule_test:
      - eval_time: 31m
        alertname: FlotillaGroupFragile

  - name: the clocks were 30 days ahead
    interval: 1m
    input_series:
      - series: flotilla_raft_time_ahead_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 2592000+0x10
      - series: flotilla_raft_time_ahead_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g2"}
        values: 5+0x10
    alert_rule_test:
      - eval_time: 4m
        alertname: FlotillaTimeAhead
      - eval_time: 6m
        alertname: FlotillaTimeAhead
        exp_alerts:
          - exp_labels: {severity: warning, group: g1}
            exp_annotations:
              summary: The time of group g1 is ahead of the clocks.
              description: >-
                The time of g1 is 30d 0h 0m 0s ahead of its nodes' clocks, so its keys live up to a seventh longer.
              runbook_url: docs/operate/runbook.md#flotillatimeahead

  - name: tasks of a node and of a backup service fail
    interval: 1m
    input_series:
      - series: flotilla_task_failing{job="flotilla-node", instance="n1:8081", node="n1", task="reclaim-space"}
        values: 1+0x10
      - series: flotilla_task_failing{job="flotilla-node", instance="n1:8081", node="n1", task="certificates"}
        values: 1 1 0+0x8
      - series: flotilla_backup_target_failing_tasks{job="flotilla-node", instance="n1:8081", node="n1", target="/backups"}
        values: 2+0x10
    alert_rule_test:
      - eval_time: 4m
        alertname: FlotillaTaskFailing
      - eval_time: 6m
        alertname: FlotillaTaskFailing
        exp_alerts:
          - exp_labels: {severity: warning, instance: "n1:8081", task: reclaim-space}
            exp_annotations:
              summary: The task reclaim-space of n1:8081 keeps failing.
              description: >-
                Tasks of n1:8081 that have failed for five minutes: 1. "flotilla status" names the cause.
              runbook_url: docs/operate/runbook.md#flotillataskfailing
          - exp_labels: {severity: warning, target: /backups}
            exp_annotations:
              summary: The backup service for /backups keeps failing.
              description: >-
                Tasks of /backups that have failed for five minutes: 2. "flotilla status" names the cause.
              runbook_url: docs/operate/runbook.md#flotillataskfailing
