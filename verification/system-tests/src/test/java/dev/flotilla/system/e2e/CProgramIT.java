package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * A program in C that was written for etcd's JSON gateway, with libcurl, takes over the leadership
 * when its rival is killed.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
class CProgramIT {
  private static final Path SOURCE = Path.of("src/test/c/leader.c");
  @TempDir private Path temp;
  private final List<Process> started = new ArrayList<>();

  @AfterEach
  void stop() {
    started.forEach(Process::destroyForcibly);
  }

  private Path output(String name) {
    return temp.resolve(name + ".out");
  }

  private Process start(String name, String... command) throws IOException {
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output(name).toFile())
            .start();
    started.add(process);
    return process;
  }

  private void awaitLine(String name, String line) {
    await(name + " says " + line)
        .atMost(Duration.ofSeconds(60))
        .until(() -> Files.readAllLines(output(name)).contains(line));
  }

  @Test
  void itsRivalTakesOver() throws Exception {
    String program = temp.resolve("leader").toString();
    Process compiler;
    try {
      compiler = start("cc", "cc", "-Wall", "-o", program, SOURCE.toString(), "-lcurl");
    } catch (IOException e) {
      compiler = null;
    }
    assumeTrue(
        compiler != null && compiler.waitFor() == 0, "needs a C compiler and libcurl's headers");
    try (TestCluster cluster = ClusterBuilder.in(temp.resolve("data")).up("--groups", "1")) {
      String url = "http://" + cluster.file().balancer().etcd();
      Process first = start("first", program, url, "first");
      awaitLine("first", "leads");
      start("second", program, url, "second");
      awaitLine("second", "waits");
      first.destroyForcibly().waitFor();
      awaitLine("second", "leads");
      assertThat(Files.readAllLines(output("second"))).containsExactly("waits", "leads");
    }
  }
}
