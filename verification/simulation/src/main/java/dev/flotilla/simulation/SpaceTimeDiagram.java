package dev.flotilla.simulation;

import dev.flotilla.simulation.world.Trace;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Prints the last events of a simulation run as a table. Time runs downwards, each endpoint (node
 * or balancer) has a column, and global events such as faults are on the left.
 */
final class SpaceTimeDiagram {
  private static final int COLUMN_WIDTH = 22;

  /** The labels of the iterations of a node's threads, which would clutter the diagram. */
  private static final Set<String> OMITTED = new TreeSet<>(List.of("loop", "applier", "snapshots"));

  private final List<Trace.Event> events;
  private final List<Integer> endpoints;

  SpaceTimeDiagram(List<Trace.Event> events) {
    this.events = events;
    this.endpoints =
        events.stream()
            .map(Trace.Event::endpoint)
            .filter(id -> id != 0)
            .distinct()
            .sorted()
            .toList();
  }

  void print(PrintWriter out, int maxRows) {
    StringBuilder header = new StringBuilder(String.format(Locale.ROOT, "%12s  ", "ms"));
    endpoints.forEach(id -> header.append(column(Trace.name(id))));
    out.println(header);
    List<String> rows = rows();
    rows.subList(Math.max(0, rows.size() - maxRows), rows.size()).forEach(out::println);
  }

  private List<String> rows() {
    List<String> rows = new ArrayList<>();
    Map<String, String> states = new HashMap<>();
    for (Trace.Event event : events) {
      if (OMITTED.contains(event.label())) {
        continue;
      }
      String text = text(event);
      if (event.label().equals("state")) {
        // Prints a state only when it has changed.
        String before = states.put(event.endpoint() + "/" + event.c(), text);
        if (text.equals(before)) {
          continue;
        }
      }
      String time = String.format(Locale.ROOT, "%12.3f  ", event.atNanos() / 1e6);
      if (event.endpoint() == 0) {
        rows.add(time + "=== " + text);
      } else {
        rows.add(
            time + " ".repeat(COLUMN_WIDTH * endpoints.indexOf(event.endpoint())) + column(text));
      }
    }
    return rows;
  }

  /**
   * Formats an event, whose numbers {@code a}, {@code b} and {@code c} depend on its label. An
   * upper-case label is a sent message: a snapshot's offer, chunk or progress with recipient and
   * group, or a Raft message with recipient, term and group.
   */
  private static String text(Trace.Event event) {
    return switch (event.label()) {
      case "state" -> "g%d term %d commit %d".formatted(event.c(), event.a(), event.b());
      case "OFFER", "CHUNK", "PROGRESS" ->
          "%s > n%d g%d".formatted(event.label().toLowerCase(Locale.ROOT), event.a(), event.b());
      default ->
          event.endpoint() != 0 && event.label().equals(event.label().toUpperCase(Locale.ROOT))
              ? "%s > n%d t%d g%d"
                  .formatted(abbreviate(event.label()), event.a(), event.b(), event.c())
              : "%s %d %d %d".formatted(event.label(), event.a(), event.b(), event.c());
    };
  }

  /** Abbreviates a message type: APPEND_ENTRIES becomes AppEnt. */
  private static String abbreviate(String messageType) {
    StringBuilder abbreviation = new StringBuilder();
    for (String word : messageType.toLowerCase(Locale.ROOT).split("_")) {
      abbreviation
          .append(Character.toUpperCase(word.charAt(0)))
          .append(word, 1, Math.min(3, word.length()));
    }
    return abbreviation.toString();
  }

  private static String column(String text) {
    return text.length() >= COLUMN_WIDTH
        ? text.substring(0, COLUMN_WIDTH - 1) + " "
        : text + " ".repeat(COLUMN_WIDTH - text.length());
  }
}
