package dev.flotilla.launcher.options;

import picocli.CommandLine.Option;

/** The {@code --memory} option, which the start script reads and validates. */
public final class MemoryOption {
  // Declared only so that picocli accepts and documents the option.
  @SuppressWarnings("UnusedVariable")
  @Option(
      names = "--memory",
      paramLabel = "SIZE",
      description =
          "How much memory this process may use, as in 8GiB or 75%%; at least 512MiB. Default: FLOTILLA_MEMORY, else the container's limit, else a quarter of the machine's memory.")
  private String memory = "";
}
