package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordHash;

/** The value of a record, as {@link RecordKind#parse} has read it. */
public interface RecordValue {
  /** As it is stored. */
  byte[] bytes();

  default RecordHash hash() {
    return RecordHash.of(bytes());
  }

  /** The time of its entry in the expiry index; 0 = it has none. */
  default long expiresAtMillis() {
    return 0;
  }

  /** The size of the user's value in it. */
  default int valueBytes() {
    return 0;
  }
}
