package dev.flotilla.redis.session;

import dev.flotilla.redis.batch.MultiReplies;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Runs the local commands of a committed MULTI in order, and inserts their replies into EXEC's
 * reply.
 */
final class LocalReplies {
  private final List<Invocation> commands;
  private final List<Reply> replies;
  private final Function<Invocation, CompletableFuture<Reply>> runner;

  private final MultiReplies sizeLimit = new MultiReplies();

  private LocalReplies(
      List<Invocation> commands,
      Reply.Array replies,
      Function<Invocation, CompletableFuture<Reply>> runner) {
    this.commands = commands;
    this.replies = new ArrayList<>(replies.items());
    this.runner = runner;
  }

  static CompletableFuture<Reply> fill(
      List<Invocation> commands,
      Reply.Array replies,
      Function<Invocation, CompletableFuture<Reply>> runner) {
    return new LocalReplies(commands, replies, runner).runFrom(0);
  }

  private CompletableFuture<Reply> runFrom(int first) {
    for (int i = first; i < commands.size(); i++) {
      if (commands.get(i).local()) {
        int index = i;
        return runner
            .apply(commands.get(i))
            .thenCompose(reply -> {
              replies.set(
                  index, sizeLimit.add(reply) ? toNonRetryable(reply) : MultiReplies.DROPPED);
              return runFrom(index + 1);
            });
      }
    }
    return CompletableFuture.completedFuture(Reply.array(replies));
  }

  /**
   * Turns a transient error into ERR. The client library Redisson would otherwise resend the whole
   * MULTI, which has already committed and would take effect twice.
   */
  private static Reply toNonRetryable(Reply reply) {
    return EngineErrors.isTransient(reply)
        ? Reply.error("ERR " + ((Reply.Failure) reply).text().toStringUtf8())
        : reply;
  }
}
