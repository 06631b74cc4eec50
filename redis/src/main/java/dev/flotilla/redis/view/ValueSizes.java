package dev.flotilla.redis.view;

import dev.flotilla.common.operation.ValueLimits;

/**
 * The sizes that decide how a string, an element or a message is stored. A <i>large value</i>
 * exceeds {@code inlineBytes}, and is stored in overflow pages.
 *
 * @param inlineBytes the size up to which a value is stored in one record
 * @param chunkBytes the content of one overflow page
 * @param maxBytes the limit on a value, which equals {@code inlineBytes} if large values are off
 * @param remedy how an operator raises the limit
 */
public record ValueSizes(int inlineBytes, int chunkBytes, int maxBytes, String remedy) {
  private static final String CHANGE_SETTING = "change that setting in the cluster file";

  public static final ValueSizes STANDARD = upTo(ValueLimits.MAX_REDIS_BYTES);

  /** The sizes without large values. */
  public static final ValueSizes INLINE = upTo(ValueLimits.MAX_BYTES);

  public ValueSizes(int inlineBytes, int chunkBytes, int maxBytes) {
    this(inlineBytes, chunkBytes, maxBytes, CHANGE_SETTING);
  }

  /** Returns the sizes for a configured limit. */
  public static ValueSizes upTo(int maxBytes) {
    return new ValueSizes(Math.min(maxBytes, ValueLimits.MAX_BYTES), 16 << 10, maxBytes);
  }

  /**
   * Returns the sizes that apply in a cluster. A cluster whose records have a lower limit than the
   * default keeps it for all values.
   */
  public ValueSizes inCluster(int recordBytes) {
    return recordBytes < inlineBytes
        ? new ValueSizes(recordBytes, chunkBytes, recordBytes, "run `flotilla limits raise`")
        : this;
  }

  public boolean allowsLargeValues() {
    return maxBytes > inlineBytes;
  }

  /** Returns the error for a string above the limit. */
  public String stringTooLong() {
    return maxBytes == ValueLimits.MAX_REDIS_BYTES
        ? "ERR string exceeds maximum allowed size (proto-max-bulk-len), the fixed limit of %d bytes"
            .formatted(maxBytes)
        : "ERR string exceeds maximum allowed size (limits.value-bytes is %d); to raise it, %s"
            .formatted(maxBytes, remedy);
  }

  /** Returns the error for anything else above the limit, such as "an element". */
  public String tooLong(String subject) {
    return maxBytes == ValueLimits.MAX_REDIS_BYTES
        ? "ERR %s exceeds the fixed limit of %d bytes".formatted(subject, maxBytes)
        : "ERR %s exceeds the limit of %d bytes (limits.value-bytes); to raise it, %s"
            .formatted(subject, maxBytes, remedy);
  }
}
