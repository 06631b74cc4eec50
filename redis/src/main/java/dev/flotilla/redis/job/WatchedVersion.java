package dev.flotilla.redis.job;

/**
 * Encodes the state in which WATCH found a key as one number. A present key has its positive change
 * revision. An absent key has the negated revision of its slot since which it has not been created.
 * Below level 9 it has 0, with which EXEC only requires that the key is absent again. From level 9
 * on, a stream has its fingerprint, which is above all revisions.
 */
public final class WatchedVersion {
  private static final long FIRST_FINGERPRINT = 1L << 62;

  private WatchedVersion() {}

  public static long ofStream(long fingerprint) {
    return FIRST_FINGERPRINT | fingerprint >>> 2;
  }

  public static boolean isOfStream(long version) {
    return version >= FIRST_FINGERPRINT;
  }

  public static long ofAbsentKey(long absentSince) {
    return -absentSince;
  }

  /** Returns the key's change revision, which is 0 for an absent key. */
  public static long changeRevision(long version) {
    return Math.max(0, version);
  }

  /** Returns the revision since which the key must not have been created, or 0 if there is none. */
  public static long absentSince(long version) {
    return Math.max(0, -version);
  }
}
