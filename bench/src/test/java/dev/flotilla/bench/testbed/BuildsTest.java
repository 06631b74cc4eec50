package dev.flotilla.bench.testbed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.server.BenchEnvironment;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
        .extracting(round -> Turns.inOrder(round, systems).getFirst())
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
                  turns.repeat(3, round -> steps.add(name + round));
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
                    turns.repeat(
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
