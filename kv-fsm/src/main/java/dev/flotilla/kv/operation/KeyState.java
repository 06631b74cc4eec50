package dev.flotilla.kv.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * All that an operation knows besides its command.
 *
 * @param stored the key's record, which may have expired; null if there is none
 * @param nextRevision of the key's slot
 * @param clockMillis the replicated clock
 */
public record KeyState(@Nullable DataRecord stored, long nextRevision, long clockMillis) {
  /** The key's record; null if it is absent or has expired. */
  public @Nullable DataRecord live() {
    return stored != null && stored.isLive(clockMillis) ? stored : null;
  }

  boolean meets(Condition condition) {
    DataRecord current = live();
    return switch (condition.getTestCase()) {
      case TEST_NOT_SET -> true;
      case REVISION_IS -> current != null && current.revision() == condition.getRevisionIs();
      case CHANGE_REVISION_IS ->
          (current == null ? 0 : current.changeRevision()) == condition.getChangeRevisionIs();
      case ABSENT -> current == null;
      case PRESENT -> current != null;
    };
  }

  /** On the replicated clock; 0 = never. */
  long expiresAt(long ttlMillis) {
    return ttlMillis == 0 ? 0 : clockMillis + ttlMillis;
  }

  /** The same for a command that may name the time itself; 0 = it does not. */
  long expiresAt(long ttlMillis, long atMillis) {
    return atMillis != 0 ? atMillis : expiresAt(ttlMillis);
  }

  /** A result that tells the key's present revision. */
  KeyResult result(KeyResult.Code code, long number) {
    DataRecord current = live();
    return new KeyResult(code, current == null ? 0 : current.revision(), current != null, number);
  }

  /** The record after a write of a string. */
  DataRecord withValue(ByteString value, long expiresAtMillis) {
    return withValue(value, ValueType.VALUE_TYPE_STRING, false, expiresAtMillis, 0);
  }

  /**
   * The record after a write of the value.
   *
   * @param restored the revision that an import asks for; 0 = none
   */
  DataRecord withValue(
      ByteString value, ValueType type, boolean keepsParts, long expiresAtMillis, long restored) {
    DataRecord current = live();
    long change = Math.max(nextRevision, restored);
    long revision = restored > (stored == null ? 0 : stored.revision()) ? restored : change;
    long createRevision = current == null ? revision : current.createRevision();
    DataRecord.PartsId parts = keepsParts && current != null ? current.parts() : null;
    return DataRecord.of(revision, createRevision, change, expiresAtMillis, type, parts, value);
  }
}
