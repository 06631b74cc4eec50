package dev.flotilla.redis.view;

import dev.flotilla.redis.resp.Reply;

/**
 * Aborts the execution of a whole Redis command, MULTI or script that exceeds a limit, such as on
 * memory. None of its writes take effect, and the client receives this error.
 */
public final class LimitExceeded extends RunAborted {
  private static final long serialVersionUID = 1;

  private final RedisLimit limit;
  private final String text;
  private final boolean isQuota;

  /** Creates an error whose text starts with a code such as {@code ERR}, and names the limit. */
  public LimitExceeded(RedisLimit limit, String text) {
    this(limit, text, /* isQuota= */ false);
  }

  private LimitExceeded(RedisLimit limit, String text, boolean isQuota) {
    super(text);
    this.isQuota = isQuota;
    this.limit = limit;
    this.text = text;
  }

  public LimitExceeded(String text) {
    this(RedisLimit.OTHER, text);
  }

  /** Returns the exception that makes a batch rerun an ordinary job as a large one. */
  public static LimitExceeded needsLargeJob() {
    return new LimitExceeded(
        RedisLimit.TRANSACTION_SIZE, "ERR the command needs a large transaction");
  }

  /** Returns the error for a storage quota that is full. */
  public static LimitExceeded ofQuota(String text) {
    return new LimitExceeded(RedisLimit.OTHER, text, /* isQuota= */ true);
  }

  public boolean isQuota() {
    return isQuota;
  }

  public RedisLimit limit() {
    return limit;
  }

  public Reply reply() {
    return Reply.error(text);
  }

  public String text() {
    return text;
  }
}
