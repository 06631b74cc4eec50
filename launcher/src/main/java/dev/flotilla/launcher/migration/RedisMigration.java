package dev.flotilla.launcher.migration;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.migration.RedisCopy.Omission;
import dev.flotilla.launcher.migration.RedisCopy.Pass;
import dev.flotilla.launcher.migration.RedisCopy.Span;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The stages of a copy from a Redis or into one, and what each tells the operator. A Redis Cluster
 * has a part for each master, and the parts take turns.
 */
final class RedisMigration implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);
  private static final int MAX_REMEMBERED = 1_000;
  private static final int MAX_COMPARISONS = 3;

  private record Part(RedisCopy copy, ChangeFeed changes, CopiedLibraries libraries) {}

  private final List<Part> parts = new ArrayList<>();
  private final boolean overwrite;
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

  /**
   * @param overwrite whether the target may have keys
   * @param prune the same, and those that the source lacks are deleted
   */
  RedisMigration(boolean overwrite, boolean prune, Terminal terminal, boolean json) {
    this.overwrite = overwrite || prune;
    this.prune = prune;
    this.terminal = terminal;
    this.json = json;
    this.text = json ? terminal.withoutText() : terminal;
  }

  /** All parts have one kind of target, and one scope but for their slots. */
  void add(RedisCopy copy, ChangeFeed changes) {
    parts.add(new Part(copy, changes, new CopiedLibraries(overwrite)));
  }

  private CopyTarget target() {
    return parts.getFirst().copy().into;
  }

  private boolean isWhole() {
    return parts.getFirst().copy().scope.isWhole();
  }

  /**
   * @param signals is called when only changes remain to be copied; null = none follow
   * @return the exit code
   */
  int run(@Nullable Supplier<StopSignals> signals)
      throws IOException, CopyException, InterruptedException {
    boolean hadKeys = checkTarget();
    terminal.whenInterrupted("Some keys may be copied. To begin again, add --overwrite.");
    for (Part part : parts) {
      part.changes().subscribe();
    }
    copyAll(signals != null);
    if (signals != null) {
      follow(signals.get());
    }
    return finish(hadKeys);
  }

  /** Returns whether it has keys. */
  private boolean checkTarget() throws CopyException, InterruptedException {
    for (Part part : parts) {
      int used = part.copy().usedDatabase();
      if (used >= 0 && !overwrite) {
        throw CommandFailure.failed(
            "%s has keys in database %d already."
                .formatted(target().isOurs() ? "This cluster" : part.copy().into.server(), used),
            "--overwrite replaces those that the source has too. --prune also deletes the others.");
      }
      if (used >= 0) {
        return true;
      }
    }
    return false;
  }

  /**
   * @param announce whether what cannot be copied is named now, and not only at the end
   */
  private void copyAll(boolean announce) throws CopyException, InterruptedException {
    Pass pass = pass("copied", announce ? this::announce : _ -> {});
    if (announce) {
      missingFeatures(isWhole())
          .forEach(missing -> terminal.problem("warning: cannot copy " + missing));
    }
    for (Part part : parts) {
      RedisCopy copy = part.copy();
      SourceState after = copy.copyAll(pass).after();
      hasLostKeys |= !after.continues(copy.first) && after.keys() < copy.first.lastingKeys();
    }
    copied = pass.keys - pass.omitted;
    text.line("%,d keys copied".formatted(copied));
  }

  private Set<String> missingFeatures(boolean loads) throws CopyException, InterruptedException {
    Set<String> missing = new LinkedHashSet<>();
    for (Part part : parts) {
      missing.addAll(part.copy().missingFeatures(part.libraries(), loads));
    }
    return missing;
  }

  private void follow(StopSignals signals) throws CopyException, InterruptedException {
    text.line("Changes follow. Stop the source's writers, then press Ctrl-C.");
    while (!signals.isRequested()) {
      for (Part part : parts) {
        if (!applyChanges(part)) {
          terminal.problem("Notifications were lost, so all keys are compared.");
          part.copy().compareAll(pass("compared", this::announce), prune);
        }
      }
      Thread.sleep(PAUSE);
    }
    for (Part part : parts) {
      applyChanges(part);
    }
  }

  /** Returns whether they were all. */
  private boolean applyChanges(Part part) throws CopyException, InterruptedException {
    ChangeFeed.Batch batch = part.copy().patiently(part.changes()::take);
    Pass pass = new Pass(this::announce, keys -> report("changes: %,d".formatted(changes + keys)));
    part.copy().copyChanges(batch.keys, pass);
    changes += pass.keys;
    return !batch.isIncomplete;
  }

  /**
   * Compares both sides until a comparison counts, and tells the result.
   *
   * @param hadKeys whether the target may have keys of its own
   */
  private int finish(boolean hadKeys) throws CopyException, InterruptedException {
    text.line("Comparing both sides.");
    for (Part part : parts) {
      part.copy()
          .patiently(() -> {
            part.changes().beginComparison();
            return part;
          });
    }
    for (int round = 1; ; round++) {
      Pass pass = pass("compared", this::remember);
      List<Span> spans = compareAll(pass);
      repaired += pass.repaired;
      deleted += pass.deleted;
      boolean isUnbroken = true;
      boolean hasRested = true;
      for (int i = 0; i < parts.size(); i++) {
        ChangeFeed.Batch late = parts.get(i).copy().patiently(parts.get(i).changes()::take);
        isStillWritten |= late.hasWrites;
        isUnbroken &= spans.get(i).after().continues(spans.get(i).before()) && !late.isIncomplete;
        hasRested &= hasRested(pass, spans.get(i), round);
      }
      boolean mayLackKeys = pass.mayLackKeys();
      if (isStillWritten || pass.omitted > 0 || (isUnbroken && hasRested && !mayLackKeys)) {
        return conclude(pass, spans, hadKeys);
      }
      if (round == MAX_COMPARISONS) {
        isStillWritten = isUnbroken && !(mayLackKeys && hasRested);

        if (!isUnbroken) {
          pass.doubts.add("The source was lost during the comparison. Copy again.");
        }
        return conclude(pass, spans, hadKeys);
      }
      text.line(
          mayLackKeys
              ? "Keys may have been evicted. Comparing again."
              : "The source may have changed meanwhile. Comparing again.");
    }
  }

  /** A part's span lasts until the last part is compared. */
  private List<Span> compareAll(Pass pass) throws CopyException, InterruptedException {
    List<Span> spans = new ArrayList<>();
    for (Part part : parts) {
      spans.add(part.copy().compareAll(pass, prune));
    }
    for (int i = 0; i < parts.size() - 1; i++) {
      spans.set(i, new Span(spans.get(i).before(), parts.get(i).copy().inspect(pass)));
    }
    return spans;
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
    return foundNothing && round > 1 && (!isWhole() || span.after().isReplica());
  }

  private void remember(Omission omission) {
    terminal.problem("not copied: " + describe(omission));
    if (omissions.size() < MAX_REMEMBERED) {
      omissions.add(omission);
    }
  }

  /** Why the result is not Equal, apart from single keys and writers. */
  private List<String> obstacles(Pass last, List<Span> spans)
      throws CopyException, InterruptedException {
    List<String> obstacles = new ArrayList<>(last.doubts);
    if (last.mayLackKeys()) {
      obstacles.add(target().evictionObstacle());
    }
    if (IntStream.range(0, parts.size())
        .anyMatch(i -> !spans.get(i).after().continues(parts.get(i).copy().first))) {
      String restart = "The source may have restarted or failed over during the copy";
      if (hasLostKeys || last.onlyHere > 0) {
        obstacles.add(restart + ", and lost keys. If it has all of them, copy again with --prune.");
      } else {
        terminal.problem("warning: " + restart + ". The copy has the values that it has now.");
      }
    }
    // These serve a whole server. Where keys stay behind, they may be another program's.
    long sourceKeys = spans.stream().mapToLong(span -> span.after().keys()).sum();
    boolean leavesKeys = !isWhole() && (sourceKeys > last.keys || !target().isOurs());
    for (String missing : missingFeatures(!leavesKeys)) {
      if (leavesKeys) {
        terminal.problem("warning: not copied: " + missing);
      } else {
        obstacles.add("not copied: " + missing);
      }
    }
    return obstacles;
  }

  private int conclude(Pass last, List<Span> spans, boolean hadKeys)
      throws CopyException, InterruptedException {
    List<String> obstacles = obstacles(last, spans);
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
                count(deleted, target().isOurs() ? "deleted here" : "deleted there"),
                count(last.omitted, "not copied")));
    if (last.onlyHere > 0) {
      terminal.problem(
          "warning: %,d keys are only in %s. %s"
              .formatted(
                  last.onlyHere,
                  target().name(),
                  prune
                      ? "They stay, because the source may not be whole."
                      : "A copy with --prune deletes them."));
    }
    if (isEqual && last.mayEvict) {
      terminal.problem(target().evictionWarning());
    }
    if (isStillWritten) {
      terminal.problem("warning: the source is still written. Stop its writers, and copy again.");
    } else if (repaired > 0 && !last.mayEvict) {
      terminal.problem(
          "warning: some keys had changed, and were copied again. If writers still run, stop them and copy again.");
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
                  target().isOurs() ? "onlyHere" : "onlyThere",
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

  @Override
  public void close() {
    for (Part part : parts) {
      part.changes().close();
      part.copy().disconnect();
    }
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
