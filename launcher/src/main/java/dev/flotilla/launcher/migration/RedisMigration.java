package dev.flotilla.launcher.migration;

import com.google.protobuf.ByteString;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.migration.RedisCopy.Omission;
import dev.flotilla.launcher.migration.RedisCopy.Pass;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** The stages of a copy of a Redis, and what each tells the operator. */
final class RedisMigration {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);
  private static final int MAX_REMEMBERED = 1_000;

  private final RedisCopy copy;
  private final boolean prune;
  private final Terminal terminal;
  private final boolean json;
  private final Terminal text;
  private final Set<Omission> announced = new HashSet<>();
  private final List<Omission> omissions = new ArrayList<>();
  private long reportedAtNanos = System.nanoTime();
  private long copied;
  private long changes;
  private boolean isStillWritten;

  RedisMigration(RedisCopy copy, boolean prune, Terminal terminal, boolean json) {
    this.copy = copy;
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
    copy.copyAll(pass);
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
    for (Map.Entry<Integer, Set<ByteString>> keys : batch.keys.entrySet()) {
      copy.copy(keys.getKey(), keys.getValue(), pass);
    }
    changes += pass.keys;
  }

  Pass compareAll() throws CopyException, InterruptedException {
    text.line("Comparing both sides.");
    Pass pass =
        pass(
            "compared",
            omission -> {
              terminal.problem("not copied: " + describe(omission));
              if (omissions.size() < MAX_REMEMBERED) {
                omissions.add(omission);
              }
            });
    copy.compareAll(pass, prune);
    return pass;
  }

  /** A write during the comparison may have come after its key was compared. */
  void checkIsQuiet(RedisChanges source) throws CopyException, InterruptedException {
    RedisChanges.Batch late = copy.patiently(source::take);
    isStillWritten = late.hasWrites;
    if (late.isIncomplete) {
      terminal.problem("warning: notifications were lost, so a write may have gone unnoticed.");
    }
  }

  /**
   * @param hadKeys whether this cluster may have keys of its own
   * @return the exit code
   */
  int conclude(Pass last, boolean hadKeys) {
    boolean isEqual = last.omitted == 0 && !isStillWritten && (hadKeys || last.onlyHere == 0);
    text.line(
        "%s %,d keys compared%s%s%s."
            .formatted(
                isEqual ? "Equal:" : "Not equal:",
                last.keys,
                count(last.repaired, "copied again"),
                count(last.deleted, "deleted here"),
                count(last.omitted, "not copied")));
    if (last.onlyHere > 0) {
      terminal.problem(
          "warning: %,d keys are only in this cluster. A copy with --prune deletes them."
              .formatted(last.onlyHere));
    }
    if (isStillWritten) {
      terminal.problem("warning: the source is still written. Stop its writers, and copy again.");
    } else if (last.repaired > 0) {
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
                  last.repaired,
                  "deleted",
                  last.deleted,
                  "onlyHere",
                  last.onlyHere,
                  "notCopied",
                  last.omitted,
                  "examples",
                  omissions.stream().map(RedisMigration::document).toList(),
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
