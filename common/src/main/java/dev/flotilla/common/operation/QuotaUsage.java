package dev.flotilla.common.operation;

/** A storage quota's limit, and the bytes under it that eviction cannot free. */
public record QuotaUsage(long limitBytes, long usedBytes) {
  /** Workers may keep results that are several times as large as their tasks. */
  private static final int CEILING_FACTOR = 10;

  /** Producers can exceed a small quota many times over before the groups' counts are added up. */
  private static final long MIN_CEILING_BYTES = 256 << 20;

  public long remainingBytes() {
    return limitBytes - usedBytes;
  }

  /** Returns whether the quota is so far exceeded that even a queue's workers may not add bytes. */
  public boolean isAtCeiling() {
    return usedBytes >= MIN_CEILING_BYTES && usedBytes / CEILING_FACTOR >= limitBytes;
  }
}
