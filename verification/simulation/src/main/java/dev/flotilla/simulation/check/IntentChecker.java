package dev.flotilla.simulation.check;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.LockedKey;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Violation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks large transactions, which use two-phase locking, against an independent model, on behalf
 * of {@link TxnChecker}. An intent is a stored lock on one key, later with the key's write. The
 * intents of one transaction attempt in one slot share a uniquely numbered header, and the header
 * in the primary slot ("anchor" on the wire) is the primary lock, which has a lease. An attempt's
 * ballot is its priority in lock conflicts, where the lower ballot is the older one.
 *
 * <p>The protocol's steps are Lock, Stage (store the new B+tree pages of a Redis collection),
 * Prepare, Commit or Abort, and Resolve (apply or drop intents). A Resolve does not report which
 * intents it has removed, so a header's keys count as possibly locked from its first Resolve to its
 * last.
 */
final class IntentChecker {
  private static final String APPLIED_RULE = "intents are applied exactly if a decision lists them";
  private static final String EXCLUSIVE_RULE = "nothing else changes or locks a key with an intent";
  private static final String PRIMARY_LOCK_RULE =
      "only its primary lock decides a large transaction";

  /**
   * Identifies a header. An attempt's id includes its ballot and a random number. All large
   * attempts have the same ballot, so {@code attempt} is only the random number.
   */
  private record HeaderId(long attempt, int slot) {}

  private record Grant(long attempt, ByteString key) {}

  private static final class Header {
    final int group;
    final long number;
    final Set<ByteString> granted = new LinkedHashSet<>();

    /**
     * The keys of all Lock steps for this header. A key that was not granted may have a queued
     * intent, which waits for the key's current lock to end.
     */
    final Set<ByteString> requested = new LinkedHashSet<>();

    /** The keys whose intents certainly exist, granted or queued. */
    final Set<ByteString> reserved = new LinkedHashSet<>();

    long leaseUntilMillis;
    boolean hasStagedPages;
    boolean isCommitted;
    boolean isAborted;
    boolean isResolving;

    /**
     * Whether the state machine has certainly written the commit or abort to this header. Outside
     * the primary slot, only a Resolve does so.
     */
    boolean hasOutcome;

    Header(int group, long number) {
      this.group = group;
      this.number = number;
    }

    boolean isUndecided() {
      return !isCommitted && !isAborted && !isResolving;
    }
  }

  /** Counts the situations of interest that the simulation has reached. */
  private final CoverageMarks marks;

  /** Checks that only a slot's owner serves the slot. */
  private final SlotOwnership slotOwnership;

  /**
   * Tests whether a key is locked by an ordinary transaction, which locks its keys with one Prepare
   * per group.
   */
  private final Predicate<ByteString> hasOrdinaryLock;

  private final Predicate<ByteString> hasFlushLock;
  private final RangeLockChecker ranges;

  private final Map<HeaderId, Header> headers = new LinkedHashMap<>();
  private final Set<Grant> grants = new HashSet<>();
  private final Set<HeaderId> applied = new HashSet<>();

  /** The highest revision at which a large transaction has read each key. */
  private final Map<ByteString, Long> revisions = new HashMap<>();

  IntentChecker(
      CoverageMarks marks,
      SlotOwnership slotOwnership,
      Predicate<ByteString> hasOrdinaryLock,
      Predicate<ByteString> hasFlushLock,
      RangeLockChecker ranges) {
    this.ranges = ranges;
    this.hasFlushLock = hasFlushLock;
    this.marks = marks;
    this.slotOwnership = slotOwnership;
    this.hasOrdinaryLock = hasOrdinaryLock;
  }

  int headerCount() {
    return headers.size();
  }

  /** Returns the keys of the granted intents whose transactions may still commit. */
  Stream<ByteString> undecidedKeys() {
    return headers.values().stream().filter(Header::isUndecided).flatMap(it -> it.granted.stream());
  }

  boolean mayBeLocked(ByteString key) {
    return headers.values().stream().anyMatch(header -> header.requested.contains(key));
  }

  void requireUnlocked(ByteString key) {
    if (headers.values().stream().anyMatch(it -> !it.isResolving && it.reserved.contains(key))) {
      throw new Violation(EXCLUSIVE_RULE, key.toStringUtf8());
    }
  }

  private @Nullable Header header(Attempt attempt, int slot) {
    return headers.get(new HeaderId(attempt.getRandom(), slot));
  }

