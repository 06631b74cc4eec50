package dev.flotilla.kv.state;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import org.jspecify.annotations.Nullable;

/**
 * The hash of a set of records: the sum modulo 2^64 of the records' XXH3-64 hashes. A sum can be
 * updated without reading other records and does not depend on their order. It detects replicas
 * that diverged; it does not resist deliberate collisions.
 */
public final class StateDigest {
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private StateDigest() {}

  /** Returns the digest's change when a record is replaced. Null stands for an absent record. */
  public static long change(byte[] key, byte @Nullable [] before, byte @Nullable [] after) {
    return changeFromHash(key, before == null ? null : RecordHash.of(before), after);
  }

  static long changeFromHash(byte[] key, @Nullable RecordHash before, byte @Nullable [] after) {
    long keyHash = XXH3.hashBytesToLong(key);
    long change = 0;
    if (before != null) {
      change -= XXH3.hashLongLongToLong(keyHash, before.hash());
    }
    if (after != null) {
      change += XXH3.hashLongLongToLong(keyHash, hash(after));
    }
    return change;
  }

  static long hash(byte[] record) {
    return XXH3.hashBytesToLong(record);
  }

  /** Returns the hash of a replica's whole state: its digest, clock and group-wide record. */
  static long ofState(long digest, long clockMillis, byte[] groupRecord) {
    return XXH3.hashLongLongLongToLong(digest, clockMillis, XXH3.hashBytesToLong(groupRecord));
  }
}
