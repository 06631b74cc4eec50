package dev.flotilla.transfer.live;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.transfer.CopyOutcome;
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
 * source and target are equal at cutover.
 */
public final class MigrationReport {
  private static final int MAX_REPORTED_KEYS = 1_000;
  private static final int MAX_SHOWN_KEY_BYTES = 4 << 10;

  private final MigrationHost host;

  private final Set<DatabaseKey> warnedKeys = new HashSet<>();
  private final List<Map<String, Object>> examples = new ArrayList<>();
  private final List<Map<String, Object>> keptKeys = new ArrayList<>();
  private final Map<String, Object> jsonResult = new LinkedHashMap<>();
  private final List<String> obstacles = new ArrayList<>();

  /** The reasons why the sides are not equal, other than single keys and active writers. */
  final CopyReport account;

  MigrationReport(MigrationHost host) {
    this.host = host;
    this.account =
        new CopyReport(
            "not copied",
            line -> {
              obstacles.add(line);
              host.printProblem(line);
            });
  }

  public boolean isEqual() {
    return account.isComplete();
  }

  /** Returns the result for {@code -o json}. */
  public Map<String, Object> jsonResult() {
    return jsonResult;
  }

  /** Warns once per key, before the cutover, that it cannot be copied. */
  void warnOnce(DatabaseKey key, String reason) {
    if (warnedKeys.size() < MAX_REPORTED_KEYS && warnedKeys.add(key)) {
      host.printProblem("warning: cannot copy " + describe(key) + ": " + reason);
    }
  }

  /** Reports a key that remains uncopied after the cutover. */
  void omit(DatabaseKey key, String reason) {
    host.printProblem("not copied: " + describe(key) + ": " + reason);
    if (examples.size() < MAX_REPORTED_KEYS) {
      examples.add(
          new TreeMap<>(
              Map.<String, Object>of(
                  "database", key.database(), "key", formatKey(key), "reason", reason)));
    }
  }

  /** Records why the sides are not equal, in a line that needs no label. */
  void addObstacle(CopyOutcome outcome, String line) {
    account.count(outcome);
    account.printNotice(line);
  }

  /** Names the keys that only the target has, after the source may have lost them. */
  void nameKeptKeys(Findings findings, CopyTarget target) {
    for (DatabaseKey key : findings.targetOnlyKeys) {
      host.printProblem("only in %s: %s".formatted(target.name(), describe(key)));
      if (keptKeys.size() < MAX_REPORTED_KEYS) {
        keptKeys.add(
            new TreeMap<>(
                Map.<String, Object>of("database", key.database(), "key", formatKey(key))));
      }
    }
  }

  static String describe(DatabaseKey key) {
    return formatKey(key) + " in database " + key.database();
  }

  private static String formatKey(DatabaseKey key) {
    return OneLine.ofBytes(
        key.name().substring(0, Math.min(key.name().size(), MAX_SHOWN_KEY_BYTES)).toByteArray());
  }

  void warnOfSkippedDatabases(Map<Integer, Long> skipped) {
    skipped.forEach((database, keys) ->
        host.printProblem(
            "warning: database %d has %,d keys, which stay behind. A URL without /N copies all databases."
                .formatted(database, keys)));
  }

  void warnOfTargetOnlyKeys(long keys, CopyTarget target, boolean prunes) {
    if (keys > 0) {
      host.printProblem(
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
   * @param hadKeys whether the target may have keys that did not come from the source
   * @param prunes whether the operator asked to delete the keys that the source lacks
   */
  void conclude(CutoverOutcome outcome, CopyTarget target, boolean hadKeys, boolean prunes) {
    long omitted = outcome.sum(Findings::omittedKeys);
    long targetOnlyKeys = outcome.sum(Findings::targetOnlyCount);
    boolean mayEvict = outcome.any(shard -> shard.mayEvict);
    account.count(CopyOutcome.COPIED, Math.max(0, outcome.keys() - omitted));
    account.count(CopyOutcome.LEFT_OUT, omitted);
    // A key that only the target has was deleted at the source after it was copied.
    account.count(
        CopyOutcome.CHANGED, (outcome.isStillWritten() ? 1 : 0) + (hadKeys ? 0 : targetOnlyKeys));
    boolean isEqual = isEqual();
    String verb =
        (isEqual ? "compared" : "match")
            + CopyReport.formatCount(outcome.uncountedChanges(), "changes replicated")
            + CopyReport.formatCount(outcome.repaired(), "copied again")
            + CopyReport.formatCount(
                outcome.deleted(), target.isFlotilla() ? "deleted here" : "deleted there");
    host.printLine((isEqual ? "Equal: " : "Not equal: ") + account.summary(verb) + ".");
    warnOfTargetOnlyKeys(targetOnlyKeys, target, prunes);
    if (isEqual && mayEvict) {
      host.printProblem(target.evictionWarning());
    }
    if (outcome.isStillWritten()) {
      host.printProblem("warning: the source is still written. Stop its writers, and copy again.");
    } else if (outcome.repaired() > 0 && !mayEvict) {
      host.printProblem(
          "warning: some keys had changed, and were copied again. If writers still run, stop them and copy again.");
    }
    jsonResult.put("compared", outcome.keys());
    jsonResult.put("copiedAgain", outcome.repaired());
    jsonResult.put("deleted", outcome.deleted());
    jsonResult.put(target.isFlotilla() ? "onlyHere" : "onlyThere", targetOnlyKeys);
    jsonResult.put("notCopied", omitted);
    jsonResult.put("examples", examples);
    jsonResult.put("obstacles", obstacles);
    jsonResult.put("stillWritten", outcome.isStillWritten());
    jsonResult.put("equal", isEqual);
    jsonResult.put("comparedAfterStop", outcome.keysAfterStop());
    jsonResult.put("keptKeys", keptKeys);
  }
}
