package dev.flotilla.launcher.topology;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.operations.PlacementReport;
import dev.flotilla.control.operations.PlacementReport.Step;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlacementCommandTest {
  private static Step repair(String group, String waitsFor, long seconds) {
    String action = "move the replica of " + group + " from n3 to n6";
    String state = waitsFor.isEmpty() ? "running" : "waiting";
    return new Step("repair", state, group, "n3", "n6", action, "n3 is dead", waitsFor, seconds);
  }

  private static List<String> lines(List<Step> steps, int more) {
    return PlacementCommand.lines(
        new PlacementReport("", false, false, false, Map.of(), List.of(), steps, more));
  }

  @Test
  void theManualsExampleMatchesTheActualOutput() throws IOException {
    List<String> lines =
        lines(List.of(repair("meta", "", 4), repair("g1", "n6 is receiving meta", 0)), 0);
    assertThat(Files.readString(Path.of("..", "docs/operate/placement.md")))
        .contains(String.join("\n", lines.subList(0, 4)));
  }

  @Test
  void aLongPlanIsCutAndSaysSo() {
    assertThat(lines(Collections.nCopies(40, repair("g1", "", 0)), 5))
        .hasSizeLessThan(40)
        .contains("15 more steps follow; see -o json.");
  }

  @Test
  void aSettingWithoutAValueOrGivenTwiceIsAUsageError(@TempDir Path empty) {
    for (String second : List.of("dead-after", "cooldown=2m")) {
      CommandRun run = new CommandRun();
      assertThat(run.run("placement", "set", "cooldown=1m", second, "-c", empty.toString()))
          .isEqualTo(ExitCode.USAGE);
      assertThat(run.err()).contains("KEY=VALUE", second);
    }
  }
}
