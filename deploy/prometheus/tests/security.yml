# promtool test rules deploy/prometheus/tests/*.yml
#
# Certificates, and clusters without them.

rule_files:
  - ../rules/*.yml

evaluation_interval: 1h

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
  - name: a certificate that expires in less than two weeks
    interval: 1h
    input_series:
      # Day 20 and day 40.
      - series: flotilla_certificate_expiry_timestamp_seconds{instance="n1:8081"}
        values: 1728000+0x240
      - series: flotilla_certificate_expiry_timestamp_seconds{instance="n2:8081"}
        values: 3456000+0x240
    alert_rule_test:
      - eval_time: 5d
        alertname: FlotillaCertificateExpires
      - eval_time: 7d
        alertname: FlotillaCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, instance: "n1:8081"}
            exp_annotations:
              summary: A certificate of n1:8081 expires in 13d 0h 0m 0s.
              description: In 13d 0h 0m 0s no other process and no client can connect to n1:8081 any more.
              runbook_url: docs/operate/runbook.md#flotillacertificateexpires

  - name: an insecure cluster
    interval: 1h
    input_series:
      - series: flotilla_insecure{job="flotilla-node", instance="n1:8081"}
        values: 1+0x5
      - series: flotilla_insecure{job="flotilla-node", instance="n2:8081"}
        values: 0+0x5
    alert_rule_test:
      - eval_time: 0s
        alertname: FlotillaInsecure
      - eval_time: 1h
        alertname: FlotillaInsecure
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla-node}
            exp_annotations:
              summary: Processes of flotilla-node run without TLS.
              description: "Processes of flotilla-node started with --insecure: 1. Their ports have no encryption, and without access control they serve everybody."
              runbook_url: docs/operate/runbook.md#flotillainsecure
