package dev.flotilla.launcher.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.terminal.Table.Cell;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class TableTest {

  @Test
  void columnsAreAsWideAsTheirWidestCellAndNumbersStandAtTheRight() {
    Table table =
        new Table("NODE", ">TERM", "ROLE")
            .row("n1", 7, "leader")
            .row("n10000", 123_456, "follower");
    assertThat(table.lines(UnaryOperator.identity()))
        .containsExactly(
            "NODE      TERM  ROLE", "n1           7  leader", "n10000  123456  follower");
  }

  @Test
  void colourDoesNotCountAsWidth() {
    Table table =
        new Table("A", "B").row(new Cell("xy", text -> "<green>" + text + "</green>"), "1");
    assertThat(table.lines(UnaryOperator.identity()).get(1)).isEqualTo("<green>xy</green>  1");
  }

  @Test
  void noColourAndNoProgressWithoutATerminal() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Terminal terminal = new Terminal(new PrintStream(out), System.err, false, false);
    terminal.progress("waiting");
    terminal.line(terminal.green("ready"));
    assertThat(out.toString()).isEqualTo("ready" + System.lineSeparator());
  }

  @Test
  void noColorIsHonoured() {
    System.setProperty(Terminal.TTY_PROPERTY, "true");
    try {
      assertThat(Terminal.system(Map.of()).green("x")).contains("[32mx");
      assertThat(Terminal.system(Map.of("NO_COLOR", "1")).green("x")).isEqualTo("x");
      assertThat(Terminal.system(Map.of("NO_COLOR", "")).green("x")).contains("[32mx");
      assertThat(Terminal.system(Map.of("TERM", "dumb")).green("x")).isEqualTo("x");
    } finally {
      System.clearProperty(Terminal.TTY_PROPERTY);
    }
  }
}
