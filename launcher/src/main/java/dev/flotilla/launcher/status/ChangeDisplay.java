package dev.flotilla.launcher.status;

import dev.flotilla.control.operations.ChangeResult;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.TopologyApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ChangeFlags;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * Displays the progress of a topology change, such as adding a group, and of its slot moves until
 * it is complete. The cluster carries out the change, so Ctrl-C stops only the display.
 */
public final class ChangeDisplay {
  private static final long POLL_MILLIS = 250;

  /** How long polls may fail. Covers an election in the metadata group or a balancer restart. */
  private static final Duration UNAVAILABLE_TIMEOUT = Duration.ofMinutes(1);

  /** The maximum time for which a command waits for a change. */
  private static final Duration MAX_WAIT = Duration.ofDays(7);

  /** The interval between progress lines when the output is not a terminal. */
  private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final String CONTINUES_NOTICE =
      "The change goes on. Repeat the command to follow it.";

  private final Terminal terminal;
  private final Supplier<Overview> overviews;
  private final Poller poller;
  private final LongSupplier nanoTime;

  private @Nullable Overview lastOverview;
  private long lastResponseNanos;
  private long lastLogNanos;

  public ChangeDisplay(Terminal terminal, TopologyApi api) {
    this(terminal, api::overview, Poller.SYSTEM, System::nanoTime);
  }

  ChangeDisplay(
      Terminal terminal, Supplier<Overview> overviews, Poller poller, LongSupplier nanoTime) {
    this.terminal = terminal;
    this.overviews = overviews;
    this.poller = poller;
    this.nanoTime = nanoTime;
  }

  /** Returns whether no slot migration is running or pending, and all groups are active. */
  public static boolean isRebalanced(Overview overview) {
    return overview.progress().slotsLeft() == 0
        && overview.progress().moves().isEmpty()
        && overview.groups().stream().allMatch(group -> group.state().equals("active"));
  }

  /**
   * Prints the accepted change, waits for it unless {@code --dry-run} or {@code --no-wait} is set,
   * and returns the exit code.
   *
   * @param isFinished tests whether no work for the change remains
   * @param isApplied tests whether the final state is the requested one; if not, another command
   *     has reversed the change
   */
  public int show(
      ChangeResult change,
      ChangeFlags flags,
      ClientOptions options,
      Predicate<Overview> isFinished,
      Predicate<Overview> isApplied)
      throws InterruptedException {
    Terminal textTerminal = options.json() ? terminal.stderrOnly() : terminal;
    if (!flags.dryRun) {
      terminal.setInterruptNotice(
          CONTINUES_NOTICE + " See also: flotilla status" + options.cluster().commandSuffix());
    }
    textTerminal.line(change.summary() + estimate(change));
    ObjectNode document = Json.MAPPER.valueToTree(change);
    if (flags.dryRun || flags.noWait) {
      String line = flags.dryRun ? "This was a dry run: nothing was changed." : CONTINUES_NOTICE;
      options.print(terminal, document.put("done", false), line);
      return ExitCode.DONE;
    }
    long startNanos = nanoTime.getAsLong();
    if (!isApplied.test(await(textTerminal, isFinished))) {
      throw CommandFailure.failed("Another command has reversed this change.", "");
    }
    long seconds = TimeUnit.NANOSECONDS.toSeconds(nanoTime.getAsLong() - startNanos);
    options.print(
        terminal, document.put("done", true), "Done in " + Amounts.seconds(seconds) + ".");
    return ExitCode.DONE;
  }

  /** Shows progress until the change has finished, and returns the final overview. */
  public Overview await(Terminal textTerminal, Predicate<Overview> isFinished)
      throws InterruptedException {
    lastResponseNanos = nanoTime.getAsLong();
    lastLogNanos = lastResponseNanos;
    if (!poller.until(() -> poll(textTerminal, isFinished), MAX_WAIT, POLL_MILLIS)) {
      throw CommandFailure.failed("The change has not ended within a week.", CONTINUES_NOTICE);
    }
    return Objects.requireNonNull(lastOverview);
  }

  private boolean poll(Terminal textTerminal, Predicate<Overview> isFinished) {
    Overview overview;
    try {
      overview = overviews.get();
    } catch (CommandFailure e) {
      if (nanoTime.getAsLong() - lastResponseNanos >= UNAVAILABLE_TIMEOUT.toNanos()) {
        throw new CommandFailure(e.exitCode(), e.text(), CONTINUES_NOTICE, e);
      }
      return false;
    }
    lastOverview = overview;
    lastResponseNanos = nanoTime.getAsLong();
    if (isFinished.test(overview)) {
      return true;
    }
    if (textTerminal.isInteractive()) {
      textTerminal.progress(line(overview.progress()));
    } else if (lastResponseNanos - lastLogNanos >= LOG_INTERVAL_NANOS) {
      lastLogNanos = lastResponseNanos;
      textTerminal.printErr(line(overview.progress()));
    }
    return false;
  }

  private static String estimate(ChangeResult change) {
    if (change.slots() == 0 && change.bytes() == 0) {
      return "";
    }
    return " To move: %s%s%s."
        .formatted(
            change.slots() == 0 ? "" : change.slots() + " slots with ",
            Amounts.bytes(change.bytes()),
            change.seconds() == 0 ? "" : ", in about " + Amounts.seconds(change.seconds()));
  }

  /** Returns a line for the overall progress and one per move, or none without a change. */
  public static List<String> lines(Overview.Progress progress) {
    if (progress.done()) {
      return List.of();
    }
    List<String> lines = new ArrayList<>(List.of("Changing: " + line(progress)));
    for (Overview.RunningMove move : progress.moves()) {
      lines.add(
          "  %s to %s: %s, %s slots with %s, for %s"
              .formatted(
                  move.source(),
                  move.target(),
                  move.phase(),
                  move.slots(),
                  Amounts.bytes(move.bytes()),
                  Amounts.seconds(move.seconds())));
    }
    // A pause is the time for which a move has blocked the requests to its slots.
    if (progress.longestPauseMicros() > 0) {
      long millis = Math.ceilDiv(progress.longestPauseMicros(), 1_000);
      lines.add("  the longest pause of a slot was " + millis + " ms");
    }
    return lines;
  }

  /**
   * Formats the progress, as in {@code 1200 of 4096 slots moved, 48 MiB and about 9 s left}, with
   * the first reason why a move is waiting or has failed, and the first other pending step.
   */
  static String line(Overview.Progress progress) {
    StringJoiner line = new StringJoiner("; ");
    String left =
        Amounts.bytes(progress.bytesLeft())
            + (progress.secondsLeft() == 0
                ? ""
                : " and about " + Amounts.seconds(progress.secondsLeft()))
            + " left";
    if (progress.slotsLeft() > 0) {
      int moved = progress.slotsTotal() - progress.slotsLeft();
      line.add("%s of %s slots moved, %s".formatted(moved, progress.slotsTotal(), left));
    } else if (progress.bytesLeft() > 0) {
      line.add(left);
    }
    progress.moves().stream()
        .filter(move -> !move.trouble().isEmpty())
        .findFirst()
        .ifPresent(
            move -> line.add(move.source() + " to " + move.target() + ": " + move.trouble()));
    progress.steps().stream().findFirst().ifPresent(line::add);
    return line.setEmptyValue("deleting the moved keys from their former groups").toString();
  }
}
