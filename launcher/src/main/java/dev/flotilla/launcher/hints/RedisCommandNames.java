package dev.flotilla.launcher.hints;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.CommandTable;
import java.util.List;

/**
 * Recognises the names of Redis commands, for hints in error messages. The class is initialized
 * only after a line has been rejected, so valid input does not pay for the command table.
 */
public final class RedisCommandNames {
  public static final String REDIS_PORT_HINT = "send it to the Redis port, as with redis-cli";

  private static final CommandTable TABLE = RedisCommands.builder().build();

  private RedisCommandNames() {}

  public static boolean isCommand(String name) {
    return !name.isEmpty() && TABLE.find(List.of(ByteString.copyFromUtf8(name))) != null;
  }
}
