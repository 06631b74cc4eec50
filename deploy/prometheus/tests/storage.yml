# promtool test rules deploy/prometheus/tests/*.yml
#
# Disks. The buckets are the nodes' own: powers of two of nanoseconds, in seconds.

rule_files:
  - ../rules/*.yml

evaluation_interval: 15s

# Alerts depend on the recording rules, so those are evaluated first.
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
  - name: one fsync in ten takes a quarter of a second
    interval: 15s
    input_series:
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1",
          le="0.134217728"}
        values: 0+90x60
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1",
          le="0.268435456"}
        values: 0+100x60
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1", le="+Inf"}
        values: 0+100x60
      # A good disk.
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n2:8081", node="n2",
          le="0.008388608"}
        values: 0+100x60
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n2:8081", node="n2", le="+Inf"}
        values: 0+100x60
      # An idle node whose one fsync was slow.
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n3:8081", node="n3",
          le="0.134217728"}
        values: 5+0x60
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n3:8081", node="n3",
          le="0.268435456"}
        values: 5+0x3 6+0x56
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n3:8081", node="n3", le="+Inf"}
        values: 5+0x3 6+0x56
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaSlowFsync
      - eval_time: 11m
        alertname: FlotillaSlowFsync
        exp_alerts:
          - exp_labels:
              node: n1
              severity: warning
            exp_annotations:
              summary: The disk of n1 is slow.
              description: >-
                One in a hundred fsyncs of n1 takes 255ms or longer. Every write waits for one.
              runbook_url: docs/operate/runbook.md#flotillaslowfsync

  - name: writes stall a fifth of the time
    interval: 15s
    input_series:
      - series: flotilla_state_write_stall_seconds_total{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0+3x80
      # Short stalls.
      - series: flotilla_state_write_stall_seconds_total{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+1x80
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaWriteStall
      - eval_time: 15m
        alertname: FlotillaWriteStall
        exp_alerts:
          - exp_labels:
              node: n1
              severity: warning
            exp_annotations:
              summary: Writes stall on n1.
              description: Writes on n1 wait for flushes and compactions 20% of the time.
              runbook_url: docs/operate/runbook.md#flotillawritestall

  - name: one commit in ten takes half a second, on the current leader
    interval: 15s
    input_series:
      # n1 leads for five minutes, then n2.
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          le="0.268435456"}
        values: 0+90x20 1800+0x40
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          le="0.536870912"}
        values: 0+100x20 2000+0x40
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          le="+Inf"}
        values: 0+100x20 2000+0x40
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          le="0.268435456"}
        values: 0+0x19 0+90x41
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          le="0.536870912"}
        values: 0+0x19 0+100x41
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          le="+Inf"}
        values: 0+0x19 0+100x41
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n4:8081", node="n4", group="g2",
          le="0.016777216"}
        values: 0+100x60
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n4:8081", node="n4", group="g2",
          le="+Inf"}
        values: 0+100x60
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaSlowCommits
      - eval_time: 12m
        alertname: FlotillaSlowCommits
        exp_alerts:
          - exp_labels:
              group: g1
              severity: warning
            exp_annotations:
              summary: Writes to group g1 are slow.
              description: >-
                One in a hundred commits of g1 takes 510ms or longer, counted from the proposal on its leader.
              runbook_url: docs/operate/runbook.md#flotillaslowcommits

  - name: a disk that fills, and one that is full
    interval: 15s
    input_series:
      - series: flotilla_disk_usable_bytes{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 5000000000+0x40
      - series: flotilla_disk_total_bytes{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 100000000000+0x40
      - series: flotilla_node_disk_full{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 0+0x40
      - series: flotilla_disk_usable_bytes{job="flotilla-node", instance="n2:8081", node="n2"}
        values: 60000000000+0x40
      - series: flotilla_disk_total_bytes{job="flotilla-node", instance="n2:8081", node="n2"}
        values: 100000000000+0x40
      - series: flotilla_node_disk_full{job="flotilla-node", instance="n2:8081", node="n2"}
        values: 0+0x40
      - series: flotilla_raft_waits_for_room{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x40
      # 50 MiB, below the reserve of 64.
      - series: flotilla_disk_usable_bytes{job="flotilla-node", instance="n3:8081", node="n3"}
        values: 52428800+0x40
      - series: flotilla_disk_total_bytes{job="flotilla-node", instance="n3:8081", node="n3"}
        values: 262144000+0x40
      - series: flotilla_node_disk_full{job="flotilla-node", instance="n3:8081", node="n3"}
        values: 0 1+0x39
      # The disk has free space, but committed entries cannot be applied.
      - series: flotilla_disk_usable_bytes{job="flotilla-node", instance="n4:8081", node="n4"}
        values: 104857600+0x40
      - series: flotilla_disk_total_bytes{job="flotilla-node", instance="n4:8081", node="n4"}
        values: 524288000+0x40
      - series: flotilla_raft_waits_for_room{job="flotilla-node", instance="n4:8081", node="n4", group="g2"}
        values: 0 1+0x39
    alert_rule_test:
      - eval_time: 4m45s
        alertname: FlotillaDiskNearlyFull
      - eval_time: 6m
        alertname: FlotillaDiskNearlyFull
        exp_alerts:
          - exp_labels:
              node: n1
              severity: warning
            exp_annotations:
              summary: The disk of n1 is nearly full.
              description: >-
                5% of the disk of n1 is free. Below the reserve, the groups it leads refuse writes.
              runbook_url: docs/operate/runbook.md#flotilladisknearlyfull
      - eval_time: 30s
        alertname: FlotillaDiskFull
      - eval_time: 1m
        alertname: FlotillaDiskFull
        exp_alerts:
          - exp_labels:
              node: n3
              severity: critical
            exp_annotations:
              summary: The disk of n3 is full.
              description: >-
                50MiB are free on the disk of n3. The groups it leads refuse writes; reads work.
              runbook_url: docs/operate/runbook.md#flotilladiskfull
          - exp_labels:
              node: n4
              severity: critical
            exp_annotations:
              summary: The disk of n4 is full.
              description: >-
                100MiB are free on the disk of n4. The groups it leads refuse writes; reads work.
              runbook_url: docs/operate/runbook.md#flotilladiskfull

  - name: a history that nobody compacts
    interval: 1m
    input_series:
      - series: flotilla_mvcc_revision{job="flotilla-node", instance="n1:8081", node="n1", group="etcd"}
        values: 3000000+0x90
      - series: flotilla_mvcc_compacted_revision{job="flotilla-node", instance="n1:8081", node="n1", group="etcd"}
        values: 0+0x90
      - series: flotilla_mvcc_revision{job="flotilla-node", instance="n1:8081", node="n1", group="jobs"}
        values: 3000000+0x90
      - series: flotilla_mvcc_compacted_revision{job="flotilla-node", instance="n1:8081", node="n1", group="jobs"}
        values: 2900000+0x90
    alert_rule_test:
      - eval_time: 59m
        alertname: FlotillaHistoryLong
      - eval_time: 62m
        alertname: FlotillaHistoryLong
        exp_alerts:
          - exp_labels:
              group: etcd
              severity: warning
            exp_annotations:
              summary: The history of etcd is long.
              description: >-
                etcd keeps 3M revisions. Its history grows until it is compacted.
              runbook_url: docs/operate/runbook.md#flotillahistorylong
