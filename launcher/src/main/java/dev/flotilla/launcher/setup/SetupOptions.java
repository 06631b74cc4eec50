package dev.flotilla.launcher.setup;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.OutputOption;
import java.nio.file.Path;
import java.time.Clock;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of the {@code flotilla setup} subcommands that run on the operator's machine. */
final class SetupOptions {
  @Option(
      names = {"-c", "--cluster"},
      paramLabel = "FILE",
      defaultValue = "${env:FLOTILLA_CLUSTER}",
      description = "The cluster file. Default: FLOTILLA_CLUSTER if set, else ./cluster.yaml.")
  private @Nullable String clusterFile;

  @Mixin OutputOption output = new OutputOption();

  SetupDirectory directory() {
    String file =
        clusterFile == null || clusterFile.isEmpty() ? MachineBundle.CLUSTER_FILE : clusterFile;
    if (!file.matches(".*\\.ya?ml")) {
      throw CommandFailure.usage(
          "Expected a cluster file such as shop/cluster.yaml, found " + file + ".",
          "Name it with --cluster.");
    }
    return new SetupDirectory(Path.of(file), Clock.systemUTC());
  }
}
