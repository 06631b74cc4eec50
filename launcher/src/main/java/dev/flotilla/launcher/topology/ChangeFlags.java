package dev.flotilla.launcher.topology;

import dev.flotilla.control.operations.ChangeOptions;
import picocli.CommandLine.Option;

/** Options of the commands that change groups and nodes. */
final class ChangeFlags {
  @Option(
      names = "--dry-run",
      description = "Only says what would move, or why the change would be refused.")
  boolean dryRun;

  @Option(names = "--no-wait", description = "Returns once the change is stored.")
  boolean noWait;

  @Option(
      names = "--force",
      description = "Moves slots although clients of 0.1 are connected, which then stop working.")
  boolean force;

  ChangeOptions options() {
    return new ChangeOptions(dryRun, force);
  }
}
