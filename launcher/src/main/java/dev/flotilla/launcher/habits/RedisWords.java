package dev.flotilla.launcher.habits;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.CommandTable;
import java.util.List;

/**
 * Recognises the names of Redis commands, for hints in error messages. This class is initialized
 * only after an input line has been rejected, so valid input does not pay for building the command
 * table.
 */
public final class RedisWords {
  public static final String USE_THE_PORT = "send it to the Redis port, as with redis-cli";

  private static final CommandTable TABLE = RedisCommands.builder().build();

  private RedisWords() {}

  public static boolean isCommand(String word) {
    return !word.isEmpty() && TABLE.find(List.of(ByteString.copyFromUtf8(word))) != null;
  }
}
