package dev.flotilla.redis.view;

import dev.flotilla.redis.resp.Reply;

/** The command, MULTI or script has passed a limit. It has no effect, and gets this error. */
public final class LimitExceeded extends RunAborted {
  private static final long serialVersionUID = 1;

  private final RedisLimit limit;
  private final String text;

  /**
   * @param text with its code, such as {@code ERR}; it names the limit
   */
  public LimitExceeded(RedisLimit limit, String text) {
    super(text);
    this.limit = limit;
    this.text = text;
  }

  public LimitExceeded(String text) {
    this(RedisLimit.OTHER, text);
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
