package dev.flotilla.launcher.options;

import dev.flotilla.control.operations.ChangeOptions;
import picocli.CommandLine.Option;

/** The options shared by the commands that change the cluster's groups and nodes. */
public final class ChangeFlags {
  @Option(
      names = "--dry-run",
      description = "Only shows what would move, or why the change would be refused.")
  public boolean dryRun;

  @Option(names = "--no-wait", description = "Returns once the change is stored.")
  public boolean noWait;

  @Option(names = "--force", description = "Has no effect.")
  boolean force;

  public ChangeOptions options() {
    return new ChangeOptions(dryRun);
  }
}
