package dev.flotilla.kv.state;

/** All that must be known of a record to replace it. */
public record RecordHash(long hash, int bytes) {
  public static RecordHash of(byte[] record) {
    return new RecordHash(StateDigest.hash(record), record.length);
  }
}
