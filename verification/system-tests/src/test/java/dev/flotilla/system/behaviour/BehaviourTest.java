package dev.flotilla.system.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * This build answers requests and commands as the previous release did. At a release, {@code
 * -Dflotilla.behaviour=CHECKOUT} first records what that built checkout answers.
 */
final class BehaviourTest {
  private static final String RELEASE = "0.7.0";
  private static final String RECORDING = RELEASE + ".jsonl";
  private static final Pattern ROUTE = Pattern.compile("(?m)^## `([A-Z]+ /\\S*)`$");

  @TempDir Path temp;

  @Test
  @Timeout(600)
  void responsesMatchTheLastReleasesRecording() throws Exception {
    String checkout = System.getProperty("flotilla.behaviour");
    if (checkout != null) {
      new Recorder(new Release(Path.of(checkout)), temp.resolve("recorded")).record();
    }
    assertThat(replay(RECORDING, Answer.lines("intended.txt")))
        .as("differences from %s; target has this build's answers", RECORDING)
        .isEmpty();
  }

  private List<String> replay(String recording, List<String> intended) throws Exception {
    List<Answer> released = Answer.lines(recording).stream().map(Answer::parse).toList();
    List<Answer> today = play(released.stream().map(Answer::step).toList());
    Files.write(Path.of("target", recording), today.stream().map(Answer::line).toList());
    return new Comparison(Answer.lines("varying.txt"), intended).problems(released, today);
  }

  /** Scripts may cut a table by column, so a new column may only follow the released ones. */
  @Test
  @Timeout(600)
  void theTablesKeepTheirColumns() throws Exception {
    List<String> today = Columns.of(play(Answer.lines("tables.txt")));

    List<String> released = Answer.lines(RELEASE + "-tables.txt");
    assertThat(released).hasSizeGreaterThan(10);
    assertThat(Columns.broken(released, today))
        .as("changed tables; this build prints%n%s", String.join("\n", today))
        .isEmpty();
  }

  /** The option {@code -Dflotilla.tables=CHECKOUT} names the built release to record. */
  @Test
  @EnabledIfSystemProperty(named = "flotilla.tables", matches = ".+")
  @Timeout(600)
  void recordTables() throws Exception {
    Release release = new Release(Path.of(System.getProperty("flotilla.tables")));
    new Recorder(release, temp.resolve("recorded")).recordTables();
  }

  private List<Answer> play(List<String> steps) throws Exception {
    try (Player player = new Player(temp.resolve("replayed"), BehaviourTest::run);
        InJvmCluster _ = player.cluster().inThisJvm()) {
      return player.play(steps);
    }
  }

  private static Player.Printed run(List<String> arguments) {
    CommandRun command = new CommandRun();
    int exitCode = command.run(arguments.toArray(String[]::new));
    return new Player.Printed(exitCode, command.out(), command.err());
  }

  @Test
  void everyRouteHasAStep() throws IOException {
    List<String> steps = Answer.lines("steps.txt");
    String page = Files.readString(Release.THIS.root().resolve("docs/reference/routes.md"));
    assertThat(ROUTE.matcher(page).results().map(route -> route.group(1)))
        .hasSizeGreaterThan(40)
        .allSatisfy(route -> {
          String step = route.replaceAll("\\{\\w+}", "[^ ?]+") + "([ ?].*)?";
          assertThat(steps).as(route).anyMatch(line -> line.matches(step));
        });
  }
}
