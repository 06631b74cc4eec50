# promtool test rules deploy/prometheus/tests/*.yml
#
# Recorded series. Values are rounded, since rates are extrapolated and may be off in the last digit.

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
  - name: requests by group and operation, failures without the callers' own
    interval: 15s
    input_series:
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g1", op="put",
          outcome="applied"}
        values: 0+150x40
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g1", op="put",
          outcome="unknown"}
        values: 0+15x40
      # A second balancer counts for the same group, and restarted after five minutes.
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer-2:8080", group="g1", op="put",
          outcome="applied"}
        values: 0+15x20 0+15x20
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g1", op="get",
          outcome="applied"}
        values: 0+120x40
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g1",
          code="timeout"}
        values: 0+15x40
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g1",
          code="no_leader"}
        values: 0+0x40
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g1",
          code="bad_request"}
        values: 0+600x40
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g1",
          code="session_expired"}
        values: 0+600x40
      # g2 gets no requests.
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g2", op="get",
          outcome="applied"}
        values: 5+0x40
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g2",
          code="timeout"}
        values: 0+0x40
    promql_expr_test:
      - expr: round(group_op:flotilla_balancer_requests:rate1m, 0.001)
        eval_time: 10m
        exp_samples:
          - labels: '{group="g1", op="put"}'
            value: 12
          - labels: '{group="g1", op="get"}'
            value: 8
          - labels: '{group="g2", op="get"}'
            value: 0
      - expr: round(group:flotilla_balancer_requests:rate5m, 0.001)
        eval_time: 5m
        exp_samples:
          - labels: '{group="g1"}'
            value: 20
          - labels: '{group="g2"}'
            value: 0
      - expr: round(group:flotilla_balancer_failures:rate5m, 0.001)
        eval_time: 5m
        exp_samples:
          - labels: '{group="g1"}'
            value: 1
          - labels: '{group="g2"}'
            value: 0
      - expr: round(group:flotilla_balancer_failures:ratio_rate5m, 0.001)
        eval_time: 5m
        exp_samples:
          - labels: '{group="g1"}'
            value: 0.05

  - name: how long requests take, by operation, over all balancers
    interval: 15s
    input_series:
      - series: >-
          flotilla_balancer_request_duration_seconds_bucket{job="flotilla-balancer", instance="balancer:8080", op="put",
          le="0.001"}
        values: 0+50x40
      - series: >-
          flotilla_balancer_request_duration_seconds_bucket{job="flotilla-balancer", instance="balancer:8080", op="put",
          le="0.01"}
        values: 0+80x40
      - series: >-
          flotilla_balancer_request_duration_seconds_bucket{job="flotilla-balancer", instance="balancer:8080", op="put",
          le="0.1"}
        values: 0+80x40
      - series: >-
          flotilla_balancer_request_duration_seconds_bucket{job="flotilla-balancer", instance="balancer:8080", op="put",
          le="+Inf"}
        values: 0+80x40
      # The slowest 20 % went through the other balancer.
      - series: >-
          flotilla_balancer_request_duration_seconds_bucket{job="flotilla-balancer", instance="balancer-2:8080",
          op="put", le="0.001"}
        values: 0+0x40
      - series: >-
          flotilla_balancer_request_duration_seconds_bucket{job="flotilla-balancer", instance="balancer-2:8080",
          op="put", le="0.01"}
        values: 0+0x40
      - series: >-
          flotilla_balancer_request_duration_seconds_bucket{job="flotilla-balancer", instance="balancer-2:8080",
          op="put", le="0.1"}
        values: 0+20x40
      - series: >-
          flotilla_balancer_request_duration_seconds_bucket{job="flotilla-balancer", instance="balancer-2:8080",
          op="put", le="+Inf"}
        values: 0+20x40
    promql_expr_test:
      - expr: round(op:flotilla_balancer_request_duration_seconds:p50_rate5m, 0.0001)
        eval_time: 10m
        exp_samples:
          - labels: '{op="put"}'
            value: 0.001
      # p99: 95 % of the way from 10 ms to 100 ms.
      - expr: round(op:flotilla_balancer_request_duration_seconds:p99_rate5m, 0.0001)
        eval_time: 10m
        exp_samples:
          - labels: '{op="put"}'
            value: 0.0955

  - name: elections, commits and proposals of a group, under any leader
    interval: 15s
    input_series:
      - series: flotilla_raft_elections_total{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0+0x19 1+0x40
      # The node restarted in between, and campaigned before and after.
      - series: flotilla_raft_elections_total{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x9 2+0x9 0 1+0x39
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          le="0.001048576"}
        values: 0+50x40
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          le="0.002097152"}
        values: 0+50x40
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          le="+Inf"}
        values: 0+50x40
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          le="0.001048576"}
        values: 0+0x40
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          le="0.002097152"}
        values: 0+50x40
      - series: >-
          flotilla_raft_commit_duration_seconds_bucket{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          le="+Inf"}
        values: 0+50x40
      - series: >-
          flotilla_raft_proposals_total{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          outcome="applied"}
        values: 0+30x40
      - series: >-
          flotilla_raft_proposals_total{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          outcome="applied"}
        values: 0+15x40
      - series: >-
          flotilla_raft_proposals_total{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          outcome="unknown"}
        values: 0+0x40
    promql_expr_test:
      - expr: round(group:flotilla_raft_elections:increase15m)
        eval_time: 10m
        exp_samples:
          - labels: '{group="g1"}'
            value: 4
      - expr: round(group:flotilla_raft_commit_duration_seconds:p50_rate5m, 0.000001)
        eval_time: 10m
        exp_samples:
          - labels: '{group="g1"}'
            value: 0.001049
      # 98 % of the way through the second bucket.
      - expr: round(group:flotilla_raft_commit_duration_seconds:p99_rate5m, 0.000001)
        eval_time: 10m
        exp_samples:
          - labels: '{group="g1"}'
            value: 0.002076
      - expr: round(group_outcome:flotilla_raft_proposals:rate1m, 0.001)
        eval_time: 10m
        exp_samples:
          - labels: '{group="g1", outcome="applied"}'
            value: 3
          - labels: '{group="g1", outcome="unknown"}'
            value: 0

  - name: what the leader knows of its peers
    interval: 15s
    input_series:
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0+0x20
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 1+0x20
      # Left over from a replica that stopped itself while it led.
      - series: >-
          flotilla_raft_peer_lag_entries{job="flotilla-node", instance="n1:8081", node="n1", group="g1", peer="n3"}
        values: 7777+0x20
      - series: >-
          flotilla_raft_peer_last_contact_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          peer="n3"}
        values: 7777+0x20
      - series: >-
          flotilla_raft_peer_lag_entries{job="flotilla-node", instance="n2:8081", node="n2", group="g1", peer="n1"}
        values: 40+0x20
      - series: >-
          flotilla_raft_peer_lag_entries{job="flotilla-node", instance="n2:8081", node="n2", group="g1", peer="n3"}
        values: 2+0x20
      - series: >-
          flotilla_raft_peer_last_contact_seconds{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          peer="n1"}
        values: 90+0x20
      - series: >-
          flotilla_raft_peer_last_contact_seconds{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          peer="n3"}
        values: 0.5+0x20
    promql_expr_test:
      - expr: group_peer:flotilla_raft_peer_lag_entries:max
        eval_time: 5m
        exp_samples:
          - labels: group_peer:flotilla_raft_peer_lag_entries:max{group="g1", peer="n1"}
            value: 40
          - labels: group_peer:flotilla_raft_peer_lag_entries:max{group="g1", peer="n3"}
            value: 2
      - expr: group_peer:flotilla_raft_peer_last_contact_seconds:max
        eval_time: 5m
        exp_samples:
          - labels: group_peer:flotilla_raft_peer_last_contact_seconds:max{group="g1", peer="n1"}
            value: 90
          - labels: group_peer:flotilla_raft_peer_last_contact_seconds:max{group="g1", peer="n3"}
            value: 0.5
      - expr: group:flotilla_raft_peer_lag_entries:max
        eval_time: 5m
        exp_samples:
          - labels: group:flotilla_raft_peer_lag_entries:max{group="g1"}
            value: 40

  - name: disks
    interval: 15s
    input_series:
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1",
          le="0.001048576"}
        values: 0+50x40
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1",
          le="0.002097152"}
        values: 0+100x40
      - series: >-
          flotilla_wal_fsync_duration_seconds_bucket{job="flotilla-node", instance="n1:8081", node="n1", le="+Inf"}
        values: 0+100x40
      - series: flotilla_wal_fsyncs_total{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 0+1500x40
      - series: flotilla_wal_written_bytes_total{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 0+15000000x40
      - series: flotilla_disk_usable_bytes{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 25000000000+0x40
      - series: flotilla_disk_total_bytes{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 100000000000+0x40
      # A missing directory has no disk size, and so no ratio.
      - series: flotilla_disk_usable_bytes{job="flotilla-node", instance="n2:8081", node="n2"}
        values: 0+0x40
      - series: flotilla_disk_total_bytes{job="flotilla-node", instance="n2:8081", node="n2"}
        values: 0+0x40
    promql_expr_test:
      - expr: round(node:flotilla_wal_fsync_duration_seconds:p50_rate5m, 0.000001)
        eval_time: 10m
        exp_samples:
          - labels: '{node="n1"}'
            value: 0.001049
      - expr: round(node:flotilla_wal_fsync_duration_seconds:p99_rate5m, 0.000001)
        eval_time: 10m
        exp_samples:
          - labels: '{node="n1"}'
            value: 0.002076
      - expr: round(node:flotilla_wal_fsyncs:rate1m, 0.001)
        eval_time: 10m
        exp_samples:
          - labels: '{node="n1"}'
            value: 100
      - expr: round(node:flotilla_wal_written_bytes:rate1m)
        eval_time: 10m
        exp_samples:
          - labels: '{node="n1"}'
            value: 1000000
      - expr: node:flotilla_disk_usable:ratio
        eval_time: 10m
        exp_samples:
          - labels: node:flotilla_disk_usable:ratio{node="n1"}
            value: 0.25

  - name: processes
    interval: 15s
    input_series:
      # The loop works half of every second, the applier a quarter.
      - series: flotilla_node_uptime_seconds{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 100+15x40
      - series: flotilla_node_loop_busy_ratio{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 0.5+0x40
      - series: flotilla_node_applier_busy_ratio{job="flotilla-node", instance="n1:8081", node="n1"}
        values: 0.25+0x40
      # Restarted 15 s ago: the decrease is ignored.
      - series: flotilla_node_uptime_seconds{job="flotilla-node", instance="n2:8081", node="n2"}
        values: 1000+15x38 0 15
      - series: flotilla_node_loop_busy_ratio{job="flotilla-node", instance="n2:8081", node="n2"}
        values: 0.5+0x40
      - series: flotilla_node_applier_busy_ratio{job="flotilla-node", instance="n2:8081", node="n2"}
        values: 0.25+0x40
      - series: process_files_open_files{job="flotilla-balancer", instance="balancer:8080"}
        values: 250+0x40
      - series: process_files_max_files{job="flotilla-balancer", instance="balancer:8080"}
        values: 1000+0x40
      - series: jvm_gc_live_data_size_bytes{job="flotilla-balancer", instance="balancer:8080"}
        values: 50+0x40
      - series: jvm_gc_max_data_size_bytes{job="flotilla-balancer", instance="balancer:8080"}
        values: 200+0x40
      - series: >-
          jvm_gc_pause_seconds_sum{job="flotilla-balancer", instance="balancer:8080", action="end of minor GC",
          cause="Allocation Failure", gc="Copy"}
        values: 0+1.5x40
      - series: >-
          jvm_gc_pause_seconds_sum{job="flotilla-balancer", instance="balancer:8080", action="end of major GC",
          cause="Allocation Failure", gc="MarkSweepCompact"}
        values: 0+3x40
    promql_expr_test:
      - expr: round(node:flotilla_node_loop_busy:ratio1m, 0.001)
        eval_time: 10m
        exp_samples:
          - labels: '{node="n1"}'
            value: 0.5
          - labels: '{node="n2"}'
            value: 0
      - expr: round(node:flotilla_node_applier_busy:ratio1m, 0.001)
        eval_time: 10m
        exp_samples:
          - labels: '{node="n1"}'
            value: 0.25
          - labels: '{node="n2"}'
            value: 0
      - expr: job_instance:process_files_open:ratio
        eval_time: 10m
        exp_samples:
          - labels: job_instance:process_files_open:ratio{job="flotilla-balancer", instance="balancer:8080"}
            value: 0.25
      - expr: job_instance:jvm_gc_live_data_size:ratio
        eval_time: 10m
        exp_samples:
          - labels: job_instance:jvm_gc_live_data_size:ratio{job="flotilla-balancer", instance="balancer:8080"}
            value: 0.25
      - expr: round(job_instance:jvm_gc_pause_seconds:rate5m, 0.001)
        eval_time: 10m
        exp_samples:
          - labels: '{job="flotilla-balancer", instance="balancer:8080"}'
            value: 0.3
