package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.IntentHeader;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.RangeLockQueue;
import dev.flotilla.kv.record.RangeLockRecord;
import dev.flotilla.kv.record.RangeLockTable;
import dev.flotilla.kv.record.RangeLockTable.Held;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.record.WaitDie;
import dev.flotilla.kv.txn.StepChecks;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.proto.kv.v1.LockedKey;
import dev.flotilla.proto.kv.v1.RangeStep;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A group's side of range locks, which make a listing of all groups one instant. A range lock is
 * the predicate lock of two-phase locking: its holder lists the keys, prepares its {@linkplain
 * dev.flotilla.kv.intent intents}, and then learns from Release that no group has let go meanwhile.
 *
 * <ol>
 *   <li>The lock refuses other attempts' writes, Prepares, Commits, intents, flushes and range
 *       locks on the matching keys. Reads pass, and caches stay valid.
 *   <li>It is granted once the key locks under it are gone.
 *   <li>It is refused during a handover, and holds off the next one. The grant names the group's
 *       slots, so the holder can tell that it has locked them all.
 *   <li>It is a lease, which the group ends by itself. So a dead balancer or group stops no writer
 *       for long. A lock that is taken again has a new number, by which the holder notices the gap.
 *   <li>Time stands still under it. Listings, counts and the holder's intents judge expiry by the
 *       time of the grant, and the expiry sweep stops there. Other readers wait for a key that has
 *       become due since.
 * </ol>
 *
 * <p>The holder may release the lock before it commits, because its prepared intents already block
 * everything that could observe it. Only the messages that its Commit publishes have no intent. A
 * holder with messages therefore prepares the lock, which then lasts like any prepared lock.
 *
 * <p>A holder that only lists many keys exchanges its lock for a {@linkplain NameSnapshots
 * snapshot}.
 *
 * <p>An attempt probes all groups before it locks any, so that it holds nothing while it waits for
 * a silent group, a long transaction or its {@linkplain RangeLockQueue turn}.
 */
final class RangeSteps {
  private static final int MAX_LOCKS = 256;
  private static final int MAX_LEASE_MILLIS = 60_000;

  /** An attempt keeps no writer waiting for a lock of this age, which may last much longer. */
  private static final long OLD_LOCK_MILLIS = 1_000;

  /**
   * Another attempt's lock that is in the way.
   *
   * @param drains whether it is a key lock, behind which the range lock can queue
   * @param isOlder whether its holder wins under wait-die
   */
  private record Obstacle(
      LockedKey lock, boolean drains, boolean isOlder, long sinceMillis, BooleanSupplier remains) {
    boolean isOld(long nowMillis) {
      return nowMillis - sinceMillis >= OLD_LOCK_MILLIS;
    }

    boolean isWorthWaitingFor(long nowMillis) {
      return !isOlder && !isOld(nowMillis);
    }
  }

  private final KvState state;
  private final RecordStore records;
  private final RangeLockTable table;

  RangeSteps(KvState state, RecordStore records) {
    this.state = state;
    this.records = records;
    this.table = records.ranges();
  }

  CommandResult execute(RangeStep step) {
    boolean isLock = step.getKind() == RangeStep.Kind.KIND_LOCK;
    CommandResult refusal = validate(step, isLock);
    if (refusal != null) {
      return refusal;
    }
    int slot = step.getLock().getSlot();
    RangeLockRecord lock = table.lock(slot, step.getAttempt());
    if (isLock) {
      return lock(step, lock);
    }
    boolean isHeld = lock != null && lock.number() == step.getLock().getNumber();
    switch (step.getKind()) {
      case KIND_RELEASE -> {
        state.nameSnapshots().drop(step.getAttempt().getRandom());
        end(slot, step.getAttempt(), step.getPauseFactor());
      }
      case KIND_SNAPSHOT -> {
        if (lock != null && isHeld && lock.isGranted()) {
          state.nameSnapshots().take(step.getAttempt().getRandom(), lock);
        }
        end(slot, step.getAttempt(), step.getPauseFactor());
      }
      case KIND_RENEW, KIND_PREPARE -> {
        if (lock != null && isHeld) {
          boolean renews = step.getKind() == RangeStep.Kind.KIND_RENEW;
          store(step, lock.leasedUntil(renews ? leaseEnd(step) : RangeLockRecord.NEVER));
        }
      }
      default -> {
        return StepChecks.invalid("no step that this version knows");
      }
    }
    return result(isHeld ? Status.STATUS_OK : Status.STATUS_FENCED).build();
  }

