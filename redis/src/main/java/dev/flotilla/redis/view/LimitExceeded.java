package dev.flotilla.redis.view;

import dev.flotilla.redis.resp.Reply;

/** The command, MULTI or script has passed a limit. It has no effect, and gets this error. */
public final class LimitExceeded extends RunAborted {
  private static final long serialVersionUID = 1;

  private final String text;

  /**
   * @param text with its code, such as {@code ERR}; it names the limit
   */
  public LimitExceeded(String text) {
    super(text);
    this.text = text;
  }

  public Reply reply() {
    return Reply.error(text);
  }
}
