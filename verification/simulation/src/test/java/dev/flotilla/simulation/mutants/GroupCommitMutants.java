package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of group commit, and of the locks and decisions that are kept in memory. */
final class GroupCommitMutants {
  private GroupCommitMutants() {}

  static List<Mutant> all() {
    return List.of(
        of("short-lived-not-flushed", Focus.SHARED_COMMITS, "a flush omits the locks in memory")
            .edit(
                "WriteBackEngine",
                "shortLived.drain(this::buffer); DirtySegment segment",
                "DirtySegment segment"),
        of("short-lived-not-scanned", Focus.MOVING_TRANSACTIONS, "a scan omits the locks in memory")
            .edit("WriteBackEngine", "shortLived.mayHaveKeysFrom(from)", "false"),
        of("drained-delete-absorbed", Focus.BUSY_REDIS, "a stored lock is deleted only in memory")
            .edit(
                "ShortLivedRecords",
                "sink.accept(key.array(), value)); clear();",
                "sink.accept(key.array(), value));"),
        of("key-lengths-forgotten", Focus.SHARED_COMMITS, "a lock hides those of other lengths")
            .edit("ShortLivedRecords", "keyLengths |= 1L", "keyLengths = 1L"),
        of("shared-refusal-succeeds", Focus.SHARED_COMMITS, "a refused batch is acknowledged")
            .edit(
                "SharedCommit",
                "Failed.notApplied(group, shared.term(), FailureCode.OVERLOADED, reason)",
                "new KvAnswer.Committed(shared.group(), shared.term(), List.of())"),
        of("shared-unknown-repeated", Focus.SHARED_COMMITS, "batches in doubt count as refused")
            .edit("SharedCommit", "shared.outcome().isUnknown()", "false"),
        of("shared-primary-not-needed", Focus.PAUSED_GROUP, "a batch awaits another's primary")
            .edit("SharedCommit", "Collections.swap(ops, 0, primaryOp);", "primaryOp = 0;"),
        of("shared-prepare-awaited", Focus.PAUSED_GROUP, "a batch awaits another's Prepare")
            .edit("TxnDeadline", "if (waitNanos > 0) {", "if (false) {"),
        scripted("late-group-shared-again", "a paused group keeps aborting others")
            .edit("SharingPolicy", "member.groups().intersects(apart)", "false"),
        of("late-locks-kept", Focus.PAUSED_GROUP, "a late Prepare keeps its locks")
            .edit("TxnAttempt", "latePrepares.put(part, answer);", ""),
        of("batch-sent-by-each-loop", Focus.SHARED_QUEUE, "two event loops send the same batch")
            .edit("GroupCommit", "if (take(batch)) {", "if (take(batch) || true) {"),
        scripted("timeout-of-slowest-group", "a pause lengthens the next one's timeout")
            .edit("SharingPolicy", ".min()", ".max()"),
        scripted("queue-wait-ignored", "the waits in the queue and for Prepares add up")
            .edit("SharingPolicy", "MAX_WAIT_NANOS - queuedNanos", "MAX_WAIT_NANOS"),
        scripted("waiting-replies-unread", "a stalled balancer blames its groups")
            .edit("TxnDeadline", "after(waitNanos / 5, ()", "after(0, ()"),
        scripted("timeout-ignores-load", "a busy cluster keeps aborting")
            .edit("SharingPolicy", "Math.max(leastNanos, LATE_FACTOR * usualNanos)", "leastNanos"),
        scripted("saturated-timeout-short", "a saturated cluster aborts early")
            .edit("SharingPolicy", "return BUSY_LATE_FACTOR", "return LATE_FACTOR"),
        scripted("slow-group-rejoins", "any answer ends a group's exclusion")
            .edit("SharingPolicy", "tookNanos < prepareTimeoutNanos(groups, 0)", "true"),
        scripted("late-group-never-rejoins", "a group that was late once stays apart")
            .edit("SharingPolicy", "abortingGroups.clear(group);", ""),
        scripted("refusing-group-shared-again", "a full disk keeps aborting others")
            .edit("SharingPolicy", "recordAbortBy(failed.group());", ""),
        scripted("distant-groups-shared", "a batch awaits another's distant group")
            .edit("SharingPolicy", "isDistant || member", "member"),
        scripted("primary-of-first-batch", "the primary is a group that few batches need")
            .edit("SharingPolicy", "counts[group] > counts[best]", "false"),
        scripted("one-rejection-suspends", "with many groups, batches hardly ever share")
            .edit("SharingPolicy", "credits >= COMMITS_PER_REJECTION", "false"),
        scripted("rejections-never-suspend", "conflicts keep aborting shared commits")
            .edit("SharingPolicy", "credits -= COMMITS_PER_REJECTION;", ""),
        scripted("hot-key-not-first", "a MULTI locks a hot key for another group's Commit")
            .edit("CommitPlan", "first > 0 && !isPrimaryFixed", "false"),
        scripted("hot-key-outvoted", "a shared commit locks a hot key")
            .edit(
                "SharedCommit", "hasHotKey ? group == opGroups[0] : needs(group)", "needs(group)"),
        scripted("other-group-blamed", "a batch backs off for a group that it does not need")
            .edit("SharedCommit", "member.needs(shared.group())", "true"),
        scripted("rerun-commits-alone", "a batch that ran twice shares no commit")
            .edit("BatchProcessor", "++commits == 1", "runs == 1"),
        scripted("outcome-waits-shared", "an MSET awaits the outcome of another's MULTI")
            .edit("SharingPolicy", "member.awaitsOutcome()", "false"),
        scripted("shared-commit-short", "a shared commit has the least limit")
            .edit("CommitSizing", "MIN_COMMANDS << doublings", "MIN_COMMANDS"),
        of("commit-size-fixed", Focus.BATCHING_RULES, "more groups get smaller shares of a commit")
            .edit("CommitSizing", "MIN_COMMANDS * groups / 3", "MIN_COMMANDS"),
        of(
                "bulk-commit-short",
                Focus.BATCHING_RULES,
                "a bulk load over few groups takes many commits")
            .edit("CommitSizing", "Math.max(BULK_COMMANDS,", "Math.max(MIN_COMMANDS,"),
        of("hot-pipeline-unlimited", Focus.BATCHING_RULES, "a pipeline on one key holds up others")
            .edit("Lane", "&& jobs.size() < Math.max(bulkUnits, CommitSizing.MIN_COMMANDS)", ""),
        of("turn-for-everybody", Focus.TURN_RULES, "balancers commit at once and abort")
            .edit("CommitTurns", "if (ahead == 0) {", "if (ahead >= 0) {"),
        of("turn-for-newest", Focus.TURN_RULES, "a new ticket overtakes the waiting ones")
            .edit(
                "CommitTurnQueue",
                "tickets.keySet()).indexOf",
                "tickets.keySet()).reversed().indexOf"),
        of("turn-never-ends", Focus.TURN_RULES, "a ticket stays until it expires")
            .edit("CommitTurnQueue", "tickets.remove(turn.getTicket());", ""),
        of("turn-ends-before-resolve", Focus.TURN_RULES, "the next turn meets the last one's locks")
            .edit("SharedCommit", "!members.getFirst().batch.takesTurn &&", ""),
        of("turn-awaited-forever", Focus.TURN_RULES, "a paused group stops others' commits")
            .edit("CommitTurns", "isStuck && ticket == waiting", "false"),
        of("turn-of-dead-balancer", Focus.TURN_RULES, "a dead balancer delays every turn")
            .edit("CommitTurnQueue", "nowMillis - askedMillis >= LIFETIME_MILLIS", "false"),
        of("turn-waits-for-lock", Focus.TURN_RULES, "one locked key holds up all balancers")
            .edit("LaneBatch", "&& !yieldsToTurns()", ""),
        of("turns-behind-lock", Focus.TURN_RULES, "a batch never waits for a lock by its age")
            .edit("Committer", "batch.lockedCommits < MAX_LOCKED_TURNS", "true"),
        of("turns-forever", Focus.TURN_RULES, "turns outlast the conflicts")
            .edit(
                "CommitTurns",
                "context.nanoTime() + PERIOD_NANOS",
                "context.nanoTime() + (1L << 50)"),
        of("turns-while-alone", Focus.TURN_RULES, "a lone balancer keeps asking for turns")
            .edit("CommitTurns", "now - lastRivalNanos < ALONE_NANOS", "true"),
        of("turns-of-few-pipelines", Focus.TURN_RULES, "most pipelines wait behind a turn's lanes")
            .edit("Committer", "metLock || turns.preventConflicts()", "metLock"),
        of("one-lock-scatters", Focus.BATCHING_RULES, "a shared commit's pipelines retry alone")
            .edit("Committer", "(batch.metLock || turns", "(turns"),
        of("slow-pipelines-alone", Focus.BATCHING_RULES, "pipelines that trickle in commit alone")
            .edit("Committer", "job.source.hadStalledBatch", "false"),
        of("turns-half-full", Focus.TURN_RULES, "a balancer's pipelines commit in two halves")
            .edit("Lanes", "isCommon ? batchJobs : returningClients", "returningClients"),
        of("common-batch-awaits-pause", Focus.TURN_RULES, "a pause holds up the whole common lane")
            .edit("LaneBatch", "|| (isInCommonLane() && !unaffected.isEmpty())", ""),
        of("slow-group-scatters", Focus.BATCHING_RULES, "pipelines of a slow group commit alone")
            .edit("Committer", "apart.intersects(groupsOf(batch))", "false"),
        of("bystanders-scatter", Focus.BATCHING_RULES, "one slow Prepare ends others' sharing")
            .edit("Committer", "isFirst || sharesAgain ||", "isFirst ||"),
        of("common-lane-for-good", Focus.BATCHING_RULES, "a group that was slow once stays apart")
            .edit("SharingPolicy", "if (!abortingGroups.isEmpty()) {", "if (false) {"),
        of("turns-after-one-conflict", Focus.TURN_RULES, "a rare conflict serializes all balancers")
            .edit("CommitTurns", "metLock && conflictShare > CONTENDED_SHARE", "metLock"),
        of("turns-start-anew", Focus.TURN_RULES, "each return of a balancer costs many aborts")
            .edit("CommitTurns", "if (metLock) {", "if (metLock && conflictShare > 0.4) {"),
        of("turn-lost-to-resolve", Focus.TURN_RULES, "a turn aborts at the last one's locks")
            .edit("JobBatch", "CommitTurns.IMMEDIATE_RETRIES", "0"),
        of("turn-retries-forever", Focus.TURN_RULES, "a turn keeps its locks behind another lock")
            .edit("TxnAttempt", "immediateRetriesLeft > 0", "deadline.immediateRetries() > 0"),
        of(
                "split-lane-stays-split",
                Focus.TURN_RULES,
                "batches of the common lane abort each other")
            .edit("Committer", "batch.mayRejoinLane()", "false"),
        of("turns-stay-short", Focus.TURN_RULES, "the first conflicts shorten the commits of turns")
            .edit("CommitTurns", "context.commitSizing.forgetConflicts(now);", ""),
        scripted("shared-results-swapped", "a batch caches another key's revision")
            .edit("SharedCommit", "Collections.swap(results, 0, primaryOp);", ""),
        scripted("queued-timeouts-merged", "a write gets the longest timeout in the queue")
            .edit("CombinedWrites", "computeIfAbsent(seconds,", "computeIfAbsent(0L,"),
        scripted("batch-awaits-first-loop", "only the first writer's event loop sends")
            .edit("GroupCommit", "!batch.asked.contains(executor)", "batch.asked.isEmpty()"),
        scripted("abandoned-write-retried", "a batch retries a write that was given up")
            .edit("CombinedWrites", "!votes.contains(false)", "votes.contains(true)"),
        scripted("batch-in-doubt-abandoned", "one caller leaves the others in doubt")
            .edit(
                "CombinedWrites",
                "inDoubt ? votes.contains(true)",
                "inDoubt ? !votes.contains(false)"),
        of("queue-never-lingers", Focus.BATCHING_RULES, "returning writers leave one by one")
            .edit("GroupCommit", "next.missingWriters++;", ""),
        of("latency-of-first-answer", Focus.BATCHING_RULES, "a one-phase commit decides the wait")
            .edit("GroupCommit", "batch.writes.size() / 4", "0"),
        of("linger-from-first-answer", Focus.BATCHING_RULES, "later answers do not extend the wait")
            .edit("GroupCommit", "batch.lingerUntilNanos - now > 0", "false"),
        of("linger-never-ends", Focus.BATCHING_RULES, "writers that have left are awaited")
            .edit("GroupCommit", "batch.missingWriters = 0; batch.linger", "batch.linger"),
        of(
                "bulk-limit-ignores-groups",
                Focus.BATCHING_RULES,
                "each group gets a few keys per commit")
            .edit("Lane", "MIN_UNITS_PER_GROUP = 80", "MIN_UNITS_PER_GROUP = 0"),
        of("long-batch-stalls", Focus.BATCHING_RULES, "pipelines are cut up behind a long batch")
            .edit("CommitSizing", "jobs * usualNanosPerJob", "0"),
        of("waiting-batch-timed", Focus.BATCHING_RULES, "one pause delays a lane's next stalls")
            .edit("CommitSizing", "nanos / jobs <= MAX_NANOS_PER_JOB", "true"),
        of(
                "long-batch-retried-whole",
                Focus.BATCHING_RULES,
                "long commits keep aborting each other")
            .edit("LaneBatch", "&& !isTooLong()", ""),
        of("commits-stay-short", Focus.BATCHING_RULES, "one conflict lowers the limit for good")
            .edit(
                "CommitSizing",
                "lastConflictNanos = nowNanos;",
                "lastConflictNanos = nowNanos + (1L << 50);"),
        of("shared-conflict-ignored", Focus.BATCHING_RULES, "long shared commits keep aborting")
            .edit("SharedCommit", "recordConflict(ops.size(),", "recordConflict(0,"),
        of(
                "overwritten-key-read",
                Focus.BATCHING_RULES,
                "EXPIRE reads the key that SET has replaced")
            .edit("ReadSet", "if (key.isOverwritten)", "if (false)"),
        of(
                "relative-ttl-after-clock",
                Focus.BATCHING_RULES,
                "a key expires later than a reply said")
            .edit("DatabaseView", "!workspace.reads.hasSkippedKeys()", "false")
            .edit("DatabaseView", "target.isRead() ? null", "false ? null"),
        of(
                "clock-of-unrelated-group",
                Focus.BATCHING_RULES,
                "a batch reads a group that it does not need")
            .edit("ReadSet", "skippedKeys.forEach(this::request);", ""),
        of("expire-makes-a-string", Focus.BATCHING_RULES, "EXPIRE changes an unread key's type")
            .edit("DatabaseView", "item == null || item.type() != KeyType.STRING", "item == null"),
        of("forget-not-postponed", Focus.BATCHING_RULES, "Forgets take many rounds")
            .edit("ForgetQueue", "5 * DELAY_NANOS", "DELAY_NANOS"),
        of("forget-postponed-forever", Focus.BATCHING_RULES, "decisions pile up under load")
            .edit("ForgetQueue", "deadlineNanos - now", "DELAY_NANOS"),
        lockWait("resolve-never-delayed", "Resolve takes a round of its own")
            .edit("TxnDeadline", "retryPolicy.delaysResolve()", "false"),
        lockWait("lone-resolve-delayed", "a single writer keeps its locks")
            .edit("SharingPolicy", "DELAY_RESOLVE = 4", "DELAY_RESOLVE = 1"),
        lockWait("resolve-awaits-its-timer", "a request overtakes a delayed Resolve")
            .edit("Router", "route.piggyback.flush();", ""),
        lockWait("resolve-delay-fixed", "a fast commit keeps its locks for long")
            .edit("TxnDeadline", "2 * (router.now() - startNanos)", "Long.MAX_VALUE"),
        lockWait("resolve-delay-unbounded", "a slow commit keeps its locks for long")
            .edit("TxnDeadline", "Math.min(MAX_RESOLVE_DELAY_NANOS,", "Math.min(Long.MAX_VALUE,"),
        lockWait("bulk-write-retries-at-once", "rejected bulk writes keep the groups busy")
            .edit("TxnDeadline", "!plan.isBlindBulkWrite()", "true"),
        lockWait("bulk-back-off-constant", "many bulk writers keep colliding")
            .edit("TxnDeadline", "MAX_YIELDED_TURNS = 4", "MAX_YIELDED_TURNS = 1"),
        lockWait("small-write-backs-off", "a small transaction retries late")
            .edit("TxnPlan", "MIN_BULK_OPS = 8", "MIN_BULK_OPS = 1"),
        lockWait("conditional-write-backs-off", "what a batch has read grows stale")
            .edit("TxnPlan", ".allMatch(", ".anyMatch("),
        lockWait("lock-wait-shortens-commit", "contention makes an outcome unknown")
            .edit("TxnDeadline", "retryPolicy.timesEachStep()", "false"),
        lockWait("commit-in-doubt-backs-off", "a bulk write in doubt keeps its locks for longer")
            .edit("TxnDeadline", "inDoubt || retryReason !=", "retryReason !="),
        lockWait("contended-batch-stalls", "a lane adds to the contention")
            .edit("CommitSizing", "STEPS_UNTIL_TURN * stepNanos", "0"),
        lockWait("turn-ignores-load", "a stuck lock holds up a whole lane")
            .edit("CommitSizing", "STEPS_UNTIL_TURN * stepNanos", "MAX_TURN_NANOS"),
        lockWait("turn-outlasts-leader", "a group without a leader holds up a whole lane")
            .edit("LaneBatch", "turnNanos = 0;", ""),
        lockWait("hot-key-relocked", "other balancers never find a key unlocked")
            .edit("SharingPolicy", "return !hasHotKey;", "return true;"),
        lockWait("short-batch-awaits-turn", "a few commands hold up their lane")
            .edit("CommitSizing", "AWAIT_TURN = 64", "AWAIT_TURN = 1"),
        lockWait("one-lock-is-contention", "one locked key holds up a lane")
            .edit("LaneBatch", "else if (!wait.key.equals(key))", "else"),
        of("many-groups-admit-more", Focus.BATCHING_RULES, "pipelines start at once and time out")
            .edit(
                "AdmissionQueue", "Math.ceilDiv(ticket.demand.units(), ticket.places.length)", "0"),
        of("workers-count-as-bulk", Focus.BATCHING_RULES, "a queue's batches are cut short")
            .edit("Lane", "= job.isBulk();", "= true;"),
        // This mutant also proves that the runs have enough writes in flight to make a group commit
        // wait.
        of("waiting-write-dropped", Focus.SHARED_COMMITS, "a write that has waited is never sent")
            .edit(
                "GroupCommit",
                "batch.timeout.cancel();",
                "batch.timeout.cancel(); batch.writes.removeFirst();"));
  }

  private static Mutant scripted(String name, String what) {
    return of(name, Focus.SHARING_RULES, what);
  }

  private static Mutant lockWait(String name, String what) {
    return of(name, Focus.LOCK_WAIT_RULES, what);
  }

  private static Mutant of(String name, Focus focus, String what) {
    return Mutant.of(name, "group commit", what).in(focus).within(22);
  }
}
