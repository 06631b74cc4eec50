package dev.flotilla.simulation.check;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.proto.kv.v1.RangeStep;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.simulation.world.Violation;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks range locks against an independent model. Between a lock's grant and its end, the group
 * keeps its slots, and no other attempt changes or locks a matching key. A group confirms only a
 * lock that has lasted without a gap, and ends one whose lease is over.
 */
final class RangeLockChecker {
  private static final String EXCLUSIVE_RULE = "nothing else changes a key under a range lock";
  private static final String CONFIRMED_RULE = "only a range lock without a gap is confirmed";

  private record LockId(long attempt, int slot) {}

  private static final class Lock {
    final int group;
    final List<KeyPattern> patterns;
    final BitSet slots;

    /** 0 before the grant, when the group may or may not have stored the lock. */
    long number;

    long untilMillis;

    Lock(int group, List<KeyPattern> patterns, BitSet slots) {
      this.group = group;
      this.patterns = patterns;
      this.slots = slots;
    }

    boolean covers(ByteString key) {
      return slots.get(Slots.of(key)) && patterns.stream().anyMatch(it -> matches(it, key));
    }
  }

  private final Map<LockId, Lock> locks = new LinkedHashMap<>();

  /**
   * For each attempt and slot, the first Release or Prepare, or a Lock if that was not confirmed.
   */
  private final Map<Long, Map<Integer, RangeStep.Kind>> confirmations = new HashMap<>();

  private final Map<Long, BitSet> grantedSlots = new HashMap<>();

  private static boolean matches(KeyPattern pattern, ByteString key) {
    return key.startsWith(pattern.getPrefix())
        && key.substring(pattern.getPrefix().size())
            .toStringUtf8()
            .contains(pattern.getInfix().toStringUtf8());
  }

  long preparedCount() {
    return locks.values().stream().filter(lock -> lock.untilMillis == Long.MAX_VALUE).count();
  }

  void advanceClock(int group, long nowMillis) {
    locks.values().removeIf(lock -> lock.group == group && lock.untilMillis <= nowMillis);
  }

  boolean mayBeLocked(ByteString key) {
    return locks.values().stream().anyMatch(lock -> lock.covers(key));
  }

  boolean hasLock(Attempt attempt) {
    return locks.keySet().stream().anyMatch(id -> id.attempt == attempt.getRandom());
  }

  /** Checks a change or a lock of a key, by an attempt or, if that is null, by a plain write. */
  void requireUnlocked(ByteString key, @Nullable Attempt by) {
    locks.forEach((id, lock) -> {
      if (lock.number != 0 && lock.covers(key) && (by == null || by.getRandom() != id.attempt)) {
        throw new Violation(EXCLUSIVE_RULE, key.toStringUtf8());
      }
    });
  }

  /** Checks that the databases, which a flush has locked, have no range lock in the group. */
  void checkFlushLock(AppliedStep step, int databases) {
    for (Lock lock : locks.values()) {
      for (KeyPattern pattern : lock.patterns) {
        int locked = Databases.overlapping(KeyInterval.ofPrefix(pattern.getPrefix()));
        if (lock.number != 0 && lock.group == step.group() && (locked & databases) != 0) {
          throw step.violation(EXCLUSIVE_RULE, "a flush has locked its database");
        }
      }
    }
  }

  /** Checks that a holder commits only after confirming its lock, and publishes only under it. */
  void checkCommit(AppliedStep step, Commit commit) {
    Map<Integer, RangeStep.Kind> ends = confirmations.get(commit.getAttempt().getRandom());
    if (ends != null
        && (ends.isEmpty()
            || ends.containsValue(RangeStep.Kind.KIND_LOCK)
            || (commit.getPart().getOpsCount() > 0
                && ends.containsValue(RangeStep.Kind.KIND_RELEASE)))) {
      throw step.violation(CONFIRMED_RULE, "its holder commits after " + ends.values());
    }
  }

  void onResolved(Attempt attempt, int slot) {
    locks.remove(new LockId(attempt.getRandom(), slot));
  }

  /** Checks a step, given the group's slots and the keys that have a lock or a granted intent. */
  void checkStep(AppliedStep step, BitSet served, Stream<ByteString> lockedKeys) {
    RangeStep range = step.command().getRangeStep();
    LockId id = new LockId(range.getAttempt().getRandom(), range.getLock().getSlot());
    boolean isOk = step.result().getStatus() == Status.STATUS_OK;
    long untilMillis = step.clockMillis() + range.getLeaseMillis();
    Lock lock = locks.get(id);
    if (range.getKind() == RangeStep.Kind.KIND_LOCK) {
      if (lock == null || lock.number == 0) {
        lock = new Lock(step.group(), range.getPatternsList(), served);
        locks.put(id, lock);
        if (isOk) {
          grant(step, lock, lockedKeys);
          grantedSlots.computeIfAbsent(id.attempt, _ -> new BitSet()).or(served);
          confirmations.putIfAbsent(id.attempt, new HashMap<>());
        }
      }
      lock.untilMillis = Math.max(lock.untilMillis, untilMillis);
      return;
    }
    if (isOk && (lock == null || lock.number != range.getLock().getNumber())) {
      throw step.violation(CONFIRMED_RULE, "it has ended");
    }
    if (range.getKind() != RangeStep.Kind.KIND_RENEW && range.getLock().getNumber() != 0) {
      confirmations
          .computeIfAbsent(id.attempt, _ -> new HashMap<>())
          .putIfAbsent(id.slot, isOk ? range.getKind() : RangeStep.Kind.KIND_LOCK);
    }
    if (isOk && lock != null) {
      if (grantedSlots.getOrDefault(id.attempt, served).cardinality() < Slots.COUNT
          && lock.patterns.stream().noneMatch(it -> it.getPrefix().toStringUtf8().contains("{"))) {
        throw step.violation(CONFIRMED_RULE, "its holder has not locked all slots");
      }
      if (!lock.slots.equals(served)) {
        throw step.violation(CONFIRMED_RULE, "the group's slots have changed");
      }
      boolean prepares = range.getKind() == RangeStep.Kind.KIND_PREPARE;
      lock.untilMillis = prepares ? Long.MAX_VALUE : Math.max(lock.untilMillis, untilMillis);
    }
    if (range.getKind() == RangeStep.Kind.KIND_RELEASE
        || range.getKind() == RangeStep.Kind.KIND_SNAPSHOT) {
      locks.remove(id);
    }
  }

  private void grant(AppliedStep step, Lock lock, Stream<ByteString> lockedKeys) {
    if (!lock.slots.equals(BitSet.valueOf(step.result().getValue().toByteArray()))) {
      throw step.violation(CONFIRMED_RULE, "it reports slots that it does not serve");
    }
    if (lockedKeys.anyMatch(lock::covers)) {
      throw step.violation(EXCLUSIVE_RULE, "one of its keys is still locked");
    }
    for (KeyPattern pattern : lock.patterns) {
      for (Lock other : locks.values()) {
        if (other.number != 0
            && other.group == lock.group
            && other.patterns.stream().anyMatch(it -> matches(it, pattern.getPrefix()))) {
          throw step.violation(EXCLUSIVE_RULE, "another range lock covers its keys");
        }
      }
    }
    lock.number = step.result().getLocks(0).getNumber();
  }
}
