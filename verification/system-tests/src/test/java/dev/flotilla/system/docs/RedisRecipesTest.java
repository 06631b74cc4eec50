package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.RespSocket;
import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the programs and commands of "Coming from Redis", and some with large values. Only the port
 * is replaced.
 */
@Tag("slow")
final class RedisRecipesTest {
  private static final Path PAGE = MarkdownPage.ROOT.resolve("docs/start/coming-from-redis.md");
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** A block whose first line is a comment with the name of its file. */
  private static final Pattern PROGRAM =
      Pattern.compile("(?ms)^```\\w+\\n(?:#|//) (\\S+)\\n(.*?)^```$");

  private static final Path LIBRARIES =
      Path.of(
          Objects.requireNonNullElse(
              System.getenv("REDIS_RECIPES"),
              System.getProperty(
                  "flotilla.recipes",
                  System.getProperty("user.home") + "/.cache/flotilla/redis-recipes")));

  @TempDir private static Path temp;
  private static InJvmCluster cluster;
  private static int port;

  private final List<Process> started = new ArrayList<>();

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    assumeTrue(
        Files.isDirectory(LIBRARIES) && StartScript.isOnPath("sidekiq"),
        "the queues' libraries are missing; .ci/full installs them");
    var config = ClusterBuilder.in(temp).nodes(1).group("g1", "n1").redisPort().write();
    port = config.balancer().redis().listen().port();
    cluster = ClusterBuilder.inThisJvm(config).awaitReady();
    try (RespSocket probe = new RespSocket(new Socket(), port)) {
      Awaitility.await().atMost(PATIENCE).until(() -> probe.call("SET ready 1"), "+OK"::equals);
    }
    // Debian's Python packages are installed only for the system Python.
    Path bin = Files.createDirectory(temp.resolve("bin"));
    Files.createSymbolicLink(bin.resolve("python3"), Path.of("/usr/bin/python3"));
    Files.createSymbolicLink(
        bin.resolve("java"), Path.of(System.getProperty("java.home"), "bin", "java"));
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @AfterEach
  void endPrograms() {
    for (Process process : started) {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroyForcibly().onExit().join();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }

  private static List<String> libraries() throws IOException {
    return Files.readAllLines(PAGE).stream()
        .dropWhile(line -> !line.equals("## Recipes"))
        .filter(line -> line.startsWith("### "))
        .map(line -> line.substring(4))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("libraries")
  void aRecipePrintsWhatThePageShows(String library) throws Exception {
    follow(PAGE, library);
  }

  @ParameterizedTest
  @ValueSource(strings = {"Django", "RQ", "Celery", "Redisson"})
  void aLibraryStoresLargeValues(String library) throws Exception {
    follow(Path.of("src/test/resources/manual/recipes/large-values.txt").toAbsolutePath(), library);
  }

  private void follow(Path page, String library) throws Exception {
    String text = Files.readString(page).replace("127.0.0.1:6379", "127.0.0.1:" + port);
    MarkdownPage recipe = new MarkdownPage(page, text).section(library);
    Path folder = Files.createTempDirectory(temp, library);
    Matcher program = PROGRAM.matcher(recipe.text());
    assertThat(program.find()).isTrue();
    Files.writeString(folder.resolve(program.group(1)), program.group(2));
    for (String name : List.of("lib", "node_modules")) {
      Files.createSymbolicLink(folder.resolve(name), LIBRARIES.resolve(name));
    }

    List<ManualCommand> commands = ManualCommand.of(recipe);
    for (ManualCommand command : commands) {
      ProcessBuilder builder =
          new ProcessBuilder("bash", "-c", "exec " + command.line().replaceFirst(" &$", ""))
              .directory(folder.toFile())
              .redirectOutput(folder.resolve(started.size() + ".out").toFile())
              .redirectError(ProcessBuilder.Redirect.appendTo(folder.resolve("err").toFile()));
      builder
          .environment()
          .put("PATH", temp.resolve("bin") + File.pathSeparator + System.getenv("PATH"));
      started.add(builder.start());
    }
    boolean hasEnded = started.getLast().waitFor(PATIENCE);

    String errors = Files.readString(folder.resolve("err"));
    assertThat(hasEnded).as(errors).isTrue();
    assertThat(started.getLast().exitValue()).as(errors).isZero();
    assertThat(folder.resolve((started.size() - 1) + ".out"))
        .content()
        .isNotBlank()
        .isEqualTo(commands.getLast().output());
  }
}
