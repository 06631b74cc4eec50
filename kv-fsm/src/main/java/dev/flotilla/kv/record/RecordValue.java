package dev.flotilla.kv.record;

/** The value of a record, as {@link RecordKind#parse} has read it. */
public interface RecordValue {
  /** As it is stored. */
  byte[] bytes();

  /** The time of its entry in the expiry index; 0 = it has none. */
  long expiresAtMillis();

  /** The size of the user's value in it. */
  int valueBytes();
}
