package dev.flotilla.simulation.mutants;

import java.util.List;
import java.util.stream.Stream;

/**
 * Mutants that each break one rule of large transactions, as described in {@code
 * dev.flotilla.kv.intent}. With them, {@code LargeSimulationTest} guards against these hazards of
 * two-phase locking:
 *
 * <ul>
 *   <li>A key changes or expires between a job's read and its commit.
 *   <li>A reader, a cache or a count sees half of a transaction.
 *   <li>A transaction commits after the resolver has dropped some of its locks.
 *   <li>A late message repeats or undoes a committed write.
 *   <li>Locks or staged pages remain after an abort.
 *   <li>A large job deadlocks or starves.
 *   <li>A move or a restore splits a transaction.
 * </ul>
 */
final class IntentMutants {
  private static final int SEEDS = 12;

  private IntentMutants() {}

  static List<Mutant> all() {
    return Stream.of(
            ofLocks(),
            ofReaders(),
            ofPages(),
            ofDecisions(),
            ofLateSteps(),
            ofProgress(),
            ofMovesAndRestores())
        .flatMap(List::stream)
        .toList();
  }

  private static List<Mutant> ofLocks() {
    return List.of(
        busy("large-read-without-lock", "a job locks only the keys that it writes")
            .edit("LockingReader", "RedisKeys.ALL_DATABASES.contains(key.name)", "false"),
        hot("large-writers-pass", "writers pass an intent that has no write yet")
            .edit(
                "LockTable",
                "held == null ? intents.findLock(slot, key)",
                "held == null ? (intents.findLock(slot, key) instanceof KeyLock it && it.writes() ? it : null)"),
        hot("large-lock-ignores-ordinary", "an intent is granted under an ordinary lock")
            .edit("IntentSteps", "records.locks().hasOrdinaryLock(key)", "false"),
        busy("large-lock-ignores-intent", "two attempts hold one key")
            .edit("IntentSteps", "if (other != null) {", "if (false) {"),
        of(
                "large-locked-key-expires",
                Focus.QUIET_LARGE,
                "readers see a key expire under its intent")
            .edit("IntentTable", "lock != null && lock.expiresAtMillis() != 0", "lock != null")
            .edit("IntentTable", "intent.entry().expiresAtMillis()", "0"),
        busy("large-locked-key-swept", "the sweep deletes a key under its intent")
            .edit("LockTable", "|| intents.suspendsExpiry(", "|| false && intents.suspendsExpiry("),
        of(
                "large-owner-waits-for-due-key",
                Focus.QUIET_LARGE,
                "a key that falls due blocks its own job")
            .edit("TxnQueries", "!lock.attempt().equals(snapshot.getOwner())", "true"),
        hot("large-revision-of-header", "a key that was locked late gets an older revision")
            .edit(
                "SubTransaction",
                "long revision = group.revision(slot) + 1;",
                "long revision = inLargeTransaction && records.intents().findLock(slot, name) != null"
                    + " ? records.intents().findLock(slot, name).lock().getNumber()"
                    + " : group.revision(slot) + 1;"));
  }

  private static List<Mutant> ofReaders() {
    return List.of(
        busy("large-readers-pass", "reads pass a prepared intent")
            .edit("IntentTable", "intent.entry().writes()", "false"),
        busy("large-cache-not-told", "caches do not hear of a prepared intent")
            .edit("RecordKind", "&& intent.entry().writes()", "&& false"),
        of(
                "large-list-misses-new-keys",
                Focus.QUIET_LARGE,
                "a listing passes keys that intents will create")
            .edit("IntentRecord", "return !keyExists &&", "return false &&"),
        of(
                "large-list-misses-due-key",
                Focus.QUIET_LARGE,
                "a listing omits a key that is due under its intent")
            .edit("KeyListing", "!records.intents().suspendsExpiry(slot, name)", "true"),
        busy("large-count-passes", "DBSIZE passes prepared intents")
            .edit("IntentSteps", "header.withFirstWriteAt(group.clockMillis())", "header"));
  }

