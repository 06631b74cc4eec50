package dev.flotilla.kv.state;

/**
 * The hash and size of a stored record. These suffice to update the state digest and the space
 * accounting when the record is replaced, so the record need not be read.
 */
public record RecordHash(long hash, int bytes) {
  public static RecordHash of(byte[] record) {
    return new RecordHash(StateDigest.hash(record), record.length);
  }
}
