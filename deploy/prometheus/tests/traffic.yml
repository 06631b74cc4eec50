# promtool test rules deploy/prometheus/tests/*.yml
#
# What clients see, as the balancer counts it.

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
  - name: two of Redis's commands in a hundred fail and are slow, and HTTP's callers only make mistakes
    interval: 15s
    input_series:
      - series: flotilla_balancer_operations_total{instance="a", protocol="redis", kind="read", outcome="ok"}
        values: 0+735x60
      - series: flotilla_balancer_operations_total{instance="a", protocol="redis", kind="read", outcome="failed"}
        values: 0+15x60
      - series: flotilla_balancer_operations_total{instance="b", protocol="redis", kind="read", outcome="ok"}
        values: 0+735x60
      - series: flotilla_balancer_operations_total{instance="b", protocol="redis", kind="read", outcome="failed"}
        values: 0+15x60
      - series: flotilla_balancer_operations_total{instance="a", protocol="http", kind="write", outcome="rejected"}
        values: 0+150x60
      - series: flotilla_balancer_operations_total{instance="a", protocol="http", kind="write", outcome="failed"}
        values: 0+0x60
      - series: flotilla_balancer_operation_duration_seconds_bucket{instance="a", protocol="redis", le="1.0"}
        values: 0+1470x60
      - series: flotilla_balancer_operation_duration_seconds_bucket{instance="a", protocol="redis", le="2.5"}
        values: 0+1500x60
      - series: flotilla_balancer_operation_duration_seconds_bucket{instance="a", protocol="redis", le="+Inf"}
        values: 0+1500x60
      - series: flotilla_balancer_operation_duration_seconds_bucket{instance="a", protocol="http", le="1.0"}
        values: 0+150x60
      - series: flotilla_balancer_operation_duration_seconds_bucket{instance="a", protocol="http", le="2.5"}
        values: 0+150x60
      - series: flotilla_balancer_operation_duration_seconds_bucket{instance="a", protocol="http", le="+Inf"}
        values: 0+150x60
    alert_rule_test:
      - {eval_time: 4m, alertname: FlotillaOperationsFail, exp_alerts: []}
      - eval_time: 7m
        alertname: FlotillaOperationsFail
        exp_alerts:
          - exp_labels: {severity: critical, protocol: redis}
            exp_annotations:
              summary: Operations of redis clients fail.
              description: 2% of the operations of redis clients have failed for five minutes.
              runbook_url: docs/operate/runbook.md#flotillaoperationsfail
      - {eval_time: 9m, alertname: FlotillaOperationsSlow, exp_alerts: []}
      - eval_time: 13m
        alertname: FlotillaOperationsSlow
        exp_alerts:
          - exp_labels: {severity: warning, protocol: redis}
            exp_annotations:
              summary: Operations of redis clients are slow.
              description: One in a hundred operations of redis clients takes 1.75s or more.
              runbook_url: docs/operate/runbook.md#flotillaoperationsslow
    promql_expr_test:
      - expr: round(protocol_kind:flotilla_balancer_operations:rate1m)
        eval_time: 10m
        exp_samples:
          - {labels: '{protocol="redis", kind="read"}', value: 100}
          - {labels: '{protocol="http", kind="write"}', value: 10}
      - expr: round(protocol_outcome:flotilla_balancer_operations:rate5m{protocol="redis"})
        eval_time: 10m
        exp_samples:
          - {labels: '{protocol="redis", outcome="ok"}', value: 98}
          - {labels: '{protocol="redis", outcome="failed"}', value: 2}
      - expr: round(100 * protocol:flotilla_balancer_operation_duration_seconds:p99_rate5m)
        eval_time: 10m
        exp_samples:
          - {labels: '{protocol="redis"}', value: 175}
          - {labels: '{protocol="http"}', value: 99}

  - name: two requests in a hundred get no answer
    interval: 15s
    input_series:
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g1", op="put",
          outcome="applied"}
        values: 0+1470x60
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g1", op="put",
          outcome="not_applied"}
        values: 0+30x60
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g1",
          code="no_leader"}
        values: 0+20x60
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g1",
          code="timeout"}
        values: 0+10x60
      # Half of the requests to g2 are compare-and-sets that fail, and some are malformed: neither is a server error.
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g2", op="put",
          outcome="applied"}
        values: 0+500x60
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g2", op="put",
          outcome="not_applied"}
        values: 0+500x60
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g2",
          code="too_large"}
        values: 0+100x60
      # g3 is nearly idle, and one request in twenty fails.
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g3", op="get",
          outcome="applied"}
        values: 0+1x60
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g3",
          code="timeout"}
        values: 0 1+0x19 2+0x19 3+0x19
      # g4 gets no requests.
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g4", op="get",
          outcome="applied"}
        values: 7+0x60
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g4",
          code="timeout"}
        values: 7+0x60
    alert_rule_test:
      - eval_time: 5m
        alertname: FlotillaErrorRatio
      - eval_time: 6m
        alertname: FlotillaErrorRatio
        exp_alerts:
          - exp_labels:
              group: g1
              severity: critical
            exp_annotations:
              summary: Requests to group g1 fail.
              description: >-
                2% of the requests to g1 have failed for five minutes.
              runbook_url: docs/operate/runbook.md#flotillaerrorratio

  - name: one outage of five seconds wakes nobody
    interval: 15s
    input_series:
      # Within one interval a third of 1,500 requests fail.
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g1", op="put",
          outcome="applied"}
        values: 0+1500x80
      - series: >-
          flotilla_balancer_failures_total{job="flotilla-balancer", instance="balancer:8080", group="g1",
          code="no_leader"}
        values: 0+0x24 500+0x56
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaErrorRatio
      - eval_time: 11m
        alertname: FlotillaErrorRatio
      - eval_time: 11m30s
        alertname: FlotillaErrorRatio
      - eval_time: 12m
        alertname: FlotillaErrorRatio

  - name: a breaker that does not close
    interval: 15s
    input_series:
      - series: flotilla_balancer_circuit_state{job="flotilla-balancer", instance="balancer:8080", group="g1"}
        values: 0+0x4 2 1 1 2 1 1 1 1 1 2 2 2
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g1", op="get",
          outcome="not_applied"}
        values: 0+40x20
      # Opened and closed again by the next success.
      - series: flotilla_balancer_circuit_state{job="flotilla-balancer", instance="balancer:8080", group="g2"}
        values: 0+0x4 2 1 0+0x14
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g2", op="get",
          outcome="applied"}
        values: 0+40x20
      # Left open when traffic stopped.
      - series: flotilla_balancer_circuit_state{job="flotilla-balancer", instance="balancer:8080", group="g3"}
        values: 2+0x20
      - series: >-
          flotilla_balancer_requests_total{job="flotilla-balancer", instance="balancer:8080", group="g3", op="get",
          outcome="applied"}
        values: 300+0x20
    alert_rule_test:
      - eval_time: 2m
        alertname: FlotillaBreakerOpen
      - eval_time: 3m
        alertname: FlotillaBreakerOpen
        exp_alerts:
          - exp_labels:
              group: g1
              instance: balancer:8080
              severity: critical
            exp_annotations:
              summary: The balancer balancer:8080 gets no answer from group g1.
              description: >-
                The circuit breaker of g1 on balancer:8080 has not been closed for a minute (now half open). Nearly all
                requests to the group are refused at once.
              runbook_url: docs/operate/runbook.md#flotillabreakeropen
      - eval_time: 3m45s
        alertname: FlotillaBreakerOpen
        exp_alerts:
          - exp_labels:
              group: g1
              instance: balancer:8080
              severity: critical
            exp_annotations:
              summary: The balancer balancer:8080 gets no answer from group g1.
              description: >-
                The circuit breaker of g1 on balancer:8080 has not been closed for a minute (now open). Nearly all
                requests to the group are refused at once.
              runbook_url: docs/operate/runbook.md#flotillabreakeropen

  - name: requests are refused because too many are under way
    interval: 15s
    input_series:
      - series: flotilla_balancer_refused_total{job="flotilla-balancer", instance="balancer:8080", status="429"}
        values: 0+45x60
      # Malformed requests do not count as overload.
      - series: flotilla_balancer_refused_total{job="flotilla-balancer", instance="balancer:8080", status="400"}
        values: 0+900x60
      - series: flotilla_balancer_refused_total{job="flotilla-balancer", instance="balancer-2:8080", status="429"}
        values: 0+5x60
    alert_rule_test:
      - eval_time: 6m
        alertname: FlotillaBalancerOverloaded
      - eval_time: 8m
        alertname: FlotillaBalancerOverloaded
        exp_alerts:
          - exp_labels:
              instance: balancer:8080
              severity: warning
            exp_annotations:
              summary: The balancer balancer:8080 refuses requests.
              description: >-
                3.0 requests a second get 429 from balancer:8080: too many are in flight.
              runbook_url: docs/operate/runbook.md#flotillabalanceroverloaded

  - name: watches stay near their limit, and a large command fills its account for two minutes
    interval: 1m
    input_series:
      - series: flotilla_balancer_limit_used_ratio{job="flotilla-balancer", instance="b1:8080", limit="waiting"}
        values: 0.9+0x9 0.1+0x5
      - series: flotilla_balancer_limit_used_ratio{job="flotilla-balancer", instance="b1:8080", limit="memory_large"}
        values: 0+0x4 0.9 0.9 0+0x8
    alert_rule_test:
      - eval_time: 4m
        alertname: FlotillaLimitNearlyFull
      - eval_time: 6m
        alertname: FlotillaLimitNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, instance: "b1:8080", limit: waiting}
            exp_annotations:
              summary: The limit 'waiting' of the balancer b1:8080 is nearly full.
              description: >-
                90% of the limit 'waiting', or of one caller's share of it, is in use.
                `flotilla status` names the remedy, and the caller if it is known.
              runbook_url: docs/operate/runbook.md#flotillalimitnearlyfull
      - eval_time: 11m
        alertname: FlotillaLimitNearlyFull
