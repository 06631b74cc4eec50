package dev.flotilla.kv.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * The state of a key, against which an operation is evaluated.
 *
 * @param stored the key's record, which may have expired, or null if there is none
 * @param nextRevision the next revision of the key's slot
 * @param clockMillis the time on the group's replicated clock
 * @param absentSince if the key is absent, no write at this or a later revision has created it
 */
public record KeyState(
    @Nullable DataRecord stored, long nextRevision, long clockMillis, long absentSince) {
  /** Creates the state of a key without regard to its mark. */
  public KeyState(@Nullable DataRecord stored, long nextRevision, long clockMillis) {
    this(stored, nextRevision, clockMillis, nextRevision);
  }

  /** Returns the key's record, or null if the key is absent or has expired. */
  public @Nullable DataRecord live() {
    return stored != null && stored.isLive(clockMillis) ? stored : null;
  }

  boolean satisfies(Condition condition) {
    DataRecord current = live();
    if (condition.getAbsentSince() != 0
        && (current != null || absentSince > condition.getAbsentSince())) {
      return false;
    }
    return switch (condition.getTestCase()) {
      case TEST_NOT_SET -> true;
      case REVISION_IS -> current != null && current.revision() == condition.getRevisionIs();
      case CHANGE_REVISION_IS ->
          (current == null ? 0 : current.changeRevision()) == condition.getChangeRevisionIs();
      case ABSENT -> current == null;
      case PRESENT -> current != null;
    };
  }

  /** Converts a TTL to a time on the replicated clock. A TTL of 0 yields 0, for no expiry. */
  long expiresAt(long ttlMillis) {
    return ttlMillis == 0 ? 0 : clockMillis + ttlMillis;
  }

  /** Returns {@code atMillis} if it is not 0, and otherwise the expiry time for the TTL. */
  long expiresAt(long ttlMillis, long atMillis) {
    return atMillis != 0 ? atMillis : expiresAt(ttlMillis);
  }

  /** Returns a result with the key's current revision, and the code's numeric payload or 0. */
  KeyResult result(KeyResult.Code code, long number) {
    DataRecord current = live();
    return new KeyResult(code, current == null ? 0 : current.revision(), current != null, number);
  }

  /** Returns the record that results from writing a string value. */
  DataRecord withValue(ByteString value, long expiresAtMillis) {
    return withValue(
        value, ValueType.VALUE_TYPE_STRING, /* keepsParts= */ false, expiresAtMillis, 0);
  }

  /**
   * Returns the record that results from writing a value of any type. {@code restoredRevision} is
   * the original revision that an imported key should keep, or 0 if there is none.
   */
  DataRecord withValue(
      ByteString value,
      ValueType type,
      boolean keepsParts,
      long expiresAtMillis,
      long restoredRevision) {
    DataRecord current = live();
    long changeRevision = Math.max(nextRevision, restoredRevision);
    long revision =
        restoredRevision > (stored == null ? 0 : stored.revision())
            ? restoredRevision
            : changeRevision;
    long createRevision = current == null ? revision : current.createRevision();
    DataRecord.PartsId parts = keepsParts && current != null ? current.parts() : null;
    return DataRecord.of(
        revision, createRevision, changeRevision, expiresAtMillis, type, parts, value);
  }
}