  private @Nullable CommandResult validate(RangeStep step, boolean takesLock) {
    int slot = step.getLock().getSlot();
    String problem = StepChecks.validate(step.getAttempt());
    if (problem != null) {
      return StepChecks.invalid(problem);
    }
    if (slot < 0
        || slot >= Slots.COUNT
        || step.getStartMillis() < 0
        || (takesLock && !KeyPatterns.areValid(step.getPatternsList()))) {
      return StepChecks.invalid("the lock's slot, age or patterns are out of range");
    }
    if (!state.serves(slot)) {
      return result(state.notServedStatus(slot)).build();
    }
    return takesLock && state.slotMigrations().hasSlotsInHandover()
        ? result(Status.STATUS_SLOT_MOVING).build()
        : null;
  }

  private CommandResult lock(RangeStep step, @Nullable RangeLockRecord stored) {
    int slot = step.getLock().getSlot();
    long now = state.clockMillis();
    Obstacle obstacle =
        stored == null
            ? findObstacle(step)
            : stored.isGranted() ? null : findKeyLock(step, stored.patterns());
    RangeLockRecord lock = stored;
    if (lock == null) {
      if (obstacle != null && !(obstacle.drains && obstacle.isWorthWaitingFor(now))) {
        return waitFor(obstacle);
      }
      if (table.all().size() >= MAX_LOCKS) {
        return result(Status.STATUS_TOO_MANY_LOCKS).build();
      }
      table.queue().remove(step.getAttempt());
      lock =
          new RangeLockRecord(
              state.revision(slot) + 1,
              now,
              step.getStartMillis(),
              RangeLockRecord.NEVER,
              0,
              step.getPatternsList());
    }
    lock = obstacle == null && !lock.isGranted() ? lock.grantedAt(now) : lock;
    store(step, lock.leasedUntil(leaseEnd(step)));
    if (obstacle != null) {
      return waitFor(obstacle);
    }
    return result(Status.STATUS_OK)
        .addLocks(SlotLock.newBuilder().setSlot(slot).setNumber(lock.number()))
        .setValue(ByteString.copyFrom(state.ownedBitmap()))
        .build();
  }

  private CommandResult waitFor(Obstacle obstacle) {
    return result(Status.STATUS_IN_PROGRESS)
        .setMustAbort(!obstacle.isWorthWaitingFor(state.clockMillis()))
        .build();
  }

  private long leaseEnd(RangeStep step) {
    return state.clockMillis() + Math.clamp(step.getLeaseMillis(), 0, MAX_LEASE_MILLIS);
  }

  private void store(RangeStep step, RangeLockRecord lock) {
    int slot = step.getLock().getSlot();
    state.raiseRevision(slot, 0);
    records.replace(
        KeyCodec.rangeLock(slot, step.getAttempt()), table.lock(slot, step.getAttempt()), lock);
  }

  private CommandResult.Builder result(Status status) {
    return CommandResult.newBuilder().setStatus(status).setEpoch(state.slotTableEpoch());
  }

  // ---- conflicts ----

