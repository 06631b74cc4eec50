package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Lock;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.system.cluster.SmallCluster;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests CLI behaviour that needs the real script and real processes: signals, the environment and
 * the standard streams.
 */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class CommandProcessIT {
  private static final Duration WAIT = Duration.ofSeconds(90);
  private static final String SCRIPT =
      System.getProperty("flotilla.script", Checkout.ROOT.resolve("flotilla").toString());

  /** Ignores SIGTERM and starts a daemon. Writes both process ids into the file $0. */
  private static final String STUBBORN =
      "trap '' TERM; (env -i setsid sleep 120 & echo $! > $0.new); echo $$ >> $0.new;"
          + " mv $0.new $0; exec sleep 120";

  @TempDir private static Path temp;
  private static SmallCluster cluster;
  private static FlotillaClient client;
  private final List<ProcessHandle> started = new ArrayList<>();

  @BeforeAll
  static void start() throws IOException {
    cluster = new SmallCluster(temp.resolve("cluster"));
    client = FlotillaClient.builder(cluster.node).timeout(WAIT).connect();
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @AfterEach
  void killWhatIsLeft() {
    started.forEach(ProcessHandle::destroyForcibly);
  }

  /** Prepares a command that runs in a separate process group, as if started by a shell. */
  private static ProcessBuilder flotilla(String command, String... arguments) {
    List<String> line =
        new ArrayList<>(List.of("setsid", "env", "--default-signal", SCRIPT, command));
    line.addAll(List.of("--cluster", cluster.balancer));
    line.addAll(List.of(arguments));
    ProcessBuilder builder =
        new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.DISCARD);
    builder.environment().put("FLOTILLA_PREPARED", "1");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    return builder;
  }

  private Process begin(ProcessBuilder builder) throws IOException {
    Process process = builder.start();
    started.add(process.toHandle());
    return process;
  }

  private static void signal(String name, long pid) throws Exception {
    assertThat(new ProcessBuilder("kill", "-" + name, "--", Long.toString(pid)).start().waitFor())
        .isZero();
  }

  private List<ProcessHandle> awaitCommand(String name) throws IOException {
    await().atMost(WAIT).until(() -> Files.exists(temp.resolve(name)));
    List<ProcessHandle> processes =
        Files.readAllLines(temp.resolve(name)).stream()
            .map(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow())
            .toList();
    started.addAll(processes);
    return processes;
  }

  /** The processes that are alive at the moment when the next holder gets the lock. */
  private static CompletableFuture<List<ProcessHandle>> survivors(
      String name, List<ProcessHandle> processes) {
    return CompletableFuture.supplyAsync(
        () -> {
          try (Lock _ = client.keyspace().lock(name)) {
            return processes.stream().filter(ProcessHandle::isAlive).toList();
          }
        },
        Thread::startVirtualThread);
  }

  @Test
  void nothingOfTheCommandIsAliveWhenTheNextHolderBegins() throws Exception {
    String folder = temp + "/";
    Process killed =
        begin(flotilla("lock", "killed", "--", "sh", "-c", STUBBORN, folder + "killed"));
    Process paused =
        begin(flotilla("elect", "paused", "me", "--", "sh", "-c", STUBBORN, folder + "paused"));
    Process group = begin(flotilla("lock", "group", "--", "sh", "-c", STUBBORN, folder + "group"));
    List<CompletableFuture<List<ProcessHandle>>> survivors = new ArrayList<>();
    for (String name : List.of("killed", "paused", "group")) {
      survivors.add(survivors(name, awaitCommand(name)));
    }

    signal("KILL", killed.pid());
    signal("STOP", paused.pid());
    signal("STOP", -group.pid());

    assertThat(survivors).allSatisfy(alive -> assertThat(alive.join()).isEmpty());
    signal("CONT", paused.pid());
    assertThat(paused.waitFor()).isEqualTo(ExitCode.FAILED);
  }

  @Test
  void aWaiterThatIsStoppedLeavesTheQueue() throws Exception {
    try (Lock _ = client.keyspace().lock("queue")) {
      Process waiter = begin(flotilla("lock", "queue", "--", "true"));
      await().atMost(WAIT).until(() -> client.keyspace().list("queue/").size() == 2);
      signal("TERM", waiter.pid());
      assertThat(waiter.waitFor()).isEqualTo(128 + 15);
      assertThat(client.keyspace().list("queue/")).hasSize(1);
    }
  }

  private static String output(Process process) throws Exception {
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).isZero();
    return output;
  }

  @Test
  void theCommandHasTheCallersEnvironment() throws Exception {
    ProcessBuilder builder = flotilla("lock", "environment", "--", "env", "-0");
    Map<String, String> caller = builder.environment();
    caller.keySet().retainAll(List.of("PATH", "JAVA_HOME", "FLOTILLA_PREPARED"));
    caller.putAll(Map.of("LC_ALL", "C", "root", "mine", "odd.name", "two\nlines="));
    // Options that do not suit the small JVM which guards the command.
    caller.put("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC -Xms64m");

    List<String> seen = new ArrayList<>(List.of(output(begin(builder)).split("\0")));

    assertThat(seen.removeIf(entry -> entry.matches("FLOTILLA_FENCING_TOKEN=\\d+"))).isTrue();
    assertThat(seen)
        .containsExactlyInAnyOrderElementsOf(
            caller.entrySet().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue())
                .toList());
  }

  @Test
  void standardOutputHasOnlyTheResult() throws Exception {
    client.put("result", "1");
    ProcessBuilder builder = flotilla("export", "result");
    // Each option makes a library or the JVM print to standard output.
    builder.environment().put("FLOTILLA_JAVA_OPTS", "-Dlogback.debug=true -XX:+UseLargePages");

    assertThat(output(begin(builder))).matches("\\{\"key\":\"result\".*\\}\n");
  }
}
