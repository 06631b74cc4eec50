package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of the rules by which a busy cluster is slow, but not broken. */
final class OverloadMutants {
  private OverloadMutants() {}

  private static Mutant of(String name, Focus focus, String what) {
    return Mutant.of(name, "", what).in(focus).within(1);
  }

  static List<Mutant> all() {
    return List.of(
        of("window-never-shrinks", Focus.TRIPLED_LOAD, "latency does not limit the work in flight")
            .edit("WindowSize", "Math.clamp(1 / load, 0.5, 1.5)", "Math.clamp(1 / load, 1.0, 1.5)"),
        of("window-never-grows", Focus.ADMISSION_RULES, "a fast group stays underused")
            .edit("WindowSize", "0.5, 1.5)", "0.5, 1.0)"),
        of("unused-window-grows", Focus.ADMISSION_RULES, "the next burst meets no limit")
            .edit("WindowSize", "Math.min(wanted, useful)", "wanted"),
        of("idle-window-remembers", Focus.ADMISSION_RULES, "an old overload limits new requests")
            .edit("Window", "size = isStale ?", "size = false ?"),
        of("second-phase-is-load", Focus.ADMISSION_RULES, "transactions shrink a distant window")
            .edit("Window", "Math.min(2, groupCount)", "1"),
        of("slow-group-shrinks-others", Focus.ADMISSION_RULES, "its transactions delay all groups")
            .edit("Windows", "- 2 * (slowestNanos - roundNanos(place))", ""),
        of("pause-outlasts-deadline", Focus.ADMISSION_RULES, "an idle group refuses a request")
            .edit("AdmissionQueue", "window.pauseEndNanos = now;", ""),
        of("groups-share-a-window", Focus.ADMISSION_RULES, "a dead group delays the others")
            .edit("Windows", "return groups.of(group).windows", "return groups.of(0).windows"),
        of("kinds-share-a-window", Focus.ADMISSION_RULES, "reads wait behind writes")
            .edit("Windows", "get(kind.ordinal())", "get(0)"),
        of("one-group-admits-all", Focus.ADMISSION_RULES, "a request starts at a full group")
            .edit("AdmissionQueue", "if (window != turn &&", "if (i == 0 && window != turn &&"),
        of("dead-group-comes-last", Focus.ADMISSION_RULES, "its crowd fills other windows")
            .edit("AdmissionQueue", "ticket.places.length > 1 ? 0 : 1", "1"),
        of("refused-keeps-places", Focus.ADMISSION_RULES, "a refused request keeps others out")
            .edit("AdmissionQueue", "finish(ticket, /* isAnswered= */ false);", ""),
        of("reads-await-writes", Focus.ADMISSION_RULES, "a stalled disk stops reads")
            .edit("Window", "kind != Kind.READ", "true"),
        of("silent-window-fills", Focus.ADMISSION_RULES, "a dead group's commands all start")
            .edit("Window", "probeUnits < PROBE_UNITS ||", "unitsInFlight() < size ||"),
        of("window-never-probes", Focus.ADMISSION_RULES, "nothing finds out that a group is back")
            .edit("Window", "return probeUnits < PROBE_UNITS ||", "return false &&"),
        of("ended-probe-keeps-place", Focus.ADMISSION_RULES, "an open breaker fails few requests")
            .edit("Window", "probeUnits -= place.isProbe ? place.units : 0;", ""),
        of("stuck-probes-never-age", Focus.ADMISSION_RULES, "stuck probes close a window")
            .edit("Window", "|| nowNanos - nextProbeNanos >= 0", ""),
        of("unknown-groups-are-live", Focus.DEAD_GROUP_CROWD, "a dead group's scripts all start")
            .edit("Liveness", "|| lateGroups().isEmpty()", "|| true"),
        of("stuck-requests-never-age", Focus.ADMISSION_RULES, "waits for locks keep others out")
            .edit("Window", "if (ended > 0) {", "if (false) {"),
        of("bulk-never-yields", Focus.BULK_LOAD, "small requests wait behind whole pipelines")
            .edit("Windows", "Kind.BULK ? small : 0", "Kind.BULK ? 0 : 0")
            .edit("AdmissionQueue", "if (!hasSmallRequests()) {", "if (true) {"),
        of("bulk-yields-to-nobody", Focus.BULK_LOAD, "a bulk load stays slow when it is alone")
            .edit(
                "Windows", "(group.smallLoad.isEmpty() ? smallLoad : group.smallLoad).mean()", "2")
            .edit("AdmissionQueue", "if (!hasSmallRequests()) {", "if (false) {"),
        of("bulk-yields-to-slow-group", Focus.ADMISSION_RULES, "a slow group slows all bulk work")
            .edit("Windows", "group.smallLoad.isEmpty() ?", "true ?"),
        of("idle-counts-as-on-time", Focus.ADMISSION_RULES, "bulk work ignores other groups")
            .edit("Windows", "group.smallLoad.isEmpty() ?", "false ?"),
        of("bulk-never-pauses", Focus.ADMISSION_RULES, "large values slow late requests")
            .edit("Window", "if ((yields || isCrowded) &&", "if (false &&"),
        of("crowds-start-at-once", Focus.ADMISSION_RULES, "uploads pause only after they did harm")
            .edit("Window", "hasSmallRequests && line.hasTurns()", "false"),
        of("large-values-always-pause", Focus.ADMISSION_RULES, "large values wait at an idle group")
            .edit("Window", "Math.min(place.units, kind.idleUnits))", "place.units)")
            .edit("Window", "if ((yields || isCrowded) &&", "if (true &&"),
        of("pause-without-limit", Focus.ADMISSION_RULES, "large values starve")
            .edit("Window", "Math.min(maxNanos, spreadNanos)", "spreadNanos"),
        of("batches-without-minimum", Focus.ADMISSION_RULES, "pipelines commit in tiny batches")
            .edit("AdmissionQueue", "Math.max(MIN_BATCH_UNITS, units)", "units"),
        of("abandoned-start-on-arrival", Focus.ADMISSION_RULES, "departed clients bypass the line")
            .edit(
                "AdmissionQueue",
                "Window full = ticket.presence() == Presence.GAVE_UP",
                "Window full = false"),
        of("oldest-always-first", Focus.TRIPLED_LOAD, "requests start just before they time out")
            .edit("WaitingLine", "= takesNewest ?", "= false ?"),
        of("oldest-never-first", Focus.TRIPLED_LOAD, "patient clients starve")
            .edit("WaitingLine", "&& turns % TURNS_PER_OLDEST != 1", ""),
        of("hang-ups-unnoticed", Focus.TRIPLED_LOAD, "work for departed clients keeps its turn")
            .edit("WaitingLine", "ticket.presence()", "Presence.WAITING"),
        of("closing-is-giving-up", Focus.TRIPLED_LOAD, "a program that closes loses its writes")
            .edit("WaitingLine", "presence == Presence.GAVE_UP", "presence != Presence.WAITING"),
        of("callers-share-a-line", Focus.PATIENT_CROWD, "a caller waits behind another's crowd")
            .edit("WaitingLine", "computeIfAbsent(ticket.caller,", "computeIfAbsent(\"\","),
        of("waiting-uses-the-timeout", Focus.PATIENT_CROWD, "a busy group counts as a dead one")
            .edit(
                "AdmissionQueue",
                "Math.max(silentNanos(ticket),",
                "Math.max(now - ticket.queuedNanos,"),
        of("lagging-leader-proposes", Focus.SLOW_LEADER, "commands commit after their deadline")
            .edit("Backpressure", "!lags() && !mostVotersLag()", "!mostVotersLag()"),
        of("lagging-followers-ignored", Focus.SLOW_FOLLOWERS, "the followers' backlog grows")
            .edit("Backpressure", "context.peers.setLagging(group, lags());", ""),
        of("hold-without-bound", Focus.BOUNDED_HOLD, "lagging followers stop all writes")
            .edit("Backpressure", "context.nowNanos - heldSinceNanos < LAG_NANOS", "true"),
        of("held-past-deadline", Focus.EXPIRY_WHILE_HELD, "expired commands fill the mailbox")
            .edit("Backpressure", "&& !call.isExpired(context.nowNanos)", ""),
        of("backlog-without-bound", Focus.SLOW_MAJORITY, "an open loop outruns the followers")
            .edit("Backpressure", "unappliedBytes > allowedBytes", "false"),
        of("needed-follower-ignores", Focus.NEEDED_FOLLOWER, "writes wait until it has applied")
            .edit("Backpressure", "isNeeded ? maxBytes", "false ? maxBytes"),
        of("caught-up-follower-ignores", Focus.NEEDED_FOLLOWER, "writes stop after its catch-up")
            .edit("Backpressure", "Math.max(usualBytes, allowedBytes)", "usualBytes"),
        of("backlog-blocks-new-leader", Focus.BACKLOG_FAILOVER, "reads fail after an election")
            .edit("Backpressure", "&& append.prevTerm() == append.term()", ""),
        of("one-follower-delays-all", Focus.ONE_SLOW_FOLLOWER, "a minority slows the clients")
            .edit("Backpressure", "2 * lagging >= all.size()", "lagging > 0"),
        of("ignored-appends-repeat", Focus.ONE_SLOW_FOLLOWER, "each read resends a full append")
            .edit("Replication", "progress.ignoresAppends()", "false"),
        of("refused-command-runs", Focus.TRIPLED_LOAD, "a refused command takes effect")
            .edit(
                "LaneScheduler",
                "boolean isDown = refusal == Refusal.NO_PROGRESS;",
                "boolean isDown = refusal == Refusal.NO_PROGRESS; var _ = context.router.execute(new dev.flotilla.client.routing.request.KvRequest.Write(dev.flotilla.proto.kv.v1.Command.newBuilder().setPut(dev.flotilla.proto.kv.v1.Put.newBuilder().setKey(ticket.jobs.getFirst().keys.getFirst()))), dev.flotilla.client.routing.CallOptions.DEFAULT);"),
        of("refused-request-starts", Focus.ADMISSION_RULES, "a request starts after its refusal")
            .edit(
                "AdmissionQueue",
                "Refusal.OVERLOADED); return true;",
                "Refusal.OVERLOADED); return false;"),
        of("scripts-keep-competing", Focus.UNDECLARED_KEY, "a herd of scripts retries forever")
            .edit("JobBatch", "return joinLanesOf(names);", "return false;"),
        of(
                "hopeless-request-starts",
                Focus.ADMISSION_RULES,
                "work starts too late for its deadline")
            .edit("AdmissionQueue", "> window.usualNanos()", "> 0"),
        of("wait-without-bound", Focus.ADMISSION_RULES, "a request waits for over a minute")
            .edit("AdmissionQueue", "&& waitedNanos < MAX_WAIT_NANOS", ""),
        of("long-deadline-cut", Focus.ADMISSION_RULES, "a patient request fails at the timeout")
            .edit(
                "QueuedTicket",
                "= deadlineNanos;",
                "= deadlineNanos == NO_DEADLINE ? NO_DEADLINE : Math.min(timeoutNanos, deadlineNanos);"),
        of("deadline-hides-silence", Focus.ADMISSION_RULES, "a dead group's error comes late")
            .edit(
                "AdmissionQueue",
                "Math.max(silentNanos(ticket),",
                "Math.max(ticket.deadlineNanos == QueuedTicket.NO_DEADLINE ? silentNanos(ticket) : 0,"),
        of("paused-bulk-starves", Focus.ADMISSION_RULES, "patient clients reach the longest wait")
            .edit("AdmissionQueue", ">= maxWaitNanos / PAUSED_WAIT_DIVISOR", ">= Long.MAX_VALUE"),
        of("pauses-ignore-deadlines", Focus.ADMISSION_RULES, "pauses make requests fail")
            .edit(
                "AdmissionQueue",
                "Math.min(MAX_WAIT_NANOS, ticket.deadlineNanos)",
                "MAX_WAIT_NANOS"),
        of("large-job-unprobed", Focus.LARGE_JOB_QUEUE, "a dead group delays all large jobs")
            .edit("LargeJobQueue", "probeAndEnqueue(new QueuedJob(", "enqueue(new QueuedJob("),
        of("large-jobs-probed-once", Focus.LARGE_JOB_QUEUE, "the waiting jobs' timeouts add up")
            .edit(
                "LargeJobQueue",
                "queue.forEach(this::probeAndEnqueue);",
                "new ArrayDeque<>(queue).forEach(next -> context.schedule(1, () -> enqueue(next)));"),
        of("stalled-job-keeps-turn", Focus.LARGE_JOB_QUEUE, "a group that dies delays the others")
            .edit("LargeJobQueue", "watched.sampleKeys.stream().anyMatch(this::isDown)", "false"),
        of("large-jobs-overlap", Focus.LARGE_JOB_QUEUE, "two jobs compete for the memory")
            .edit("LargeJobQueue", "watched.sampleKeys.stream().anyMatch(this::isDown)", "true"),
        of("open-breaker-ignored", Focus.DEAD_GROUP_CROWD, "vain attempts fill the event loop")
            .edit(
                "JobBatch",
                "context.router.liveness().of(group).isRefusing(anyJob(Job::mayWrite))",
                "false"),
        of("large-job-awaits-release", Focus.LARGE_JOB_QUEUE, "a failed job times out twice")
            .edit("LargeJob", "return hasTimedOut ?", "return false ?"),
        of("dead-counts-as-overloaded", Focus.ADMISSION_RULES, "a dead group is blamed on load")
            .edit("AdmissionQueue", "isDown ?", "false ?"),
        of("dead-group-is-backlog", Focus.ADMISSION_RULES, "status calls an outage an overload")
            .edit("AdmissionQueue", "&& !needsDownGroup(ticket)", ""),
        of("dead-group-sheds", Focus.ADMISSION_RULES, "status blames a caller for an outage")
            .edit("AdmissionQueue", "if (!needsDownGroup(ticket))", "if (true)"),
        of("overloaded-counts-as-dead", Focus.ADMISSION_RULES, "load is blamed on a dead group")
            .edit("AdmissionQueue", "isDown ?", "true ?"),
        of("blocker-keeps-waiting", Focus.ADMISSION_RULES, "a silent group blocks a shared lane")
            .edit("AdmissionQueue", "ticket.holdsUpOthers()", "false"),
        of("blocker-never-waits", Focus.ADMISSION_RULES, "shared lanes bypass the window")
            .edit(
                "AdmissionQueue", "&& liveness.worstOf(ticket.demand.groups()) != State.LIVE", ""),
        of("abandoned-not-paced", Focus.ADMISSION_RULES, "departed clients fill the window")
            .edit("AdmissionQueue", "i < ABANDONED_PER_SWEEP", "i < 1_000"),
        of("distance-counts-as-load", Focus.ADMISSION_RULES, "a distant group gets a small window")
            .edit("Window", "rounds * wanRttNanos", "0"),
        of("slow-disk-counts-as-load", Focus.ADMISSION_RULES, "a slow disk gets a small window")
            .edit("Window", "2 * Math.max(baseNanos[rounds - 1],", "2 * Math.max(0,"),
        of("least-latency-never-ages", Focus.ADMISSION_RULES, "a slower disk looks busy for good")
            .edit("Window", "* 513 / 512 + 1", ""),
        of("closed-get-no-turn", Focus.ADMISSION_RULES, "a program that closes starves")
            .edit("WaitingLine", "turns % TURNS_PER_CLOSED != 0", "true"),
        of("closed-get-every-turn", Focus.ADMISSION_RULES, "closed connections go before open ones")
            .edit("WaitingLine", "turns % TURNS_PER_CLOSED != 0", "false"),
        of("deadlines-keep-oldest-first", Focus.ADMISSION_RULES, "requests start as they expire")
            .edit("WaitingLine", "&& hasDeadlines(line)", "&& false"),
        of("abandoned-without-limit", Focus.ADMISSION_RULES, "departed clients fill the memory")
            .edit("WaitingLine", "abandoned.size() > MAX_ABANDONED", "false"),
        of("abandoned-never-expire", Focus.ADMISSION_RULES, "an old write overwrites newer ones")
            .edit("WaitingLine", ">= ABANDONED_NANOS", ">= Long.MAX_VALUE"),
        of("errors-without-limit", Focus.ADMISSION_RULES, "retries at a dead group fill the loop")
            .edit("AdmissionQueue", "lastErrorNanos = now + delayNanos;", ""),
        of("error-delay-without-bound", Focus.ADMISSION_RULES, "delayed errors fill the memory")
            .edit("AdmissionQueue", "NANOS = 1_000_000_000L", "NANOS = Long.MAX_VALUE"),
        of("delayed-errors-end-together", Focus.ADMISSION_RULES, "a large crowd holds the loop")
            .edit(
                "AdmissionQueue",
                "% MAX_ERROR_DELAY_NANOS;",
                "; delayNanos = Math.min(delayNanos, MAX_ERROR_DELAY_NANOS);"),
        of("storm-costs-other-lines", Focus.RECONNECT_STORM, "other addresses connect slowly")
            .edit("AcceptQueue", "line.turnsOwed = turn.cost() - 1;", ""),
        of("error-delay-past-deadline", Focus.ADMISSION_RULES, "an error comes after X-Timeout")
            .edit(
                "AdmissionQueue", "after(Math.min(delayNanos, maxDelayNanos)", "after(delayNanos"),
        of("failed-set-leaves-window", Focus.DEAD_GROUP_CROWD, "a dead group's SETs all retry")
            .edit(
                "LaneScheduler",
                "batch.ticket = ticket; newProcessor(batch).resume",
                "context.environment.admission().finish(ticket, false); newProcessor(batch).resume"),
        of("errors-hold-the-loop", Focus.DEAD_GROUP_CROWD, "a crowd's errors delay other groups")
            .edit("LaneScheduler", "this::onWaitEnded", "this::onTurn"),
        of("answers-to-others-ignored", Focus.LATE_FAILURES, "one slow request causes an error")
            .edit(
                "BatchDeadline",
                "router.liveness().of(group).silentNanosSince(waitingSinceNanos)",
                "nowNanos - waitingSinceNanos"),
        of("computing-is-silence", Focus.LATE_FAILURES, "a wait for a worker uses the timeout")
            .edit("BatchDeadline", "hasFailed ? waitingSinceNanos : nowNanos", "waitingSinceNanos"),
        of("computing-hides-outage", Focus.DEAD_GROUP_CROWD, "a script's error comes late")
            .edit("BatchDeadline", "hasFailed ? waitingSinceNanos : nowNanos", "nowNanos"),
        of("silence-extends-deadline", Focus.DEAD_GROUP_CROWD, "a dead group's error comes late")
            .edit(
                "BatchDeadline",
                "= router.liveness().of(group).silentNanosSince(waitingSinceNanos)",
                "= 0"),
        of("accepts-without-limit", Focus.RECONNECT_STORM, "new connections fill the event loop")
            .edit("AcceptQueue", "passedOn < PER_ITERATION && length > 0", "length > 0"),
        of("addresses-share-a-line", Focus.RECONNECT_STORM, "one machine's storm delays others")
            .edit("AcceptQueue", "connection.address().hashCode()", "0"),
        of("departed-are-accepted", Focus.RECONNECT_STORM, "the loop reads for nobody")
            .edit("AcceptQueue", "isSwept &= line.sweep(now);", ""),
        of("oldest-accepted-first", Focus.RECONNECT_STORM, "clients time out after their turn")
            .edit("AcceptLine", "if (takesNewest &&", "if (false &&"),
        of("storm-takes-all-turns", Focus.RECONNECT_STORM, "established connections time out")
            .edit("AcceptQueue", "passedOn += turn.cost();", "passedOn++;"),
        of("newest-accepted-for-good", Focus.RECONNECT_STORM, "arrival order never returns")
            .edit("AcceptLine", ">= NEWEST_FIRST_NANOS", ">= Long.MAX_VALUE"),
        of("patient-never-accepted", Focus.RECONNECT_STORM, "patient clients starve")
            .edit("AcceptLine", "entries == waiting && hasOutwaited", "false"),
        of("closed-never-accepted", Focus.RECONNECT_STORM, "a program that closes loses its write")
            .edit("AcceptLine", "== Presence.SENT_AND_CLOSED", "== null"),
        of("reset-is-no-timeout", Focus.RECONNECT_STORM, "a storm of Jedis clients is not noticed")
            .edit("AcceptLine", "oldest.openForNanos = ageNanos;", ""),
        of("bytes-cost-nothing", Focus.ADMISSION_RULES, "large values fill the heaps")
            .edit("Demand", "bytes / UNIT_BYTES", "0"),
        of("large-values-are-small", Focus.ADMISSION_RULES, "small writes wait behind large ones")
            .edit("Demand", "|| commandBytes > MAX_SMALL_BYTES", ""));
  }
}
