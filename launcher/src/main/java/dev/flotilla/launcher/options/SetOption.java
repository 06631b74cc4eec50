package dev.flotilla.launcher.options;

import dev.flotilla.server.config.Overrides;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options {@code --set} and {@code --insecure}, which override settings for one run. */
public final class SetOption {
  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "Overrides a setting of the cluster file for this run, as in --set timings.heartbeat=100ms. The environment variable FLOTILLA_TIMINGS_HEARTBEAT does the same; the flag takes precedence.")
  private List<String> settings = new ArrayList<>();

  @Option(
      names = "--insecure",
      description =
          "Allows non-loopback addresses without TLS or client certificates. The same as --set insecure=true.")
  private boolean insecure;

  public Overrides overrides() {
    return overrides(List.of());
  }

  /**
   * Returns the overrides from these options and the environment. {@code additional} has the {@code
   * path=value} settings of options that are shorthand for a setting.
   */
  public Overrides overrides(List<String> additional) {
    return Overrides.of(
            Stream.concat(allSettings().stream(), additional.stream()).toList(), System.getenv())
        .forServer();
  }

  private List<String> allSettings() {
    List<String> all = new ArrayList<>(settings);
    if (insecure) {
      all.add("insecure=true");
    }
    return all;
  }

  /** Returns these options as arguments for a child process. */
  public List<String> arguments() {
    return allSettings().stream().flatMap(set -> Stream.of("--set", set)).toList();
  }
}
