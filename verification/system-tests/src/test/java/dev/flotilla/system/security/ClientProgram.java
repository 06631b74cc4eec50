package dev.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.cluster.StartScript;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Runs curl or etcdctl. The test is skipped if the program is not installed. */
final class ClientProgram {
  private ClientProgram() {}

  /** Runs the command, asserts that it succeeds, and returns its output. */
  static String run(String command) {
    String[] words = command.split(" ");
    assumeTrue(StartScript.isOnPath(words[0]), words[0] + " is not installed");
    ProcessBuilder builder = new ProcessBuilder(words).redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of("no_proxy", "*", "ETCDCTL_DIAL_TIMEOUT", "2m", "ETCDCTL_COMMAND_TIMEOUT", "2m"));
    try {
      Process process = builder.start();
      String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.onExit().join().exitValue()).as("%s%n%s", command, printed).isZero();
      return printed;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
