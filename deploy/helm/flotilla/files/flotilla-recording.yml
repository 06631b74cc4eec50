# Series that several alerts and dashboards use.
# Names are level:metric:operations: the remaining labels, the metric, and what was computed from it.
#
# Windows: 1m (twelve scrapes) for dashboards, 5m for alerts. rate() and increase() come before sum(), so that a restart
# does not show as a decrease.

groups:
  - name: flotilla-requests
    rules:
      # Operations are what clients send. Requests are what balancers then send to groups, after batching and caching.
      - record: protocol_kind:flotilla_balancer_operations:rate1m
        expr: sum by (protocol, kind) (rate(flotilla_balancer_operations_total[1m]))

      - record: protocol_outcome:flotilla_balancer_operations:rate5m
        expr: sum by (protocol, outcome) (rate(flotilla_balancer_operations_total[5m]))

      - record: protocol:flotilla_balancer_operation_duration_seconds:p99_rate5m
        expr: |
          histogram_quantile(0.99, sum by (protocol, le) (rate(flotilla_balancer_operation_duration_seconds_bucket[5m])))

      - record: group_op:flotilla_balancer_requests:rate1m
        expr: sum by (group, op) (rate(flotilla_balancer_requests_total[1m]))

      - record: group:flotilla_balancer_requests:rate5m
        expr: sum by (group) (rate(flotilla_balancer_requests_total[5m]))

      # Failed requests, excluding client errors: malformed, too large, beyond a quota, or retried after the session expired. A
      # compare-and-set that finds another value is a result, not a failure.
      - record: group:flotilla_balancer_failures:rate5m
        expr: |
          sum by (group) (
            rate(flotilla_balancer_failures_total{code!~"bad_request|too_large|session_expired|quota_exceeded"}[5m])
          )

      # A group without requests has no ratio.
      - record: group:flotilla_balancer_failures:ratio_rate5m
        expr: |
          group:flotilla_balancer_failures:rate5m
            / (group:flotilla_balancer_requests:rate5m > 0)

      - record: op:flotilla_balancer_request_duration_seconds:p50_rate5m
        expr: |
          histogram_quantile(0.5, sum by (op, le) (rate(flotilla_balancer_request_duration_seconds_bucket[5m])))

      - record: op:flotilla_balancer_request_duration_seconds:p99_rate5m
        expr: |
          histogram_quantile(0.99, sum by (op, le) (rate(flotilla_balancer_request_duration_seconds_bucket[5m])))

  - name: flotilla-raft
    rules:
      # Elections, not pre-votes: a node that is partitioned repeats its pre-vote indefinitely.
      - record: group:flotilla_raft_elections:increase15m
        expr: sum by (group) (increase(flotilla_raft_elections_total[15m]))

      # Only leaders measure commits. Summed over the nodes, so that a change of leader leaves no gap.
      - record: group:flotilla_raft_commit_duration_seconds:p50_rate5m
        expr: |
          histogram_quantile(0.5, sum by (group, le) (rate(flotilla_raft_commit_duration_seconds_bucket[5m])))

      - record: group:flotilla_raft_commit_duration_seconds:p99_rate5m
        expr: |
          histogram_quantile(0.99, sum by (group, le) (rate(flotilla_raft_commit_duration_seconds_bucket[5m])))

      - record: group_outcome:flotilla_raft_proposals:rate1m
        expr: sum by (group, outcome) (rate(flotilla_raft_proposals_total[1m]))

      # The leader's peer metrics. Ignores the stale values that a failed leader still reports.
      - record: group_peer:flotilla_raft_peer_lag_entries:max
        expr: |
          max by (group, peer) (
            flotilla_raft_peer_lag_entries and on (node, group) (flotilla_raft_is_leader == 1)
          )

      - record: group_peer:flotilla_raft_peer_last_contact_seconds:max
        expr: |
          max by (group, peer) (
            flotilla_raft_peer_last_contact_seconds and on (node, group) (flotilla_raft_is_leader == 1)
          )

      - record: group:flotilla_raft_peer_lag_entries:max
        expr: max by (group) (group_peer:flotilla_raft_peer_lag_entries:max)

  - name: flotilla-disk
    rules:
      - record: node:flotilla_wal_fsync_duration_seconds:p50_rate5m
        expr: |
          histogram_quantile(0.5, sum by (node, le) (rate(flotilla_wal_fsync_duration_seconds_bucket[5m])))

      - record: node:flotilla_wal_fsync_duration_seconds:p99_rate5m
        expr: |
          histogram_quantile(0.99, sum by (node, le) (rate(flotilla_wal_fsync_duration_seconds_bucket[5m])))

      - record: node:flotilla_wal_fsyncs:rate1m
        expr: sum by (node) (rate(flotilla_wal_fsyncs_total[1m]))

      - record: node:flotilla_wal_written_bytes:rate1m
        expr: sum by (node) (rate(flotilla_wal_written_bytes_total[1m]))

      - record: node:flotilla_disk_usable:ratio
        expr: min by (node) (flotilla_disk_usable_bytes / (flotilla_disk_total_bytes > 0))

  - name: flotilla-process
    rules:
      # Nodes report their utilization since their start. Multiplied by uptime, it gives busy seconds; their rate over a minute
      # is the current utilization. It is negative after a restart only.
      - record: node:flotilla_node_loop_busy:ratio1m
        expr: |
          clamp(
            max by (node) (
              (
                flotilla_node_loop_busy_ratio * flotilla_node_uptime_seconds
                - flotilla_node_loop_busy_ratio offset 1m * flotilla_node_uptime_seconds offset 1m
              ) / 60
            ),
            0, 1
          )

      - record: node:flotilla_node_applier_busy:ratio1m
        expr: |
          clamp(
            max by (node) (
              (
                flotilla_node_applier_busy_ratio * flotilla_node_uptime_seconds
                - flotilla_node_applier_busy_ratio offset 1m * flotilla_node_uptime_seconds offset 1m
              ) / 60
            ),
            0, 1
          )

      - record: job_instance:process_files_open:ratio
        expr: |
          max by (job, instance) (
            process_files_open_files{job=~"flotilla-node|flotilla-balancer"}
              / (process_files_max_files{job=~"flotilla-node|flotilla-balancer"} > 0)
          )

      # Usage of the old generation after the last GC, so without garbage.
      - record: job_instance:jvm_gc_live_data_size:ratio
        expr: |
          max by (job, instance) (
            jvm_gc_live_data_size_bytes{job=~"flotilla-node|flotilla-balancer"}
              / (jvm_gc_max_data_size_bytes{job=~"flotilla-node|flotilla-balancer"} > 0)
          )

      # Fraction of time spent in GC pauses.
      - record: job_instance:jvm_gc_pause_seconds:rate5m
        expr: |
          sum by (job, instance) (
            rate(jvm_gc_pause_seconds_sum{job=~"flotilla-node|flotilla-balancer"}[5m])
          )