  /**
   * Checks a Lock, Stage or Prepare step. A step is <i>fenced</i> if it is rejected because its
   * attempt can no longer commit.
   */
  void checkStep(AppliedStep step, LargeStep large) {
    if (step.result().getStatus() != Status.STATUS_OK) {
      marks.hitIf(
          step.result().getStatus() == Status.STATUS_FENCED, CoverageMark.LARGE_STEP_FENCED);
      return;
    }
    for (SlotLock acquired : step.result().getLocksList()) {
      Header header =
          getOrCreateHeader(
              step, new HeaderId(large.getAttempt().getRandom(), acquired.getSlot()), acquired);
      // A step without operations creates the primary lock or renews its lease.
      if (large.getOpsCount() == 0) {
        header.leaseUntilMillis = step.clockMillis() + large.getLeaseMillis();
      }
    }
    // As in wait-die, the younger of two conflicting large transactions must abort. Their ballots
    // are equal, so their start times decide.
    marks.hitIf(step.result().getMustAbort(), CoverageMark.YOUNGER_ATTEMPT_DIED);
    for (int i = 0; i < large.getOpsCount(); i++) {
      ByteString key = CommandOperation.of(large.getOps(i)).key(large.getOps(i));
      slotOwnership.checkResponse(step.group(), step.index(), Slots.of(key), Status.STATUS_OK);
      Header header = header(large.getAttempt(), Slots.of(key));
      if (large.getKind() == LargeStep.Kind.KIND_LOCK) {
        if (header != null) {
          checkLock(step, header, key, step.result().getWaitingOpsList().contains(i));
        }
      } else if (header == null || header.hasOutcome || !header.granted.contains(key)) {
        throw step.violation(EXCLUSIVE_RULE, key.toStringUtf8() + " has no undecided intent");
      } else if (large.getKind() == LargeStep.Kind.KIND_STAGE) {
        header.hasStagedPages = true;
        marks.hit(
            // A put that keeps the key's parts (B+tree pages) edits the collection instead of
            // replacing it.
            large.getOps(i).getPut().getKeepParts()
                ? CoverageMark.EDITED_PAGES_STAGED
                : CoverageMark.NEW_PAGES_STAGED);
      }
    }
  }

  private static boolean isPrimary(Attempt attempt, int slot) {
    return attempt.getAnchorSlot() == slot;
  }

  private Header getOrCreateHeader(AppliedStep step, HeaderId headerId, SlotLock acquired) {
    slotOwnership.checkResponse(step.group(), step.index(), headerId.slot, Status.STATUS_OK);
    Header header = headers.get(headerId);
    if (header == null) {
      // A header's number comes from its slot's revision counter. Check that the counter has risen.
      slotOwnership.recordRevision(step.group(), headerId.slot, acquired.getNumber());
      marks.hitIf(applied.contains(headerId), CoverageMark.LATE_STEP_CREATED_HEADER);
      header = new Header(step.group(), acquired.getNumber());
      headers.put(headerId, header);
    } else if (header.number != acquired.getNumber()) {
      throw step.violation(APPLIED_RULE, "the header " + header.number + " is lost");
    } else if (header.hasOutcome) {
      throw step.violation(APPLIED_RULE, "a header with an outcome accepts a step");
    }
    return header;
  }

  private void checkLock(AppliedStep step, Header header, ByteString key, boolean waits) {
    if (waits && hasFlushLock.test(key)) {
      return; // no intent queues behind a flush
    }
    boolean isFirst = !mayBeLocked(key);
    header.requested.add(key);
    if (waits) {
      // No intent queues behind a range lock either.
      if (isFirst && !ranges.mayBeLocked(key)) {
        marks.hit(CoverageMark.INTENT_QUEUED);
        header.reserved.add(key);
      }
    } else if (hasOrdinaryLock.test(key)) {
      throw step.violation(EXCLUSIVE_RULE, key.toStringUtf8() + " has an ordinary lock");
    } else if (!header.granted.contains(key)) {
      header.reserved.remove(key);
      requireUnlocked(key);
      ranges.requireUnlocked(key, step.command().getLargeStep().getAttempt());
      header.granted.add(key);
      grants.add(new Grant(step.command().getLargeStep().getAttempt().getRandom(), key));
      header.reserved.add(key);
    }
  }

  /**
   * Checks a successful Commit, whose decision lists the slot and number of each header to apply.
   */
  void checkCommit(AppliedStep step, Commit commit) {
    for (SlotLock listed : commit.getLocksList()) {
      Header header = header(commit.getAttempt(), listed.getSlot());
      if (header == null || header.number != listed.getNumber() || header.isAborted) {
        throw step.violation(
            PRIMARY_LOCK_RULE, "the header in slot " + listed.getSlot() + " was aborted");
      }
      header.isCommitted = true;
      header.hasOutcome |= isPrimary(commit.getAttempt(), listed.getSlot());
    }
    marks.hit(CoverageMark.LARGE_TXN_DECIDED);
  }

  void checkRejectedCommit(AppliedStep step, Commit commit) {
    marks.hit(CoverageMark.LARGE_COMMIT_FENCED);
    for (SlotLock listed : commit.getLocksList()) {
      Header header = header(commit.getAttempt(), listed.getSlot());
      if (isPrimary(commit.getAttempt(), listed.getSlot())
          && header != null
          && header.number == listed.getNumber()
          && header.isUndecided()) {
        throw step.violation(PRIMARY_LOCK_RULE, "it has its primary lock");
      }
    }
  }

