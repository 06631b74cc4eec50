package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.system.build.SmallRepository.Ran;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What {@code .ci/run} and {@code .ci/full} choose, record and refuse. */
@EnabledOnOs(OS.LINUX)
final class GateTest {
  private static final String CORE = "CoreIT 1 - core";

  @TempDir private Path temp;

  @Test
  void theStagesRunInOrderWithSeedsFromTheCommit() throws Exception {
    SmallRepository repository = new SmallRepository(temp, CORE, "AIT 1 - a");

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
    SmallRepository repository = new SmallRepository(temp, CORE, "AIT 1 - a", "BIT 1 - b");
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
    SmallRepository repository = new SmallRepository(temp, CORE);
    repository.breakProgram("npx");

    Ran ran = repository.run(".ci/run lint");

    assertThat(ran.exitCode()).as(ran.output()).isOne();
    assertThat(ran.output()).contains("the tool eslint is missing", "lint FAILED");
  }

  @Test
  void theGateFailsWhenPyflakesRejectsAFile() throws Exception {
    SmallRepository repository = new SmallRepository(temp, CORE);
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
    SmallRepository repository = new SmallRepository(temp, CORE);
    // The real PATH may have both programs, so the script's lookup hides them.
    String lookup = "on_path() { [[ $1 != pyflakes3 && $1 != apt-get ]]; }";

    Ran ran = repository.run("echo '" + lookup + "' >>.ci/lib/tools.sh && .ci/run lint");

    assertThat(ran.exitCode()).as(ran.output()).isOne();
    assertThat(ran.output()).contains("the tool pyflakes3 is missing", "lint FAILED");
  }

  @Test
  void theGateNamesSuitesThatWouldEndTooLateOrLackATool() throws Exception {
    SmallRepository repository =
        new SmallRepository(temp, CORE, "LongIT 1500 - a", "ShortIT 1 - a", "ToolIT 1 unknown a");

    Ran ran = repository.run(".ci/run selected");

    assertThat(ran.exitCode()).isZero();
    assertThat(repository.takeCalls()).containsExactly("ShortIT");
    assertThat(ran.output()).containsPattern("left to .ci/full: (LongIT ToolIT|ToolIT LongIT)");
  }

  @Test
  void aSuiteIsDueWhenItsPathsChangeAndFirstWhenItsTestsDo() throws Exception {
    SmallRepository repository =
        new SmallRepository(
            temp, "@both = a b", "AIT 1 - a", "BIT 1 - b", "CIT 1 - c,@both", "DIT 1 - d");
    assertThat(repository.run(".ci/full").exitCode()).isZero();
    repository.commit();
    assertThat(repository.due()).isEmpty();

    repository.write("a/new", "");
    assertThat(repository.due()).containsExactlyInAnyOrder("AIT", "CIT");

    repository.write("b/new", "");
    for (int commits = 0; commits < 4; commits++) {
      repository.write(SmallRepository.fileOf("DIT"), "change " + commits);
      repository.commit();
      assertThat(repository.due()).hasSize(4).startsWith("DIT");
    }
  }

  @Test
  void aSuiteIsDueIfTheCloneLacksItsCommit() throws Exception {
    SmallRepository repository = new SmallRepository(temp, "AIT 1 - a");
    repository.write(".ci/proven", "AIT 0123456789ab\n");

    assertThat(repository.due()).containsExactly("AIT");
  }

  @Test
  void theFullRunGoesOnAfterAFailureOrAMissingToolAndThenFails() throws Exception {
    SmallRepository repository =
        new SmallRepository(temp, "BadIT 1 - a", "GoodIT 1 - a", "ToolIT 1 unknown a");
    repository.on("BadIT", "exit 1");

    Ran ran = repository.run(".ci/full");

    assertThat(ran.exitCode()).isOne();
    assertThat(ran.output()).contains("the tool unknown is missing");
    assertThat(repository.due()).containsExactlyInAnyOrder("BadIT", "ToolIT");
  }

  @Test
  void aSuiteThatFailsIsDueAgain() throws Exception {
    SmallRepository repository = new SmallRepository(temp, "AIT 1 - a");
    assertThat(repository.run(".ci/full").exitCode()).isZero();
    repository.on("AIT", "exit 1");

    assertThat(repository.run(".ci/full AIT").exitCode()).isOne();

    assertThat(repository.due()).containsExactly("AIT");
  }

  @Test
  void aRunWithOtherOptionsOrUncommittedChangesProvesNothing() throws Exception {
    SmallRepository repository = new SmallRepository(temp, "AIT 1 - a");
    assertThat(repository.run(".ci/full AIT -Donly=some").exitCode()).isZero();
    assertThat(repository.due()).containsExactly("AIT");

    repository.write("a/new", "");
    repository.on("AIT", "rm ../a/new");
    assertThat(repository.run(".ci/full").exitCode()).isZero();
    assertThat(repository.due()).containsExactly("AIT");
  }

  @Test
  void anInterruptedRunEndsItsTestsAndKeepsWhatHasPassed() throws Exception {
    SmallRepository repository = new SmallRepository(temp, "AIT 1 - a", "BIT 1 - a");
    repository.on("BIT", "tail -f /dev/null & echo waiting; wait");
    Process full = repository.start("exec .ci/full AIT BIT");
    assertThat(full.inputReader().lines().anyMatch("waiting"::equals)).isTrue();
    List<ProcessHandle> children = full.descendants().toList();

    full.toHandle().destroy();

    assertThat(full.waitFor()).isEqualTo(130);
    assertThat(children).isNotEmpty();
    // An exited process has no command, even if it has not been reaped.
    await().until(() -> children.stream().allMatch(child -> child.info().command().isEmpty()));
    assertThat(repository.due()).containsExactly("BIT");
  }

  @Test
  void theGateRefusesAReleaseWhileASuiteIsDue() throws Exception {
    SmallRepository repository = new SmallRepository(temp, CORE);
    assertThat(repository.run(".ci/full").exitCode()).isZero();
    repository.write("core/new", "");
    repository.commit();
    assertThat(repository.run(".ci/run lint").exitCode()).isZero();

    repository.write("module/src/test/resources/surface/0.9.0.txt", "flag get -b");
    repository.commit();
    Ran refused = repository.run(".ci/run lint");
    assertThat(refused.exitCode()).isOne();
    assertThat(refused.output()).contains("Run .ci/full: CoreIT");

    assertThat(repository.run(".ci/full").exitCode()).isZero();
    repository.write("core/newer", "");
    assertThat(repository.run(".ci/run lint").exitCode()).isZero();
  }

  @Test
  void anUnknownNameIsRefusedBeforeAnythingRuns() throws Exception {
    SmallRepository repository = new SmallRepository(temp, CORE);

    assertThat(repository.run(".ci/full CoreIT Typo").exitCode()).isEqualTo(2);
    assertThat(repository.run(".ci/run lint typo").exitCode()).isEqualTo(2);
    assertThat(repository.takeCalls()).isEmpty();
  }
}
