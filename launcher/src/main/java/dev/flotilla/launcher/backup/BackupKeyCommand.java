package dev.flotilla.launcher.backup;

import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.PluginLoader;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code flotilla backup key}, which creates and rotates the encryption key. */
@Command(
    name = "key",
    synopsisSubcommandLabel = "COMMAND",
    description = "Creates and rotates the key that encrypts backups.")
final class BackupKeyCommand {
  private final Terminal terminal;

  BackupKeyCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Command(
      name = "create",
      description = "Writes a new key file. Never overwrites an existing file.")
  int create(@Parameters(paramLabel = "FILE", description = "The key file.") Path file) {
    try {
      PluginLoader.load().createKey(file);
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
    terminal.line(
        "Wrote "
            + file
            + ". Keep a copy away from the cluster and the target: no backup can be read without it.");
    return ExitCode.DONE;
  }

  @Command(
      name = "rotate",
      description =
          "Adds a key for new backups to a key file. Earlier keys are kept for earlier backups.")
  int rotate(@Parameters(paramLabel = "FILE", description = "The key file.") Path file) {
    try {
      int keyCount = PluginLoader.load().rotateKey(file);
      terminal.line(
          file
              + " has "
              + keyCount
              + " keys now. Replace your copies of it, and restart flotilla backup run.");
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
    return ExitCode.DONE;
  }
}
