package dev.flotilla.transfer.live;

import dev.flotilla.text.OneLine;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisReplies;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The counts of INFO COMMANDSTATS, which reveal the commands that send no notification. */
record CommandCounters(Map<String, Long> calls) {
  private static final String PREFIX = "cmdstat_";
  private static final Pattern CALLS = Pattern.compile("^calls=(\\d{1,18})");

  static CommandCounters of(RedisEndpoint server) {
    Map<String, Long> calls = new TreeMap<>();
    RedisReplies.infoFields(server.ask("INFO", "commandstats"))
        .forEach((field, value) -> {
          Matcher count = CALLS.matcher(value);
          if (field.startsWith(PREFIX) && count.find()) {
            calls.put(field.substring(PREFIX.length()), Long.valueOf(count.group(1)));
          }
        });
    return new CommandCounters(calls);
  }

  /** Names one of these commands that has run since then, or the reset that may hide one. */
  Optional<String> ranSince(CommandCounters earlier, Pattern commands) {
    // The INFO that gave the earlier counts was counted afterwards, so that count must have risen.
    if (earlier.calls.entrySet().stream()
        .anyMatch(old ->
            calls.getOrDefault(old.getKey(), 0L)
                < old.getValue() + (old.getKey().equals("info") ? 1 : 0))) {
      return Optional.of("CONFIG RESETSTAT");
    }
    return calls.entrySet().stream()
        .filter(now -> now.getValue() > earlier.calls.getOrDefault(now.getKey(), 0L))
        .map(Map.Entry::getKey)
        .filter(commands.asMatchPredicate())
        .findFirst()
        .map(name -> OneLine.printable(name.replace('|', ' ').toUpperCase(Locale.ROOT)));
  }
}
