package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.build.SmallRepository.Ran;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What {@code .ci/release} runs, remembers and refuses. */
@EnabledOnOs(OS.LINUX)
final class ReleaseRunTest {
  private SmallRepository repository;
  private String candidate;

  /** Only CoreIT is short enough for {@code .ci/run}, so that the gate selects no other suite. */
  @BeforeEach
  void createRepository(@TempDir Path temp) throws Exception {
    repository =
        new SmallRepository(
            temp,
            "[core]",
            "CoreIT 1 -",
            "[raft]",
            "LogIT 1500 -",
            "VoteIT 1500 -",
            "[redis]",
            "ListIT 1500 -",
            "HashIT 1500 -");
    candidate = repository.commit();
  }

  @Test
  void everySuiteRunsOnceAndTheResultsStayOutsideGit() throws Exception {
    assertPasses(".ci/release");
    assertThat(repository.takeCalls())
        .startsWith("spotless:check", "test-compile", "verify")
        .containsOnlyOnce("CoreIT", "LogIT", "VoteIT", "ListIT", "HashIT");
    assertThat(repository.run("git status --porcelain").output()).isEmpty();

    assertPasses("git clean -qxdf && .ci/release");
    assertThat(repository.takeCalls()).isEmpty();
  }

  @Test
  void anInterruptedRunResumes() throws Exception {
    repository.interrupt(".ci/release", "VoteIT");
    repository.takeCalls();

    assertPasses(".ci/release");

    assertThat(repository.takeCalls())
        .containsExactly("test-compile", "VoteIT", "ListIT", "HashIT");
  }

  @Test
  void aPartCountsForTheWholeRunButReleasesNothing() throws Exception {
    repository.write("module/target/classes/Stale.class", "");

    Ran part = repository.run(".ci/release --only raft ListIT && test ! -e module/target/classes");

    assertThat(part.exitCode()).isZero();
    assertThat(part.output()).doesNotContain("can be released");
    assertThat(repository.takeCalls()).containsExactly("test-compile", "LogIT", "VoteIT", "ListIT");
    assertPasses(".ci/release");
    assertThat(repository.takeSuites()).containsExactly("CoreIT", "HashIT");
    assertRefused(".ci/release --only typo", "typo");
  }

  @Test
  void aFixRunsTheGateTheFailedSuitesAndItsArea() throws Exception {
    repository.on("LogIT", "exit 1");
    Ran failed = repository.run(".ci/release");
    assertThat(failed.exitCode()).isOne();
    assertThat(failed.output()).contains("failed: LogIT\n", candidate.substring(0, 12) + " AREA");
    assertThat(repository.takeSuites()).hasSize(5);
    repository.on("LogIT", "");
    repository.commit();

    assertPasses(".ci/release --since " + candidate + " redis");

    assertThat(repository.takeCalls())
        .startsWith("spotless:check", "test-compile", "verify")
        .filteredOn(call -> call.endsWith("IT"))
        .containsExactly("CoreIT", "LogIT", "ListIT", "HashIT");
  }

  @Test
  void theRunAfterAFixResumesAndPassesItsResultsOn() throws Exception {
    assertPasses(".ci/release");
    String fix = repository.commit();
    String command = ".ci/release --since " + candidate + " redis";
    repository.interrupt(command, "HashIT");
    repository.takeCalls();

    assertPasses(command);
    assertThat(repository.takeSuites()).containsExactly("HashIT");

    repository.commit();
    assertPasses(".ci/release --since " + fix + " raft");
    assertThat(repository.takeSuites()).containsExactly("CoreIT", "LogIT", "VoteIT");
  }

  @Test
  void aNewCommitInheritsNothingUnlessAsked() throws Exception {
    assertPasses(".ci/release");
    repository.commit();
    repository.takeCalls();

    assertPasses(".ci/release");

    assertThat(repository.takeSuites()).hasSize(5);
  }

  @Test
  void aPlainRunDropsInheritedResults() throws Exception {
    assertPasses(".ci/release");
    repository.commit();
    assertPasses(".ci/release --since " + candidate + " redis");
    repository.takeCalls();

    assertPasses(".ci/release");

    assertThat(repository.takeSuites()).contains("LogIT", "VoteIT").doesNotContain("ListIT");
  }

  @Test
  void aFixCannotSkipTheResultsOfALaterRun() throws Exception {
    assertPasses(".ci/release");
    String later = repository.commit();
    repository.on("LogIT", "exit 1");
    repository.run(".ci/release --since " + candidate + " raft");
    repository.commit();

    assertRefused(".ci/release --since " + candidate + " redis", later.substring(0, 12));
  }

  @Test
  void aResumedRunDiscardsTheClassesOfOtherBuilds() throws Exception {
    repository.interrupt(".ci/release", "VoteIT");
    repository.write("module/target/classes/Stale.class", "");

    assertPasses(".ci/release && test ! -e module/target/classes/Stale.class");
  }

  @Test
  void aFailedGateFailsTheRelease() throws Exception {
    repository.on("verify", "exit 1");

    Ran ran = repository.run(".ci/release");

    assertThat(ran.exitCode()).isOne();
    assertThat(ran.output()).contains("failed: .ci/run\n");
  }

  @Test
  void uncommittedChangesAreRefused() throws Exception {
    repository.write("new", "");

    assertRefused(".ci/release", "not committed");
    assertThat(repository.takeCalls()).isEmpty();
  }

  @Test
  void aChangeDuringASuiteEndsTheRunWithoutItsResult() throws Exception {
    repository.on("ListIT", "touch ../new");
    assertRefused(".ci/release", "not committed");
    repository.on("ListIT", "git commit -q --allow-empty -m moved");
    assertRefused("rm new && .ci/release", "HEAD has moved");
    repository.on("ListIT", "");
    repository.takeCalls();

    assertPasses("git checkout -q " + candidate + " && .ci/release");

    assertThat(repository.takeSuites()).containsExactly("ListIT", "HashIT");
  }

  @Test
  void aFixNeedsAnAreaAndAnAncestorWithResults() throws Exception {
    assertPasses(".ci/release");
    String untested = repository.commit();
    repository.commit();
    repository.takeCalls();

    assertRefused(".ci/release --since " + candidate, "AREA...");
    assertRefused(".ci/release --since " + candidate + " typo", "found 'typo'");
    assertRefused(".ci/release --since typo raft", "expected a commit");
    assertRefused(".ci/release --since " + untested + " raft", "no results");
    assertRefused(
        "git checkout -q %1$s~ && .ci/release --since %1$s raft".formatted(candidate),
        "not an ancestor");
    assertThat(repository.takeCalls()).isEmpty();
  }

  private void assertPasses(String commands) throws Exception {
    Ran ran = repository.run(commands);
    assertThat(ran.exitCode()).as(ran.output()).isZero();
    assertThat(ran.output()).contains("can be released");
  }

  private void assertRefused(String commands, String reason) throws Exception {
    Ran ran = repository.run(commands);
    assertThat(ran.exitCode()).as(ran.output()).isEqualTo(2);
    assertThat(ran.output()).contains(reason);
  }
}
