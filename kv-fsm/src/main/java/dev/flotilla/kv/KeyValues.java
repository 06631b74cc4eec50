package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.KeyResult.Code;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Touch;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Operations on keys: conditional put and delete, counters, expiry. */
final class KeyValues {
  /**
   * The largest value a command returns. Small, because a session stores results and is rewritten
   * on each command of its client.
   */
  static final int MAX_RETURNED_BYTES = 16 << 10;

  private static final KeyResult ABSENT = new KeyResult(Code.OK, 0, false);

  private final KvState state;
  private final ExpiryIndex expiry;

  KeyValues(KvState state, ExpiryIndex expiry) {
    this.state = state;
    this.expiry = expiry;
  }

  /**
   * @param isNew whether the key is known to have no record
   */
  KeyResult put(int slot, byte[] key, Put put, boolean isNew) {
    DataRecord stored = isNew ? null : stored(key);
    DataRecord current = live(stored);
    if (!holds(put.getCondition(), current)) {
      return conditionFailed(current);
    }
    long revision =
        write(
            slot,
            key,
            stored,
            current,
            put.getValue(),
            expiresAt(put.getTtlMillis()),
            put.getRestoredRevision());
    return new KeyResult(Code.OK, revision, current != null);
  }

  /** Adds to a counter. An overflow of 64 bits is reported like a violated bound. */
  KeyResult add(int slot, byte[] key, Add add) {
    DataRecord stored = stored(key);
    DataRecord current = live(stored);
    OptionalLong counter =
        current == null ? OptionalLong.of(0) : DecimalCounter.parse(current.value());
    long currentRevision = current == null ? 0 : current.revision();
    if (counter.isEmpty()) {
      return new KeyResult(Code.NOT_A_NUMBER, currentRevision, true);
    }
    long before = counter.getAsLong();
    long sum = before + add.getDelta();
    boolean overflow = ((before ^ sum) & (add.getDelta() ^ sum)) < 0;
    if (overflow || (add.hasMin() && sum < add.getMin()) || (add.hasMax() && sum > add.getMax())) {
      return new KeyResult(Code.OUT_OF_BOUNDS, currentRevision, current != null, before);
    }
    long expiresAtMillis =
        current == null ? expiresAt(add.getTtlMillis()) : current.expiresAtMillis();
    long revision =
        write(slot, key, stored, current, DecimalCounter.toBytes(sum), expiresAtMillis, 0);
    return new KeyResult(Code.ADDED, revision, current != null, sum);
  }

  /** On the replicated clock; 0 = never. */
  private long expiresAt(long ttlMillis) {
    return ttlMillis == 0 ? 0 : state.clockMillis() + ttlMillis;
  }

  /**
   * Writes the value and returns the key's new revision.
   *
   * @param restored the revision that an import asks for; 0 = none
   */
  private long write(
      int slot,
      byte[] key,
      @Nullable DataRecord stored,
      @Nullable DataRecord current,
      ByteString value,
      long expiresAtMillis,
      long restored) {
    long change = state.nextRevision(slot, restored);
    long revision = restored > (stored == null ? 0 : stored.revision()) ? restored : change;
    long createRevision = current == null ? revision : current.createRevision();
    if (stored != null && current == null) {
      state.history().remove(key, stored.revision()); // it has expired and was not swept yet
    }
    byte[] record = DataRecord.encode(revision, createRevision, change, expiresAtMillis, value);
    replace(key, stored, record, expiresAtMillis);
    state.history().put(key, revision, value);
    return revision;
  }

  /** Replaces or deletes a record, and its entry in the expiry index. */
  private void replace(
      byte[] key, @Nullable DataRecord stored, byte @Nullable [] record, long expiresAtMillis) {
    if (stored != null && stored.expiresAtMillis() != 0) {
      expiry.remove(stored.expiresAtMillis(), key);
    }
    state.replaceDataRecord(key, stored, record);
    if (expiresAtMillis != 0) {
      expiry.add(expiresAtMillis, key);
    }
  }

  /** Deleting an absent key has no effect and uses no revision. */
  KeyResult delete(int slot, byte[] key, Delete delete) {
    DataRecord stored = stored(key);
    DataRecord current = live(stored);
    KeyResult refused = refused(delete.getCondition(), delete.getReturnValue(), current);
    if (refused != null || current == null) {
      return refused != null ? refused : ABSENT;
    }
    long revision = state.nextRevision(slot);
    replace(key, stored, null, 0);
    state.history().remove(key, revision);
    return delete.getReturnValue()
        ? KeyResult.returning(current)
        : new KeyResult(Code.OK, revision, true);
  }

  /** Gives a key a new time to live. An absent key stays absent. */
  KeyResult touch(int slot, byte[] key, Touch touch) {
    DataRecord stored = stored(key);
    DataRecord current = live(stored);
    KeyResult refused = refused(touch.getCondition(), touch.getReturnValue(), current);
    if (refused != null || current == null) {
      return refused != null ? refused : ABSENT;
    }
    long expiresAtMillis = expiresAt(touch.getTtlMillis());
    replace(
        key, stored, current.touched(state.nextRevision(slot), expiresAtMillis), expiresAtMillis);
    return touch.getReturnValue()
        ? KeyResult.returning(current)
        : new KeyResult(Code.OK, current.revision(), true);
  }

  /** The failure result, or null if the command may proceed. */
  private static @Nullable KeyResult refused(
      Condition condition, boolean returnValue, @Nullable DataRecord current) {
    if (!holds(condition, current)) {
      return conditionFailed(current);
    }
    return returnValue && current != null && current.valueBytes() > MAX_RETURNED_BYTES
        ? new KeyResult(Code.VALUE_TOO_LARGE, current.revision(), true, current.valueBytes())
        : null;
  }

  /** Removes an expired key. Reads already treat it as absent, so no revision changes. */
  void sweep(ExpiryIndex.Due due) {
    DataRecord stored = stored(due.recordKey());
    if (stored == null || stored.expiresAtMillis() != due.atMillis()) {
      throw new IllegalStateException("the expiry index names a key that does not expire then");
    }
    replace(due.recordKey(), stored, null, 0);
    state.history().remove(due.recordKey(), stored.revision());
  }

  private @Nullable DataRecord stored(byte[] key) {
    byte[] record = state.get(key);
    return record == null ? null : DataRecord.parse(record);
  }

  private @Nullable DataRecord live(@Nullable DataRecord stored) {
    return stored != null && stored.isLive(state.clockMillis()) ? stored : null;
  }

  private static boolean holds(Condition condition, @Nullable DataRecord current) {
    return switch (condition.getTestCase()) {
      case TEST_NOT_SET -> true;
      case REVISION_IS -> current != null && current.revision() == condition.getRevisionIs();
      case ABSENT -> current == null;
      case PRESENT -> current != null;
    };
  }

  private static KeyResult conditionFailed(@Nullable DataRecord current) {
    return new KeyResult(
        Code.CONDITION_FAILED, current == null ? 0 : current.revision(), current != null);
  }
}
