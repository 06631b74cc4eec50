package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.util.List;

/**
 * The implementation of one Redis command. Several threads may call a handler concurrently, each
 * with its own context.
 */
@FunctionalInterface
public interface CommandHandler {
  /**
   * Executes the command, and returns its reply.
   *
   * @param arguments the command's name at index 0, followed by its arguments; the arity has
   *     already been checked
   * @throws CommandError to reply with an error
   */
  Reply run(CommandContext context, List<ByteString> arguments);
}
