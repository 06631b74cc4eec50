# promtool test rules deploy/prometheus/tests/*.yml
#
# The planner's steps. Only the node that leads meta has gauges above 0.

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
  - name: a long drain that makes progress, and balancing that waits
    interval: 1m
    input_series:
      - series: flotilla_placement_steps_waiting{job="flotilla-node", node="n1", rule="drain"}
        values: 60-1x60
      - series: flotilla_placement_steps_running{job="flotilla-node", node="n1", rule="drain"}
        values: 1+0x60
      - series: flotilla_placement_steps_waiting{job="flotilla-node", node="n1", rule="replicas"}
        values: 5+0x60
      - series: flotilla_placement_oldest_step_age_seconds{job="flotilla-node", node="n1"}
        values: 40+0x60
    alert_rule_test:
      - eval_time: 50m
        alertname: FlotillaPlacementStuck

  - name: a repair has nowhere to go, while meta changes its leader
    interval: 1m
    input_series:
      - series: flotilla_placement_steps_waiting{job="flotilla-node", node="n1", rule="repair"}
        values: 2+0x14 0+0x45
      - series: flotilla_placement_steps_waiting{job="flotilla-node", node="n2", rule="repair"}
        values: 0+0x14 2+0x45
      - series: flotilla_placement_steps_running{job="flotilla-node", node="n1", rule="repair"}
        values: 0+0x60
    alert_rule_test:
      - eval_time: 29m
        alertname: FlotillaPlacementStuck
      - eval_time: 31m
        alertname: FlotillaPlacementStuck
        exp_alerts: &stuck
          - exp_labels: {severity: warning, job: flotilla-node}
            exp_annotations:
              summary: The planner of flotilla-node makes no progress.
              description: >-
                For half an hour a repair, a drain or the transfer from a degraded node has waited in flotilla-node, or
                steps have not ended or failed again and again. 2 steps wait; flotilla placement says why.
              runbook_url: docs/operate/runbook.md#flotillaplacementstuck

  - name: a step does not end
    interval: 1m
    input_series:
      - series: flotilla_placement_steps_waiting{job="flotilla-node", node="n1", rule="replicas"}
        values: 2+0x70
      - series: flotilla_placement_oldest_step_age_seconds{job="flotilla-node", node="n1"}
        values: 0+60x70
    alert_rule_test:
      - eval_time: 55m
        alertname: FlotillaPlacementStuck
      - eval_time: 65m
        alertname: FlotillaPlacementStuck
        exp_alerts: *stuck

  - name: a step is given up again and again
    interval: 1m
    input_series:
      - series: flotilla_placement_steps_waiting{job="flotilla-node", node="n1", rule="replicas"}
        values: 2+0x60
      - series: flotilla_placement_steps_given_up_total{job="flotilla-node", node="n1", rule="evacuate"}
        values: 0+2x60
    alert_rule_test:
      - eval_time: 40m
        alertname: FlotillaPlacementStuck
        exp_alerts: *stuck

  - name: a pause is forgotten
    interval: 1m
    input_series:
      - series: flotilla_placement_steps_waiting{job="flotilla-node", node="n1", rule="replicas"}
        values: 2+0x400
      - series: flotilla_placement_paused{job="flotilla-node", node="n1"}
        values: 1+0x400
      - series: flotilla_placement_paused{job="flotilla-node", node="n2"}
        values: 0+0x400
    alert_rule_test:
      - eval_time: 5h
        alertname: FlotillaPlacementPaused
      - eval_time: 6h5m
        alertname: FlotillaPlacementPaused
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla-node}
            exp_annotations:
              summary: The planner of flotilla-node is paused.
              description: >-
                For six hours flotilla-node has replaced no dead node, and has left leaders on degraded ones. 2 steps wait.
              runbook_url: docs/operate/runbook.md#flotillaplacementpaused
