package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.Workplace.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/** The README's first steps: {@code flotilla up}, the calls of curl, and a stop. */
final class QuickStart {
  /** A call of the README, and its response if the next line shows one. */
  private static final Pattern CALL = Pattern.compile("(?m)^(?:\\$ )?(curl .*)(?:\n([^$`].*))?$");

  private QuickStart() {}

  /** Returns what the command has printed. */
  static String run(Workplace user, Path flotilla, String options) throws Exception {
    List<MatchResult> calls =
        CALL.matcher(Files.readString(CHECKOUT.resolve("README.md"))).results().toList();
    assertThat(calls).hasSize(3);
    int port = FreePorts.base();
    String command = "exec \"$0\" up --base-port " + port + " " + options;
    try (Workplace.Running up = user.start("sh", "-c", command, flotilla)) {
      Awaitility.await()
          .atMost(Workplace.TIMEOUT)
          .until(() -> up.printed().contains("Ready in") || !up.process().isAlive());
      assertThat(up.printed()).contains("Ready in").doesNotContain("WARNING");
      for (MatchResult call : calls) {
        String curl = call.group(1).replace(":8080", ":" + port);
        String response = user.run("sh", "-c", curl).out().strip();
        if (call.group(2) != null) {
          assertThat(response).isEqualTo(call.group(2));
        }
      }
      up.process().destroy();
      assertThat(up.await().exitCode()).as(up.printed()).isZero();
      return up.printed();
    }
  }
}
