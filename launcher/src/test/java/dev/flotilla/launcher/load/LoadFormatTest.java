package dev.flotilla.launcher.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.load.LoadSources;
import dev.flotilla.control.load.ShownKey;
import dev.flotilla.control.load.SlowReport;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LoadFormatTest {
  private static final String CODES = "a\u001b[2J\u009b31m\n";
  private static final LoadSources SOURCES = new LoadSources(List.of(CODES), List.of(), CODES);
  private static final ShownKey KEY = new ShownKey(CODES, "YQ==", false, "g1", 1);
  private static final ShownKey HIDDEN = new ShownKey(null, null, false, "g2", null);

  private final Terminal terminal = new CommandRun().terminal;

  @Test
  void topAlignsFiguresAndPrintsNoControlCharactersFromNames() {
    TopReport.Rates rates = new TopReport.Rates(2_400, 0.5, 0, 0, 3 << 20, 480, 200);
    List<TopReport.Named> named = List.of(new TopReport.Named(CODES, rates));
    List<TopReport.Key> keys =
        List.of(new TopReport.Key(KEY, rates), new TopReport.Key(HIDDEN, rates));
    TopReport report =
        new TopReport(
            List.of(CODES), rates, 7, named, keys, keys, List.of(), named, named, named, SOURCES);

    assertThat(TopCommand.formatReport(terminal, report))
        .startsWith("2,400 operations a second at 1 balancer: 0.5 write, 0 fail")
        .contains("Clients send 7.0 more requests")
        .contains(
            "    2,400        0.5          0    3.0 MiB    0.20 ms  (a key that you may not read)  g2")
        .doesNotContain("\u001b", "\u009b", "KEYS BY TIME");
  }

  @Test
  void slowShowsTheTimeBreakdownAndPrintsNoControlCharactersFromNames() {
    SlowReport.Entry entry =
        new SlowReport.Entry(
            1,
            1_000,
            1_250_000,
            "redis",
            "evalsha",
            CODES,
            List.of(KEY, HIDDEN),
            3,
            CODES,
            CODES,
            CODES,
            CODES,
            "failed",
            CODES,
            Map.of("lock", 1_250_000L),
            "lock",
            0,
            "It waited.");
    SlowReport report =
        new SlowReport(
            100_000, 128, 2, List.of(new SlowReport.Cause("lock", 2, 1)), List.of(entry), SOURCES);

    assertThat(SlowCommand.formatReport(terminal, report, 6_000))
        .startsWith("The slow log keeps the newest 128 operations of 100 ms or more.")
        .contains("By their largest part: lock 2.", "   1.3 s  redis evalsha", "and 1 more key")
        .contains("It waited. It ended with", "lock 1.3 s", "5 s ago, from")
        .doesNotContain("\u001b", "\u009b");
  }
}
