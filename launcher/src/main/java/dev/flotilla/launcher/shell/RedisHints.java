package dev.flotilla.launcher.shell;

import dev.flotilla.launcher.hints.RedisCommandNames;
import dev.flotilla.launcher.hints.RedisSetOptions;
import java.util.List;
import java.util.Optional;

/** Suggests the {@code flotilla shell} equivalent of a line that was written for redis-cli. */
final class RedisHints {
  private RedisHints() {}

  /** Returns a hint for an unknown command, given in lower case, if it is a Redis command. */
  static Optional<String> forCommand(String name) {
    if (!RedisCommandNames.isCommand(name)) {
      return Optional.empty();
    }
    String equivalent =
        switch (name) {
          case "multi", "exec", "discard" -> "begin, commit and abort";
          case "keys" -> "scan";
          case "setex", "psetex" -> "set with --ttl";
          case "setnx" -> "set with --if-absent";
          case "incrby", "decr", "decrby" -> "incr with a number";
          case "unlink" -> "delete";
          default -> "";
        };
    return Optional.of(
        "It is a command of Redis; "
            + (equivalent.isEmpty() ? RedisCommandNames.REDIS_PORT_HINT : "here, use " + equivalent)
            + ".");
  }

  /** Returns a hint that translates the options after a Redis SET's value, if possible. */
  static Optional<String> forSet(List<String> extraArguments) {
    return RedisSetOptions.parse(extraArguments)
        .filter(options -> !options.ifPresent())
        .map(options ->
            "In their place, write:"
                + (options.ifAbsent() ? " --if-absent" : "")
                + (options.ttl().isEmpty() ? "" : " --ttl " + options.ttl()));
  }
}
