package dev.flotilla.launcher.options;

import picocli.CommandLine.Option;

/** {@code --memory}. The start script reads and checks it, before there is a JVM. */
public final class MemoryOption {
  @SuppressWarnings("UnusedVariable") // declared for the help and for the parser
  @Option(
      names = "--memory",
      paramLabel = "SIZE",
      description =
          "How much memory this process may use, as in 8GiB or 75%%; at least 512MiB. Default: FLOTILLA_MEMORY, else the container's limit, else a quarter of the machine.")
  private String memory = "";
}
