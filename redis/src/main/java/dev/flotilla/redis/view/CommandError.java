package dev.flotilla.redis.view;

import dev.flotilla.redis.resp.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Ends a command with an error reply, and undoes what that command has written. A handler whose
 * writes must stay, such as a script's, returns its error instead.
 */
public final class CommandError extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Reply reply;
  private @Nullable LimitExceeded exceeded;

  /**
   * @param text with its code, such as {@code ERR syntax error}
   */
  public CommandError(String text) {
    super(text, null, false, false);
    this.reply = Reply.error(text);
  }

  public CommandError(Reply.Failure reply) {
    super(reply.text().toStringUtf8(), null, false, false);
    this.reply = reply;
  }

  /** The error for a limit that, as in Redis, fails only one command of a MULTI or script. */
  public static CommandError exceeding(RedisLimit limit, String text) {
    CommandError error = new CommandError(text);
    error.exceeded = new LimitExceeded(limit, text);
    return error;
  }

  public static CommandError wrongType() {
    return new CommandError("WRONGTYPE Operation against a key holding the wrong kind of value");
  }

  /** For stored bytes that this release cannot read whole. */
  public static CommandError unreadable() {
    return new CommandError("ERR the collection is damaged, or a later release has written it");
  }

  public @Nullable LimitExceeded exceeded() {
    return exceeded;
  }

  public Reply reply() {
    return reply;
  }
}
