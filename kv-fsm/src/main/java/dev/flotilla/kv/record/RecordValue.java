package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordHash;

/** The decoded value of a stored record, as returned by {@link RecordKind#parse}. */
public interface RecordValue {
  /** Returns the stored encoding. */
  byte[] bytes();

  default RecordHash hash() {
    return RecordHash.of(bytes());
  }

  /** Returns the time at which the record is due to expire, or 0 if it is not scheduled to. */
  default long expiresAtMillis() {
    return 0;
  }

  /** Returns the size of the user data in the record. */
  default int valueBytes() {
    return 0;
  }
}
