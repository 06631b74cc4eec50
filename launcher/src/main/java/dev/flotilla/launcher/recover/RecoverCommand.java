package dev.flotilla.launcher.recover;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.grpc.GrpcRecoveryPorts;
import dev.flotilla.backup.recover.ArchivedLog;
import dev.flotilla.backup.recover.GroupRecovery;
import dev.flotilla.backup.recover.RecoveryPlan;
import dev.flotilla.backup.recover.RecoveryRefused;
import dev.flotilla.backup.recover.RecoveryRequest;
import dev.flotilla.backup.restore.CounterFloor;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.archive.WorkDirectory;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.FileLayout;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla recover}, which bootstraps a group again after it has permanently lost
 * its quorum, possibly losing writes. The data comes from the newest surviving replica, or from a
 * generation in a backup archive.
 */
@Command(
    name = "recover",
    description = {
      "Rebuilds a group that has permanently lost its quorum. Writes may be lost.",
      "",
      "It uses the newest surviving log, shows its plan, and asks you to confirm the group's name.",
      "The lost nodes are removed from the cluster, and must stay offline. If the metadata group (meta)",
      "is lost too, recover it first. If the command is interrupted, repeat it."
    },
    footer = {
      "  flotilla recover g1 --lost n2,n3 --dry-run     shows the plan",
      "  flotilla recover meta --lost n2,n3",
      "  flotilla recover g1 --lost n1,n2,n3 --archive /backups"
    })
public final class RecoverCommand implements Callable<Integer> {
  private static final int MAX_INPUT_BYTES = 1_024;

  @Parameters(paramLabel = "GROUP", description = "The group that has lost its quorum.")
  private String group = "";

  @Option(
      names = "--lost",
      split = ",",
      paramLabel = "NODE",
      description =
          "The permanently lost nodes. Omit nodes that are running again with an empty disk.")
  private List<String> lostNodes = new ArrayList<>();

  @Option(
      names = "--archive",
      paramLabel = "TARGET",
      description = "A backup target, which is used if it is newer than every surviving replica.")
  private @Nullable String archive;

  @Option(
      names = "--generation",
      paramLabel = "NAME",
      description = "The generation (timeline) to use, if the archive has several recent ones.")
  private @Nullable String generation;

  @Option(
      names = "--accept-empty-slots",
      description = "Allows slots or a keyspace without a surviving copy to start empty.")
  private boolean acceptEmpty;

  @Option(
      names = "--open",
      description =
          "If no copy of meta survives, starts it without users, so that access is unrestricted.")
  private boolean open;

  @Option(
      names = "--nodes",
      split = ",",
      paramLabel = "NODE",
      description =
          "The group's new voters. Default: the survivors, plus replacements for the lost nodes.")
  private List<String> nodes = new ArrayList<>();

  @Option(names = "--dry-run", description = "Shows the plan, and changes nothing.")
  private boolean dryRun;

  @Option(
      names = "--confirm",
      paramLabel = "GROUP",
      description = "The group's name again, to skip the confirmation prompt.")
  private @Nullable String confirmedGroup;

  @Option(
      names = "--floor",
      paramLabel = "NUMBER",
      description =
          "The minimum for new revisions. Needed only if lost writes had revisions above the Unix time in microseconds.")
  private long revisionFloor;

  @Option(
      names = "--work-dir",
      paramLabel = "FOLDER",
      description =
          "The directory in which the group is rebuilt, with free space for three times its data. Default: the temporary directory.")
  private @Nullable Path workDirectory;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = OptionConverters.Timeout.class,
      description = "How long to wait for a node before treating it as unresponsive. Default: 10s.")
  private Duration timeout = Duration.ofSeconds(10);

  @Mixin private ClusterOption cluster = new ClusterOption();

  @Mixin private TargetOptions targetOptions = new TargetOptions();

  private final Terminal terminal;
  private final InputStream in;

  public RecoverCommand(Terminal terminal) {
    this(terminal, System.in);
  }

  RecoverCommand(Terminal terminal, InputStream in) {
    this.terminal = terminal;
    this.in = in;
  }

  @Override
  public Integer call() {
    checkOptions();
    ClusterConfig config = cluster.config();
    try (ClusterConnection connection =
            new ClusterConnection(config, timeout, /* stateHash= */ false);
        GrpcRecoveryPorts remoteCalls =
            new GrpcRecoveryPorts(
                FileLayout.of(config),
                config.grpcAddresses(),
                connection.admin(),
                connection.network(),
                timeout);
        OpenArchive backups = archive == null ? null : targetOptions.open(archive);
        WorkDirectory work = new WorkDirectory(workDirectory);
        RecoveryPlan plan =
            new GroupRecovery(
                    remoteCalls,
                    backups == null ? null : newestArchivedLog(backups.archive()),
                    work.workspace(),
                    ProgressDisplay.meter(terminal))
                .plan(
                    new RecoveryRequest(
                        group, lostNodes, nodes, acceptEmpty, open, revisionFloor))) {
      plan.describe().forEach(terminal::line);
      // A plan is "done" if an earlier invocation has already completed the recovery.
      if (dryRun) {
        terminal.line("Nothing was changed.");
      } else if (!plan.isDone()) {
        confirm();
        execute(plan);
      }
      return ExitCode.DONE;
    } catch (RecoveryRefused e) {
      throw CommandFailure.failed(String.valueOf(e.getMessage()), e.advice(), e);
    } catch (IOException | StateStorageException e) {
      throw BackupFailures.ofRebuild(e, "three times the group's data");
    }
  }

  private void checkOptions() {
    // Revisions resume at or above the floor, and must stay in the range that is exact in JSON.
    if (revisionFloor < 0 || revisionFloor >= CounterFloor.LIMIT) {
      throw CommandFailure.usage("--floor must be from 0 to " + (CounterFloor.LIMIT - 1) + ".", "");
    }
    if (generation != null && archive == null) {
      throw CommandFailure.usage("--generation needs --archive.", "");
    }
    if (confirmedGroup != null && !confirmedGroup.equals(group)) {
      throw CommandFailure.usage("--confirm names " + confirmedGroup + ", not " + group + ".", "");
    }
  }

  private ArchivedLog newestArchivedLog(Archive backups) throws IOException {
    // Select everything up to the last archived log entry. Notices are warnings for the operator.
    RestorePoint end = backups.choose(new RestoreGoal.End(), generation);
    end.notices().forEach(terminal::printErr);
    return new ArchivedLog(backups, end, generation != null);
  }

  private void confirm() throws IOException {
    if (confirmedGroup != null) {
      return;
    }
    terminal.line();
    terminal.line(terminal.bold("To go on, type the group's name, " + group + ":"));
    // Read without buffering, so that input meant for a script's next command is not consumed.
    byte[] input = new byte[MAX_INPUT_BYTES];
    int length = 0;
    for (int next; length < input.length && (next = in.read()) >= 0 && next != '\n'; ) {
      input[length++] = (byte) next;
    }
    if (!new String(input, 0, length, StandardCharsets.UTF_8).strip().equals(group)) {
      throw CommandFailure.failed(
          "That is not the group's name. Nothing was changed.",
          "A script gives it with --confirm " + group + ".");
    }
  }

  private void execute(RecoveryPlan plan) {
    try {
      List<String> result = plan.execute();
      terminal.line();
      result.forEach(terminal::line);
    } catch (IOException e) {
      throw CommandFailure.failed(
          BackupFailures.of(e).text(), "The recovery is not finished. Repeat the command.", e);
    }
  }
}
