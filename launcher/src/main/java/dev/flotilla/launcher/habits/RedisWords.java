package dev.flotilla.launcher.habits;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.CommandTable;
import java.util.List;

/** The names of Redis's commands. The table is built only once a line has been refused. */
public final class RedisWords {
  public static final String USE_THE_PORT = "send it to the Redis port, as with redis-cli";

  private static final CommandTable TABLE = RedisCommands.builder().build();

  private RedisWords() {}

  public static boolean isCommand(String word) {
    return !word.isEmpty() && TABLE.find(List.of(ByteString.copyFromUtf8(word))) != null;
  }
}
