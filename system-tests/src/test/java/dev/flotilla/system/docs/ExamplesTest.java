package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.system.cluster.SmallCluster;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs every program in {@code examples}, as a reader would. */
@Tag("slow")
class ExamplesTest {
  private static final Path EXAMPLES = Path.of("..", "examples");

  @TempDir private static Path temp;
  private static SmallCluster cluster;
  private static String redis;

  @BeforeAll
  static void start() throws IOException {
    redis = "127.0.0.1:" + FreePorts.base();
    cluster = new SmallCluster(temp, false, "redis: '" + redis + "'");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static List<Path> programs() throws IOException {
    try (Stream<Path> files = Files.walk(EXAMPLES)) {
      return files.filter(file -> !command(file).isEmpty()).sorted().toList();
    }
  }

  /** How a program starts; empty for other files. */
  private static List<String> command(Path file) {
    String name = file.toString();
    return switch (name.substring(name.lastIndexOf('.') + 1)) {
      case "java" ->
          List.of(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-XX:TieredStopAtLevel=1",
              "--enable-native-access=ALL-UNNAMED",
              "--sun-misc-unsafe-memory-access=allow",
              "-cp",
              System.getProperty("java.class.path"),
              name,
              cluster.node);
      case "sh" -> List.of("sh", name, cluster.balancer);
      // Debian's redis-py is for Debian's Python.
      case "py" ->
          file.getParent().endsWith("jobs")
              ? List.of("/usr/bin/python3", name, "redis://" + redis)
              : List.of("python3", name, cluster.balancer);
      case "mjs" -> List.of("node", name, cluster.balancer);
      default -> List.of();
    };
  }

  private static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return e.toString();
    }
  }

  @ParameterizedTest
  @MethodSource("programs")
  @Timeout(value = 60, unit = TimeUnit.SECONDS)
  void aProgramDoesWhatItsFolderSays(Path file) throws IOException, InterruptedException {
    List<String> command = command(file);
    assumeTrue(command.getFirst().startsWith("/") || StartScript.isOnPath(command.getFirst()));
    Path errors = temp.resolve("errors");
    Process process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(() -> text(errors)).isZero();
    assertThat(output.lines())
        .containsExactlyElementsOf(
            switch (file.getParent().getFileName().toString()) {
              case "sessions" -> List.of("alice");
              case "rate-limiter" -> List.of("allowed", "allowed", "allowed", "too many calls");
              case "jobs" -> List.of("ordered", "sold out", "shipped to ann");
              case "transactions" ->
                  List.of(
                      "paid",
                      "too little money",
                      "ann 30, bob 70",
                      "changed",
                      "the address is taken");
              default -> List.of("written: the report");
            });
  }
}
