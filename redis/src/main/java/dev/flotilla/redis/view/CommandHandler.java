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
   * Executes the command, and returns its reply or throws a {@link CommandError}. The command's
   * name is at index 0 of the {@code arguments}, and the arity has already been checked.
   */
  Reply run(CommandContext context, List<ByteString> arguments);
}
