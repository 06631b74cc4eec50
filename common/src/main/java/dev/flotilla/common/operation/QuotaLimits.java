package dev.flotilla.common.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.InvalidCause;
import dev.flotilla.proto.kv.v1.Status;

/** The limits of storage quotas, and the error with which a full one rejects a write. */
public final class QuotaLimits {
  public static final int MAX_QUOTAS = 256;

  /**
   * The maximum length of a prefix. The error message contains the whole prefix, and only short
   * messages can be stored for deduplicating retries.
   */
  public static final int MAX_PREFIX_BYTES = 128;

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
        .setCause(InvalidCause.INVALID_CAUSE_QUOTA_FULL)
        .setQuotaPrefix(prefix)
        .setMessage(reason(prefix))
        .build();
  }

  /** Sessions store this message, so changing it would make replicas differ. */
  public static String reason(ByteString prefix) {
    return "the quota on '" + prefix.toStringUtf8() + "' is full";
  }
}
