package dev.flotilla.simulation.check;

import static dev.flotilla.simulation.world.Protobufs.oneLine;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.PrepareFlush;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.simulation.check.KeyEffects.KeyEffect;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks the two-phase commit steps of all simulated groups against an independent model of locks,
 * decisions and fences. The model is keyed by slot instead of by group, so it also detects state
 * that a slot migration loses.
 *
 * <p>Prepare stores writes in numbered locks. Commit stores a decision, which lists those numbers,
 * in the transaction's primary slot ("anchor" on the wire). Resolve applies or drops locks, and
 * Forget deletes the decision. Abort raises the primary slot's fence to the attempt's ballot (a
 * number that reflects its start time), and Commit requires a ballot above the fence. {@link
 * IntentChecker} covers large transactions, which exceed one log entry and whose locks are called
 * intents. Coverage marks count the situations that runs are expected to reach. The invariants are:
 *
 * <ul>
 *   <li>A lock is applied once if a decision lists it, and otherwise never. Nothing else changes
 *       its keys.
 *   <li>A request id has one response and at most one decision. Fences never decrease.
 *   <li>Only committed writes enter the {@link KeyHistory}, against which watches and listings are
 *       checked.
 *   <li>After the faults have ended, no lock or decision remains {@link #unfinished}.
 * </ul>
 */
public final class TxnChecker {
  private static final String APPLIED_RULE = "a lock is applied exactly if a decision lists it";
  private static final String UNCHANGED_RULE = "nothing else changes a locked key";
  private static final String ONE_RESPONSE_RULE =
      "a number has one answer and at most one decision";
  private static final String FLUSH_RULE = "a flush locks all slots, and none of them moves";
  private static final String FENCE_RULE = "fences never fall";

  /** A Commit that has stored a decision. */
  public record DecidedCommit(long atNanos, Command commit) {}

  /**
   * The identity of an attempt (one try of a transaction), with a hash code that is equal in every
   * JVM.
   */
  private record AttemptId(long ballot, long random) {
    AttemptId(Attempt attempt) {
      this(attempt.getBallot(), attempt.getRandom());
    }
  }

  private record LockId(AttemptId attempt, int slot) {}

  /**
   * An attempt's lock on its keys in one slot.
   *
   * @param group the group in which the lock was acquired
   * @param number the value of the slot's revision counter at the Prepare, which distinguishes this
   *     lock from one that a delayed duplicate of the Prepare takes later
   */
  private record Lock(int group, LockId lockId, long number, List<KeyEffect> keys) {}

  /** What a flush has locked in one group: a mask of databases, in the slots that it served. */
  private record FlushScope(int databases, BitSet slots) {}

  private record Decision(int group, Attempt attempt, List<SlotLock> locks) {}

  private record Fence(int group, long ballot) {}

  private record RequestId(long clientIdHigh, long clientIdLow, long seq) {}

  private record StoredResponse(AttemptId attempt, CommandResult response) {}

  private final World world;
  private final CoverageMarks marks;

  /**
   * Checks that only the group that owns a slot serves it, and that the revisions recorded for a
   * slot increase.
   */
  private final SlotOwnership slotOwnership;

  private final KeyHistory history;
  private final IntentChecker intents;
  private final RangeLockChecker ranges = new RangeLockChecker();
  private final Map<LockId, Lock> locks = new HashMap<>();

  /** The scope of each lock in {@link #locks} that belongs to a flush. */
  private final Map<LockId, FlushScope> flushLocks = new LinkedHashMap<>();

  private final Set<LockId> released = new HashSet<>();
  private final SortedMap<ByteString, Lock> lockedKeys = new TreeMap<>(RangeOrder.BYTES);
  private final Map<AttemptId, Decision> decisions = new LinkedHashMap<>();
  private final Map<Integer, Fence> fences = new HashMap<>();
  private final Map<RequestId, StoredResponse> responses = new HashMap<>();
  private final List<DecidedCommit> decidedCommits = new ArrayList<>();

  public TxnChecker(World world, SlotOwnership slotOwnership, KeyHistory history) {
    this.world = world;
    this.marks = world.coverage();
    this.slotOwnership = slotOwnership;
    this.history = history;
    this.intents =
        new IntentChecker(
            marks,
            slotOwnership,
            key -> lockedKeys.get(key) != null,
            this::isLockedByFlush,
            ranges);
  }

  /**
   * Describes the remaining locks and decisions, or returns an empty list if there are none. A
   * header is the record that groups a large transaction's intents in one slot.
   */
  public List<String> unfinished() {
    return lockedKeys.isEmpty()
            && flushLocks.isEmpty()
            && ranges.preparedCount() == 0
            && decisions.isEmpty()
            && intents.headerCount() == 0
        ? List.of()
        : List.of(
            "%d flush or range locks, %d decisions and %d headers are left, and locks on %s"
                .formatted(
                    flushLocks.size() + ranges.preparedCount(),
                    decisions.size(),
                    intents.headerCount(),
                    lockedKeys.keySet().stream().map(ByteString::toStringUtf8).toList()));
  }

  /** Returns the highest ballot that was aborted in this primary slot, or 0 if there is none. */
  public long highestAbortedBallot(int slot) {
    return fence(slot).ballot;
  }

  /** Returns the attempts whose decisions are still stored, oldest first. */
  public List<Attempt> openDecisions() {
    return decisions.values().stream().map(Decision::attempt).toList();
  }

  /** Returns all Commits that have stored a decision, oldest first. */
  public List<DecidedCommit> decidedCommits() {
    return List.copyOf(decidedCommits);
  }

  void advanceClock(int group, long nowMillis) {
    ranges.advanceClock(group, nowMillis);
  }

  /** Returns whether an empty batch has taken the number of a Commit that timed out. */
  private boolean isCancelled(Command command) {
    return command.hasCommit()
        && history.effects.containsKey(
            new KeyHistory.CommandId(
                command.getCommit().getAttempt().getAnchorSlot(),
                command.getClientIdHigh(),
                command.getClientIdLow(),
                command.getSeq()));
  }

  /** Checks a step that a group has applied. */
  void checkStep(AppliedStep step) {
    Command command = step.command();
    switch (step.result().getStatus()) {
      case STATUS_WRONG_SHARD, STATUS_SLOT_MOVING -> checkRejected(step);
      case STATUS_SESSION_EXPIRED -> marks.hit(CoverageMark.SESSION_EXPIRED);
      case STATUS_INVALID -> {
        if (!isCancelled(command)) {
          throw step.violation("the steps of transactions are valid", "refused");
        }
      }
      default -> {
        switch (command.getOpCase()) {
          case PREPARE -> checkPrepare(step, command.getPrepare());
          case PREPARE_FLUSH -> checkFlushLock(step, command.getPrepareFlush());
          case RANGE_STEP -> checkRangeStep(step);
          case LARGE_STEP -> intents.checkStep(step, command.getLargeStep());
          case COMMIT -> checkCommit(step, command.getCommit());
          case RESOLVE -> checkResolve(step, command.getResolve());
          case FORGET -> command.getForget().getAttemptsList().forEach(it -> checkForget(step, it));
          default -> checkAbort(step, command.getAbort().getAttempt());
        }
      }
    }
  }

  /** Checks a step that was rejected because it encountered a lock or a move (slot migration). */
  private void checkRejected(AppliedStep step) {
    if (!step.result().hasLocked()) {
      marks.hit(
          step.command().hasResolve()
              ? CoverageMark.RESOLVE_MET_MOVE
              : CoverageMark.TXN_STEP_MET_MOVE);
      return;
    }
    Attempt holder = step.result().getLocked().getAttempt();
    if (step.command().hasPrepareFlush() && ranges.hasLock(holder)) {
      return;
    }
    checkLockConflict(step.result().getLocked().getKey(), CoverageMark.TXN_MET_LOCK);
    intents.checkLockConflict(step);
    marks.hitIf(
        holder.equals(step.command().getPrepare().getAttempt()), CoverageMark.PREPARE_MET_OWN_LOCK);
  }

  /** Checks that a key that a group has reported as locked is also locked in the model. */
  void checkLockConflict(ByteString key, CoverageMark mark) {
    marks.hit(mark);
    marks.hitIf(intents.mayBeLocked(key), CoverageMark.WRITE_MET_INTENT);
    if (!lockedKeys.containsKey(key)
        && !intents.mayBeLocked(key)
        && !isLockedByFlush(key)
        && !ranges.mayBeLocked(key)) {
      throw new Violation(APPLIED_RULE, key.toStringUtf8() + " is still locked after its Resolve");
    }
  }

  /** Checks that a non-transactional write did not execute on a locked key. */
  void checkWrite(int group, long index, ByteString key) {
    intents.requireUnlocked(key);
    ranges.requireUnlocked(key, null);
    if (lockedKeys.containsKey(key) || isLockedByFlush(key)) {
      throw new Violation(
          UNCHANGED_RULE, "g%d at %d writes %s".formatted(group, index, key.toStringUtf8()));
    }
  }

  /** Checks a large transaction's read that was served from the newest state of its group. */
  void checkLargeTxnRead(Query query, QueryResult response) {
    intents.checkRead(query.getSnapshot(), response);
  }

  /** Checks a Get that was served from the newest state of the key's group. */
  void checkRead(Query query, QueryResult response) {
    Lock lock = lockedKeys.get(query.getGet().getKey());
    if (lock == null || query.getIgnoresLocks()) {
      return;
    }
    for (KeyEffect key : lock.keys) {
      if (key.key().equals(query.getGet().getKey())) {
        if (key.existed() && response.getStatus() == Status.STATUS_NOT_FOUND) {
          throw new Violation(
              UNCHANGED_RULE, key.key().toStringUtf8() + " has expired under its lock");
        }
        // A read may succeed on a key with a locked write if the lock was taken after the read
        // began. That transaction had not committed then, so the read may be ordered before it.
        marks.hitIf(
            key.change() != null && response.getStatus() == Status.STATUS_OK,
            CoverageMark.READ_PASSED_LATER_LOCK);
      }
    }
  }

  private void requireServed(AppliedStep step, int slot) {
    slotOwnership.checkResponse(step.group(), step.index(), slot, Status.STATUS_OK);
  }

  /**
   * Checks a part (a transaction's operations in one group), and returns its effects on the keys.
   */
  private List<KeyEffect> checkOperations(
      AppliedStep step, Part part, List<CommandResult> results) {
    List<KeyEffect> keys = KeyEffects.of(part, results);
    for (KeyEffect key : keys) {
      requireServed(step, key.slot());
      intents.requireUnlocked(key.key());
      ranges.requireUnlocked(key.key(), null);
      if (lockedKeys.containsKey(key.key()) || isLockedByFlush(key.key())) {
        throw step.violation(UNCHANGED_RULE, key.key().toStringUtf8() + " is locked");
      }
    }
    return keys;
  }

  private void checkPrepare(AppliedStep step, Prepare prepare) {
    if (step.result().getStatus() != Status.STATUS_OK) {
      return;
    }
    List<KeyEffect> keys = checkOperations(step, prepare.getPart(), step.result().getResultsList());
    for (SlotLock acquired : step.result().getLocksList()) {
      LockId lockId = new LockId(new AttemptId(prepare.getAttempt()), acquired.getSlot());
      List<KeyEffect> inSlot = keys.stream().filter(key -> key.slot() == lockId.slot).toList();
      Lock lock = new Lock(step.group(), lockId, acquired.getNumber(), inSlot);
      locks.put(lockId, lock);
      inSlot.forEach(key -> lockedKeys.put(key.key(), lock));
      slotOwnership.recordRevision(step.group(), lockId.slot, lock.number);
      marks.hitIf(released.contains(lockId), CoverageMark.LATE_PREPARE_LOCKED_AGAIN);
    }
  }

  private void checkRangeStep(AppliedStep step) {
    BitSet served = servedSlots(step);
    ranges.checkStep(
        step, served, Stream.concat(lockedKeys.keySet().stream(), intents.undecidedKeys()));
    flushLocks.values().stream()
        .filter(scope -> scope.slots.intersects(served))
        .forEach(scope -> ranges.checkFlushLock(step, scope.databases));
  }

  private BitSet servedSlots(AppliedStep step) {
    return (BitSet) slotOwnership.servedAt(step.group(), step.index()).slots().clone();
  }

  private boolean isLockedByFlush(ByteString key) {
    int database = Databases.bit(Databases.of(KeyCodec.dataKey(key)));
    return flushLocks.values().stream()
        .anyMatch(scope -> (scope.databases & database) != 0 && scope.slots.get(Slots.of(key)));
  }

  private void checkFlushLock(AppliedStep step, PrepareFlush prepare) {
    for (SlotLock acquired : step.result().getLocksList()) {
      requireServed(step, acquired.getSlot());
      LockId lockId = new LockId(new AttemptId(prepare.getAttempt()), acquired.getSlot());
      locks.put(lockId, new Lock(step.group(), lockId, acquired.getNumber(), List.of()));
      ranges.checkFlushLock(step, prepare.getDatabases());
      BitSet served = servedSlots(step);
      if (!served.equals(BitSet.valueOf(step.result().getValue().toByteArray()))) {
        throw step.violation(FLUSH_RULE, "it reports slots that it does not serve");
      }
      flushLocks.putIfAbsent(lockId, new FlushScope(prepare.getDatabases(), served));
    }
  }

  /**
   * Checks a Commit. {@code Keep} selects what the client's session stores for retries: all
   * results, only the outcome, or nothing for a read-only transaction (a snapshot).
   */
  private void checkCommit(AppliedStep step, Commit commit) {
    int primarySlot = commit.getAttempt().getAnchorSlot();
    requireServed(step, primarySlot);
    if (step.result().getStatus() == Status.STATUS_FENCED && commit.getLarge()) {
      intents.checkRejectedCommit(step, commit);
    } else if (step.result().getStatus() == Status.STATUS_FENCED) {
      Fence fence = fence(primarySlot);
      if (step.result().getFence() < fence.ballot) {
        throw step.violation(FENCE_RULE, "it was at " + fence.ballot);
      }
      marks.hitIf(commit.getKeep() != Keep.KEEP_NOTHING, CoverageMark.COMMIT_FENCED);
      marks.hitIf(fence.group != step.group(), CoverageMark.FENCE_MOVED);
    } else if (commit.getKeep() == Keep.KEEP_NOTHING) {
      if (commit.getLocksCount() > 0) {
        requireAboveFence(step, commit.getAttempt());
        marks.hit(CoverageMark.SNAPSHOT_TOOK_LOCKS);
      }
    } else if (isFirstResponse(step, commit)) {
      marks.hitIf(commit.hasFailure(), CoverageMark.FAILURE_OF_PREPARE_STORED);
      if (!step.result().hasFailedOp()) {
        checkOperations(step, commit.getPart(), primaryGroupResults(commit, step.result()))
            .forEach(key -> recordChange(step, key));
        marks.hitIf(commit.getLocksCount() == 0, CoverageMark.TXN_IN_ONE_GROUP);
        if (commit.getLocksCount() > 0) {
          decide(step, commit);
        }
      }
    }
    if (step.result().getStatus() != Status.STATUS_FENCED) {
      requireDecisionInResponse(step, commit.getAttempt());
    }
  }

  /**
   * Returns the results of the Commit's own operations. With {@code KEEP_RESULTS}, the response
   * covers the whole transaction, and the part's positions are indexes into it.
   */
  private static List<CommandResult> primaryGroupResults(Commit commit, CommandResult response) {
    Part part = commit.getPart();
    return commit.getKeep() != Keep.KEEP_RESULTS || part.getPositionsCount() == 0
        ? response.getResultsList()
        : IntStream.range(0, part.getOpsCount())
            .mapToObj(i -> response.getResults(part.getPositions(i)))
            .toList();
  }

  /**
   * Returns whether this is the request's first response, and otherwise checks that it equals the
   * first. Groups deduplicate requests per slot, so a retry that chose another primary slot would
   * run again. The model's request id has no slot, and so detects that too.
   */
  private boolean isFirstResponse(AppliedStep step, Commit commit) {
    Command command = step.command();
    CommandResult.Builder response = step.result().toBuilder().clearLocks();
    if (commit.getKeep() == Keep.KEEP_OUTCOME) {
      response.clearResults().clearResultsOmitted();
    }
    StoredResponse current =
        new StoredResponse(new AttemptId(commit.getAttempt()), response.build());
    StoredResponse first =
        responses.putIfAbsent(
            new RequestId(command.getClientIdHigh(), command.getClientIdLow(), command.getSeq()),
            current);
    if (first == null) {
      return true;
    }
    boolean ranAgain = commit.getKeep() == Keep.KEEP_OUTCOME && step.result().getResultsCount() > 0;
    if (ranAgain || !first.response.equals(current.response)) {
      throw step.violation(ONE_RESPONSE_RULE, "the first was {" + oneLine(first.response) + "}");
    }
    marks.hit(
        first.attempt.equals(current.attempt)
            ? CoverageMark.COMMIT_ANSWERED_FROM_SESSION
            : CoverageMark.ANSWER_OF_ANOTHER_ATTEMPT);
    return false;
  }

  private void requireAboveFence(AppliedStep step, Attempt attempt) {
    long fence = fence(attempt.getAnchorSlot()).ballot;
    if (attempt.getBallot() <= fence) {
      throw step.violation(FENCE_RULE, "an Abort has raised it to " + fence);
    }
  }

  private void decide(AppliedStep step, Commit commit) {
    Attempt attempt = commit.getAttempt();
    if (commit.getLarge()) {
      intents.checkCommit(step, commit);
      ranges.checkCommit(step, commit);
    } else {
      decideLocks(step, commit);
    }
    decisions.put(
        new AttemptId(attempt), new Decision(step.group(), attempt, commit.getLocksList()));
    decidedCommits.add(new DecidedCommit(world.timeline().nowNanos(), step.command()));
    marks.hit(CoverageMark.TXN_DECIDED);
  }

  private void decideLocks(AppliedStep step, Commit commit) {
    Attempt attempt = commit.getAttempt();
    requireAboveFence(step, attempt);
    for (SlotLock listed : commit.getLocksList()) {
      Lock lock = locks.get(new LockId(new AttemptId(attempt), listed.getSlot()));
      if (lock == null || lock.number != listed.getNumber()) {
        throw step.violation(APPLIED_RULE, "the lock in slot " + listed.getSlot() + " is gone");
      }
      for (KeyEffect key : lock.keys) {
        if (key.change() != null) {
          // Reads must see the write from here on; watches see it only after Resolve.
          history.addCommitted(key.change());
        }
      }
    }
  }

  private void recordChange(AppliedStep step, KeyEffect key) {
    Event change = key.change();
    if (change != null) {
      history.add(step.group(), KeyEffects.withRevision(step.index(), change), /* isPut= */ false);
    }
  }

  private void checkResolve(AppliedStep step, Resolve resolve) {
    intents.checkResolve(step, resolve);
    AttemptId attempt = new AttemptId(resolve.getAttempt());
    for (SlotLock slotLock : resolve.getLocksList()) {
      requireServed(step, slotLock.getSlot());
      ranges.onResolved(resolve.getAttempt(), slotLock.getSlot());
      Lock lock = locks.remove(new LockId(attempt, slotLock.getSlot()));
      if (lock == null) {
        continue;
      }
      boolean applies = lock.number == slotLock.getNumber();
      if (applies != isListedInDecision(lock)) {
        throw step.violation(APPLIED_RULE, applies ? "none lists it" : "a listed one is dropped");
      }
      released.add(lock.lockId);
      FlushScope scope = flushLocks.remove(lock.lockId);
      if (scope != null && !scope.slots.equals(servedSlots(step))) {
        throw step.violation(FLUSH_RULE, "the group's slots have changed");
      }
      for (KeyEffect key : lock.keys) {
        lockedKeys.remove(key.key());
        if (applies) {
          recordChange(step, key);
        }
      }
      marks.hitIf(
          !applies && slotLock.getNumber() != 0, CoverageMark.LOCK_OF_ANOTHER_NUMBER_DROPPED);
      marks.hitIf(applies && lock.group != step.group(), CoverageMark.LOCK_MOVED);
    }
  }

  private boolean isListedInDecision(Lock lock) {
    Decision decision = decisions.get(lock.lockId.attempt);
    return decision != null
        && decision.locks.stream()
            .anyMatch(it -> it.getSlot() == lock.lockId.slot && it.getNumber() == lock.number);
  }

  private void checkForget(AppliedStep step, Attempt attempt) {
    requireServed(step, attempt.getAnchorSlot());
    AttemptId id = new AttemptId(attempt);
    Decision decision = decisions.get(id);
    if (decision == null) {
      return;
    }
    for (SlotLock listed : decision.locks) {
      Lock lock = locks.get(new LockId(id, listed.getSlot()));
      if ((lock != null && isListedInDecision(lock))
          || intents.needsDecision(attempt, listed.getSlot())) {
        throw step.violation(
            APPLIED_RULE, "slot " + listed.getSlot() + " still needs the decision");
      }
    }
    decisions.remove(id);
    marks.hitIf(decision.group != step.group(), CoverageMark.DECISION_MOVED);
  }

  private void checkAbort(AppliedStep step, Attempt attempt) {
    int primarySlot = attempt.getAnchorSlot();
    requireServed(step, primarySlot);
    requireDecisionInResponse(step, attempt);
    boolean hasDecision = step.result().getLocksCount() > 0;
    if (!hasDecision) {
      intents.checkAbort(step, attempt);
    }
    // The coordinator of a large transaction keeps renewing a lease, and an Abort is rejected until
    // that lease expires.
    if (step.result().getStatus() == Status.STATUS_IN_PROGRESS) {
      return;
    }
    marks.hit(hasDecision ? CoverageMark.ABORT_FOUND_DECISION : CoverageMark.ATTEMPT_ABORTED);
    if (!hasDecision && attempt.getBallot() > fence(primarySlot).ballot) {
      fences.put(primarySlot, new Fence(step.group(), attempt.getBallot()));
    }
  }

  private Fence fence(int slot) {
    return fences.getOrDefault(slot, new Fence(0, 0));
  }

  private void requireDecisionInResponse(AppliedStep step, Attempt attempt) {
    Decision decision = decisions.get(new AttemptId(attempt));
    List<SlotLock> listed = decision == null ? List.of() : decision.locks;
    if (listed.size() != step.result().getLocksCount()
        || !listed.containsAll(step.result().getLocksList())) {
      throw step.violation(ONE_RESPONSE_RULE, "its decision lists " + listed.size() + " locks");
    }
  }
}
