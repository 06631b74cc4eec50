# promtool test rules deploy/prometheus/tests/*.yml
#
# Quotas.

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
  - name: a queue fills its quota and is drained, beside a cache that is always nearly full
    interval: 1m
    input_series:
      - series: flotilla_quota_unevictable_ratio{job="flotilla-balancer", instance="b1:8080", quota="jobs/"}
        values: 0.5 0.85+0x6 1+0x2 0.1+0x5
      - series: flotilla_quota_full{job="flotilla-balancer", instance="b1:8080", quota="jobs/"}
        values: 0+0x7 1+0x2 0+0x5
      - series: flotilla_quota_refused_writes_total{job="flotilla-balancer", instance="b1:8080", quota="jobs/"}
        values: 0+0x7 5 10 15+0x6
      - series: flotilla_quota_limit_bytes{job="flotilla-balancer", instance="b1:8080", quota="cache/"}
        values: 100+0x16
      - series: flotilla_quota_used_bytes{job="flotilla-balancer", instance="b1:8080", quota="cache/"}
        values: 95+0x16
      - series: flotilla_quota_unevictable_ratio{job="flotilla-balancer", instance="b1:8080", quota="cache/"}
        values: 0+0x16
      - series: flotilla_quota_full{job="flotilla-balancer", instance="b1:8080", quota="cache/"}
        values: 0+0x16
      - series: flotilla_quota_refused_writes_total{job="flotilla-balancer", instance="b1:8080", quota="cache/"}
        values: 0+0x16
    alert_rule_test:
      - eval_time: 5m
        alertname: FlotillaQuotaNearlyFull
      - eval_time: 7m
        alertname: FlotillaQuotaNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, quota: jobs/}
            exp_annotations:
              summary: The quota on 'jobs/' is nearly full.
              description: 85% of the quota on 'jobs/' are used. When it is full, it refuses writes.
              runbook_url: docs/operate/runbook.md#flotillaquotanearlyfull
      - eval_time: 7m
        alertname: FlotillaQuotaFull
      - eval_time: 10m
        alertname: FlotillaQuotaNearlyFull
      - eval_time: 10m
        alertname: FlotillaQuotaFull
        exp_alerts:
          - exp_labels: {severity: critical, quota: jobs/}
            exp_annotations:
              summary: The quota on 'jobs/' is full.
              description: Writes that add bytes under 'jobs/' are refused, 10 in the last two minutes. Reads, deletes and all other keys work.
              runbook_url: docs/operate/runbook.md#flotillaquotafull
      - eval_time: 15m
        alertname: FlotillaQuotaFull

  - name: keys without a TTL fill a quota that evicts only the others
    interval: 1m
    input_series:
      - series: flotilla_quota_limit_bytes{job="flotilla-balancer", instance="b1:8080", quota="tags/"}
        values: 100+0x14
      - series: flotilla_quota_used_bytes{job="flotilla-balancer", instance="b1:8080", quota="tags/"}
        values: 95+0x14
      - series: flotilla_quota_unevictable_bytes{job="flotilla-balancer", instance="b1:8080", quota="tags/"}
        values: 10+0x6 85+0x7
      - series: flotilla_quota_evicts{job="flotilla-balancer", instance="b1:8080", quota="tags/"}
        values: 1+0x14
      - series: flotilla_quota_full{job="flotilla-balancer", instance="b1:8080", quota="tags/"}
        values: 0+0x14
    alert_rule_test:
      - eval_time: 6m
        alertname: FlotillaQuotaNearlyFull
      - eval_time: 13m
        alertname: FlotillaQuotaNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, quota: tags/}
            exp_annotations:
              summary: The quota on 'tags/' is nearly full.
              description: 85% of the quota on 'tags/' are used. When it is full, it refuses writes.
              runbook_url: docs/operate/runbook.md#flotillaquotanearlyfull
