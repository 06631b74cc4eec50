# promtool test rules deploy/prometheus/tests/*.yml
#
# Sites.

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
  - name: a majority stays in one site for a while, and a node joins in a zone with a wrong name
    interval: 1m
    input_series:
      - series: flotilla_site_majority_groups{job="flotilla-balancer", instance="b1:8080", site="east"}
        values: 0 2+0x19 0+0x4
      - series: flotilla_site_majority_groups{job="flotilla-balancer", instance="b1:8080", site="west"}
        values: 1+0x11 0+0x13
      - series: flotilla_site_listed{job="flotilla-balancer", instance="b1:8080", site="east"}
        values: 1+0x25
      - series: flotilla_site_listed{job="flotilla-balancer", instance="b1:8080", site="wets"}
        values: 0+0x25
    alert_rule_test:
      - eval_time: 10m
        alertname: FlotillaSiteHoldsMajority
      - eval_time: 10m
        alertname: FlotillaSiteNotListed
      - eval_time: 17m
        alertname: FlotillaSiteHoldsMajority
        exp_alerts:
          - exp_labels: {severity: warning, site: east}
            exp_annotations:
              summary: The loss of the site 'east' may lose writes.
              description: The groups that have a majority of their voters in 'east' number 2. They acknowledge writes that no other site has.
              runbook_url: docs/operate/runbook.md#flotillasiteholdsmajority
      - eval_time: 17m
        alertname: FlotillaSiteNotListed
        exp_alerts:
          - exp_labels: {severity: warning, site: wets}
            exp_annotations:
              summary: The zone 'wets' has nodes, but is not among the sites.
              description: The planner gives the nodes in 'wets' no replica (flotilla_site_listed is 0).
              runbook_url: docs/operate/runbook.md#flotillasitenotlisted
      - eval_time: 23m
        alertname: FlotillaSiteHoldsMajority
