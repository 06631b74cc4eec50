package dev.flotilla.launcher.topology;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.quota.QuotaReport;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.data.FakeBalancer;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.status.QuotaTable;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A {@link QuotaStatus} lists prefix, limit, evicts, used bytes, keys, evicted keys, refused
 * writes, full, counting, silent groups, only volatile, persistent bytes and allowance.
 */
class QuotasCommandTest {
  private static final long MIB = 1 << 20;

  private final FakeBalancer balancer = new FakeBalancer();
  private final CommandRun run = new CommandRun();

  @AfterEach
  void close() {
    balancer.close();
  }

  private static QuotaStatus cache(long usedBytes, boolean counting) {
    return new QuotaStatus(
        "c/", 10 * MIB, true, usedBytes, 7, 3, 0, false, counting, List.of(), false, 0, 0);
  }

  private void answer(String method, String summary, QuotaStatus... quotas) {
    balancer.answerNext(
        method, 200, Json.text(new QuotaReport(summary, false, false, List.of(quotas))));
  }

  private String[] set(String... more) {
    return Stream.concat(
            Stream.of("set", "c/", "--bytes", "10MiB", "--evict", "-c", balancer.url()),
            Stream.of(more))
        .toArray(String[]::new);
  }

  private int runWithoutTerminal(String... arguments) {
    return run.run(new QuotasCommand(run.terminal), arguments);
  }

  @Test
  void theListShowsEachQuotaAndMarksFullOnes() {
    answer(
        "GET",
        "",
        cache(9 * MIB, false),
        new QuotaStatus("t/", MIB, false, MIB, 2, 0, 5, true, false, List.of(), false, 0, 0));

    assertThat(run.run("quota", "-c", balancer.url())).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines())
        .containsExactly(
            "PREFIX     USED    LIMIT    %  KEYS  BEYOND   EVICTED  REFUSED",
            "c/      9.0 MiB   10 MiB   90     7  evicts         3        0",
            "t/      1.0 MiB  1.0 MiB  100     2  refuses        0        5  full");
  }

  @Test
  void withoutATerminalAQuotaThatWouldEvictNeedsYes() {
    answer("PUT", "", cache(0, true));
    balancer.answerNext("GET", 200, "{\"bytes\":" + 30 * MIB + "}");
    answer("PUT", "It is set.");

    assertThat(runWithoutTerminal(set())).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("have 30 MiB", "about 21 MiB", "--yes");
    assertThat(run.out()).isEmpty();

    assertThat(runWithoutTerminal(set("--yes"))).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).containsExactly("It is set.");
  }

  @Test
  void aQuotaThatEvictsNothingNeedsNoConfirmation() {
    answer("PUT", "", cache(10 * MIB, false));
    answer("PUT", "It is set.");

    assertThat(runWithoutTerminal(set())).isEqualTo(ExitCode.DONE);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          200 | {"keys":[]}              | true
          200 | {"keys":[{"key":"c/1"}]} | false
          200 | {"keys":[],"cursor":"x"} | false
          403 | {}                       | false
          """)
  void aQuotaOnNoKeyGetsANote(int status, String list, boolean noted) {
    answer("PUT", "It is set.");
    balancer.answerNext("GET", status, list);

    assertThat(runWithoutTerminal(set("--yes"))).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).containsExactly("It is set.");
    assertThat(run.err().strip())
        .isEqualTo(
            noted
                ? "note: no key has this prefix. The keys of Redis's database 0 begin with redis/0/."
                : "");
  }

  @Test
  void aCountOfOnlySomeKeysIsNotTrusted() {
    answer("PUT", "", cache(0, true));
    balancer.answerNext("GET", 200, "{\"bytes\":0,\"restricted\":true}");

    assertThat(runWithoutTerminal(set())).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("unknown how much");
  }

  @ParameterizedTest
  @CsvSource({"yes, true", "no, false", "'', false"})
  void aQuotaThatWouldEvictPromptsForConfirmationAtATerminal(String typed, boolean goesOn) {
    answer("PUT", "", cache(30 * MIB, false));
    answer("PUT", "It is set.");
    Terminal terminal = new Terminal(run.terminal.out(), run.terminal.out(), true, false);
    InputStream keyboard = new ByteArrayInputStream(typed.getBytes(StandardCharsets.UTF_8));

    assertThat(run.run(new QuotasCommand(terminal, keyboard), set()))
        .isEqualTo(goesOn ? ExitCode.DONE : ExitCode.FAILED);
    assertThat(run.out()).contains("about 21 MiB");
    assertThat(run.out().contains("It is set.")).isEqualTo(goesOn);
  }

  @Test
  void theListAndTheStatusNameAnAllowance() {
    QuotaStatus quota =
        new QuotaStatus(
            "t/", MIB, false, 2 * MIB, 2, 0, 0, false, false, List.of(), false, 0, 3 * MIB);
    answer("GET", "", quota);

    assertThat(run.run("quota", "-c", balancer.url())).isEqualTo(ExitCode.DONE);

    assertThat(run.out()).contains(" 50 ", "has an allowance of 3.0 MiB");
    assertThat(QuotaTable.summary(List.of(quota)).getLast())
        .startsWith("The quota on 't/' has an allowance of 3.0 MiB beyond its 1.0 MiB");
  }

  @Test
  void theTwoPoliciesExcludeEachOther() {
    assertThat(runWithoutTerminal(set("--evict-volatile"))).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("exclude each other");
  }
}
