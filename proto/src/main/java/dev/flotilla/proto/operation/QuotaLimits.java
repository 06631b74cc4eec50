package dev.flotilla.proto.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;

/** The limits of storage quotas, and the error with which a full one rejects a write. */
public final class QuotaLimits {
  public static final int MAX_QUOTAS = 256;

  /**
   * The maximum length of a prefix. The error message contains the whole prefix, and only short
   * messages can be stored for deduplicating retries.
   */
  public static final int MAX_PREFIX_BYTES = 128;

  // The message must not change. Replicas of different releases must store the same result for a
  // rejected write, and balancers parse the prefix out of it.
  private static final String BEFORE_PREFIX = "the quota on '";
  private static final String AFTER_PREFIX = "' is full";

  private QuotaLimits() {}

  /** Returns whether the prefix is short, plain text, fit for messages, tables and labels. */
  public static boolean isValidPrefix(ByteString prefix) {
    return prefix.size() <= MAX_PREFIX_BYTES
        && prefix.isValidUtf8()
        && prefix.toStringUtf8().chars().noneMatch(Character::isISOControl);
  }

  public static CommandResult refusal(ByteString prefix) {
    return CommandResult.newBuilder()
        .setStatus(Status.STATUS_INVALID)
        .setMessage(reason(prefix))
        .build();
  }

  public static boolean isRefusal(CommandResult result) {
    return result.getStatus() == Status.STATUS_INVALID
        && result.getMessage().startsWith(BEFORE_PREFIX)
        && result.getMessage().substring(BEFORE_PREFIX.length()).endsWith(AFTER_PREFIX);
  }

  public static String reason(ByteString prefix) {
    return BEFORE_PREFIX + prefix.toStringUtf8() + AFTER_PREFIX;
  }

  /** Extracts the quota's prefix from the error message. */
  public static ByteString prefixIn(String reason) {
    return ByteString.copyFromUtf8(
        reason.substring(BEFORE_PREFIX.length(), reason.length() - AFTER_PREFIX.length()));
  }
}
