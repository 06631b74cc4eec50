package dev.flotilla.common.operation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that only an operation's protobuf message, descriptor and implementation mention it; all
 * code in between must handle it generically. Uses "touch" as the sample, because the word is
 * otherwise rare.
 */
final class DefinedOnceTest {
  /**
   * The directories to search. Excludes the protocols, the client's public API and the simulator,
   * which must name operations.
   */
  private static final List<String> FOLDERS =
      List.of(
          "proto/src/main",
          "common/src/main",
          "kv-fsm/src/main",
          "control/src/main",
          "tools/backup/src/main",
          "server/src/main",
          "client/src/main/java/dev/flotilla/client/routing",
          "client/src/main/java/dev/flotilla/client/coordinator",
          "load-balancer/src/main/java/dev/flotilla/balancer/admission");

  /** The Java client's protocol, and the class with which all protocols build their writes. */
  private static final List<String> PROTOCOLS = List.of("exchange.proto", "Writes.java");

  @Test
  void onlyThreeSourceFilesMentionTheTouchOperation() throws IOException {
    List<String> naming = new ArrayList<>();
    for (String folder : FOLDERS) {
      try (Stream<Path> files = Files.walk(Checkout.ROOT.resolve(folder))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          String text = Files.readString(file, StandardCharsets.ISO_8859_1);
          if (text.toLowerCase(Locale.ROOT).contains("touch")
              && PROTOCOLS.stream().noneMatch(file::endsWith)) {
            naming.add(file.getFileName().toString());
          }
        }
      }
    }

    assertThat(naming)
        .as("files with the word \"touch\", even in a comment; ask CommandOperation instead")
        .containsExactlyInAnyOrder("kv.proto", "CommandOperation.java", "ExpiryOperation.java");
  }
}
