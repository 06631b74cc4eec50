package dev.flotilla.transfer.live;

import dev.flotilla.text.OneLine;
import dev.flotilla.transfer.CopyReport;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Reports the keys that a live Redis migration could not copy, and decides and prints whether
 * source and target are equal.
 */
public final class MigrationReport {
  private static final int MAX_NAMED = 1_000;
  private static final int MAX_SHOWN_KEY_BYTES = 4 << 10;

  private final MigrationHost host;
  private final Set<DatabaseKey> announced = new HashSet<>();
  private final List<Map<String, Object>> examples = new ArrayList<>();
  private final Map<String, Object> document = new LinkedHashMap<>();
  private boolean isEqual;

  MigrationReport(MigrationHost host) {
    this.host = host;
  }

  public boolean isEqual() {
    return isEqual;
  }

  /** Returns the result for {@code -o json}. */
  public Map<String, Object> document() {
    return document;
  }

  /** Warns, before the cutover, that a key cannot be copied. Each key is reported only once. */
  void announce(DatabaseKey key, String reason) {
    if (!reason.equals(Findings.KEEPS_DIFFERING)
        && announced.size() < MAX_NAMED
        && announced.add(key)) {
      host.problem("warning: cannot copy " + describe(key) + ": " + reason);
    }
  }

  /** Reports a key that remains uncopied after the cutover. */
  void omit(DatabaseKey key, String reason) {
    host.problem("not copied: " + describe(key) + ": " + reason);
    if (examples.size() < MAX_NAMED) {
      examples.add(
          new TreeMap<>(
              Map.<String, Object>of(
                  "database", key.database(), "key", shown(key), "reason", reason)));
    }
  }

  static String describe(DatabaseKey key) {
    return shown(key) + " in database " + key.database();
  }

  private static String shown(DatabaseKey key) {
    return OneLine.ofBytes(
        key.name().substring(0, Math.min(key.name().size(), MAX_SHOWN_KEY_BYTES)).toByteArray());
  }

  void warnOfDatabases(Map<Integer, Long> leftOut) {
    leftOut.forEach((database, keys) ->
        host.problem(
            "warning: database %d has %,d keys, which stay behind. A URL without /N copies all databases."
                .formatted(database, keys)));
  }

  void warnOfExtras(long keys, CopyTarget target, boolean prunes) {
    if (keys > 0) {
      host.problem(
          "warning: %,d keys are only in %s. %s"
              .formatted(
                  keys,
                  target.name(),
                  prunes
                      ? "They stay, because the source may not be whole."
                      : "A copy with --prune deletes them."));
    }
  }

  /**
   * Decides and prints the final result.
   *
   * @param obstacles the reasons why the sides are not equal, other than individual keys and active
   *     writers
   * @param hadKeys whether the target may have keys that did not come from the source
   */
  void conclude(
      CutoverOutcome end,
      List<String> obstacles,
      CopyTarget target,
      boolean hadKeys,
      boolean prunes) {
    obstacles.forEach(host::problem);
    long omitted = end.sum(Findings::omittedKeys);
    long extras = end.sum(Findings::extraKeys);
    boolean mayEvict = end.any(shard -> shard.mayEvict);
    isEqual =
        omitted == 0 && obstacles.isEmpty() && !end.isStillWritten() && (hadKeys || extras == 0);
    host.line(
        "%s %,d keys compared%s%s%s."
            .formatted(
                isEqual ? "Equal:" : "Not equal:",
                end.keys(),
                CopyReport.clause(end.repaired(), "copied again"),
                CopyReport.clause(
                    end.deleted(), target.isOurs() ? "deleted here" : "deleted there"),
                CopyReport.clause(omitted, "not copied")));
    warnOfExtras(extras, target, prunes);
    if (isEqual && mayEvict) {
      host.problem(target.evictionWarning());
    }
    if (end.isStillWritten()) {
      host.problem("warning: the source is still written. Stop its writers, and copy again.");
    } else if (end.repaired() > 0 && !mayEvict) {
      host.problem(
          "warning: some keys had changed, and were copied again. If writers still run, stop them and copy again.");
    }
    document.put("compared", end.keys());
    document.put("copiedAgain", end.repaired());
    document.put("deleted", end.deleted());
    document.put(target.isOurs() ? "onlyHere" : "onlyThere", extras);
    document.put("notCopied", omitted);
    document.put("examples", examples);
    document.put("obstacles", obstacles);
    document.put("stillWritten", end.isStillWritten());
    document.put("equal", isEqual);
    document.put("comparedAfterStop", end.keysAfterStop());
  }
}
