package dev.flotilla.launcher.restore;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.restore.ArchiveSource;
import dev.flotilla.backup.restore.BackupKeys;
import dev.flotilla.backup.restore.RestoreRefusedException;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.common.text.TextFile;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.RestoreOptions;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.archive.WorkDirectory;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.CopyWarnings;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.offline.BackupKeySource;
import dev.flotilla.launcher.offline.CountingTarget;
import dev.flotilla.launcher.options.ExportFormat;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.raft.env.AtomicFile;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.server.json.Json;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.cluster.StoreConnection;
import dev.flotilla.transfer.cluster.StoreTarget;
import dev.flotilla.transfer.file.ScratchFiles;
import dev.flotilla.transfer.jsonl.JsonTarget;
import dev.flotilla.transfer.rdb.RdbTarget;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla undelete}, a selective point-in-time restore. The command replays a
 * generation from a target in a temporary directory, by default up to the newest cut, and copies
 * the selected keys into the running cluster or into a file.
 */
@Command(
    name = "undelete",
    description = {
      "Copies a prefix or a database from a backup into the running cluster or a file.",
      "",
      "It needs no second cluster. Existing keys stay unchanged, and are reported if they differ.",
      "Keys that have expired since are skipped. If the command is interrupted, repeat it.",
      "",
      "Exit code 3 if the backup has no such key at that time, and 1 if a key could not be copied."
    },
    footer = {
      "  flotilla undelete /backups --database 0 --to 2026-03-01T14:05:07.412Z --dry-run",
      "  flotilla undelete /backups --database 0 --to 2026-03-01T14:05:07.412Z --into-database 1",
      "  flotilla undelete /backups --prefix shop/orders/ --to -10m --into-prefix old/orders/",
      "  flotilla undelete s3://backups/shop --key backup.key --prefix redis/ --to -1h --file old.rdb"
    })
public final class UndeleteCommand implements Callable<Integer> {
  /**
   * The RocksDB settings for replaying the backup. The block cache is small, because a sequential
   * read gains little from caching and writing to the cluster needs the memory. The arguments are
   * the cache size, the total and per-database memtable sizes, and the numbers of flush and
   * compaction threads.
   */
  private static final RocksDbResources.Options SMALL_CACHE =
      new RocksDbResources.Options(32L << 20, 16L << 20, 8L << 20, 1, 1);

  @Parameters(
      paramLabel = "TARGET",
      description = "The backup target: a directory, or s3://BUCKET/PREFIX.")
  private String location = "";

  @Mixin private UndeleteScope scope = new UndeleteScope();

  @Option(
      names = "--to",
      paramLabel = "TIME|BACKUP|end",
      description =
          "Reads the keys as they were just before a time such as 2026-03-01T14:05:07.412Z or -5m, in one backup, or at the archive's end. Default: latest, the newest restore point.")
  private @Nullable String to;

  @Option(
      names = "--generation",
      paramLabel = "NAME",
      description = "The generation (timeline) to read, if several contain the time given by --to.")
  private @Nullable String generation;

