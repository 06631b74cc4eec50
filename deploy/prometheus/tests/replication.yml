# promtool test rules deploy/prometheus/tests/*.yml
#
# Followers and replicas.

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
  - name: a follower that answers and does not keep up
    interval: 15s
    input_series:
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x40
      - series: >-
          flotilla_raft_peer_lag_entries{job="flotilla-node", instance="n1:8081", node="n1", group="g1", peer="n2"}
        values: 120+0x40
      - series: >-
          flotilla_raft_peer_lag_entries{job="flotilla-node", instance="n1:8081", node="n1", group="g1", peer="n3"}
        values: 25000+0x40
      - series: >-
          flotilla_raft_peer_last_contact_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          peer="n2"}
        values: 0.02+0x40
      - series: >-
          flotilla_raft_peer_last_contact_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          peer="n3"}
        values: 0.03+0x40
    alert_rule_test:
      - eval_time: 4m45s
        alertname: FlotillaFollowerLagging
      - eval_time: 6m
        alertname: FlotillaFollowerLagging
        exp_alerts:
          - exp_labels:
              group: g1
              peer: n3
              severity: warning
            exp_annotations:
              summary: n3 does not keep up with group g1.
              description: >-
                n3 answers the leader of g1 but is 25k entries behind. Until it has caught up, the group relies on its
                other members.
              runbook_url: docs/operate/runbook.md#flotillafollowerlagging
      - eval_time: 6m
        alertname: FlotillaFollowerSilent

  - name: a follower that is not heard is silent, and not lagging
    interval: 15s
    input_series:
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x40
      - series: >-
          flotilla_raft_peer_lag_entries{job="flotilla-node", instance="n1:8081", node="n1", group="g1", peer="n3"}
        values: 0+5000x40
      - series: >-
          flotilla_raft_peer_last_contact_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          peer="n3"}
        values: 0+15x40
    alert_rule_test:
      # More than 30 s from 45 s on.
      - eval_time: 1m30s
        alertname: FlotillaFollowerSilent
      - eval_time: 2m
        alertname: FlotillaFollowerSilent
        exp_alerts:
          - exp_labels:
              group: g1
              peer: n3
              severity: warning
            exp_annotations:
              summary: The leader of group g1 does not hear n3.
              description: >-
                n3 was last heard by the leader of g1 2m 0s ago. A group of three stops if it loses one more.
              runbook_url: docs/operate/runbook.md#flotillafollowersilent
      - eval_time: 10m
        alertname: FlotillaFollowerLagging

  - name: a node that starts again was not silent for long
    interval: 15s
    input_series:
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x40
      - series: >-
          flotilla_raft_peer_last_contact_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          peer="n3"}
        values: 0.03 0+15x5 0.02+0x30
    alert_rule_test:
      - eval_time: 1m45s
        alertname: FlotillaFollowerSilent
      - eval_time: 5m
        alertname: FlotillaFollowerSilent

  - name: a replica that stopped itself, and what it knew when it led
    interval: 15s
    input_series:
      - series: flotilla_raft_failed{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 0+0x4 1+0x40
      - series: flotilla_raft_failed{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x44
      # Leader until 60 s. Its peer metrics are stale after that; only the new leader's count.
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n1:8081", node="n1", group="g1"}
        values: 1+0x4 0+0x40
      - series: flotilla_raft_is_leader{job="flotilla-node", instance="n2:8081", node="n2", group="g1"}
        values: 0+0x4 1+0x40
      - series: >-
          flotilla_raft_peer_lag_entries{job="flotilla-node", instance="n1:8081", node="n1", group="g1", peer="n3"}
        values: 90000+0x44
      - series: >-
          flotilla_raft_peer_last_contact_seconds{job="flotilla-node", instance="n1:8081", node="n1", group="g1",
          peer="n3"}
        values: 0+15x44
      - series: >-
          flotilla_raft_peer_lag_entries{job="flotilla-node", instance="n2:8081", node="n2", group="g1", peer="n3"}
        values: 3+0x44
      - series: >-
          flotilla_raft_peer_last_contact_seconds{job="flotilla-node", instance="n2:8081", node="n2", group="g1",
          peer="n3"}
        values: 0.01+0x44
    alert_rule_test:
      - eval_time: 1m15s
        alertname: FlotillaReplicaFailed
      - eval_time: 1m30s
        alertname: FlotillaReplicaFailed
        exp_alerts:
          - exp_labels:
              group: g1
              node: n1
              severity: critical
            exp_annotations:
              summary: The replica of group g1 on n1 stopped itself.
              description: >-
                n1 no longer takes part in g1 (flotilla_raft_failed is 1) until its node restarts. A group of three
                stops if it loses one more.
              runbook_url: docs/operate/runbook.md#flotillareplicafailed
      - eval_time: 10m
        alertname: FlotillaFollowerLagging
      - eval_time: 10m
        alertname: FlotillaFollowerSilent
