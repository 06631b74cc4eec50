package dev.flotilla.launcher.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.operations.ChangeResult;
import dev.flotilla.launcher.Main;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.data.FakeBalancer;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests interrupting a command that waits for a cluster change that never finishes. */
final class InterruptedCommandTest {
  private static final String[] GOES_ON = {"The change goes on", "flotilla status"};

  @AutoClose private final FakeBalancer balancer = new FakeBalancer();
  private final CommandRun run = new CommandRun();

  @BeforeEach
  void acceptTheChange() {
    ChangeResult change = new ChangeResult("Add g4.", false, true, 0, 0, 0, List.of());
    balancer.answerNext("POST", 200, Json.MAPPER.writeValueAsString(change));
  }

  @Test
  void inTheShellItSaysThatTheChangeGoesOn() throws InterruptedException {
    ShellSession session =
        new ShellSession(
            CommandTree::forCommand, run.terminal, Map.of("--cluster", balancer.url()));
    Thread command = Thread.startVirtualThread(() -> session.run("groups add g4"));
    Awaitility.await().atMost(Duration.ofMinutes(2)).until(() -> run.out().contains("Add g4."));

    command.interrupt();
    command.join();

    assertThat(run.err()).contains(GOES_ON).doesNotContain("InterruptedException");
  }

  @Test
  @Tag("slow")
  void aProcessSaysSoBeforeASignalEndsIt() throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    Process process =
        new ProcessBuilder(
                java,
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath,
                Main.class.getName(),
                "groups",
                "add",
                "g4",
                "-c",
                balancer.url())
            .start();
    try {
      assertThat(process.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("Add g4.");

      process.toHandle().destroy(); // unlike Process.destroy, it leaves the pipes open

      assertThat(process.getErrorStream()).asString(StandardCharsets.UTF_8).contains(GOES_ON);
    } finally {
      process.destroyForcibly();
    }
  }
}
