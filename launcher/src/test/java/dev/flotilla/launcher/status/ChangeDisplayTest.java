package dev.flotilla.launcher.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.control.operations.ChangeResult;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ChangeFlags;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ChangeDisplayTest {
  private static final Overview DONE = overview(0);

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final Terminal terminal =
      new Terminal(
          new PrintStream(out, true, StandardCharsets.UTF_8),
          new PrintStream(err, true, StandardCharsets.UTF_8),
          false,
          false);
  private final ChangeFlags flags = new ChangeFlags();
  private long millis;

  private static Overview overview(int slotsLeft) {
    return new Overview(
        3,
        1,
        List.of(),
        List.of(),
        new Overview.Progress(
            slotsLeft == 0, 4_096, slotsLeft, 48L << 20, 9, List.of(), List.of(), 0),
        List.of(),
        List.of());
  }

  private int show(Supplier<Overview> cluster, boolean holds) throws InterruptedException {
    LongSupplier nanos = () -> millis * 1_000_000;
    return new ChangeDisplay(terminal, cluster, new Poller(nanos, pause -> millis += pause), nanos)
        .show(
            new ChangeResult("Add g4.", flags.dryRun, true, 4_096, 3L << 29, 200, List.of()),
            flags,
            new ClientOptions(),
            ChangeDisplay::isRebalanced,
            _ -> holds);
  }

  private static Overview noAnswer() {
    throw CommandFailure.noQuorum("meta has no leader.", "");
  }

  @Test
  void progressGoesToStandardErrorUntilTheChangeIsDone() throws InterruptedException {
    assertThat(show(() -> millis < 7_000 ? overview(1_000) : DONE, true)).isZero();
    assertThat(out.toString(StandardCharsets.UTF_8).lines())
        .containsExactly(
            "Add g4. To move: 4096 slots with 1.5 GiB, in about 4 min.", "Done in 7 s.");
    assertThat(err.toString(StandardCharsets.UTF_8).lines())
        .containsExactly("3096 of 4096 slots moved, 48 MiB and about 9 s left");
  }

  @Test
  void anElectionDoesNotEndTheDisplayButALongSilenceDoes() throws InterruptedException {
    assertThat(show(() -> millis < 20_000 ? noAnswer() : DONE, true)).isZero();
    assertThatExceptionOfType(CommandFailure.class)
        .isThrownBy(() -> show(ChangeDisplayTest::noAnswer, true))
        .satisfies(e -> assertThat(e.exitCode()).isEqualTo(ExitCode.NO_QUORUM))
        .satisfies(e -> assertThat(e.advice()).contains("The change goes on"));
  }

  @Test
  void aChangeThatAnotherCommandReversedIsNoSuccess() {
    assertThatThrownBy(() -> show(() -> DONE, false)).hasMessageContaining("reversed");
  }

  @Test
  void aDryRunDoesNotWait() throws InterruptedException {
    flags.dryRun = true;
    assertThat(show(ChangeDisplayTest::noAnswer, false)).isZero();
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("nothing was changed");
  }

  @Test
  void theStatusHasALineForEachMoveAndTheLongestPause() {
    Overview.RunningMove move = new Overview.RunningMove("g1", "g4", 64, "copying", "", 2_048, 3);
    assertThat(
            ChangeDisplay.lines(
                new Overview.Progress(
                    false, 4_096, 96, 48L << 20, 9, List.of(move), List.of(), 22_400)))
        .containsExactly(
            "Changing: 4000 of 4096 slots moved, 48 MiB and about 9 s left",
            "  g1 to g4: copying, 64 slots with 2.0 KiB, for 3 s",
            "  the longest pause of a slot was 23 ms");
  }

  @Test
  void withoutAMeasuredRateNoTimeIsNamed() {
    assertThat(
            ChangeDisplay.line(
                new Overview.Progress(false, 4_096, 4_096, 48L << 20, 0, List.of(), List.of(), 0)))
        .isEqualTo("0 of 4096 slots moved, 48 MiB left");
  }
}
