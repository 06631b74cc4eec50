# promtool test rules deploy/prometheus/tests/*.yml
#
# Processes: nodes and balancers alike.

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
  - name: a node and a balancer that do not answer
    interval: 15s
    input_series:
      - series: up{job="flotilla-node", instance="n1:8081"}
        values: 1+0x4 0+0x20
      # Restarted within 45 s.
      - series: up{job="flotilla-node", instance="n2:8081"}
        values: 1+0x4 0+0x2 1+0x17
      - series: up{job="flotilla-balancer", instance="balancer:8080"}
        values: 1+0x4 0+0x20
      - series: up{job="flotilla-balancer", instance="balancer-2:8080"}
        values: 1+0x25
      # An unrelated job.
      - series: up{job="node-exporter", instance="n1:9100"}
        values: 0+0x25
    alert_rule_test:
      - eval_time: 2m
        alertname: FlotillaNodeDown
      - eval_time: 2m
        alertname: FlotillaBalancerDown
      - eval_time: 3m
        alertname: FlotillaNodeDown
        exp_alerts:
          - exp_labels:
              job: flotilla-node
              instance: n1:8081
              severity: warning
            exp_annotations:
              summary: The node at n1:8081 does not answer.
              description: >-
                Prometheus has had no metrics from n1:8081 for a minute (up is 0). The node is down, or its loop or disk
                hangs, or only its HTTP port cannot be reached.
              runbook_url: docs/operate/runbook.md#flotillanodedown
      - eval_time: 3m
        alertname: FlotillaBalancerDown
        exp_alerts:
          - exp_labels:
              job: flotilla-balancer
              instance: balancer:8080
              severity: critical
            exp_annotations:
              summary: The balancer at balancer:8080 does not answer.
              description: >-
                Prometheus has had no metrics from balancer:8080 for a minute (up is 0). Clients without another
                balancer cannot connect.
              runbook_url: docs/operate/runbook.md#flotillabalancerdown

  - name: the last pods of balancers and nodes are gone
    interval: 15s
    input_series:
      - series: up{job="flotilla-balancer", instance="balancer:8080"}
        values: 1+0x4 stale
      - series: up{job="flotilla-node", instance="n1:8081"}
        values: 1+0x4 stale
    alert_rule_test:
      - eval_time: 2m
        alertname: FlotillaBalancerDown
      - eval_time: 3m
        alertname: FlotillaBalancerDown
        exp_alerts:
          - exp_labels: {job: flotilla-balancer, severity: critical}
            exp_annotations:
              summary: Prometheus knows no balancer.
              description: >-
                Prometheus has had no metrics from flotilla-balancer for a minute (up is 0). Clients without another
                balancer cannot connect.
              runbook_url: docs/operate/runbook.md#flotillabalancerdown
      - eval_time: 3m
        alertname: FlotillaNodeDown
        exp_alerts:
          - exp_labels: {job: flotilla-node, severity: warning}
            exp_annotations:
              summary: Prometheus knows no node.
              description: >-
                Prometheus has had no metrics from flotilla-node for a minute (up is 0). The node is down, or its loop
                or disk hangs, or only its HTTP port cannot be reached.
              runbook_url: docs/operate/runbook.md#flotillanodedown

  - name: nine files in ten are open
    interval: 15s
    input_series:
      - series: process_files_open_files{job="flotilla-node", instance="n1:8081"}
        values: 900+0x40
      - series: process_files_max_files{job="flotilla-node", instance="n1:8081"}
        values: 1000+0x40
      - series: process_files_open_files{job="flotilla-balancer", instance="balancer:8080"}
        values: 200+0x40
      - series: process_files_max_files{job="flotilla-balancer", instance="balancer:8080"}
        values: 1000+0x40
      # An unrelated job.
      - series: process_files_open_files{job="other", instance="other:1"}
        values: 1000+0x40
      - series: process_files_max_files{job="other", instance="other:1"}
        values: 1000+0x40
    alert_rule_test:
      - eval_time: 4m45s
        alertname: FlotillaTooManyOpenFiles
      - eval_time: 6m
        alertname: FlotillaTooManyOpenFiles
        exp_alerts:
          - exp_labels:
              job: flotilla-node
              instance: n1:8081
              severity: warning
            exp_annotations:
              summary: n1:8081 runs out of file descriptors.
              description: >-
                n1:8081 (flotilla-node) uses 90% of its file descriptors.
              runbook_url: docs/operate/runbook.md#flotillatoomanyopenfiles

  - name: nine tenths of the heap are alive
    interval: 15s
    input_series:
      - series: jvm_gc_live_data_size_bytes{job="flotilla-balancer", instance="balancer:8080"}
        values: 0+0x4 180+0x40
      - series: jvm_gc_max_data_size_bytes{job="flotilla-balancer", instance="balancer:8080"}
        values: 200+0x44
      # High heap use is fine as long as GC frees it.
      - series: jvm_gc_live_data_size_bytes{job="flotilla-node", instance="n1:8081"}
        values: 20+0x44
      - series: jvm_gc_max_data_size_bytes{job="flotilla-node", instance="n1:8081"}
        values: 200+0x44
      - series: jvm_memory_used_bytes{job="flotilla-node", instance="n1:8081", area="heap", id="Tenured Gen"}
        values: 199+0x44
    alert_rule_test:
      - eval_time: 6m
        alertname: FlotillaHeapNearlyFull
      - eval_time: 7m
        alertname: FlotillaHeapNearlyFull
        exp_alerts:
          - exp_labels:
              job: flotilla-balancer
              instance: balancer:8080
              severity: warning
            exp_annotations:
              summary: The heap of balancer:8080 is nearly full.
              description: >-
                After the last collection 90% of the old generation of balancer:8080 (flotilla-balancer) was in use.
                When it is full, the process ends.
              runbook_url: docs/operate/runbook.md#flotillaheapnearlyfull

  - name: a balancer is cut off from the nodes for five minutes
    interval: 1m
    input_series:
      - series: flotilla_balancer_member_up{job="flotilla-balancer", instance="b1:8080", balancer="b2"}
        values: 1 0+0x4 1+0x4
      - series: flotilla_balancer_member_up{job="flotilla-balancer", instance="b2:8080", balancer="b2"}
        values: 1+0x10
    alert_rule_test:
      - eval_time: 1m
        alertname: FlotillaBalancerMissing
      - eval_time: 4m
        alertname: FlotillaBalancerMissing
        exp_alerts:
          - exp_labels: {severity: warning, balancer: b2}
            exp_annotations:
              summary: The balancer b2 is down.
              description: b2 has not renewed its lease, and was not stopped on purpose (flotilla_balancer_member_up is 0).
              runbook_url: docs/operate/runbook.md#flotillabalancermissing
      - eval_time: 8m
        alertname: FlotillaBalancerMissing
