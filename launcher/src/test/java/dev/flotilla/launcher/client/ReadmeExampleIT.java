package dev.flotilla.launcher.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.JvmCluster;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.testing.FreePorts;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The program in the README, word for word, as somebody else's project has it: compiled and run in
 * a folder of its own with the client's jar and what that needs, and nothing else.
 */
class ReadmeExampleIT {
  private static final Pattern PROGRAM =
      Pattern.compile("## From Java\n.*?```java\n(.*?)```", Pattern.DOTALL);
  private static final String ADDRESS = "127.0.0.1:7001";

  @TempDir private Path temp;

  @Test
  void compilesAndRuns() throws Exception {
    Path root = Path.of("..").toAbsolutePath().normalize();
    Matcher program = PROGRAM.matcher(Files.readString(root.resolve("README.md")));
    assertThat(program.find()).isTrue();
    assertThat(program.group(1)).contains(ADDRESS);
    String classPath = classPath(root.resolve("client/target"));
    assertThat(classPath).doesNotContain("spring", "micrometer", "flotilla-launcher");

    ClusterConfig config =
        new DataDirectory(Files.createDirectory(temp.resolve("data")))
            .prepare(new LocalLayout(FreePorts.base(), 2, 3), Overrides.none());
    JvmCluster cluster =
        JvmCluster.start(
            config,
            false,
            BalancerInstance.Operator.PLAIN,
            (exitCode, reason, cause) -> {
              throw new AssertionError("fatal " + exitCode + ": " + reason, cause);
            });
    try {
      // Ports differ from one run of the tests to the next.
      String node = config.node(1).grpc().advertise().toString();
      Path project = Files.createDirectory(temp.resolve("project"));
      Files.writeString(project.resolve("Example.java"), program.group(1).replace(ADDRESS, node));
      assertThat(run(project, "javac", "-cp", classPath, "-d", ".", "Example.java")).isEmpty();
      String withProgram = classPath + File.pathSeparator + ".";
      assertThat(run(project, "java", "-cp", withProgram, "Example"))
          .isEqualTo("hello\n1\nthe lock is mine\n");
      assertThat(run(project, "java", "-cp", withProgram, "Example"))
          .isEqualTo("hello\n2\nthe lock is mine\n");
    } finally {
      cluster.stop(Duration.ofSeconds(10));
    }
  }

  /** The client's jar and the jars it needs at run time, as the build put them there. */
  private static String classPath(Path target) throws Exception {
    try (Stream<Path> own = Files.list(target);
        Stream<Path> needed = Files.list(target.resolve("lib"))) {
      return Stream.concat(own, needed)
          .map(Path::toString)
          .filter(path -> path.endsWith(".jar"))
          .collect(Collectors.joining(File.pathSeparator));
    }
  }

  /** What a JDK's tool prints to standard output; it must succeed. */
  private static String run(Path folder, String tool, String... arguments) throws Exception {
    Path out = folder.resolve(tool + ".out");
    Path err = folder.resolve(tool + ".err");
    Process process =
        new ProcessBuilder(
                Stream.concat(
                        Stream.of(Path.of(System.getProperty("java.home"), "bin", tool).toString()),
                        Stream.of(arguments))
                    .toList())
            .directory(folder.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    boolean ended = process.waitFor(60, TimeUnit.SECONDS);
    process.destroyForcibly();
    assertThat(ended && process.exitValue() == 0)
        .as("%s %s: %s", tool, List.of(arguments), Files.readString(err))
        .isTrue();
    return Files.readString(out);
  }
}
