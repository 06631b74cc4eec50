package dev.flotilla.launcher.migration;

import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.migration.RedisCopy.Omission;
import dev.flotilla.launcher.migration.RedisCopy.Pass;
import dev.flotilla.launcher.migration.RedisCopy.Span;
import dev.flotilla.launcher.migration.RedisCopy.Step;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The stages of a copy of a Redis, and what each tells the operator. */
final class RedisMigration {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);
  private static final int MAX_REMEMBERED = 1_000;
  private static final int MAX_COMPARISONS = 3;

  private final RedisCopy copy;
  private final RedisScope scope;
  private final boolean prune;
  private final Terminal terminal;
  private final boolean json;
  private final Terminal text;
  private final Set<Omission> announced = new HashSet<>();
  private final List<Omission> omissions = new ArrayList<>();
  private long reportedAtNanos = System.nanoTime();
  private long copied;
  private long changes;
  private long repaired;
  private long deleted;
  private boolean isStillWritten;

  /** Whether the source came back with fewer keys before all had been copied once. */
  private boolean hasLostKeys;

  RedisMigration(RedisCopy copy, RedisScope scope, boolean prune, Terminal terminal, boolean json) {
    this.copy = copy;
    this.scope = scope;
    this.prune = prune;
    this.terminal = terminal;
    this.json = json;
    this.text = json ? terminal.withoutText() : terminal;
  }

  /**
   * @param announce whether keys that cannot be copied are named now, and not only at the end
   */
  void copyAll(boolean announce) throws CopyException, InterruptedException {
    Pass pass = pass("copied", announce ? this::announce : _ -> {});
    if (announce) {
      copy.missingFeatures()
          .forEach(missing -> terminal.problem("warning: cannot copy " + missing));
    }
    SourceState after = copy.copyAll(pass).after();
    hasLostKeys = !after.continues(copy.first) && after.keys() < copy.first.lastingKeys();
    copied = pass.keys - pass.omitted;
    text.line("%,d keys copied".formatted(copied));
  }

  void follow(RedisChanges source, StopSignals signals) throws CopyException, InterruptedException {
    text.line("Changes follow. Stop the source's writers, then press Ctrl-C.");
    while (!signals.isRequested()) {
      RedisChanges.Batch batch = copy.patiently(source::take);
      apply(batch);
      if (batch.isIncomplete) {
        terminal.problem("Notifications were lost, so all keys are compared.");
        copy.compareAll(pass("compared", this::announce), prune);
      }
      Thread.sleep(PAUSE);
    }
    apply(copy.patiently(source::take));
  }

  private void apply(RedisChanges.Batch batch) throws CopyException, InterruptedException {
    Pass pass = new Pass(this::announce, keys -> report("changes: %,d".formatted(changes + keys)));
    copy.copyChanges(batch.keys, pass);
    changes += pass.keys;
  }

  /**
   * Compares both sides until a comparison counts, and tells the result.
   *
   * @param notified gives the changes that the source has reported since the last call
   * @param hadKeys whether this cluster may have keys of its own
   * @return the exit code
   */
  int finish(Step<RedisChanges.Batch> notified, boolean hadKeys)
      throws CopyException, InterruptedException {
    text.line("Comparing both sides.");
    for (int round = 1; ; round++) {
      Pass pass = pass("compared", this::remember);
      Span span = copy.compareAll(pass, prune);
      repaired += pass.repaired;
      deleted += pass.deleted;
      RedisChanges.Batch late = copy.patiently(notified);
      isStillWritten = late.hasWrites;
      boolean isUnbroken = span.after().continues(span.before()) && !late.isIncomplete;
      if (isStillWritten || pass.omitted > 0 || (isUnbroken && hasRested(pass, span, round))) {
        return conclude(pass, span.after(), hadKeys);
      }
      if (round == MAX_COMPARISONS) {
        isStillWritten = isUnbroken;
        if (!isUnbroken) {
          pass.doubts.add("The source was lost during the comparison. Copy again.");
        }
        return conclude(pass, span.after(), hadKeys);
      }
      text.line("The source may have changed meanwhile. Comparing again.");
    }
  }

  /**
   * A write may come after its key was compared. The source's count of writes excludes that. But
   * some have none, and it includes keys outside the scope, and at a replica those that expire.
   * Then the proof is a further reading that finds no difference.
   */
  private boolean hasRested(Pass pass, Span span, int round) {
    boolean foundNothing = pass.repaired + pass.deleted == 0;
    if (!span.after().wasWrittenSince(span.before())) {
      return span.after().countsWrites() || foundNothing;
    }
    return foundNothing && round > 1 && (!scope.isWhole() || span.after().isReplica());
  }

  private void remember(Omission omission) {
    terminal.problem("not copied: " + describe(omission));
    if (omissions.size() < MAX_REMEMBERED) {
      omissions.add(omission);
    }
  }

  /** Why the result is not Equal, apart from single keys and writers. */
  private List<String> obstacles(Pass last, SourceState source)
      throws CopyException, InterruptedException {
    List<String> obstacles = new ArrayList<>(last.doubts);
    if (!source.continues(copy.first)) {
      String restart = "The source may have restarted or failed over during the copy";
      if (hasLostKeys || last.onlyHere > 0) {
        obstacles.add(restart + ", and lost keys. If it has all of them, copy again with --prune.");
      } else {
        terminal.problem("warning: " + restart + ". The copy has the values that it has now.");
      }
    }
    // These serve a whole server. Where keys stay behind, they may be another program's.
    boolean leavesKeys = !scope.isWhole() && source.keys() > last.keys;
    for (String missing : copy.missingFeatures()) {
      if (leavesKeys) {
        terminal.problem("warning: not copied: " + missing);
      } else {
        obstacles.add("not copied: " + missing);
      }
    }
    return obstacles;
  }

  private int conclude(Pass last, SourceState source, boolean hadKeys)
      throws CopyException, InterruptedException {
    List<String> obstacles = obstacles(last, source);
    obstacles.forEach(terminal::problem);
    boolean isEqual =
        last.omitted == 0
            && obstacles.isEmpty()
            && !isStillWritten
            && (hadKeys || last.onlyHere == 0);
    text.line(
        "%s %,d keys compared%s%s%s."
            .formatted(
                isEqual ? "Equal:" : "Not equal:",
                last.keys,
                count(repaired, "copied again"),
                count(deleted, "deleted here"),
                count(last.omitted, "not copied")));
    if (last.onlyHere > 0) {
      terminal.problem(
          "warning: %,d keys are only in this cluster. %s"
              .formatted(
                  last.onlyHere,
                  prune
                      ? "They stay, because the source may not be whole."
                      : "A copy with --prune deletes them."));
    }
    if (isStillWritten) {
      terminal.problem("warning: the source is still written. Stop its writers, and copy again.");
    } else if (repaired > 0) {
      terminal.problem("warning: keys had changed since they were copied. Do writers still run?");
    }
    if (json) {
      terminal.line(
          Json.text(
              Json.object(
                  "copied",
                  copied,
                  "changes",
                  changes,
                  "compared",
                  last.keys,
                  "copiedAgain",
                  repaired,
                  "deleted",
                  deleted,
                  "onlyHere",
                  last.onlyHere,
                  "notCopied",
                  last.omitted,
                  "examples",
                  omissions.stream().map(RedisMigration::document).toList(),
                  "obstacles",
                  obstacles,
                  "stillWritten",
                  isStillWritten,
                  "equal",
                  isEqual)));
    }
    return isEqual ? ExitCode.DONE : ExitCode.FAILED;
  }

  private static Object document(Omission omission) {
    return Json.object(
        "database", omission.database(), "key", omission.key(), "reason", omission.reason());
  }

  private static String count(long keys, String what) {
    return keys == 0 ? "" : ", %,d %s".formatted(keys, what);
  }

  /** Names each key once, however often it changes. */
  private void announce(Omission omission) {
    if (announced.size() < MAX_REMEMBERED && announced.add(omission)) {
      terminal.problem("warning: cannot copy " + describe(omission));
    }
  }

  private static String describe(Omission omission) {
    return "%s in database %d: %s"
        .formatted(omission.key(), omission.database(), omission.reason());
  }

  private Pass pass(String verb, Consumer<Omission> omitted) {
    return new Pass(omitted, keys -> report("%s: %,d keys".formatted(verb, keys)));
  }

  private void report(String progress) {
    if (text.isInteractive()) {
      text.progress(progress);
    } else if (System.nanoTime() - reportedAtNanos > REPORT_INTERVAL.toNanos()) {
      reportedAtNanos = System.nanoTime();
      text.line(progress);
    }
  }
}