  /**
   * Checks a step that was rejected because of a lock. Under wait-die, an ordinary transaction with
   * a lower ballot than the blocking intent would wait and keep its locks. The intent's transaction
   * may be waiting for those locks, which would be a deadlock. So the ordinary ballot must never be
   * the lower one.
   */
  void checkLockConflict(AppliedStep step) {
    LockedKey conflict = step.result().getLocked();
    if (step.command().hasPrepare()
        && header(conflict.getAttempt(), conflict.getLock().getSlot()) != null
        && step.command().getPrepare().getAttempt().getBallot()
            < conflict.getAttempt().getBallot()) {
      throw step.violation("ordinary transactions yield to intents", "its ballot is lower");
    }
  }

  /** Checks an Abort that found no commit decision. */
  void checkAbort(AppliedStep step, Attempt attempt) {
    Header primary = header(attempt, attempt.getAnchorSlot());
    if (step.result().getStatus() == Status.STATUS_IN_PROGRESS) {
      marks.hit(CoverageMark.ABORT_MET_LEASE);
    } else if (primary != null && primary.isUndecided()) {
      if (step.clockMillis() < primary.leaseUntilMillis) {
        throw step.violation(
            PRIMARY_LOCK_RULE, "its lease lasts until " + primary.leaseUntilMillis);
      }
      primary.isAborted = true;
      primary.hasOutcome = true;
      marks.hit(CoverageMark.LEASE_RAN_OUT);
    }
  }

  void checkResolve(AppliedStep step, Resolve resolve) {
    boolean isLast = step.result().getStatus() == Status.STATUS_OK;
    // An unfinished Resolve returns the number of headers that it has completed.
    long resolvedCount = isLast ? resolve.getLocksCount() : step.result().getNumber();
    marks.hitIf(!isLast, CoverageMark.RESOLVE_LEFT_INTENTS);
    for (int i = 0; i < resolve.getLocksCount() && i <= resolvedCount; i++) {
      SlotLock slotLock = resolve.getLocks(i);
      HeaderId headerId = new HeaderId(resolve.getAttempt().getRandom(), slotLock.getSlot());
      Header header = headers.get(headerId);
      if (header == null) {
        continue;
      }
      if (header.isCommitted != (slotLock.getNumber() == header.number)) {
        if (!header.isCommitted || !isPrimary(resolve.getAttempt(), headerId.slot)) {
          throw step.violation(
              APPLIED_RULE, header.isCommitted ? "a listed header is dropped" : "none lists it");
        }
        marks.hit(CoverageMark.STALE_ROLLBACK_IGNORED);
      }
      header.isResolving = true;
      // A Resolve does limited work, so only its first header is certain to have been reached.
      header.hasOutcome |= i == 0;
      if (i < resolvedCount) {
        headers.remove(headerId);
        if (header.isCommitted) {
          applied.add(headerId);
        }
        marks.hitIf(header.isCommitted && header.group != step.group(), CoverageMark.INTENTS_MOVED);
        marks.hitIf(
            !header.isCommitted && header.hasStagedPages, CoverageMark.STAGED_PAGES_DROPPED);
      }
    }
  }

  /**
   * Returns whether the slot has committed intents left to apply, so that the commit decision must
   * not be deleted yet.
   */
  boolean needsDecision(Attempt attempt, int slot) {
    Header header = header(attempt, slot);
    return header != null && header.isCommitted;
  }

  /**
   * Checks a large transaction's read of several keys, served by a replica that has applied the
   * same log entries as this model. {@code getOwner()} is the reading attempt, and {@code
   * getPart()} holds its reads in this group.
   */
  void checkRead(Snapshot snapshot, QueryResult result) {
    if (result.getLocked().getAttempt().equals(snapshot.getOwner())) {
      throw new Violation(
          "a large transaction never waits for itself", result.getLocked().getKey().toStringUtf8());
    }
    CommandResult readResults = result.getEvaluated();
    for (int i = 0; i < readResults.getResultsCount(); i++) {
      ByteString key = snapshot.getPart().getOps(i).getRead().getKey();
      if (RedisKeys.ALL_DATABASES.contains(key)
          && !grants.contains(new Grant(snapshot.getOwner().getRandom(), key))) {
        throw new Violation(
            "a large transaction locks a key before it reads it", key.toStringUtf8());
      }
      long revision = readResults.getResults(i).getChangeRevision();
      if (revision != 0 && revisions.merge(key, revision, Math::max) > revision) {
        throw new Violation(
            "a key's revision never goes back", key.toStringUtf8() + " is at " + revision);
      }
    }
  }
}
