# promtool test rules deploy/prometheus/tests/*.yml
#
# Elections. A sample every 15 s: "1+0x4 0+0x20" is five samples of 1 (0 s to 60 s), then 21 of 0.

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
  - name: a group loses its leader and finds none
    interval: 15s
    input_series:
      # The leader fails at 75 s.
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x4 0+0x20
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x25
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n3:8081", node="n3", group="g1"}
        values: 0+0x25
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x4 0+0x20
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 1+0x4 0+0x20
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n3:8081", node="n3", group="g1"}
        values: 1+0x4 0+0x20
      - series: flotilla_raft_voters{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 3+0x25
      - series: flotilla_raft_voters{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 3+0x25
      - series: flotilla_raft_voters{job="flotilla-node", instance="n3:8081", node="n3", group="g1"}
        values: 3+0x25
      # Another group is healthy.
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n4:8081", node="n4", group="g2"}
        values: 1+0x25
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n4:8081", node="n4", group="g2"}
        values: 1+0x25
      - series: flotilla_ring_share_ratio{job="flotilla-balancer", instance="balancer:8080", group="g1"}
        values: 0.5+0x25
      - series: flotilla_ring_share_ratio{job="flotilla-balancer", instance="balancer:8080", group="g2"}
        values: 0.5+0x25
    alert_rule_test:
      - eval_time: 1m
        alertname: FlotillaNoLeaderSeen
      - eval_time: 1m15s
        alertname: FlotillaNoLeaderSeen
      - eval_time: 1m30s
        alertname: FlotillaNoLeaderSeen
        exp_alerts:
          - exp_labels:
              group: g1
              severity: critical
            exp_annotations:
              summary: No replica of group g1 knows a leader.
              description: >-
                3 replicas of g1, a majority, answer Prometheus, and none of them knows a leader: they do not reach each
                other, or cannot elect one. The group's keys cannot be read or written.
              runbook_url: docs/operate/runbook.md#flotillanoleaderseen
      - eval_time: 2m
        alertname: FlotillaNoLeader
      - eval_time: 2m15s
        alertname: FlotillaNoLeader
        exp_alerts:
          - exp_labels:
              group: g1
              severity: critical
            exp_annotations:
              summary: Group g1 has no leader.
              description: >-
                For a minute no replica of g1 has said that it leads; 3 of them answer Prometheus. Until one leads, the
                group's keys cannot be read or written.
              runbook_url: docs/operate/runbook.md#flotillanoleader

  - name: a failover is no alert
    interval: 15s
    input_series:
      # At 75 s no replica knows a leader; at 90 s n2 leads.
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x4 0+0x20
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x5 1+0x19
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x4 0 1+0x19
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 1+0x4 0 1+0x19
      - series: flotilla_raft_voters{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 3+0x25
      - series: flotilla_raft_elections_total{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x5 1+0x19
    alert_rule_test:
      - eval_time: 1m30s
        alertname: FlotillaNoLeaderSeen
      - eval_time: 2m30s
        alertname: FlotillaNoLeaderSeen
      - eval_time: 2m30s
        alertname: FlotillaNoLeader
      - eval_time: 5m
        alertname: FlotillaNoLeader
      - eval_time: 5m
        alertname: FlotillaFrequentElections

  - name: a group of which nobody answers has no leader either
    interval: 15s
    input_series:
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x4 stale
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x4 stale
      - series: flotilla_ring_share_ratio{job="flotilla-balancer", instance="balancer:8080", group="g1"}
        values: 1+0x25
    alert_rule_test:
      - eval_time: 2m
        alertname: FlotillaNoLeader
      - eval_time: 3m
        alertname: FlotillaNoLeader
        exp_alerts:
          - exp_labels:
              group: g1
              severity: critical
            exp_annotations:
              summary: Group g1 has no leader.
              description: >-
                For a minute no replica of g1 has said that it leads; 0 of them answer Prometheus. Until one leads, the
                group's keys cannot be read or written.
              runbook_url: docs/operate/runbook.md#flotillanoleader
      # All replicas are down.
      - eval_time: 3m
        alertname: FlotillaNoLeaderSeen

  - name: a removed replica that still believes in a leader hides nothing
    interval: 15s
    input_series:
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0+0x25
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n9:8081", node="n9", group="g1"}
        values: 0+0x25
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0+0x25
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n9:8081", node="n9", group="g1"}
        values: 1+0x25
      - series: flotilla_raft_voters{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 3+0x25
    alert_rule_test:
      - eval_time: 2m
        alertname: FlotillaNoLeaderSeen
      - eval_time: 2m
        alertname: FlotillaNoLeader
        exp_alerts:
          - exp_labels:
              group: g1
              severity: critical
            exp_annotations:
              summary: Group g1 has no leader.
              description: >-
                For a minute no replica of g1 has said that it leads; 2 of them answer Prometheus. Until one leads, the
                group's keys cannot be read or written.
              runbook_url: docs/operate/runbook.md#flotillanoleader

  - name: one replica that is cut off does not speak for its group
    interval: 15s
    input_series:
      # Prometheus reaches only n3, which is isolated: n1 and n2 may still have a leader.
      - series: flotilla_raft_has_leader{job="flotilla-node", instance="n3:8081", node="n3", group="g1"}
        values: 0+0x25
      - series: flotilla_raft_voters{job="flotilla-node", instance="n3:8081", node="n3", group="g1"}
        values: 3+0x25
    alert_rule_test:
      - eval_time: 5m
        alertname: FlotillaNoLeaderSeen

  - name: eight campaigns within some minutes
    interval: 15s
    input_series:
      - series: flotilla_raft_elections_total{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0+1x4 4+0x60
      - series: flotilla_raft_elections_total{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+1x4 4+0x60
      # Three restarts of a process: the counter resets, and each node campaigns once.
      - series: flotilla_raft_elections_total{job="flotilla-node", instance="n4:8081", node="n4", group="g2"}
        values: 9+0x4 0 1+0x60
      - series: flotilla_raft_elections_total{job="flotilla-node", instance="n5:8081", node="n5", group="g2"}
        values: 9+0x8 0 1+0x60
      - series: flotilla_raft_elections_total{job="flotilla-node", instance="n6:8081", node="n6", group="g2"}
        values: 9+0x12 0 1+0x60
    alert_rule_test:
      - eval_time: 45s
        alertname: FlotillaFrequentElections
      - eval_time: 10m
        alertname: FlotillaFrequentElections
        exp_alerts:
          - exp_labels:
              group: g1
              severity: warning
            exp_annotations:
              summary: Group g1 elects leaders too often.
              description: >-
                8 campaigns in g1 within 15 minutes. Clients of the group wait up to a second each time.
              runbook_url: docs/operate/runbook.md#flotillafrequentelections
