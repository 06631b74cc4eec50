package dev.flotilla.system.redis;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Compares the outcomes that one writer reported for its rounds with the contents of its lists.
 * Command I of a round pushes the element {@code ROUND.I}, so a repeated command shows as a
 * duplicate element.
 */
final class WriterReport {
  private final Map<Long, Integer> commandsDone = new HashMap<>();
  private final Set<Long> unanswered = new HashSet<>();
  private final Map<Long, String> errors = new HashMap<>();
  private long lastEnded;

  /** Records an output line of {@link FaultedLibraries}, without the library and kind fields. */
  void add(String event, long round, String rest) {
    switch (event) {
      case "done" -> {
        commandsDone.put(round, Integer.parseInt(rest));
        lastEnded = round;
      }
      case "failed" -> {
        errors.putIfAbsent(round, rest);
        lastEnded = round;
      }
      case "refused" -> errors.putIfAbsent(round, rest);
      case "unanswered" -> unanswered.add(round);
      default -> throw new IllegalArgumentException(event);
    }
  }

  /** Returns whether a command was repeated in a round in which the writer timed out. */
  boolean repeatedAfterSilence(List<List<String>> lists) {
    return commandsByRound(lists).entrySet().stream()
        .anyMatch(round -> unanswered.contains(round.getKey()) && repeats(round.getValue()) > 0);
  }

  /**
   * Describes the lost, repeated and reordered commands.
   *
   * @param lists the contents of the lists, read after the writer's output was recorded
   */
  List<String> faults(List<List<String>> lists) {
    Map<Long, List<List<Integer>>> applied = commandsByRound(lists);
    commandsDone.keySet().forEach(round -> applied.putIfAbsent(round, List.of()));
    List<String> faults = new ArrayList<>();
    applied.forEach((round, commands) -> {
      String which = " in round " + round + " (" + errors.getOrDefault(round, "no error") + ")";
      long lost = commandsDone.getOrDefault(round, 0) - distinct(commands);
      if (lost > 0) {
        faults.add("lost " + lost + " acknowledged commands" + which);
      }
      // Skip unfinished and timed-out rounds. After its own timeout, a library behaves the same
      // against a suspended Redis.
      if (round > lastEnded || unanswered.contains(round)) {
        return;
      }
      if (repeats(commands) > 0) {
        faults.add("repeated " + repeats(commands) + " commands" + which);
      } else if (commands.stream()
          .anyMatch(list -> !list.equals(list.stream().sorted().toList()))) {
        faults.add("changed the order" + which);
      }
    });
    return faults;
  }

  /** Returns the command numbers of each round, grouped by the list that contains them. */
  private static Map<Long, List<List<Integer>>> commandsByRound(List<List<String>> lists) {
    Map<Long, List<List<Integer>>> rounds = new TreeMap<>();
    for (List<String> list : lists) {
      Map<Long, List<Integer>> inList = new HashMap<>();
      for (String mark : list) {
        String[] parts = mark.split("\\.", 2);
        inList
            .computeIfAbsent(Long.parseLong(parts[0]), _ -> new ArrayList<>())
            .add(Integer.parseInt(parts[1]));
      }
      inList.forEach(
          (round, commands) -> rounds.computeIfAbsent(round, _ -> new ArrayList<>()).add(commands));
    }
    return rounds;
  }

  private static long distinct(List<List<Integer>> commands) {
    return commands.stream().flatMap(List::stream).distinct().count();
  }

  private static long repeats(List<List<Integer>> commands) {
    return commands.stream().mapToInt(List::size).sum() - distinct(commands);
  }
}
