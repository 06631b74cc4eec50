package dev.flotilla.bench.runner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.testbed.BenchWorkspace;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;

/** No server is started: the workspace holds no Flotilla. */
final class RunnerMainTest {
  @TempDir private Path folder;

  private final StringWriter told = new StringWriter();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--only size,COST --render --quick --rounds 3 --memory 4GiB --base-port 1 --against x",
        "large --keys 1000 --value-bytes 1 --replicas 1 --memory 512MiB --hard-cap --base-port 1",
        "beyond --only compare,maintenance --times 0.5 --rate 100 --duration 2m --loaded x",
        "compare --only etcd --quick --render --rounds 1 --seconds 0.5 --warmup 0 --base-port 1",
        "moves --groups 1 --keys 9 --value-bytes 16 --clients 1 --warmup 1 --seconds 1 --valkey=",
        "scale --groups 1 --share 8 --clients 1 --warmup 1 --seconds 1 --rounds 1 --against x",
        "growth --only start,scale --keys 1000 --rate 1 --groups 1,3 --share 8 --against x",
        "transfer --rate 5 --every 0.5 --seconds 1 --warmup 1 --rounds 1 --base-port 1",
        "watching --clients 1 --seconds 1 --warmup 1 --rounds 1 --scrape 1 --browser x",
        "transactions --only writes,transfers --rivals etcd --nodes 9 --keys 100 --timeout 5s",
        "redis --only set,incr-two,sizes --alone --cluster x --members 1000 --collection hash",
        "backup --keys 100 --value-bytes 4 --groups 1 --clients 1 --seconds 1 --rounds 1 --save x"
      })
  void theDocumentedOptionsAreKnown(String arguments) {
    assertThat(commandLine().parseArgs(arguments.split(" ", -1)).unmatched()).isEmpty();
  }

  @Test
  void groupsMayBeSeparatedBySpacesAndTimesMayHaveUnits() {
    CommandLine.ParseResult scale =
        commandLine()
            .parseArgs("scale", "--groups", "1 2,6", "--seconds", "2m", "--warmup", "1.5")
            .subcommand();

    assertThat(scale.<List<Integer>>matchedOptionValue("--groups", List.of()))
        .containsExactly(1, 2, 6);
    assertThat(scale.matchedOptionValue("--seconds", 0.0)).isEqualTo(120);
    assertThat(scale.matchedOptionValue("--warmup", 0.0)).isEqualTo(1.5);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --rounds 2                 | a spread needs at least 3
          --against absent           | no checkout of Flotilla in absent
          --memory 1GiB scale        | Options follow the name
          large --memory 256MiB      | at least 512MiB
          large --memory much        | expected a size
          large --keys 10            | from 1,000
          compare --only mysql       | --only knows flotilla, flotilla-3, etcd, rheakv, ratis, redis
          transfer --every 0         | more than 0 seconds
          watching --seconds soon    | --seconds
          transactions --keys 10     | --keys: from 100
          transactions --nodes 2     | --nodes: from 3 to 9
          transactions --rivals tikv | --rivals knows etcd, mongodb and none
          redis --rivals garnet      | --rivals knows valkey, kvrocks and none
          redis --only failover --cluster x | failover kills nodes
          growth --keys 10           | --keys: from 1,000
          growth --groups 1,0        | --groups: from 1
          growth --against a --against b --against c | at most twice
          backup --rounds 0          | --rounds: at least 1
          """)
  void aWrongOptionIsAUsageError(String arguments, String message) {
    assertThat(commandLine().execute(arguments.split(" ", -1))).isEqualTo(ExitCode.USAGE);
    assertThat(told.toString().lines().findFirst().orElseThrow()).contains(message);
  }

  @Test
  void thereIsNoPageWithoutResults() {
    assertThat(commandLine().execute("scale", "--render")).isEqualTo(ExitCode.SOFTWARE);
    assertThat(told.toString()).contains("no results are stored");
  }

  private CommandLine commandLine() {
    return RunnerMain.commandLine(new BenchWorkspace(folder, folder, folder, ""))
        .setErr(new PrintWriter(told, true));
  }
}
