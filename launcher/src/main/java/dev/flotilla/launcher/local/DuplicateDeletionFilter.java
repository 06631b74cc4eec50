package dev.flotilla.launcher.local;

import dev.flotilla.common.audit.MassDeletions;
import dev.flotilla.server.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Predicate;

/**
 * A log filter that removes duplicate audit events of a mass deletion (a flush, prefix delete or
 * range delete), which the balancer and every node each log. All other lines pass.
 */
final class DuplicateDeletionFilter implements Predicate<String> {
  private static final String EVENT_MARKER = "\"event\":\"" + MassDeletions.EVENT + "\"";
  private static final int MAX_TRACKED = 20_000;

  /** The first line seen for each deletion, keyed by the event's time and text. */
  private final SequencedMap<String, String> firstLines = new LinkedHashMap<>();

  @Override
  public boolean test(String line) {
    if (!line.contains(EVENT_MARKER)) {
      return true;
    }
    String identity =
        Json.parseObject(line.getBytes(StandardCharsets.UTF_8))
            .map(event -> event.path("at") + " " + event.path("text"))
            .orElse(line);
    String first = firstLines.putIfAbsent(identity, line);
    if (firstLines.size() > MAX_TRACKED) {
      firstLines.pollFirstEntry();
    }
    // Another process's line for the same deletion differs from the first, and is dropped.
    return first == null || first.equals(line);
  }
}
