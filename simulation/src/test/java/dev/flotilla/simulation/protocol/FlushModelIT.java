package dev.flotilla.simulation.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks every state of {@code flush.pml} with Spin, which needs a C compiler. */
class FlushModelIT {
  private static String model() throws IOException {
    try (InputStream in = FlushModelIT.class.getResourceAsStream("flush.pml")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  static Stream<String> rules() throws IOException {
    return Pattern.compile("(?m)^  ([A-Z]+(_[A-Z]+){2,}),$")
        .matcher(model())
        .results()
        .map(rule -> rule.group(1));
  }

  private static String verifyWithout(String rule, Path directory) throws Exception {
    Files.writeString(directory.resolve("flush.pml"), model());
    run(directory, "spin", "-DWITHOUT=" + rule, "-a", "flush.pml");
    run(directory, "gcc", "-DSAFETY", "-w", "-o", "pan", "pan.c");
    return run(directory, directory.resolve("pan").toString(), "-n", "-w22");
  }

  private static String run(Path directory, String... command) throws Exception {
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(5, TimeUnit.MINUTES)).as(command[0] + " ends").isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(process.exitValue()).as(Files.readString(output)).isZero();
    return Files.readString(output);
  }

  @Test
  void theDesignHoldsInEveryState(@TempDir Path directory) throws Exception {
    assertThat(verifyWithout("NO_RULE", directory))
        .contains("errors: 0")
        .doesNotContain("too small", "not completed");
  }

  @ParameterizedTest
  @MethodSource("rules")
  void removingARuleGivesACounterexample(String rule, @TempDir Path directory) throws Exception {
    assertThat(verifyWithout(rule, directory)).contains("assertion violated", "errors: 1");
  }
}
