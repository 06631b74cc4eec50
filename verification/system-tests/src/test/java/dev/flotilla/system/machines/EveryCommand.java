package dev.flotilla.system.machines;

import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Runs every command without {@code --cluster}, and prints each after a {@code $}. {@link
 * IncidentsIT} copies this one class file to a server, where a JVM per command would take minutes.
 */
public final class EveryCommand {
  /** The commands that need no existing cluster, and those that would become a server. */
  private static final Set<String> SKIPPED =
      Set.of("up", "start", "demo", "simulate", "completion", "node", "balancer");

  private static final Map<String, String> VALUES =
      Map.of(
          "GROUP", "g1",
          "TIME", "1m",
          "N", "1",
          "ADDRESS", "192.0.2.1",
          "TARGET", "backups",
          "FILE", "backup.key",
          "KEY=VALUE", "dead-after=30m");

  private static final Map<String, List<String>> VARIANTS =
      Map.of(
          "cas", List.of(" new"),
          "delete", List.of(" n1"),
          "restart", List.of(" --rolling"),
          "watch-cluster", List.of(" --count 1"),
          "verify", List.of(" --timeout 3s"),
          "quota set", List.of(" --bytes 1GiB"),
          "cert renew", List.of("", " ca"));

  private EveryCommand() {}

  public static void main(String[] arguments) {
    Terminal terminal = Terminal.system(System.getenv());
    runSubcommands(terminal, CommandTree.of(terminal));
    System.exit(0);
  }

  private static void runSubcommands(Terminal terminal, CommandLine parent) {
    for (CommandLine command : parent.getSubcommands().values().stream().distinct().toList()) {
      CommandSpec spec = command.getCommandSpec();
      String name = spec.qualifiedName().substring("flotilla ".length());
      if (spec.usageMessage().hidden() || SKIPPED.contains(name)) {
        continue;
      }
      String required =
          spec.positionalParameters().stream()
              .filter(ArgSpec::required)
              .map(parameter -> " " + VALUES.getOrDefault(parameter.paramLabel(), "n1"))
              .collect(Collectors.joining());
      for (String variant : VARIANTS.getOrDefault(name, List.of(""))) {
        String line = name + required + variant;
        terminal.line("$ " + line);
        terminal.line("exit code " + CommandTree.execute(terminal, line.split(" ", -1)));
      }
      runSubcommands(terminal, command);
    }
  }
}