  private static List<Mutant> ofPages() {
    return List.of(
        busy("large-pages-not-adopted", "a new collection lacks its staged pages")
            .edit("IntentResolution", "root.withParts(staged)", "root"),
        busy("large-root-before-pages", "a root is stored while staged pages remain")
            .edit(
                "IntentResolution",
                "staged, root.parts())) {",
                "staged, root.parts()) && false) {"),
        busy("large-deleted-page-kept", "an edit in place deletes no page")
            .edit("IntentSteps", "stored != null && stored.parts() != null", "false"),
        busy("large-page-staged-twice", "a copy's stored page replaces the job's edit of it")
            .edit("LargeCommit", "!edited.contains(part.getNumber())", "true"),
        late("large-staged-pages-leak", "an abort leaves its staged pages")
            .edit("IntentResolution", "records.parts().drop(slot, staged);", ""));
  }

  private static List<Mutant> ofDecisions() {
    return List.of(
        late("large-begin-comes-last", "the primary lock is stored just before the Commit")
            .edit(
                "LargeAttempt",
                "begun = sendLeaseStep(LargeStep.Kind.KIND_BEGIN).thenRun(this::renewLater);",
                "begun = CompletableFuture.allOf(); } return begun; } public CompletableFuture<?> beginLate() { { begun = sendLeaseStep(LargeStep.Kind.KIND_BEGIN);")
            .edit(
                "LargeCommit",
                "attempt.commit(commitOps(), context.timedOutWrites)",
                "attempt.beginLate().thenCompose(_ -> attempt.commit(commitOps(), context.timedOutWrites))"),
        busy("large-commit-before-acknowledgements", "the Commit overtakes a Prepare")
            .edit(
                "LargeCommit",
                "attempt.prepare(writes)",
                "CompletableFuture.completedFuture(attempt.prepare(writes))"),
        late("large-commit-after-abort", "a Commit accepts an aborted primary lock")
            .edit(
                "PrimarySteps",
                "return primary != null && primary.isUndecided()",
                "return primary != null"),
        late("large-commit-ignores-number", "a Commit accepts a header that a late step created")
            .edit(
                "PrimarySteps",
                "return primary != null && primary.isUndecided() &&",
                "return primary != null && primary.isUndecided() || false &&"),
        late("large-abort-leaves-primary", "an Abort does not mark the primary lock")
            .edit("PrimarySteps", "decidePrimaryLock(attempt, false);", ""),
        late("large-abort-ignores-decision", "an Abort takes a resolved primary lock for an abort")
            .edit(
                "PrimarySteps",
                "if (decision != null) { return OK",
                "if (decision != null && (attempt.getBallot() > 1 || records.intents().header(attempt.getAnchorSlot(), attempt) != null)) { return OK"),
        late("large-rollback-in-doubt", "a Commit without an answer is rolled back")
            .edit(
                "StepDelivery",
                "if (failed.outcome().isUnknown()) {",
                "if (failed.outcome().isUnknown()) { if (true) throw AttemptFailure.locksLost();"),
        busy("large-reads-unconfirmed", "an attempt without writes ends without a Renew")
            .edit("LargeCommit", "attempt.confirm()", "CompletableFuture.allOf()"),
        busy("large-forgotten-early", "a coordinator sends only one Resolve for each slot")
            .edit("LargeAttempt", "result.getStatus() == Status.STATUS_OK ?", "true ?"),
        of(
                "large-resolver-forgets-early",
                Focus.QUIET_LARGE,
                "a resolver sends only one Resolve for each slot")
            .edit(
                "ResolverCalls",
                "|| result.get().getStatus() == Status.STATUS_OK",
                "|| command.hasResolve() || result.get().getStatus() == Status.STATUS_OK"));
  }

  private static List<Mutant> ofLateSteps() {
    return List.of(
        late("large-second-lock-drops-write", "a late Lock replaces a prepared intent")
            .edit("IntentSteps", "ownIntent == null || !ownIntent.isGranted()", "true"),
        late("large-decided-header-accepts-steps", "a late step changes a header with an outcome")
            .edit("IntentSteps", "header != null && !header.isUndecided()", "false"),
        late("large-outcome-changes", "a stale rollback drops a committed primary lock")
            .edit("IntentHeader", "!isUndecided() ? outcome", "false ? outcome"),
        late("large-commit-leaves-primary", "a Commit does not mark the primary lock")
            .edit("PrimarySteps", "decidePrimaryLock(commit.getAttempt(), true);", ""),
        of(
                "large-resolve-ignores-number",
                Focus.QUIET_LARGE,
                "a decision commits a header that a late step created")
            .edit(
                "IntentResolution",
                "decidedLock.getNumber() == header.lockNumber()",
                "decidedLock.getNumber() != 0"),
        late("large-page-id-reused", "a late Stage takes over the pages of a live collection")
            .edit(
                "IntentSteps",
                "before.withStaged(group.revision(slot), 0)",
                "before.withStaged((attempt.getRandom() >>> 8) + put.getKey().hashCode(), 0)"));
  }

