package dev.flotilla.launcher.restart;

import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.server.config.ProcessCredentials;
import java.time.Duration;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options shared by {@code flotilla restart} and its subcommands. */
final class RestartOptions {
  @Mixin ClusterOption cluster = new ClusterOption();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = OptionConverters.Timeout.class,
      description =
          "Timeout for each wait: until a node may stop, has restarted, and has caught up. Default: 2m.")
  Duration timeout = Duration.ofMinutes(2);

  @Option(
      names = "--allow-downtime",
      description =
          "Also restarts a node of a group with one or two voters, which is unavailable meanwhile.")
  boolean allowDowntime;

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description =
          "With TLS: whose certificate to use. On a node's machine, name that node. Default: admin.")
  String certificate = ProcessCredentials.ADMIN;
}