  /**
   * Tells an attempt whether to take its lock now. If not, the attempt keeps its place in the queue
   * for the step's lease.
   */
  CommandResult probe(RangeStep step, long nowMillis) {
    CommandResult refusal = validate(step, /* takesLock= */ true);
    if (refusal != null) {
      return refusal;
    }
    Obstacle obstacle = findObstacle(step);
    RangeLockQueue queue = table.queue();
    if ((obstacle == null || (obstacle.drains && obstacle.isWorthWaitingFor(nowMillis)))
        && queue.hasTurn(
            priorityOf(step), step.getPatternsList(), step.getPauseFactor(), nowMillis)) {
      return result(Status.STATUS_OK).build();
    }
    queue.add(
        priorityOf(step),
        step.getPatternsList(),
        nowMillis + Math.clamp(step.getLeaseMillis(), 0, OLD_LOCK_MILLIS),
        obstacle != null && obstacle.isOld(nowMillis) ? obstacle.remains : () -> false);
    return result(Status.STATUS_SLOT_MOVING)
        .setLocked(obstacle == null ? LockedKey.getDefaultInstance() : obstacle.lock)
        .build();
  }

  private static WaitDie priorityOf(RangeStep step) {
    return new WaitDie(step.getStartMillis(), step.getAttempt());
  }

  private @Nullable Obstacle findObstacle(RangeStep step) {
    List<KeyPattern> patterns = step.getPatternsList();
    if (table.overlapping(patterns) instanceof Held other) {
      return new Obstacle(
          LockedKey.newBuilder().setAttempt(other.attempt()).build(),
          /* drains= */ false,
          // An attempt meets its own lock if it takes two of its slots for different groups.
          !priorityOf(step).isOlderThan(other.priority()),
          other.lock().createdAtMillis(),
          () -> table.lock(other.slot(), other.attempt()) != null);
    }
    for (KeyPattern pattern : patterns) {
      if (records.flushes().findLock(KeyInterval.ofPrefix(pattern.getPrefix()))
          instanceof KeyLock flush) {
        return new Obstacle(
            flush.toProto(),
            /* drains= */ false,
            /* isOlder= */ true,
            state.clockMillis(),
            () -> false);
      }
    }
    return findKeyLock(step, patterns);
  }

  private @Nullable Obstacle findKeyLock(RangeStep step, List<KeyPattern> patterns) {
    for (KeyPattern pattern : patterns) {
      KeyInterval range = KeyInterval.ofPrefix(pattern.getPrefix());
      KeyLock lock =
          state.locks().findAnyLock(range, key -> KeyPatterns.matches(pattern, key), state::owns);
      if (lock != null) {
        IntentHeader header = records.intents().header(lock.lock().getSlot(), lock.attempt());
        return new Obstacle(
            lock.toProto(),
            /* drains= */ true,
            header != null
                && header.isUndecided()
                && new WaitDie(header.startMillis(), lock.attempt()).isOlderThan(priorityOf(step)),
            state.locks().takenAtMillis(lock).orElse(state.clockMillis()),
            () -> state.locks().takenAtMillis(lock).isPresent());
      }
    }
    return null;
  }

  // ---- ending locks ----

  /** Ends the attempt's range lock, if it has one in the slots, which the group must serve. */
  void resolve(Resolve resolve) {
    for (int i = 0; i < resolve.getLocksCount() && !table.all().isEmpty(); i++) {
      end(resolve.getLocks(i).getSlot(), resolve.getAttempt(), 1);
    }
  }

  /** Ends the locks whose lease is over. Every entry begins with this. */
  void endLeases() {
    if (table.firstLeaseEndMillis() <= state.clockMillis()) {
      table.all().stream()
          .filter(held -> held.lock().leaseUntilMillis() <= state.clockMillis())
          .forEach(held -> end(held.slot(), held.attempt(), 1));
    }
  }

  void endAll() {
    table.allStored().forEach(held -> end(held.slot(), held.attempt(), 1));
  }

  private void end(int slot, Attempt attempt, int pauseFactor) {
    RangeLockRecord lock = table.lock(slot, attempt);
    if (lock != null) {
      records.replace(KeyCodec.rangeLock(slot, attempt), lock, null);
      state.raiseRevision(slot, 0);
      table.queue().onEnded(attempt, lock, state.clockMillis(), pauseFactor);
    }
  }
}
