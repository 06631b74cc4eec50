package dev.flotilla.kv.state;

/**
 * The hash and size of a stored record. When the record is replaced, these suffice to update the
 * state digest and the count of freed bytes, so the record need not be read.
 */
public record RecordHash(long hash, int bytes) {
  public static RecordHash of(byte[] record) {
    return new RecordHash(StateDigest.hash(record), record.length);
  }
}
