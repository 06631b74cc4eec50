package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.StopSignals;
import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
@Tag("slow")
class GuardedCommandTest {
  @TempDir private Path temp;
  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private final StopSignals signals = new StopSignals();

  private GuardedCommand.HeldLock held() {
    return new GuardedCommand.HeldLock(42, () -> Duration.ofMinutes(1), lost, () -> {});
  }

  private GuardedCommand shell(String script) {
    return new GuardedCommand(List.of("sh", "-c", script));
  }

  @Test
  void theProgramKnowsTheTokenAndItsExitCodeIsOurs() throws Exception {
    Path file = temp.resolve("token");
    int exit = shell("echo $FLOTILLA_FENCING_TOKEN > " + file + "; exit 7").run(held(), signals);
    assertThat(exit).isEqualTo(7);
    assertThat(file).hasContent("42");
  }

  /**
   * Returns a script that writes "runs" to the file and loops forever. On SIGTERM it appends
   * "ended" and exits.
   */
  private String endless(Path file) {
    return "exec 2>/dev/null; trap 'echo ended >> "
        + file
        + "; exit 0' TERM; echo runs > "
        + file
        + "; while :; do sleep 0.1; done";
  }

  @Test
  void theProgramIsKilledAtOnceWhenTheLockIsTakenAway() {
    Path file = temp.resolve("life");
    CompletableFuture.runAsync(() -> {
      await().until(() -> Files.exists(file) && Files.size(file) > 0);
      lost.complete(null);
    });
    assertThatThrownBy(() -> shell(endless(file)).run(held(), signals))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining("lost");
    assertThat(file).hasContent("runs");
  }

  @Test
  void whatTheProgramLeavesBehindEndsBeforeTheLockIsReleased() throws Exception {
    Path file = temp.resolve("pid");
    String daemon = "(env -i setsid sleep 55 >/dev/null 2>&1 & echo $! > " + file + "); exit 3";
    assertThat(shell(daemon).run(held(), signals)).isEqualTo(3);
    assertThat(ProcessHandle.of(Long.parseLong(Files.readString(file).strip()))).isEmpty();
  }

  @Test
  void theProgramEndsWithUs() throws Exception {
    Path file = temp.resolve("life");
    CompletableFuture.runAsync(() -> {
      await().until(() -> Files.exists(file) && Files.size(file) > 0);
      signals.stop("SIGTERM");
    });
    assertThat(shell(endless(file)).run(held(), signals)).isEqualTo(ExitCode.DONE);
    assertThat(file).hasContent("runs\nended");
  }

  @Test
  void aProgramThatIsNotThereIsNamed() {
    assertThatThrownBy(() -> new GuardedCommand(List.of("no-such-program")).run(held(), signals))
        .hasMessageContaining("no-such-program");
  }

  /** A separate process that runs a command under a fake lock. */
  static final class Holder {
    public static void main(String[] command) throws InterruptedException {
      GuardedCommand.HeldLock renewed =
          new GuardedCommand.HeldLock(
              1, () -> Duration.ofSeconds(10), new CompletableFuture<>(), () -> {});
      System.exit(new GuardedCommand(List.of(command)).run(renewed, StopSignals.install()));
    }
  }

  /**
   * Signals a {@link Holder} once the script has printed "runs", and returns its exit code. EOF on
   * the output shows that all processes that inherited it have exited.
   */
  private static int exitAfter(String script, String... signals) throws Exception {
    Process holder =
        new ProcessBuilder(
                // Tests that run in the background may ignore some signals.
                "env",
                "--default-signal",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Holder.class.getName(),
                "sh",
                "-c",
                script)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (BufferedReader output = holder.inputReader()) {
      assertThat(output.readLine()).isEqualTo("runs");
      for (String signal : signals) {
        new ProcessBuilder("kill", "-" + signal, Long.toString(holder.pid())).start().waitFor();
      }
      CompletableFuture<Long> rest = CompletableFuture.supplyAsync(() -> output.lines().count());
      assertThat(rest.get(30, TimeUnit.SECONDS)).isZero();
    }
    return holder.waitFor();
  }

  @Test
  void whatTheProgramHasStartedEndsWithIt() throws Exception {
    assertThat(exitAfter("echo runs; sleep 55; echo goes on", "TERM")).isEqualTo(128 + 15);
  }

  @Test
  void theProgramEndsWithTheTerminal() throws Exception {
    assertThat(exitAfter("echo runs; sleep 55; echo goes on", "HUP")).isEqualTo(128 + 15);
  }

  @Test
  void aSecondInterruptEndsTheProgramAtOnce() throws Exception {
    assertThat(exitAfter("trap '' INT TERM; echo runs; sleep 55", "INT", "INT"))
        .isEqualTo(ExitCode.INTERRUPTED);
  }
}
