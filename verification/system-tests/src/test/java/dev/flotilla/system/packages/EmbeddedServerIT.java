package dev.flotilla.system.packages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the published {@code flotilla-test} in JVMs of Java 21. Their paths have spaces, and their
 * environment has settings that would stop a server.
 */
@EnabledOnOs(OS.LINUX)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class EmbeddedServerIT {
  @TempDir private static Path temp;
  private static Path cache;
  private static Path java;
  private static String classPath;
  private static Workplace project;

  @BeforeAll
  static void compile() throws Exception {
    java = PublishedJars.java21();
    Path folder = Files.createDirectory(temp.resolve("Ann's 100% project"));
    cache = folder.resolve("my cache");
    project =
        new Workplace(
            folder,
            Map.of(
                "FLOTILLA_TLS", "missing",
                "JAVA_TOOL_OPTIONS", "-XX:+UseParallelGC -XX:TieredStopAtLevel=1"));
    Path library = Files.copy(PublishedJars.jar("flotilla-test"), folder.resolve("library.jar"));
    classPath =
        Stream.concat(
                Stream.of(folder, library, PublishedJars.jar("flotilla-client"))
                    .map(Path::toString),
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                    .filter(jar -> jar.matches(".*/(junit-|opentest4j|slf4j-api)[^/]*\\.jar")))
            .collect(Collectors.joining(File.pathSeparator));
    Path source = PublishedJars.PROGRAMS.resolve("WithTestServer.java");
    project.run(java.resolve("bin/javac"), "-proc:none", "-cp", classPath, "-d", ".", source);
  }

  private static Workplace.Running start(String method) throws IOException {
    return project.start(
        java.resolve("bin/java"),
        "-Dflotilla.test.java=" + System.getProperty("java.home"),
        "-Dflotilla.test.directory=" + cache,
        "-cp",
        classPath,
        "WithTestServer",
        method);
  }

  private static String run(String method) throws Exception {
    try (Workplace.Running running = start(method)) {
      Workplace.Result result = running.await();
      assertThat(result.exitCode()).as("%s", result).isZero();
      return result.out();
    }
  }

  /** Waits for the first request of {@code hold}, and returns the server's process. */
  private static ProcessHandle serverOf(Workplace.Running test) throws IOException {
    Awaitility.await()
        .atMost(Workplace.TIMEOUT)
        .until(() -> Files.size(test.out()) > 0 || !test.process().isAlive());
    assertThat(test.out()).as(test.printed()).hasContent("1");
    return test.process()
        .children()
        .filter(child -> child.info().command().orElse("").endsWith("/java"))
        .findAny()
        .orElseThrow();
  }

  /** An orphan that has ended may stay a zombie, which has no command. */
  private static void awaitEnd(ProcessHandle server) {
    try {
      Awaitility.await("the server ends")
          .atMost(Duration.ofMinutes(1))
          .until(() -> server.info().command().isEmpty());
    } finally {
      server.destroyForcibly();
    }
  }

  private static List<Path> cached(Path parent, String pattern) {
    File[] files = parent.toFile().listFiles(file -> file.getName().matches(pattern));
    return Stream.of(files).map(File::toPath).toList();
  }

  private static List<Path> runs() {
    return cached(cache.resolve("flotilla-test"), "run-.*");
  }

  /** Waits until the background process has replaced the class list by the archive. */
  static void awaitClassArchive(Path cache) {
    List<Path> servers = cached(cache.resolve("flotilla-test"), "server-.*");
    assertThat(servers).hasSize(1);
    Awaitility.await()
        .atMost(Workplace.TIMEOUT)
        .until(() -> cached(servers.getFirst(), ".*\\.classes").isEmpty());
    assertThat(cached(servers.getFirst(), ".*\\.jsa")).hasSize(1);
  }

  @Test
  @Order(1)
  void parallelJvmsUnpackTogetherAndNoServerOutlivesItsJvm() throws Exception {
    try (Workplace.Running killed = start("hold");
        Workplace.Running ending = start("hold")) {
      ProcessHandle orphan = serverOf(killed);
      ProcessHandle other = serverOf(ending);

      killed.process().toHandle().destroyForcibly();
      awaitEnd(orphan);
      awaitClassArchive(cache);
      assertThat(runs()).hasSize(2);

      try (Workplace.Running next = start("hold")) {
        serverOf(next);
        assertThat(runs()).as("the killed JVM's data is gone, and no other").hasSize(2);
      }

      ending.process().getOutputStream().close();
      assertThat(ending.await().out()).as("a shutdown hook has the server").isEqualTo("1\n2\n");
      awaitEnd(other);
    }
  }

  @Test
  @Order(2)
  void privateServersStartFromTheArchiveAndLeaveNothing() throws Exception {
    assertThat(run("twoServers"))
        .matches("7 1\n:8\n.*8.*\n.*\"health\":\"true\".*\nmapped: true\nchildren: 0\n");
    assertThat(runs()).isEmpty();
  }

  @Test
  @Order(3)
  void aDamagedArchiveIsHarmlessAndATestWhoseServerDiesFailsWithTheLog() throws Exception {
    Path server = cached(cache.resolve("flotilla-test"), "server-.*").getFirst();
    Path archive = cached(server, ".*\\.jsa").getFirst();
    byte[] bytes = Files.readAllBytes(archive);
    Arrays.fill(bytes, bytes.length / 4, bytes.length / 2, (byte) 0);
    Files.delete(archive);
    Files.write(archive, bytes);

    assertThat(run("serverDies")).contains("has died (exit code 137)", "event=node-started");
  }
}
