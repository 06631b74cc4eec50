package dev.flotilla.launcher.local;

import dev.flotilla.proto.audit.MassDeletions;
import dev.flotilla.server.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Predicate;

/** Passes one audit line per mass deletion, which the balancer and every node have logged. */
final class DistinctDeletions implements Predicate<String> {
  private static final String MARK = "\"event\":\"" + MassDeletions.EVENT + "\"";
  private static final int MAX_REMEMBERED = 20_000;

  /** The first line of each deletion, by its time and text. */
  private final SequencedMap<String, String> firstLines = new LinkedHashMap<>();

  @Override
  public boolean test(String line) {
    if (!line.contains(MARK)) {
      return true;
    }
    String identity =
        Json.parseObject(line.getBytes(StandardCharsets.UTF_8))
            .map(event -> event.path("at") + " " + event.path("text"))
            .orElse(line);
    String first = firstLines.putIfAbsent(identity, line);
    if (firstLines.size() > MAX_REMEMBERED) {
      firstLines.pollFirstEntry();
    }
    return first == null || first.equals(line);
  }
}
