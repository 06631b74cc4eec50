package dev.flotilla.launcher.commands;

import dev.flotilla.testing.Fuzzer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Arguments that are nearly valid, separated by line ends. They are parsed and not executed. */
class CommandLineFuzzTest {
  /** Limits the quadratic cost of the parser, which copies the whole list for each argument. */
  private static final int MAX_ARGUMENTS = 100;

  @Test
  void arguments() {
    CommandLine commands = CommandTree.of(new CommandRun().terminal);
    Fuzzer.of("command line")
        .allow(CommandLine.ParameterException.class)
        .examples(
            "up\n--nodes\n3\n--base-port=7000\n--set\ntimings.heartbeat=50ms",
            "set\n--ttl\n30s\n--if-absent\nkey\n@value",
            "get\n-o\njson\n--consistency=lease\nkey",
            "incr\n--by\n5\n--max=100\ncounter",
            "scan\n--prefix\na\n--limit\n10",
            "node\n0\n--config\nconfig.json",
            "members\nadd\ng1\nn4",
            "step-down\ng1",
            "--version")
        .run(input ->
            commands.parseArgs(
                new String(input, StandardCharsets.UTF_8).split("\n", MAX_ARGUMENTS)));
  }
}
