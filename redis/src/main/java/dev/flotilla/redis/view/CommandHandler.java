package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.util.List;

/** Runs one command. Several threads may call it at once, each with its own context. */
@FunctionalInterface
public interface CommandHandler {
  /**
   * @param arguments with the command's name at index 0; their number fits the command's arity
   * @throws CommandError for an error reply
   */
  Reply run(CommandContext context, List<ByteString> arguments);
}