  private static List<Mutant> ofProgress() {
    return List.of(
        hot("large-attempts-deadlock", "a younger attempt waits for an older one")
            .edit("LargeAttempt", "result.getMustAbort()", "false"),
        hot("large-intent-not-queued", "ordinary locks overtake a waiting intent")
            .edit(
                "LockTable",
                "held == null ? intents.findLock(slot, key)",
                "held == null ? (intents.findLock(slot, key) instanceof KeyLock it && intents.get(slot, it.attempt(), key).isGranted() ? it : null)"),
        hot(
                "large-highest-ballot",
                "an ordinary transaction keeps its locks, and waits for an intent")
            .edit("LargeAttempt", "TxnLimits.LARGE_BALLOT", "Long.MAX_VALUE / 4"),
        hot("large-job-ends-with-connection", "a job is withdrawn when its client leaves")
            .edit("LargeJob", "job.mustNotCommit()", "job.source.isClosed()"),
        late("large-obeys-fence", "another transaction's abort kills a large attempt")
            .edit(
                "PrimarySteps",
                "holdsPrimaryLock(commit) ?",
                "holdsPrimaryLock(commit) && attempt.getBallot() > records.fence(attempt.getAnchorSlot()).ballot() ?"),
        late("large-lease-ignored", "an Abort succeeds during the lease")
            .edit("PrimarySteps", "group.clockMillis() < primary.leaseUntilMillis()", "false"),
        of("large-lease-not-renewed", Focus.QUIET_LARGE, "a Renew does not extend the lease")
            .edit(
                "IntentSteps",
                ".withLease(untilMillis)",
                ".withLease(primary == null ? untilMillis : primary.leaseUntilMillis())"),
        of(
                "large-empty-header-stays",
                Focus.QUIET_LARGE,
                "the resolver overlooks a primary lock without intents")
            .edit("StateMachine", "&& lockedSinceMillis == 0", ""),
        of("large-lease-never-ends", Focus.CUT_LARGE, "a dead coordinator keeps its locks")
            .edit("PrimarySteps", "group.clockMillis() < primary.leaseUntilMillis()", "true"));
  }

  private static List<Mutant> ofMovesAndRestores() {
    return List.of(
        of("large-headers-lost-in-move", Focus.MOVING_LARGE, "a slot's new owner lacks its headers")
            .edit(
                "MoveExecutor",
                "state.acquireSlots(",
                """
                for (byte[] key : List.copyOf(store.locks().locks().keySet())) {
                  if (incoming.slots().get(KeyCodec.slotOf(key)) && key[2] == 0x32) {
                    replace(key, state.get(key), null);
                  }
                }
                state.acquireSlots(
                """),
        of("large-restore-drops-intents", Focus.CUT_LARGE, "a restore drops committed intents")
            .edit("KvRestore", "held, commits);", "held, false);"),
        of("large-restore-applies-intents", Focus.CUT_LARGE, "a restore applies undecided intents")
            .edit("KvRestore", "held, commits);", "held, true);"),
        of("large-restore-keeps-primary", Focus.CUT_LARGE, "undecided headers outlast a restore")
            .edit(
                "KvRestore",
                "resolveIntents(state, records, held, commits);",
                "if (commits) resolveIntents(state, records, held, true);"));
  }

  private static Mutant busy(String name, String what) {
    return of(name, Focus.BUSY_LARGE, what);
  }

  private static Mutant hot(String name, String what) {
    return of(name, Focus.HOT_LARGE, what);
  }

  private static Mutant late(String name, String what) {
    return of(name, Focus.LATE_LARGE, what);
  }

  private static Mutant of(String name, Focus focus, String what) {
    return Mutant.of(name, "large transactions", what).in(focus).within(SEEDS);
  }
}
