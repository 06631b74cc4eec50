# promtool test rules deploy/prometheus/tests/*.yml
#
# The age of the newest restorable point.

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
  - name: the agent works, and one node is cut off
    interval: 1m
    input_series:
      - series: flotilla_backup_target_restorable_age_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/b"}
        values: 6+0x30
      - series: flotilla_backup_target_age_limit_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/b"}
        values: 60+0x30
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="meta"}
        values: 1+0x30
      - series: flotilla_backup_target_restorable_age_seconds{job="flotilla-node", instance="n2:8081", node="n2", target="/b"}
        values: 0+60x30
      - series: flotilla_backup_target_age_limit_seconds{job="flotilla-node", instance="n2:8081", node="n2", target="/b"}
        values: 60+0x30
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n2:8081", node="n2", group="meta"}
        values: 1+0x30
    alert_rule_test:
      - eval_time: 30m
        alertname: FlotillaBackupOld

  - name: the agent or its target is down
    interval: 1m
    input_series:
      - series: flotilla_backup_target_restorable_age_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/b"}
        values: 0+60x30
      - series: flotilla_backup_target_age_limit_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/b"}
        values: 60+0x30
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="meta"}
        values: 1+0x30
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaBackupOld
      - eval_time: 12m
        alertname: FlotillaBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla-node, target: /b}
            exp_annotations:
              summary: The backups of flotilla-node in /b are out of date.
              description: >-
                The newest restorable point of /b is 12m 0s old. A restore from there would lose all later writes.
              runbook_url: docs/operate/runbook.md#flotillabackupold

  - name: the agent has never completed a backup
    interval: 1m
    input_series:
      - series: flotilla_backup_target_restorable_age_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/b"}
        values: Inf Inf Inf Inf Inf Inf Inf Inf
      - series: flotilla_backup_target_age_limit_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/b"}
        values: 60+0x30
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="meta"}
        values: 1+0x30
    alert_rule_test:
      - eval_time: 4m
        alertname: FlotillaBackupOld
      - eval_time: 6m
        alertname: FlotillaBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla-node, target: /b}
            exp_annotations:
              summary: The backups of flotilla-node in /b are out of date.
              description: >-
                The newest restorable point of /b is +Inf old. A restore from there would lose all later writes.
              runbook_url: docs/operate/runbook.md#flotillabackupold

  - name: single backups have stopped
    interval: 1m
    input_series:
      - series: flotilla_backup_target_restorable_age_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/b"}
        values: 172500+60x30
      - series: flotilla_backup_target_age_limit_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/b"}
        values: 172800+0x30
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="meta"}
        values: 1+0x30
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaBackupOld
      - eval_time: 15m
        alertname: FlotillaBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla-node, target: /b}
            exp_annotations:
              summary: The backups of flotilla-node in /b are out of date.
              description: >-
                The newest restorable point of /b is 2d 0h 10m 0s old. A restore from there would lose all later writes.
              runbook_url: docs/operate/runbook.md#flotillabackupold

  - name: a cluster without backups
    interval: 1m
    input_series:
      - series: flotilla_backup_restorable_age_seconds{job="flotilla-node", instance="n1:8081", node="n1"}
        values: Inf Inf Inf Inf Inf Inf Inf Inf
      - series: flotilla_backup_continuous{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 0+0x30
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="meta"}
        values: 1+0x30
    alert_rule_test:
      - eval_time: 7m
        alertname: FlotillaBackupOld

  - name: one of two services is dead
    interval: 1m
    input_series:
      - series: flotilla_backup_target_restorable_age_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/alive"}
        values: 6+0x30
      - series: flotilla_backup_target_age_limit_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/alive"}
        values: 60+0x30
      - series: flotilla_backup_target_restorable_age_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/dead"}
        values: 0+60x30
      - series: flotilla_backup_target_age_limit_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/dead"}
        values: 60+0x30
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="meta"}
        values: 1+0x30
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaBackupOld
      - eval_time: 12m
        alertname: FlotillaBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla-node, target: /dead}
            exp_annotations:
              summary: The backups of flotilla-node in /dead are out of date.
              description: >-
                The newest restorable point of /dead is 12m 0s old. A restore from there would lose all later writes.
              runbook_url: docs/operate/runbook.md#flotillabackupold

  - name: a single backup was taken long ago
    interval: 1m
    input_series:
      - series: flotilla_backup_target_restorable_age_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/once"}
        values: 2000000+60x30
      - series: flotilla_backup_target_age_limit_seconds{job="flotilla-node", instance="n1:8081", node="n1", target="/once"}
        values: Inf Inf Inf Inf Inf Inf Inf Inf
      - series: flotilla_backup_restorable_age_seconds{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 2000000+60x30
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="meta"}
        values: 1+0x30
    alert_rule_test:
      - eval_time: 7m
        alertname: FlotillaBackupOld
