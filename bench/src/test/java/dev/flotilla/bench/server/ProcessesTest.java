package dev.flotilla.bench.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class ProcessesTest {

  @TempDir private Path folder;

  private Processes processes() throws IOException {
    return new Processes(Files.createDirectory(folder.resolve("turn")), folder.resolve("pids"));
  }

  @Test
  void closingKillsStartedProcessesAndTheirDescendants() throws IOException {
    Process shell;
    List<ProcessHandle> children;
    try (Processes processes = processes()) {
      shell = processes.start("shell", List.of("sh", "-c", "sleep 600 & wait"), Map.of());
      await().until(() -> shell.descendants().findAny().isPresent());
      children = shell.descendants().toList();
      assertThat(Files.readString(folder.resolve("pids"))).isEqualTo(shell.pid() + "\n");
      // Killing only the shell would orphan its child, which must be killed too.
      children.forEach(child -> assertThat(child.isAlive()).isTrue());
    }
    assertThat(shell.isAlive()).isFalse();
    assertThat(children).noneMatch(ProcessHandle::isAlive);
  }

  @Test
  void logsEndUpInTheReport() throws IOException, InterruptedException {
    try (Processes processes = processes()) {
      processes.start("talker", List.of("sh", "-c", "echo out; echo why >&2"), Map.of()).waitFor();
      assertThat(processes.logTails()).isEqualTo("--- talker.log\nout\nwhy\n");
    }
  }

  @Test
  void startingAProcessAfterCloseFails() throws IOException {
    Processes processes = processes();
    processes.close();
    assertThatThrownBy(() -> processes.start("late", List.of("true"), Map.of()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("shutting down");
  }

  @Test
  void aTreeIsDeletedWhole() throws IOException {
    Path tree = Files.createDirectories(folder.resolve("tree/a/b")).getParent().getParent();
    Files.writeString(tree.resolve("a/b/file"), "x");
    Processes.deleteTree(tree);
    assertThat(tree).doesNotExist();
    assertThat(folder).exists();
  }

  @Test
  void aPortThatIsTakenIsNamedBeforeAnythingStarts() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName(Loopback.HOST))) {
      assertThatThrownBy(() -> Loopback.addresses(taken.getLocalPort(), 1))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("port " + taken.getLocalPort());
    }
  }

  @Test
  void anUnbuiltSystemFailsWithAMessageThatNamesIt() {
    BenchEnvironment environment = new BenchEnvironment(folder, folder, 28_080);
    ServerStarter system = new CompetitorServers.Java("rival", "Main", "rival-server", 0);
    assertThatThrownBy(() -> system.version(environment))
        .hasMessageContaining("bench/compare/rival is not built");
  }

  @Test
  void aSystemsVersionIsThatOfItsJar() throws IOException {
    Path jars = Files.createDirectories(folder.resolve("bench/compare/rival/target/lib"));
    Files.writeString(jars.resolve("rival-server-api-9.9.jar"), "");
    Files.writeString(jars.resolve("rival-server-3.2.2.jar"), "");
    BenchEnvironment environment = new BenchEnvironment(folder, folder, 28_080);
    assertThat(environment.versionOf("rival", "rival-server")).isEqualTo("3.2.2");
  }
}
