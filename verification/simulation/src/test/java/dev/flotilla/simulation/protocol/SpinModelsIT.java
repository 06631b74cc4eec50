package dev.flotilla.simulation.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks every state of the Promela models with Spin, which needs a C compiler. */
class SpinModelsIT {
  private static final Pattern RULE = Pattern.compile("(?m)^  ([A-Z]+(_[A-Z]+){2,}),$");

  static List<String> models() {
    return List.of(
        "flush.pml",
        "range.pml",
        "cache.pml",
        "marks.pml",
        "deadlock.pml",
        "turns.pml",
        "commits.pml",
        "order.pml",
        "waiters.pml",
        "counts.pml");
  }

  private static String source(String model) throws IOException {
    try (InputStream in = SpinModelsIT.class.getResourceAsStream(model)) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  static List<Arguments> rules() throws IOException {
    List<Arguments> all = new ArrayList<>();
    for (String model : models()) {
      RULE.matcher(source(model))
          .results()
          .forEach(rule -> all.add(Arguments.of(model, rule.group(1))));
    }
    return all;
  }

  private static String verifyWithout(String model, String rule, Path directory) throws Exception {
    Files.writeString(directory.resolve(model), source(model));
    run(directory, "spin", "-DWITHOUT=" + rule, "-a", model);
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

  @ParameterizedTest
  @MethodSource("models")
  void theDesignHoldsInEveryState(String model, @TempDir Path directory) throws Exception {
    assertThat(verifyWithout(model, "NO_RULE", directory))
        .contains("errors: 0")
        .doesNotContain("too small", "not completed");
  }

  @ParameterizedTest
  @MethodSource("rules")
  void removingARuleGivesACounterexample(String model, String rule, @TempDir Path directory)
      throws Exception {
    assertThat(verifyWithout(model, rule, directory)).contains("assertion violated", "errors: 1");
  }
}
