package dev.flotilla.transfer.live;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisReplies;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The call counts from Redis's INFO COMMANDSTATS. A live migration uses them to detect commands
 * that change keys without a keyspace notification.
 */
record CommandCounters(Map<String, Long> calls) {
  private static final String PREFIX = "cmdstat_";
  private static final Pattern CALLS = Pattern.compile("^calls=(\\d{1,18})");

  static CommandCounters of(RedisEndpoint server) {
    Map<String, Long> calls = new TreeMap<>();
    RedisReplies.infoFields(server.tryCall("INFO", "commandstats"))
        .forEach((field, value) -> {
          Matcher count = CALLS.matcher(value);
          if (field.startsWith(PREFIX) && count.find()) {
            calls.put(field.substring(PREFIX.length()), Long.valueOf(count.group(1)));
          }
        });
    return new CommandCounters(calls);
  }

  long callsSince(CommandCounters earlier, String command) {
    return calls.getOrDefault(command, 0L) - earlier.calls.getOrDefault(command, 0L);
  }

  /**
   * Returns a matching command that has run since {@code earlier}, or CONFIG RESETSTAT if a reset
   * may have hidden one.
   */
  Optional<String> findCommandSince(CommandCounters earlier, Pattern commands) {
    // A count that has fallen reveals a reset. So does an INFO count that has not risen: Redis
    // counts a call after replying, so the INFO call that produced the earlier counts must have
    // added one.
    if (earlier.calls.entrySet().stream()
        .anyMatch(old ->
            calls.getOrDefault(old.getKey(), 0L)
                < old.getValue() + (old.getKey().equals("info") ? 1 : 0))) {
      return Optional.of("CONFIG RESETSTAT");
    }
    return calls.entrySet().stream()
        .filter(current -> current.getValue() > earlier.calls.getOrDefault(current.getKey(), 0L))
        .map(Map.Entry::getKey)
        .filter(commands.asMatchPredicate())
        .findFirst()
        .map(name -> OneLine.printable(name.replace('|', ' ').toUpperCase(Locale.ROOT)));
  }
}
