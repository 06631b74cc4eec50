package dev.flotilla.bench.runner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.testbed.BenchWorkspace;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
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
        "beyond --only compare,maintenance --times 0.5 --rate 100 --duration 2m --loaded x",
        "scale --only groups,disks --groups 3,12 --disk-mib 4 --quick --warmup 2m",
        "transactions --only writes,transfers --rivals etcd --nodes 9 --keys 100 --timeout 5s",
        "redis --only set,incr-two,sizes --alone --cluster x --members 1000 --collection hash"
      })
  void theDocumentedOptionsAreKnown(String arguments) {
    assertThat(commandLine().parseArgs(arguments.split(" ", -1)).unmatched()).isEmpty();
  }

  @Test
  void timesMayHaveUnits() {
    CommandLine.ParseResult redis =
        commandLine().parseArgs("redis", "--seconds", "2m", "--warmup", "1.5").subcommand();

    assertThat(redis.matchedOptionValue("--seconds", 0.0)).isEqualTo(120);
    assertThat(redis.matchedOptionValue("--warmup", 0.0)).isEqualTo(1.5);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --rounds 2                 | a spread needs at least 3
          --against absent           | no checkout of Flotilla in absent
          --memory 1GiB redis        | Options follow the name
          redis --memory 256MiB      | at least 512MiB
          redis --memory much        | expected a size
          redis --seconds 0          | more than 0 seconds
          redis --seconds soon       | --seconds
          transactions --keys 10     | --keys: from 100
          transactions --nodes 2     | --nodes: from 3 to 9
          transactions --rivals tikv | --rivals knows etcd, mongodb and none
          redis --rivals garnet      | --rivals knows valkey, kvrocks and none
          redis --only failover --cluster x | failover kills nodes
          redis --against a --against b --against c | at most twice
          scale --groups 3,0         | --groups: at least 1
          scale --disk-mib 0         | --disk-mib: at least 1
          redis --rounds 0           | --rounds: at least 1
          """)
  void aWrongOptionIsAUsageError(String arguments, String message) {
    assertThat(commandLine().execute(arguments.split(" ", -1))).isEqualTo(ExitCode.USAGE);
    assertThat(told.toString().lines().findFirst().orElseThrow()).contains(message);
  }

  @Test
  void thereIsNoPageWithoutResults() {
    assertThat(commandLine().execute("redis", "--render")).isEqualTo(ExitCode.SOFTWARE);
    assertThat(told.toString()).contains("no results are stored");
  }

  private CommandLine commandLine() {
    return RunnerMain.commandLine(new BenchWorkspace(folder, folder, folder, ""))
        .setErr(new PrintWriter(told, true));
  }
}
