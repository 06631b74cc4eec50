package dev.flotilla.redis.view;

import dev.flotilla.redis.resp.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Fails a Redis command with an error reply, and rolls back that command's writes. A handler whose
 * writes must be kept, such as a script's, returns its error instead of throwing.
 */
public final class CommandError extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Reply reply;
  private @Nullable LimitExceeded exceeded;

  /** Creates an error whose text includes its code, such as {@code ERR syntax error}. */
  public CommandError(String text) {
    super(text, null, false, false);
    this.reply = Reply.error(text);
  }

  public CommandError(Reply.Failure reply) {
    super(reply.text().toStringUtf8(), null, false, false);
    this.reply = reply;
  }

  /** Returns the error for a limit that, as in Redis, fails only one command of a job. */
  public static CommandError limitExceeded(RedisLimit limit, String text) {
    CommandError error = new CommandError(text);
    error.exceeded = new LimitExceeded(limit, text);
    return error;
  }

  public static CommandError wrongType() {
    return new CommandError("WRONGTYPE Operation against a key holding the wrong kind of value");
  }

  /** Returns the error for stored data that this release cannot completely decode. */
  public static CommandError unreadableData() {
    return new CommandError("ERR the collection is damaged, or a later release has written it");
  }

  public @Nullable LimitExceeded exceeded() {
    return exceeded;
  }

  public Reply reply() {
    return reply;
  }
}
