package dev.flotilla.launcher.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.flotilla.launcher.archive.RestoreOptions;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Tests how the real command tree parses option values. No command runs. */
final class OptionConvertersTest {
  private static CommandSpec parse(String... arguments) {
    return CommandTree.forCommand(new CommandRun().terminal, arguments[0])
        .parseArgs(arguments)
        .asCommandLineList()
        .getLast()
        .getCommandSpec();
  }

  @ParameterizedTest
  @CsvSource({
    "get k, --timeout, 1h30m, PT1H30M",
    "get k, --timeout, 90 seconds, PT1M30S",
    "get k, --timeout, 1d, PT24H",
    "get k, --timeout, 500us, PT0.0005S",
    "backup prune b, --keep, 2w, PT336H",
    "backup prune b, --keep, 1min, PT1M",
    "backup prune b, --keep, 1h30m, PT1H30M",
    "backup run b, --every, 36500d, PT876000H",
    "backup run b, --spool-limit, 1.5GB, 1610612736",
    "backup prune b, --dry-run, yes, true",
    "groups add g4, --force, OFF, false",
    "set k v, --if-absent, 1, true",
    "up, --fresh, TRUE, true"
  })
  void flagsTakeOrdinaryValues(String command, String flag, String text, String value) {
    Object read =
        parse((command.replace(' ', '|') + "|" + flag + "=" + text).split("\\|"))
            .findOption(flag)
            .getValue();

    assertThat(read).hasToString(value);
  }

  @ParameterizedTest
  @CsvSource({
    "get k --timeout=2d, the most is 24h",
    "get k --timeout=0s, the least is",
    "get k --timeout=5, needs a unit",
    "backup prune b --keep=1M, may mean months",
    "backup prune b --keep=0.5s, the least is 1s",
    "backup run b --spool-limit=0, such as 4KiB",
    "backup run b --spool=~/x, $HOME/x",
    "backup create b --key=~/k, $HOME/k",
    "up --fresh=maybe, true or false"
  })
  void aRefusalNamesTheFlagAndItsValue(String command, String why) {
    String[] flag = command.substring(command.indexOf("--")).split("=");

    assertThatExceptionOfType(ParameterException.class)
        .isThrownBy(() -> parse(command.split(" ")))
        .withMessageContainingAll(flag[0], "found \"" + flag[1] + "\"", why)
        .withMessageNotContaining("Exception");
  }

  @ParameterizedTest
  @CsvSource({
    "2026-12-27T00:59:00+0100, 2026-12-26T23:59:00Z",
    "2026-12-26 23:59:00 UTC, 2026-12-26T23:59:00Z",
    "@1798329540, 2026-12-26T23:59:00Z",
    "latest, latest",
    "end, end",
    "20261226-235900-000, 20261226-235900-000"
  })
  void aRestoreTakesOrdinaryTimes(String text, String passedOn) {
    assertThat(restoreOptions("--to", text).arguments()).containsExactly("--to=" + passedOn);
  }

  @Test
  void aFolderThatWasMadeUnderAnUnexpandedTildeIsUsedWithAWarning() {
    List<String> warnings = new ArrayList<>();
    Path made = Path.of("./~/data");

    assertThat(OptionConverters.path("~/data", made::equals, warnings::add)).isEqualTo(made);

    assertThat(warnings).singleElement().asString().contains("./~/data", "$HOME/data");
  }

  /** {@code up --restore} runs {@code restore} twice, and both must find the same point. */
  @Test
  void aRelativeTimeIsFixedOnce() {
    Instant before = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    RestoreOptions options = restoreOptions("--to", "-5m");
    List<String> passedOn = options.arguments();

    Instant time = Instant.parse(passedOn.getFirst().substring("--to=".length()));
    assertThat(time.plus(Duration.ofMinutes(5))).isBetween(before, Instant.now());
    assertThat(options.arguments()).isEqualTo(passedOn);
  }

  private static RestoreOptions restoreOptions(String flag, String value) {
    return (RestoreOptions)
        parse("restore", "backups", flag, value).mixins().get("restoreOptions").userObject();
  }
}
