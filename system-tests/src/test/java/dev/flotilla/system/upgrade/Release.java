package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** A built checkout of this or an earlier version. {@code .ci/run} names the same commits. */
record Release(Path root) {
  static final Release THIS = new Release(Path.of("..").toAbsolutePath().normalize());

  private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);

  record Ran(int exitCode, String output) {}

  static Release ofFormat1() throws IOException, InterruptedException {
    return of("1f050935");
  }

  static Release ofFormat2() throws IOException, InterruptedException {
    return of("cac1a9d0");
  }

  /** Release 0.2.0. */
  static Release ofFormat3() throws IOException, InterruptedException {
    return of("ae3933c0");
  }

  /**
   * The oldest first. The newest needs no library that this version lacks, so it builds meanwhile.
   */
  static List<Release> allEarlier() throws IOException, InterruptedException {
    FutureTask<Release> newest = new FutureTask<>(Release::ofFormat3);
    Thread builder = Thread.ofPlatform().start(newest);
    List<Release> all = new ArrayList<>();
    try {
      all.addAll(List.of(ofFormat1(), ofFormat2()));
    } finally {
      builder.join();
    }
    // A second attempt fails in the same way, but on the test's thread.
    all.add(newest.state() == Future.State.SUCCESS ? newest.resultNow() : ofFormat3());
    return all;
  }

  /**
   * Builds a commit below {@code target} or {@code -Dflotilla.releases}, unless that is done or
   * {@code -Dflotilla.release.COMMIT} names a built checkout. Skips the test when the clone lacks
   * the commit.
   */
  private static Release of(String commit) throws IOException, InterruptedException {
    String ready = System.getProperty("flotilla.release." + commit);
    Path usual = Path.of(System.getProperty("flotilla.releases", "target/releases"), commit);
    Release release = new Release((ready == null ? usual : Path.of(ready)).toAbsolutePath());
    if (ready != null || Files.exists(release.root.resolve("BUILT"))) {
      return release;
    }
    Ran found =
        run(
            new ProcessBuilder("git", "-C", THIS.root.toString(), "cat-file", "-e", commit),
            COMMAND_TIMEOUT);
    assumeTrue(found.exitCode() == 0, "this clone lacks " + commit + ": " + found.output());
    String script = THIS.root.resolve(".ci/build-release").toString();
    ProcessBuilder build = new ProcessBuilder(script, release.root.getParent().toString(), commit);
    build.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Ran built = run(build, BUILD_TIMEOUT);
    assertThat(built.exitCode()).as(built.output()).isZero();
    return release;
  }

  /** As in the names of its jars. */
  String version() throws IOException {
    try (DirectoryStream<Path> jars =
        Files.newDirectoryStream(
            root.resolve("launcher/target/flotilla/lib"), "flotilla-server-*")) {
      return jars.iterator()
          .next()
          .getFileName()
          .toString()
          .replaceAll("^flotilla-server-|.jar$", "");
    }
  }

  String classPath() {
    return root.resolve("launcher/target/flotilla/lib") + "/*";
  }

  ProcessBuilder command(String... arguments) {
    List<String> command = new ArrayList<>(List.of(root.resolve("flotilla").toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("FLOTILLA_PREPARED", "1");
    builder.environment().put("FLOTILLA_START_CACHE", "off");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    return builder;
  }

  /** Runs {@code flotilla} to its end. */
  Ran run(String... arguments) throws IOException, InterruptedException {
    return run(command(arguments), COMMAND_TIMEOUT);
  }

  private static Ran run(ProcessBuilder builder, Duration timeout)
      throws IOException, InterruptedException {
    Path output = Files.createTempFile("flotilla-release", ".out");
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      boolean ended = process.waitFor(timeout);
      assertThat(ended).as("%s ends: %s", builder.command(), Files.readString(output)).isTrue();
      return new Ran(process.exitValue(), Files.readString(output));
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
      Files.delete(output);
    }
  }
}
