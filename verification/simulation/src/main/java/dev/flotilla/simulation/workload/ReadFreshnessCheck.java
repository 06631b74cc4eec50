package dev.flotilla.simulation.workload;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.simulation.world.Violation;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Checks that a simulated client's read sees every write that was acknowledged before the read
 * began. The linearizability check would find the same error, but only at the end of the run.
 */
final class ReadFreshnessCheck {
  /**
   * The newest revision and term known when an operation began. The term is not checked, and only
   * lets the simulated client count the reads that follow a change of leader.
   */
  record Watermark(long revision, long term) {}

  private final Consumer<Violation> report;
  private final Map<String, Watermark> newest = new HashMap<>();

  ReadFreshnessCheck(Consumer<Violation> report) {
    this.report = report;
  }

  Watermark begin(String key) {
    return newest.getOrDefault(key, new Watermark(0, 0));
  }

  void checkResponse(String key, Watermark atStart, KvAnswer response) {
    long revision =
        switch (response) {
          case KvAnswer.Written written -> written.revision();
          case KvAnswer.Found found -> found.revision();
          case KvAnswer.ConditionFailed failed -> failed.revision();
          default -> 0;
        };
    // An absent key has no revision, and is left to the linearizability check.
    if (revision > 0 && revision < atStart.revision()) {
      report.accept(
          new Violation(
              "reads see what was acknowledged before",
              "%s: %s, although revision %d was known before it began"
                  .formatted(key, response, atStart.revision())));
    }
    newest.merge(
        key,
        new Watermark(revision, response.term()),
        (one, two) ->
            new Watermark(
                Math.max(one.revision(), two.revision()), Math.max(one.term(), two.term())));
  }
}
