package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.Workplace.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Smoke-tests the scripts of docs/internals/measuring.md at sizes too small for meaningful results.
 * Performance is not asserted.
 */
@EnabledOnOs(OS.LINUX)
final class BenchScriptsIT {
  private record Script(String command, String prints) {}

  private static final String BRIEFLY = " --warmup 2 --seconds 2 --base-port PORT";
  private static final Script REDIS =
      new Script("bench/run redis --only set,waking --rivals none --rounds 1" + BRIEFLY, "SET");

  private static final List<Script> OTHERS =
      List.of(
          new Script("bench/run --quick --only http --base-port PORT", "etcd"),
          new Script(
              "bench/run --only cost --quick --against \"$0\" --base-port PORT", "these ratios"),
          new Script("bench/micro/run LeaderStep -wi 0 -i 1 -f 1", "Score"),
          new Script("bench/micro/run --slow-disk", "thread"),
          new Script("bench/micro/run --engine 10000", "overwrite"),
          new Script("bench/run transactions --rivals none --rounds 1" + BRIEFLY, "two groups"),
          new Script(
              "bench/run redis --against \"$0\" --only multi --no-baselines --rivals none --interleave 1 --rounds 5"
                  + BRIEFLY,
              "; mean "),
          new Script("bench/run release --help", "Reruns these parts"),
          new Script("bench/run bystander --help", "Measures a small"),
          new Script("bench/run migration --help", "Migrates data from Redis"),
          new Script("bench/run jobs --help", "Compares the Java client's job queue"),
          new Script("bench/run scale --help", "Measures what more groups"),
          new Script("bench/run beyond --help", "Loads ten times"));

  @TempDir private Path folder;

  @Test
  void everyScriptOfTheManualIsNamedHere() throws IOException {
    List<String> named =
        Pattern.compile("bench/(\\w+/)?run( [a-z]+| --engine| --slow-disk| --only cost)?")
            .matcher(Files.readString(CHECKOUT.resolve("docs/internals/measuring.md")))
            .results()
            .map(MatchResult::group)
            .filter(script -> !REDIS.command.startsWith(script))
            .toList();

    assertThat(named)
        .isNotEmpty()
        .allMatch(script -> OTHERS.stream().anyMatch(other -> other.command.startsWith(script)));
  }

  @Test
  void theRedisBenchmarkRunsToItsEnd() throws Exception {
    assertRunsToItsEnd(REDIS);
  }

  @ParameterizedTest
  @FieldSource("OTHERS")
  @EnabledIfSystemProperty(named = "flotilla.bench", matches = "all")
  void aScriptRunsToItsEnd(Script script) throws Exception {
    assertRunsToItsEnd(script);
  }

  private void assertRunsToItsEnd(Script script) throws IOException, InterruptedException {
    Workplace.Result result = attempt(script.command);

    assertThat(result.exitCode()).as("%s", result).isZero();
    assertThat(result.out() + result.err()).containsIgnoringCase(script.prints);
  }

  private Workplace.Result attempt(String command) throws IOException, InterruptedException {
    String line = command.replace("PORT", String.valueOf(FreePorts.base()));
    // A script may run a build whose garbage collector option conflicts with the inherited
    // MAVEN_OPTS.
    Map<String, String> variables =
        Map.of("JAVA_HOME", System.getProperty("java.home"), "MAVEN_OPTS", "");
    return new Workplace(folder, variables).attempt("sh", "-c", "exec \"$0\"/" + line, CHECKOUT);
  }
}
