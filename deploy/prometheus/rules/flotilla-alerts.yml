# Alert rules. docs/operate/runbook.md has a section for each: what it means and what to do.
#
# severity: critical = clients fail now, or something broke that does not repair itself: page on-call.
#           warning  = no client fails yet, but redundancy or capacity is used up: investigate today.
#
# runbook_url is a path in this repository. Prefix it with your repository's URL in the receiver's template.
#
# Use one Prometheus for each cluster: names of groups and nodes are unique within one cluster only.
#
# Metrics of a group are aggregated over its replicas, because each replica reports only what it knows. A leader's
# peer metrics count only while it leads. Series of an unresponsive node end at the next scrape, so no
# rule uses a dead node's last values.

groups:
  - name: flotilla-leaders
    rules:
      # The balancer reports every group, so the value is 0 even if no replica responds. Waits one minute,
      # because only the leader's scrape may be failing. The rule does not use what followers report: a learner or a
      # removed replica that is partitioned still reports its last leader.
      - alert: FlotillaNoLeader
        expr: |
          (
            count by (group) (flotilla_raft_is_leader)
            or
            0 * max by (group) (flotilla_ring_share_ratio)
          )
          unless on (group)
          (max by (group) (flotilla_raft_is_leader) == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Group {{ $labels.group }} has no leader.
          description: >-
            For a minute no replica of {{ $labels.group }} has said that it leads; {{ $value }} of them answer
            Prometheus. Until one leads, the group's keys cannot be read or written.
          runbook_url: docs/operate/runbook.md#flotillanoleader

      # Prometheus can scrape a majority, and no replica knows a leader. 15 s is many times the slowest failover.
      - alert: FlotillaNoLeaderSeen
        expr: |
          (count by (group) (flotilla_raft_has_leader) > max by (group) (flotilla_raft_voters) / 2)
          unless on (group)
          (max by (group) (flotilla_raft_has_leader) == 1)
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: No replica of group {{ $labels.group }} knows a leader.
          description: >-
            {{ $value }} replicas of {{ $labels.group }}, a majority, answer Prometheus, and none of them knows a
            leader: they do not reach each other, or cannot elect one. The group's keys cannot be read or written.
          runbook_url: docs/operate/runbook.md#flotillanoleaderseen

      # A rolling restart of three nodes causes two or three elections. Elections without a winner count too.
      - alert: FlotillaFrequentElections
        expr: group:flotilla_raft_elections:increase15m > 6
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} elects leaders too often.
          description: >-
            {{ $value | printf "%.0f" }} campaigns in {{ $labels.group }} within 15 minutes. Clients of the group wait
            up to a second each time.
          runbook_url: docs/operate/runbook.md#flotillafrequentelections

  - name: flotilla-replication
    rules:
      # Unreachable peers have a separate alert. 10,000 entries are a fifth of the growth that triggers
      # compaction (limits.compact-entries); a follower whose entries are compacted needs a snapshot. Under load a
      # healthy follower is a few hundred entries behind.
      - alert: FlotillaFollowerLagging
        expr: |
          group_peer:flotilla_raft_peer_lag_entries:max > 10000
          and on (group, peer)
          group_peer:flotilla_raft_peer_last_contact_seconds:max < 30
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} does not keep up with group {{ $labels.group }}."
          description: >-
            {{ $labels.peer }} answers the leader of {{ $labels.group }} but is {{ $value | humanize }} entries behind.
            Until it has caught up, the group relies on its other members.
          runbook_url: docs/operate/runbook.md#flotillafollowerlagging

      # The leader reports this, so the rule also finds members that Prometheus does not scrape, and members that only
      # Prometheus reaches. A node restarts in less than 30 s.
      - alert: FlotillaFollowerSilent
        expr: group_peer:flotilla_raft_peer_last_contact_seconds:max > 30
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The leader of group {{ $labels.group }} does not hear {{ $labels.peer }}.
          description: >-
            {{ $labels.peer }} was last heard by the leader of {{ $labels.group }} {{ $value | humanizeDuration }} ago.
            A group of three stops if it loses one more.
          runbook_url: docs/operate/runbook.md#flotillafollowersilent

      # A replica stops itself if its state machine failed, or if its data contradicts its log. It does not restart by
      # itself.
      - alert: FlotillaReplicaFailed
        expr: max by (group, node) (flotilla_raft_failed) == 1
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: The replica of group {{ $labels.group }} on {{ $labels.node }} stopped itself.
          description: >-
            {{ $labels.node }} no longer takes part in {{ $labels.group }} (flotilla_raft_failed is {{ $value }}) until
            its node restarts. A group of three stops if it loses one more.
          runbook_url: docs/operate/runbook.md#flotillareplicafailed

      # If no group has three voters, the lack of redundancy is assumed to be intentional.
      - alert: FlotillaGroupFragile
        expr: |
          max by (job, group) (flotilla_raft_voters and flotilla_raft_is_leader == 1) < 3
          and on (job) max by (job) (flotilla_raft_voters) >= 3
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} survives the loss of no node.
          description: >-
            The voters of {{ $labels.group }} number {{ $value }}, while other groups have three or more.
          runbook_url: docs/operate/runbook.md#flotillagroupfragile

      # The planner fixes this automatically if it can, after its cooldown of ten minutes.
      - alert: FlotillaSiteHoldsMajority
        expr: max by (site) (flotilla_site_majority_groups) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The loss of the site '{{ $labels.site }}' may lose writes.
          description: >-
            The groups that have a majority of their voters in '{{ $labels.site }}' number {{ $value }}. They acknowledge
            writes that no other site has.
          runbook_url: docs/operate/runbook.md#flotillasiteholdsmajority

      - alert: FlotillaSiteNotListed
        expr: max by (site) (flotilla_site_listed) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The zone '{{ $labels.site }}' has nodes, but is not among the sites.
          description: >-
            The planner gives the nodes in '{{ $labels.site }}' no replica (flotilla_site_listed is {{ $value }}).
          runbook_url: docs/operate/runbook.md#flotillasitenotlisted

      # Only the leader reports this metric. The maximum over time bridges elections.
      - alert: FlotillaTimeAhead
        expr: max by (group) (max_over_time(flotilla_raft_time_ahead_seconds[2m])) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The time of group {{ $labels.group }} is ahead of the clocks.
          description: >-
            The time of {{ $labels.group }} is {{ $value | humanizeDuration }} ahead of its nodes' clocks, so its keys
            live up to a seventh longer.
          runbook_url: docs/operate/runbook.md#flotillatimeahead

  - name: flotilla-storage
    rules:
      # A good disk needs less than 10 ms. 100 ms is a fifth of the election timeout, after which a leader with a slow
      # disk is replaced. 10m is twice the window, so one slow fsync of an idle node does not count.
      - alert: FlotillaSlowFsync
        expr: node:flotilla_wal_fsync_duration_seconds:p99_rate5m > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.node }} is slow.
          description: >-
            One in a hundred fsyncs of {{ $labels.node }} takes {{ $value | humanizeDuration }} or longer. Every write
            waits for one.
          runbook_url: docs/operate/runbook.md#flotillaslowfsync

      - alert: FlotillaWriteStall
        expr: max by (node) (rate(flotilla_state_write_stall_seconds_total[5m])) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Writes stall on {{ $labels.node }}.
          description: >-
            Writes on {{ $labels.node }} wait for flushes and compactions {{ $value | humanizePercentage }} of the time.
          runbook_url: docs/operate/runbook.md#flotillawritestall

      # Round trip and fsync of a majority: a few milliseconds in one data centre. Raise the threshold between distant sites.
      - alert: FlotillaSlowCommits
        expr: group:flotilla_raft_commit_duration_seconds:p99_rate5m > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Writes to group {{ $labels.group }} are slow.
          description: >-
            One in a hundred commits of {{ $labels.group }} takes {{ $value | humanizeDuration }} or longer, counted
            from the proposal on its leader.
          runbook_url: docs/operate/runbook.md#flotillaslowcommits

      # Fires long before the reserve (limits.disk-reserve-bytes) is reached: log, compaction and an incoming snapshot may
      # all need space at the same time.
      - alert: FlotillaDiskNearlyFull
        expr: node:flotilla_disk_usable:ratio < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.node }} is nearly full.
          description: >-
            {{ $value | humanizePercentage }} of the disk of {{ $labels.node }} is free. Below the reserve, the groups
            it leads refuse writes.
          runbook_url: docs/operate/runbook.md#flotilladisknearlyfull

      # The reserve is reached, or there is no space to apply committed entries. The value is the free space.
      - alert: FlotillaDiskFull
        expr: |
          min by (node) (
            flotilla_disk_usable_bytes
            and on (node)
            ((flotilla_node_disk_full == 1) or (flotilla_raft_waits_for_room == 1))
          )
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ $labels.node }} is full.
          description: >-
            {{ $value | humanize1024 }}B are free on the disk of {{ $labels.node }}. The groups it leads refuse writes;
            reads work.
          runbook_url: docs/operate/runbook.md#flotilladiskfull

      # A quota that evicts is meant to be nearly full, so only the bytes that it cannot evict count. The second
      # operand of "or" is for balancers of release 0.7. Every balancer shows the same figures.
      - alert: FlotillaQuotaNearlyFull
        expr: |
          max by (quota) (
            (flotilla_quota_unevictable_ratio or flotilla_quota_unevictable_bytes / flotilla_quota_limit_bytes)
            and (flotilla_quota_full == 0)
          ) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The quota on '{{ $labels.quota }}' is nearly full.
          description: >-
            {{ $value | humanizePercentage }} of the quota on '{{ $labels.quota }}' are used. When it is full, it refuses writes.
          runbook_url: docs/operate/runbook.md#flotillaquotanearlyfull

      # A queue that is being drained is full only intermittently, so rejections count too.
      - alert: FlotillaQuotaFull
        expr: |
          max by (quota) (increase(flotilla_quota_refused_writes_total[2m])) > 0
          or 0 * (max by (quota) (flotilla_quota_full) == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The quota on '{{ $labels.quota }}' is full.
          description: Writes that add bytes under '{{ $labels.quota }}' are refused, {{ $value | printf "%.0f" }} in the last two minutes. Reads, deletes and all other keys work.
          runbook_url: docs/operate/runbook.md#flotillaquotafull

      # Libraries swallow these errors, so one rejection is enough. `flotilla status` shows it for the same ten minutes.
      - alert: FlotillaLimitExceeded
        expr: sum by (limit) (increase(flotilla_redis_limit_exceeded_total[10m])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Redis commands exceed the limit '{{ $labels.limit }}'.
          description: >-
            The limit '{{ $labels.limit }}' refused commands, {{ $value | printf "%.0f" }} in the last ten minutes.
            `flotilla status` names the command, the key and the remedy.
          runbook_url: docs/operate/runbook.md#flotillalimitexceeded

      - alert: FlotillaLimitNearlyFull
        expr: max by (instance, limit) (flotilla_balancer_limit_used_ratio) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The limit '{{ $labels.limit }}' of the balancer {{ $labels.instance }} is nearly full.
          description: >-
            {{ $value | humanizePercentage }} of the limit '{{ $labels.limit }}', or of one caller's share of it, is in use.
            `flotilla status` names the remedy, and the caller if it is known.
          runbook_url: docs/operate/runbook.md#flotillalimitnearlyfull

      # Kubernetes compacts every five minutes, and stays far below this.
      - alert: FlotillaHistoryLong
        expr: max by (group) (flotilla_mvcc_revision - flotilla_mvcc_compacted_revision) > 2000000
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The history of {{ $labels.group }} is long.
          description: >-
            {{ $labels.group }} keeps {{ $value | humanize }} revisions. Its history grows until it is compacted.
          runbook_url: docs/operate/runbook.md#flotillahistorylong

      # Nodes report this, so it also fires when no backup service runs. Only replicas of meta count, because they know its time.
      # The age is +Inf until the first backup is complete.
      - alert: FlotillaBackupOld
        expr: |
          min by (job, target) (
            flotilla_backup_target_restorable_age_seconds
            and on (instance) (flotilla_raft_has_leader{group="meta"} == 1)
          ) > 300 > max by (job, target) (flotilla_backup_target_age_limit_seconds)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The backups of {{ $labels.job }} in {{ $labels.target }} are out of date.
          description: >-
            The newest restorable point of {{ $labels.target }} is {{ $value | humanizeDuration }} old.
            A restore from there would lose all later writes.
          runbook_url: docs/operate/runbook.md#flotillabackupold

  - name: flotilla-traffic
    rules:
      # 5m equals the window, so one short outage does not fire. A failover causes no failures, because requests wait for
      # it. The second condition ignores single failures of an idle cluster: at least thirty within the window.
      - alert: FlotillaErrorRatio
        expr: |
          group:flotilla_balancer_failures:ratio_rate5m > 0.01
          and on (group)
          group:flotilla_balancer_failures:rate5m > 0.1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Requests to group {{ $labels.group }} fail.
          description: >-
            {{ $value | humanizePercentage }} of the requests to {{ $labels.group }} have failed for five minutes.
          runbook_url: docs/operate/runbook.md#flotillaerrorratio

      # The error ratio as clients see it. One failed request to a group may stand for thousands of Redis commands, and a
      # command that gives up on a contended key fails no request.
      - alert: FlotillaOperationsFail
        expr: |
          sum by (protocol) (protocol_outcome:flotilla_balancer_operations:rate5m{outcome="failed"} > 0.1)
            / sum by (protocol) (protocol_outcome:flotilla_balancer_operations:rate5m) > 0.01
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Operations of {{ $labels.protocol }} clients fail.
          description: >-
            {{ $value | humanizePercentage }} of the operations of {{ $labels.protocol }} clients have failed for five
            minutes.
          runbook_url: docs/operate/runbook.md#flotillaoperationsfail

      # Twice the window, so that one election does not fire. With few operations, a single one would determine the p99.
      - alert: FlotillaOperationsSlow
        expr: |
          protocol:flotilla_balancer_operation_duration_seconds:p99_rate5m > 1
          and on (protocol)
          sum by (protocol) (protocol_outcome:flotilla_balancer_operations:rate5m) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Operations of {{ $labels.protocol }} clients are slow.
          description: >-
            One in a hundred operations of {{ $labels.protocol }} clients takes {{ $value | humanizeDuration }} or more.
          runbook_url: docs/operate/runbook.md#flotillaoperationsslow

      # Open or half open: an open breaker admits one trial request every 100 ms. One success closes it, so a minute means
      # that none succeeded. Its state changes only with requests, so the rule requires traffic.
      - alert: FlotillaBreakerOpen
        expr: |
          max by (instance, group) (flotilla_balancer_circuit_state) > 0
          and on (instance, group)
          sum by (instance, group) (rate(flotilla_balancer_requests_total[5m])) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The balancer {{ $labels.instance }} gets no answer from group {{ $labels.group }}.
          description: >-
            The circuit breaker of {{ $labels.group }} on {{ $labels.instance }} has not been closed for a minute (now
            {{ if eq $value 2.0 }}open{{ else }}half open{{ end }}). Nearly all requests to the group are refused at
            once.
          runbook_url: docs/operate/runbook.md#flotillabreakeropen

      # 429: more requests in flight than the balancer, a group or a node accepts. Short bursts do not fire.
      - alert: FlotillaBalancerOverloaded
        expr: sum by (instance) (rate(flotilla_balancer_refused_total{status="429"}[5m])) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The balancer {{ $labels.instance }} refuses requests.
          description: >-
            {{ $value | printf "%.1f" }} requests a second get 429 from {{ $labels.instance }}: too many are in flight.
          runbook_url: docs/operate/runbook.md#flotillabalanceroverloaded

      # Either no slot migration has finished for five minutes although slots are left, or one has lasted that long.
      - alert: FlotillaMoveStuck
        expr: |
          max by (job) (flotilla_move_slots_left)
          and (
            (max by (job) (flotilla_move_slots_left) > 0 and max by (job) (changes(flotilla_ring_epoch[5m])) == 0)
            or max by (job) (flotilla_move_oldest_age_seconds) > 300
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A move of slots does not end, as {{ $labels.job }} sees it.
          description: >-
            {{ $labels.job }} reports that {{ $value }} slots still have to move, and that a move has made no progress
            for five minutes or more.
          runbook_url: docs/operate/runbook.md#flotillamovestuck

      # The locks of an abandoned transaction are released within five seconds. Only a leader reports the age, and the minute
      # allows for an election in the primary key's group.
      # A large Redis command may hold its locks for minutes.
      - alert: FlotillaLockStuck
        expr: >-
          max by (group) (
            flotilla_txn_oldest_lock_seconds >= 600 or flotilla_txn_oldest_ordinary_lock_seconds >= 10
          )
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: A transaction keeps keys of group {{ $labels.group }} locked.
          description: >-
            The oldest lock in {{ $labels.group }} is {{ $value | humanizeDuration }} old. Requests for its key wait, and
            fail at their deadline.
          runbook_url: docs/operate/runbook.md#flotillalockstuck

      # An urgent step waits although none runs; or one step has run for half an hour; or steps keep failing.
      - alert: FlotillaPlacementStuck
        expr: |
          sum by (job) (flotilla_placement_steps_waiting)
          and (
            (
              sum by (job) (flotilla_placement_steps_waiting{rule=~"evacuate|repair|drain"}) > 0
              unless sum by (job) (flotilla_placement_steps_running{rule=~"repair|drain"}) > 0
            )
            or max by (job) (flotilla_placement_oldest_step_age_seconds) > 1800
            or sum by (job) (increase(flotilla_placement_steps_given_up_total[15m])) > 0
          )
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The planner of {{ $labels.job }} makes no progress.
          description: >-
            For half an hour a repair, a drain or the transfer from a degraded node has waited in {{ $labels.job }}, or
            steps have not ended or failed again and again. {{ $value }} steps wait; flotilla placement says why.
          runbook_url: docs/operate/runbook.md#flotillaplacementstuck

      # The maximum over time bridges the scrapes in which meta changes its leader.
      - alert: FlotillaPlacementPaused
        expr: |
          sum by (job) (flotilla_placement_steps_waiting)
          and max by (job) (max_over_time(flotilla_placement_paused[2m])) == 1
        for: 6h
        labels:
          severity: warning
        annotations:
          summary: The planner of {{ $labels.job }} is paused.
          description: >-
            For six hours {{ $labels.job }} has replaced no dead node, and has left leaders on degraded ones.
            {{ $value }} steps wait.
          runbook_url: docs/operate/runbook.md#flotillaplacementpaused

  - name: flotilla-processes
    rules:
      # The cluster has already waited before it marks a node as degraded.
      - alert: FlotillaNodeDegraded
        expr: min by (node) (flotilla_health_score) and max by (node) (flotilla_health_degraded) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.node }} is degraded.
          description: >-
            {{ $labels.node }} has worked much worse than the other nodes, so its leaderships move away. Its score is
            now {{ $value }}, and "flotilla nodes" names the reason.
          runbook_url: docs/operate/runbook.md#flotillanodedegraded

      - alert: FlotillaNodeDead
        expr: sum by (node) (flotilla_health_dead) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.node }} is dead.
          description: >-
            {{ $value }} of the balancers report that {{ $labels.node }} is dead. Its replicas move to other nodes, if
            there are any and it is not paused.
          runbook_url: docs/operate/runbook.md#flotillanodedead

      # Longer than a restart takes. Clients do not notice one missing node.
      - alert: FlotillaNodeDown
        expr: up{job="flotilla-node"} == 0 or 0 * absent(up{job="flotilla-node"})
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ if $labels.instance }}The node at {{ $labels.instance }} does not answer{{ else }}Prometheus knows no node{{ end }}."
          description: >-
            Prometheus has had no metrics from {{ or $labels.instance $labels.job }} for a minute (up is {{ $value }}). The node is
            down, or its loop or disk hangs, or only its HTTP port cannot be reached.
          runbook_url: docs/operate/runbook.md#flotillanodedown

      # Without a pod there is no target, and so no series that could be 0.
      - alert: FlotillaBalancerDown
        expr: up{job="flotilla-balancer"} == 0 or 0 * absent(up{job="flotilla-balancer"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ if $labels.instance }}The balancer at {{ $labels.instance }} does not answer{{ else }}Prometheus knows no balancer{{ end }}."
          description: >-
            Prometheus has had no metrics from {{ or $labels.instance $labels.job }} for a minute (up is {{ $value }}). Clients without
            another balancer cannot connect.
          runbook_url: docs/operate/runbook.md#flotillabalancerdown

      # The live balancers report the others, also those that Prometheus does not scrape. One that is partitioned reports itself as up.
      - alert: FlotillaBalancerMissing
        expr: min by (balancer) (flotilla_balancer_member_up) == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The balancer {{ $labels.balancer }} is down.
          description: >-
            {{ $labels.balancer }} has not renewed its lease, and was not stopped on purpose (flotilla_balancer_member_up is {{ $value }}).
          runbook_url: docs/operate/runbook.md#flotillabalancermissing

      # The service of a backup target has no metrics of its own; the nodes report for it.
      - alert: FlotillaTaskFailing
        expr: |
          max by (instance, task) (flotilla_task_failing) > 0
          or max by (target) (flotilla_backup_target_failing_tasks) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ if $labels.task }}The task {{ $labels.task }} of {{ $labels.instance }}{{ else }}The backup service for {{ $labels.target }}{{ end }} keeps failing."
          description: >-
            Tasks of {{ or $labels.instance $labels.target }} that have failed for five minutes: {{ $value }}. "flotilla
            status" names the cause.
          runbook_url: docs/operate/runbook.md#flotillataskfailing

      # Without a free descriptor a process accepts no connection and opens no log file.
      - alert: FlotillaTooManyOpenFiles
        expr: job_instance:process_files_open:ratio > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} runs out of file descriptors."
          description: >-
            {{ $labels.instance }} ({{ $labels.job }}) uses {{ $value | humanizePercentage }} of its file descriptors.
          runbook_url: docs/operate/runbook.md#flotillatoomanyopenfiles

      # Measured after GC, so garbage does not count. Above 90 % the process runs GC constantly; without
      # memory it exits.
      - alert: FlotillaHeapNearlyFull
        expr: job_instance:jvm_gc_live_data_size:ratio > 0.85
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The heap of {{ $labels.instance }} is nearly full.
          description: >-
            After the last collection {{ $value | humanizePercentage }} of the old generation of {{ $labels.instance }}
            ({{ $labels.job }}) was in use. When it is full, the process ends.
          runbook_url: docs/operate/runbook.md#flotillaheapnearlyfull

  - name: flotilla-security
    rules:
      # A process without a valid certificate cannot connect. Replaced files are reloaded without a restart.
      - alert: FlotillaCertificateExpires
        expr: |
          min by (instance) (
            {__name__=~"flotilla_(certificate|authority)_expiry_timestamp_seconds"}
          ) - time() < 14 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          description: >-
            In {{ $value | humanizeDuration }} no other process and no client can connect to {{ $labels.instance }} any more.
          runbook_url: docs/operate/runbook.md#flotillacertificateexpires

      - alert: FlotillaInsecure
        expr: sum by (job) (flotilla_insecure) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Processes of {{ $labels.job }} run without TLS.
          description: >-
            Processes of {{ $labels.job }} started with --insecure: {{ $value }}. Their ports have no encryption, and without access control they serve everybody.
          runbook_url: docs/operate/runbook.md#flotillainsecure