  @Option(
      names = "--shift-ttl",
      description = "Preserves each key's remaining TTL instead of its absolute expiry time.")
  private boolean shiftTtl;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description = "Writes a file for flotilla import, and needs no cluster.")
  private @Nullable Path file;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "jsonl, rdb, rdb7 or valkey. Default: rdb if the file's name ends in .rdb, otherwise jsonl.")
  private @Nullable ExportFormat format;

  @Option(names = "--overwrite", description = "Overwrites existing keys, or an existing file.")
  private boolean overwrite;

  @Option(
      names = "--skip-quota-check",
      description = "Accepts that a quota may evict the keys, for a user who may not read quotas.")
  private boolean skipsQuotaCheck;

  @Option(
      names = "--dry-run",
      description = "Counts the keys, reports those that already exist, and writes nothing.")
  private boolean dryRun;

  @Option(
      names = "--work-dir",
      paramLabel = "FOLDER",
      description =
          "The directory in which the backup is unpacked, with free space for twice the cluster's data. Default: the temporary directory.")
  private @Nullable Path workDirectory;

  @Mixin private TargetOptions targetOptions = new TargetOptions();
  @Mixin private ClientOptions options = new ClientOptions();

  private final Terminal terminal;
  private final Map<String, @Nullable Object> jsonOutput = Json.object();
  private long overwritten;

  /** Copies the keys of a replayed backup. Each call of {@code sources} starts a new pass. */
  private interface Destination {
    CopyReport copy(Function<CopyReport, KeySource> sources, ScratchFiles scratch)
        throws InterruptedException;
  }

  public UndeleteCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    scope.validate();
    RestoreGoal goal = RestoreOptions.goal(to, Instant.now());
    if (file == null && format != null) {
      throw CommandFailure.usage("--format needs --file.", "");
    }
    try {
      CopyReport report = file == null ? copyToCluster(goal) : copyToFile(goal, file);
      print(report);
      return report.isComplete() ? ExitCode.DONE : ExitCode.FAILED;
    } catch (RestoreRefusedException e) {
      throw CommandFailure.failed(
          BackupFailures.toSentence(String.valueOf(e.getMessage())), e.advice(), e);
    } catch (IOException | StateStorageException e) {
      throw BackupFailures.ofRebuild(e, "twice the data");
    }
  }

  private CopyReport copyToCluster(RestoreGoal goal) throws IOException, InterruptedException {
    try (FlotillaClient client = options.connect()) {
      return replayAndCopy(
          goal,
          /* keepStoredForm= */ false,
          (sources, scratch) -> write(sources, options.bulkConnection(client), scratch));
    }
  }

  private CopyReport write(
      Function<CopyReport, KeySource> sources, StoreConnection cluster, ScratchFiles scratch)
      throws InterruptedException {
    RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
    if (dryRun || overwrite) {
      CopyReport dryRunReport = newReport();
      StoreTarget trial =
          new StoreTarget(cluster, !overwrite, random, scratch, dryRunReport).asDryRun();
      Copier.copy(sources.apply(dryRunReport), trial, options.progress(terminal, "checked"));
      overwritten = trial.overwritten();
      if (dryRun) {
        return dryRunReport;
      }
    }
    terminal.setInterruptNotice("Some keys may be written. Repeat the command with the same time.");
    CopyReport report = newReport();
    KeyTarget target = new StoreTarget(cluster, !overwrite, random, scratch, report);
    return copy(
        sources,
        skipsQuotaCheck
            ? target
            : new CopyWarnings(options.client()).withQuotaCheck(target, report),
        report);
  }

  private CopyReport copyToFile(RestoreGoal goal, Path path)
      throws IOException, InterruptedException {
    if (path.toString().equals("-")
        || (Files.exists(path, LinkOption.NOFOLLOW_LINKS)
            && !Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS))) {
      throw CommandFailure.usage("--file: " + path + " is not a regular file.", "");
    }
    if (Files.exists(path) && !overwrite) {
      throw CommandFailure.failed(
          path + " exists already.", "Choose another name, or add --overwrite.");
    }
    boolean isRdb =
        format == null ? path.toString().endsWith(".rdb") : format != ExportFormat.JSONL;
    if (isRdb && !scope.destinationPrefix().startsWith(RedisKeys.ROOT)) {
      throw CommandFailure.usage(
          "An RDB file holds only the keys of Redis's databases.",
          "Give --database or --prefix redis/, or write JSON lines.");
    }
    CopyReport report = newReport();
    if (dryRun) {
      return replayAndCopy(
          goal, !isRdb, (sources, _) -> copy(sources, new CountingTarget(report), report));
    }
    try (AtomicFile out = createOutput(path)) {
      PrintStream stream =
          new PrintStream(Channels.newOutputStream(out.channel()), false, StandardCharsets.UTF_8);
      replayAndCopy(
          goal,
          !isRdb,
          (sources, scratch) ->
              copy(
                  sources,
                  isRdb
                      ? new RdbTarget(
                          stream,
                          Objects.requireNonNullElse(format, ExportFormat.RDB).dialect(),
                          scratch,
                          report)
                      : new JsonTarget(stream, report),
                  report));
      out.commit();
    }
    return report;
  }

  private CopyReport copy(
      Function<CopyReport, KeySource> sources, KeyTarget destination, CopyReport report)
      throws InterruptedException {
    Copier.copy(sources.apply(report), destination, options.progress(terminal, "copied"));
    return report;
  }

  private CopyReport newReport() {
    CopyReport report = new CopyReport("not copied", terminal::printErr);
    report.accept(CopyOutcome.KEPT);
    return report;
  }

  /**
   * Replays the backup up to the requested point, and copies the selected keys. {@code
   * keepStoredForm} is the {@code asStored} of {@link BackupKeySource.Selection}.
   */
  private CopyReport replayAndCopy(
      RestoreGoal goal, boolean keepStoredForm, Destination destination)
      throws IOException, InterruptedException {
    Terminal textTerminal = options.json() ? terminal.stderrOnly() : terminal;
    ProgressMeter progress = ProgressDisplay.meter(textTerminal);
    String prefix = OneLine.ofBytes(scope.sourcePrefix().toByteArray());
    try (WorkDirectory work = new WorkDirectory(workDirectory, SMALL_CACHE);
        OpenArchive archive = targetOptions.open(location);
        ArchiveSource source = ArchiveSource.open(archive.archive(), () -> {}, goal, generation)) {
      if (goal instanceof RestoreGoal.Time(long millis)) {
        // The newest cut before the --to time may be seconds older. Also replay the writes in
        // between, so that keys whose deletion began at that time come back with their last values.
        source.rollForward(millis, scope.sourcePrefix());
      }
      Instant time = Instant.ofEpochMilli(source.wallClockMillis());
      jsonOutput.putAll(Json.object("cluster", source.cluster(), "time", time.toString()));
      source.notices().forEach(terminal::printErr);
      textTerminal.line(
          "Reading the prefix '%s' of the cluster %s, as of %s."
              .formatted(prefix, source.cluster(), time));
      BackupKeySource.Selection selection =
          new BackupKeySource.Selection(
              scope.sourcePrefix(),
              scope.destinationPrefix(),
              // The same moment on the backed-up cluster's clock, to which expiry times refer. That
              // clock may have been ahead of real time.
              source.clusterClockMillis(),
              shiftTtl,
              keepStoredForm);
      try (BackupKeys keys =
          new BackupKeys(source.replay(work.workspace(), progress), work.workspace(), progress)) {
        if (!BackupKeySource.hasKeys(keys, scope.sourcePrefix())) {
          throw CommandFailure.notFound(
              "No key began with '%s' at %s.".formatted(prefix, time),
              "Give --to a time before the deletion. A prefix is plain text, and one of Redis's keys needs --database.");
        }
        return destination.copy(
            report -> new BackupKeySource(keys, selection, System::currentTimeMillis, report),
            new ScratchFiles(work.path()));
      }
    }
  }

  private void print(CopyReport report) {
    jsonOutput.putAll(Json.object("dryRun", dryRun, "overwritten", overwritten));
    jsonOutput.putAll(report.document("notCopied"));
    List<String> lines = new ArrayList<>();
    lines.add(
        report.summary(
            (dryRun ? "would be written" : "written")
                + CopyReport.formatCount(overwritten, "of them over existing keys")));
    if (report.total(CopyOutcome.KEPT) > 0) {
      lines.add(
          "For the old values of the kept keys, use --into-database, --into-prefix or --overwrite.");
    }
    if (report.total(CopyOutcome.EXPIRED) > 0) {
      lines.add("With --shift-ttl, the expired keys come back with the time that they had left.");
    }
    options.print(terminal, jsonOutput, lines.toArray(String[]::new));
  }

  private static AtomicFile createOutput(Path file) {
    Path temporary = file.resolveSibling("." + file.getFileName() + ".unfinished");
    temporary.toFile().deleteOnExit();
    try {
      return new AtomicFile(file, temporary, AtomicFile.PRIVATE);
    } catch (IOException e) {
      throw CommandFailure.failed(
          file + " cannot be written: " + TextFile.describeFailure(e) + ".", "", e);
    }
  }
}
