package dev.flotilla.bench.testbed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.ServerStarter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class BuildsTest {
  @TempDir private Path folder;

  private final StringWriter told = new StringWriter();
  private final List<String> steps = new CopyOnWriteArrayList<>();

  @Test
  void eachSystemIsFirstInOneRound() {
    List<String> systems = List.of("a", "b", "c");

    assertThat(List.of(1, 2, 3))
        .extracting(round -> TrialRunner.rotatedOrder(round, systems).getFirst())
        .isEqualTo(systems);
  }

  @Test
  void twoBuildsPrepareFirstAndThenAlternateRoundByRound() throws Exception {
    boolean succeeded =
        builds("a", "b")
            .run(
                "work",
                (testbed, turns) -> {
                  String name = testbed.log.prefix();
                  steps.add(name + " prepares");
                  turns.runRounds(3, round -> steps.add(name + round));
                  steps.add(name + " goes on");
                });

    assertThat(succeeded).isTrue();
    assertThat(steps)
        .containsExactly(
            "a prepares",
            "b prepares",
            "b1",
            "a1",
            "a2",
            "b2",
            "b3",
            "a3",
            "a goes on",
            "b goes on");
  }

  @Test
  void aBuildThatFailsDoesNotHoldUpTheOther() throws Exception {
    boolean succeeded =
        builds("a", "b")
            .run(
                "work",
                (testbed, turns) ->
                    turns.runRounds(
                        3,
                        round -> {
                          steps.add(testbed.log.prefix() + round);
                          if (steps.getLast().equals("a1")) {
                            throw new IOException("no luck");
                          }
                        }));

    assertThat(succeeded).isFalse();
    assertThat(steps).containsExactly("b1", "a1", "b2", "b3");
    assertThat(told.toString()).contains("work has failed", "no luck");
  }

  @Test
  void workThatHangsIsGivenUp() throws Exception {
    assertThat(builds("a", "b").run("work", Duration.ZERO, (_, _) -> new CountDownLatch(1).await()))
        .isFalse();
    assertThat(told.toString()).contains("work has not ended");
  }

  @Test
  void idleSystemsArePausedDuringATrialAndResumedEvenIfItFails() throws Exception {
    Map<String, Long> pids = new ConcurrentHashMap<>();
    try (Builds builds = builds("a", "b")) {
      builds.run(
          "work",
          (testbed, turns) -> {
            String name = testbed.log.prefix();
            Deployment working = testbed.start(Testbed.Kind.FLOTILLA, new Sleeper());
            pids.put(name + " works", working.pids().getFirst());
            pids.put(
                name + " waits", testbed.start(Testbed.Kind.ETCD, new Sleeper()).pids().getFirst());
            Reading.Generator load =
                _ -> {
                  // A signal takes effect a moment after it is sent.
                  await().until(() -> running(pids).equals(List.of(name + " works")));
                  steps.add(name + " ran alone");
                  throw new IOException("no luck");
                };
            TrialRunner.Candidate entrant =
                new TrialRunner.Candidate(Subject.FLOTILLA, working, load);
            turns.runRounds(1, round -> turns.runTrial(Experiment.SET_COST, round, 0, entrant));
          });

      assertThat(steps).containsExactly("b ran alone", "a ran alone");
      assertThat(running(pids)).hasSize(4);
    }
  }

  @Test
  void aSystemGetsLoadAfterItsPauseAndBeforeItIsMeasured() throws Exception {
    try (Builds builds = builds("a")) {
      builds.run(
          "work",
          (testbed, turns) -> {
            List<TrialRunner.Candidate> entrants = new ArrayList<>();
            for (Testbed.Kind kind : List.of(Testbed.Kind.FLOTILLA, Testbed.Kind.ETCD)) {
              Reading.Generator load =
                  seconds -> {
                    steps.add(RunLog.label(kind) + " " + seconds);
                    return new Reading(1, seconds, 0, 0, 0, 0);
                  };
              entrants.add(new TrialRunner.Candidate("", testbed.start(kind, new Sleeper()), load));
            }
            for (int entrant : new int[] {0, 1, 1}) {
              turns.runTrial(Experiment.SET_COST, 1, 4, entrants.get(entrant));
            }
          });
    }

    assertThat(steps).containsExactly("flotilla 4", "etcd 1", "etcd 4", "etcd 4");
  }

  private static List<String> running(Map<String, Long> pids) throws IOException {
    List<String> names = new ArrayList<>();
    for (Map.Entry<String, Long> each : pids.entrySet()) {
      if (!Files.readString(Path.of("/proc/" + each.getValue(), "status")).contains("(stopped)")) {
        names.add(each.getKey());
      }
    }
    return names;
  }

  /** A system of one process that does nothing. */
  private record Sleeper() implements ServerStarter {
    @Override
    public String version(BenchEnvironment environment) {
      return "";
    }

    @Override
    public Servers start(BenchEnvironment environment, Processes processes) throws IOException {
      long pid = processes.start("sleep", List.of("sleep", "600"), Map.of()).pid();
      return new Servers("", List.of(), List.of(pid));
    }
  }

  private Builds builds(String... names) {
    BenchWorkspace workspace = new BenchWorkspace(folder, folder, folder, "");
    BenchEnvironment environment = new BenchEnvironment(folder, folder, 0);
    StoredRun empty =
        new StoredRun(new StoredRun.Conditions("", "", "", "", "", Map.of()), List.of());
    return new Builds(
        Stream.of(names)
            .map(name ->
                new Testbed(
                    environment, workspace, 512, new RunLog(new PrintWriter(told), 0, name)))
            .map(testbed -> new Builds.Build(testbed, empty, _ -> {}))
            .toList(),
        new Scale(3, false));
  }
}
