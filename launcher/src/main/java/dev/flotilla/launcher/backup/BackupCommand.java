package dev.flotilla.launcher.backup;

import dev.flotilla.launcher.terminal.Terminal;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code flotilla backup} command, which only groups its subcommands. */
@Command(
    name = "backup",
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Takes backups, archives the log, and manages a backup target.",
      "",
      "A backup is a point-in-time snapshot of all groups: both keyspaces, leases, users and roles. The",
      "cluster keeps serving meanwhile. A target is a directory or s3://BUCKET/PREFIX; flotilla restore",
      "reads it."
    },
    footer = {
      "  flotilla backup create backups                 one backup into a directory",
      "  flotilla backup run backups --keep 14d         backups, and a restore point every five seconds",
      "  flotilla backup list backups                   the times that can be restored",
      "  flotilla backup key create backup.key",
      "  flotilla backup create s3://acme/flotilla --key backup.key --s3-region eu-west-1"
    })
public final class BackupCommand {
  private BackupCommand() {}

  public static CommandLine commandLine(Terminal terminal, CommandLine.IFactory factory) {
    CommandLine backup = new CommandLine(new BackupCommand(), factory);
    for (Object command :
        List.of(
            new BackupCreateCommand(terminal),
            new BackupRunCommand(terminal),
            new BackupListCommand(terminal),
            new BackupVerifyCommand(terminal),
            new BackupPruneCommand(terminal),
            new BackupRetireCommand(terminal),
            new BackupKeyCommand(terminal))) {
      backup.addSubcommand(new CommandLine(command, factory));
    }
    return backup;
  }
}
