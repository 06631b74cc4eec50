package dev.flotilla.redis;

import dev.flotilla.redis.command.CommandTable;

/** Names every family of commands. */
public final class RedisCommands {
  private RedisCommands() {}

  /** All commands of this module. The port adds those of its connections. */
  public static CommandTable.Builder builder() {
    CommandTable.Builder table = CommandTable.builder();
    // Strings and keys

    // Collections

    // Scripts

    // Sessions and messages

    return table;
  }
}
