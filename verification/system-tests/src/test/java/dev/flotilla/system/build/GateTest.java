package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.build.SmallRepository.Ran;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What {@code .ci/run} and {@code .ci/full} choose and refuse. */
@EnabledOnOs(OS.LINUX)
final class GateTest {
  private static final String AREA = "[core]";
  private static final String CORE = "CoreIT 1 -";

  @TempDir private Path temp;

  @Test
  void theStagesRunInOrderWithSeedsFromTheCommit() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, CORE, "AIT 1 -");

    Ran ran = repository.run(".ci/run");

    assertThat(ran.exitCode()).as(ran.output()).isZero();
    assertThat(repository.takeCalls())
        .containsExactly("spotless:check", "test-compile", "verify", "CoreIT", "AIT");
    assertThat(ran.output()).containsPattern("lint .*\ncompile .*\nfast .*\ncore .*\nselected ");
    long seed = Long.parseLong(repository.run("git rev-parse HEAD").output().substring(0, 10), 16);
    assertThat(repository.argumentsOfMaven()).contains("-Dsimulation.from=" + seed);
  }

  @Test
  void theGateStopsAtTheFirstFailure() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, CORE, "AIT 1 -", "BIT 1 -");
    repository.on("AIT", "exit 1");
    repository.on("BIT", "exit 1");
    assertThat(repository.run(".ci/run selected").exitCode()).isOne();
    assertThat(repository.takeCalls()).hasSize(1);

    repository.on("spotless:check", "exit 1");
    Ran ran = repository.run(".ci/run");

    assertThat(ran.exitCode()).isOne();
    assertThat(ran.output()).contains("lint FAILED");
    assertThat(repository.takeCalls()).containsExactly("spotless:check");
  }

  @Test
  void theGateFailsWithoutEslint() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, CORE);
    repository.breakProgram("npx");

    Ran ran = repository.run(".ci/run lint");

    assertThat(ran.exitCode()).as(ran.output()).isOne();
    assertThat(ran.output()).contains("the tool eslint is missing", "lint FAILED");
  }

  @Test
  void theGateFailsWhenPyflakesRejectsAFile() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, CORE);
    repository.write("core/client.py", "import os");
    repository.commit();
    assertThat(repository.run(".ci/run lint").exitCode()).isZero();
    repository.breakProgram("pyflakes3");

    Ran ran = repository.run(".ci/run lint");

    assertThat(ran.exitCode()).as(ran.output()).isNotZero();
    assertThat(ran.output()).contains("pyflakes3 rejects core/client.py\n", "lint FAILED");
  }

  @Test
  void theGateSaysThatPyflakesIsMissing() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, CORE);
    // The real PATH may have both programs, so the script's lookup hides them.
    String lookup = "on_path() { [[ $1 != pyflakes3 && $1 != apt-get ]]; }";

    Ran ran = repository.run("echo '" + lookup + "' >>.ci/lib/tools.sh && .ci/run lint");

    assertThat(ran.exitCode()).as(ran.output()).isOne();
    assertThat(ran.output()).contains("the tool pyflakes3 is missing", "lint FAILED");
  }

  @Test
  void theGateLeavesOutSuitesThatWouldEndTooLateOrLackATool() throws Exception {
    SmallRepository repository =
        new SmallRepository(temp, AREA, CORE, "LongIT 1500 -", "ShortIT 1 -", "ToolIT 1 unknown");

    Ran ran = repository.run(".ci/run selected");

    assertThat(ran.exitCode()).isZero();
    assertThat(repository.takeCalls()).containsExactly("ShortIT");
    assertThat(ran.output()).contains("ToolIT is left out");
  }

  @Test
  void theCommitDecidesTheOrderOfTheSelectedSuites() throws Exception {
    Stream<String> suites = IntStream.range(0, 12).mapToObj("S%dIT 1 -"::formatted);
    SmallRepository repository =
        new SmallRepository(temp, Stream.concat(Stream.of(AREA), suites).toArray(String[]::new));
    repository.run(".ci/run selected");
    List<String> first = repository.takeCalls();

    repository.run(".ci/run selected");
    assertThat(repository.takeCalls()).hasSize(12).isEqualTo(first);

    repository.commit();
    repository.run(".ci/run selected");
    assertThat(repository.takeCalls()).hasSameElementsAs(first).isNotEqualTo(first);
  }

  @Test
  void theGateStopsASuiteWhenTheTimeIsUp() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, "SlowIT 1 -");
    repository.on("SlowIT", "exec tail -f /dev/null");
    // Bash takes its clock from SECONDS. A negative estimate lets the suite start that late.
    repository.run("sed -i 's|seconds \\* 4 / 3|-9999|' .ci/run");

    Ran ran = repository.run("SECONDS=1400 .ci/run selected");

    assertThat(ran.exitCode()).as(ran.output()).isZero();
    assertThat(ran.output()).contains("SlowIT was stopped, because the time is up");
  }

  @Test
  void aStoppedSuiteFailsTheGateIfATestHasFailed() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, "SlowIT 1 -");
    repository.on("SlowIT", "touch ../target/ci/test-times.tsv.failed; exit 124");
    repository.run("sed -i 's|seconds \\* 4 / 3|-9999|' .ci/run");

    Ran ran = repository.run("SECONDS=1400 .ci/run selected");

    assertThat(ran.exitCode()).as(ran.output()).isOne();
    assertThat(ran.output()).contains("SlowIT failed");
  }

  @Test
  void aStoppedSuiteFailsTheGateIfItHasTakenFarTooLong() throws Exception {
    // With this negative usual time, any run is too long.
    SmallRepository repository = new SmallRepository(temp, AREA, "HangingIT -100 -");
    repository.on("HangingIT", "exec tail -f /dev/null");

    Ran ran = repository.run("SECONDS=1400 .ci/run selected");

    assertThat(ran.exitCode()).as(ran.output()).isOne();
    assertThat(ran.output()).contains("HangingIT failed");
  }

  @Test
  void aSuiteThatIsKilledBeforeTheTimeIsUpFailsTheGate() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, "KilledIT 1 -");
    repository.on("KilledIT", "exit 137");

    Ran ran = repository.run(".ci/run selected");

    assertThat(ran.exitCode()).as(ran.output()).isOne();
    assertThat(ran.output()).contains("KilledIT failed");
  }

  @Test
  void theFullRunTakesAreasAndSuitesOrRunsEverything() throws Exception {
    SmallRepository repository =
        new SmallRepository(temp, "[a]", "AIT 1 -", "BIT 1 -", "[c]", "CIT 1 -", "DIT 1 -");

    assertThat(repository.run(".ci/full a").exitCode()).isZero();
    assertThat(repository.takeCalls()).containsExactly("test-compile", "AIT", "BIT");

    assertThat(repository.run(".ci/full a BIT DIT").exitCode()).isZero();
    assertThat(repository.takeSuites()).containsExactly("AIT", "BIT", "DIT");

    assertThat(repository.run(".ci/full").exitCode()).isZero();
    assertThat(repository.takeSuites()).containsExactly("AIT", "BIT", "CIT", "DIT");
  }

  @Test
  void theListHasTheTimeOfEachArea() throws Exception {
    SmallRepository repository =
        new SmallRepository(temp, "[a]", "AIT 50 -", "BIT 40 -", "[c]", "CIT 5 -");

    assertThat(repository.run(".ci/full --list").output()).matches("a +1:30\nc +0:05\n");
  }

  @Test
  void theFullRunGoesOnAfterAFailureOrAMissingToolAndThenFails() throws Exception {
    SmallRepository repository =
        new SmallRepository(temp, AREA, "BadIT 1 -", "ToolIT 1 unknown", "GoodIT 1 -");
    repository.on("BadIT", "exit 1");

    Ran ran = repository.run(".ci/full");

    assertThat(ran.exitCode()).isOne();
    assertThat(ran.output())
        .contains("the tool unknown is missing", "GoodIT passed", "failed: BadIT ToolIT\n");
  }

  @Test
  void anInterruptedRunEndsItsTests() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, "AIT 1 -", "BIT 1 -");

    repository.interrupt(".ci/full", "AIT");

    assertThat(repository.takeSuites()).containsExactly("AIT");
  }

  @Test
  void anUnknownNameIsRefusedBeforeAnythingRuns() throws Exception {
    SmallRepository repository = new SmallRepository(temp, AREA, CORE);

    assertThat(repository.run(".ci/full CoreIT Typo").exitCode()).isEqualTo(2);
    assertThat(repository.run(".ci/run lint typo").exitCode()).isEqualTo(2);
    assertThat(repository.takeCalls()).isEmpty();
  }
}
