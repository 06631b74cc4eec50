package dev.flotilla.proto.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;

/** The limits of quotas, and the result with which a group refuses a write for one. */
public final class QuotaLimits {
  public static final int MAX_QUOTAS = 256;

  /** A refusal names the whole prefix, and a session keeps only short messages. */
  public static final int MAX_PREFIX_BYTES = 128;

  // Sessions store the message, and balancers read it, so it is a format.
  private static final String BEFORE_PREFIX = "the quota on '";
  private static final String AFTER_PREFIX = "' is full";

  private QuotaLimits() {}

  /** A prefix is shown in messages, tables and the labels of metrics, so it is plain text. */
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

  /** The prefix that the message of a refusal names. */
  public static ByteString prefixIn(String reason) {
    return ByteString.copyFromUtf8(
        reason.substring(BEFORE_PREFIX.length(), reason.length() - AFTER_PREFIX.length()));
  }
}
