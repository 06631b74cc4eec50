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

  private static final String LARGE =
      "bench/large/run --keys 20000 --memory 512MiB --base-port PORT";
  private static final String BRIEFLY = " --warmup 2 --seconds 2 --base-port PORT";

  private static final List<Script> OTHERS =
      List.of(
          new Script("bench/run --quick --only http --base-port PORT", "etcd"),
          new Script(
              "bench/run --only cost --quick --against \"$0\" --base-port PORT", "these ratios"),
          new Script("bench/micro/run LeaderStep -wi 0 -i 1 -f 1", "Score"),
          new Script("bench/micro/run --slow-disk", "thread"),
          new Script("bench/micro/run --engine 10000", "overwrite"),
          new Script("bench/compare/run --quick --only flotilla --base-port PORT", "Flotilla"),
          new Script("bench/compare/run moves --keys 2000 --groups 1 --valkey=" + BRIEFLY, "move"),
          new Script("bench/scale/run --groups 1 --share 50 --rounds 1" + BRIEFLY, "median"),
          new Script("bench/transfer/run --rate 50 --every 1 --rounds 1" + BRIEFLY, "transfers"),
          new Script("bench/watching/run --clients 4 --rounds 1" + BRIEFLY, "feed"),
          new Script("bench/run transactions --rivals none --rounds 1" + BRIEFLY, "two groups"),
          new Script("bench/run redis --only set,waking --rivals none --rounds 1" + BRIEFLY, "SET"),
          new Script(
              "bench/run redis --against \"$0\" --only multi --no-baselines --rivals none --interleave 1 --rounds 5"
                  + BRIEFLY,
              "; mean "),
          new Script("bench/run growth --only idle --rounds 1" + BRIEFLY, "without a request"),
          new Script("bench/run release --help", "Reruns these parts"),
          new Script("bench/run migration --help", "Migrates data from Redis"),
          new Script("bench/run beyond --help", "Loads ten times"),
          new Script("bench/backup/run --keys 2000 --groups 1 --rounds 1" + BRIEFLY, "restore"));

  @TempDir private Path folder;

  @Test
  void everyScriptOfTheManualIsNamedHere() throws IOException {
    List<String> named =
        Pattern.compile("bench/(\\w+/)?run( [a-z]+| --engine| --slow-disk| --only cost)?")
            .matcher(Files.readString(CHECKOUT.resolve("docs/internals/measuring.md")))
            .results()
            .map(MatchResult::group)
            .map(BenchScriptsIT::script)
            .filter(script -> !LARGE.startsWith(script))
            .toList();

    assertThat(named)
        .isNotEmpty()
        .allMatch(script -> OTHERS.stream().anyMatch(other -> other.command.startsWith(script)));
  }

  /** Maps a {@code bench/run} subcommand to its wrapper script, if it has one. */
  private static String script(String command) {
    return command.equals("bench/run moves")
        ? "bench/compare/run moves"
        : command.replaceAll(
            "^bench/run (compare|scale|transfer|watching|backup|large)$", "bench/$1/run");
  }

  /** The exit code is not checked, because it also depends on CPU times. */
  @Test
  void aGroupIsLoadedRestartedReadAndCopiedWithinItsMemory() throws Exception {
    Workplace.Result result = attempt(LARGE);

    assertThat(result.out())
        .as(result.err())
        .contains("| load |", "| restart |", "| read |", "| count |", "| copy |")
        .doesNotContainPattern("ended\\s+early|MiB\\s+resident|is\\s+missing");
  }

  @ParameterizedTest
  @FieldSource("OTHERS")
  @EnabledIfSystemProperty(named = "flotilla.bench", matches = "all")
  void aScriptRunsToItsEnd(Script script) throws Exception {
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
