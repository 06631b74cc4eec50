package dev.flotilla.launcher.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.service.ArchiveService;
import dev.flotilla.backup.service.ServiceSettings;
import dev.flotilla.backup.service.ServiceTask;
import dev.flotilla.backup.storage.DirectoryTarget;
import dev.flotilla.backup.storage.PrivateFiles;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.raft.env.SystemClock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code flotilla backup run}, the service for point-in-time recovery. It takes periodic
 * backups, archives the Raft logs through a local spool directory, and prunes old backups.
 */
@Command(
    name = "run",
    description = {
      "Takes backups, archives the log and prunes, until it is stopped.",
      "",
      "Any time since the oldest retained backup can then be restored, to within about five seconds.",
      "While the target is down, the log is buffered in the spool directory; writes to the cluster",
      "never wait."
    })
final class BackupRunCommand implements Callable<Integer> {
  private static final Duration MIN_CUT_PERIOD = Duration.ofMillis(100);
  private static final Duration MAX_CUT_PERIOD = Duration.ofSeconds(30);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(15);

  /** The most groups whose logs are read concurrently. Each read buffers one page of entries. */
  private static final int MAX_CONCURRENT_LOG_READS = 16;

  @Parameters(paramLabel = "TARGET", description = TargetOptions.TARGET_HELP)
  private String target = "";

  @Option(
      names = "--every",
      paramLabel = "PERIOD",
      converter = OptionConverters.Period.class,
      description = "Interval between backups. Default: 24h.")
  private Duration backupInterval = Duration.ofHours(24);

  @Option(
      names = "--keep",
      paramLabel = "PERIOD",
      converter = OptionConverters.Period.class,
      description = "Retention period for point-in-time recovery. Default: 14d.")
  private Duration retention = Duration.ofDays(14);

  @Option(
      names = "--cut-every",
      paramLabel = "DURATION",
      converter = OptionConverters.Timeout.class,
      description = "Interval between restore points, from 100ms to 30s. Default: 5s.")
  private Duration cutInterval = Duration.ofSeconds(5);

  @Option(
      names = "--prune-every",
      paramLabel = "PERIOD",
      converter = OptionConverters.Period.class,
      description = "Interval between rounds of pruning and of merging small objects. Default: 1h.")
  private Duration pruneInterval = Duration.ofHours(1);

  @Option(
      names = "--spool",
      paramLabel = "DIR",
      description =
          "The directory that buffers the log until it is uploaded. Default: ./flotilla-spool.")
  private Path spool = Path.of("flotilla-spool");

  @Option(
      names = "--spool-limit",
      paramLabel = "SIZE",
      converter = OptionConverters.Size.class,
      description = "Maximum size of the spool. Default: 1GiB.")
  private long spoolLimit = 1L << 30;

  @Mixin private TargetOptions targetOptions = new TargetOptions();
  @Mixin private WriteOptions writeOptions = new WriteOptions();
  @Mixin private ClusterOption cluster = new ClusterOption();

  @Spec private CommandSpec spec = CommandSpec.create();

  private final Terminal terminal;

  BackupRunCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    ServiceSettings settings = settings();
    try (OpenArchive open = writeOptions.open(targetOptions, target);
        AgentConnection connection = new AgentConnection(cluster);
        WriterSession session = connection.openWriterSession(open.archive(), "run", terminal)) {
      String location = open.archive().store().location();
      // Each target gets a separate spool directory.
      Path directory = spool.resolve(UUID.nameUUIDFromBytes(location.getBytes(UTF_8)).toString());
      try (DirectoryLock _ = lock(directory)) {
        ArchiveService service =
            new ArchiveService(
                session,
                new OrderedExecutor(Thread::startVirtualThread, MAX_CONCURRENT_LOG_READS),
                openSegmentDirectory(directory, location),
                settings,
                new SystemClock(),
                ProgressDisplay.meter(terminal),
                this::log);
        StopSignals signals = StopSignals.install();
        log(
            "archiving the cluster %s to %s"
                .formatted(session.cluster(), open.archive().store().canonicalLocation()));
        serve(service, signals);
      }
      return ExitCode.DONE;
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
  }

  private ServiceSettings settings() {
    if (cutInterval.compareTo(MIN_CUT_PERIOD) < 0 || cutInterval.compareTo(MAX_CUT_PERIOD) > 0) {
      throw CommandFailure.usage("--cut-every: expected a duration from 100ms to 30s.", "");
    }
    // A service that refused to start would stop archiving too.
    Optional<String> ambiguity =
        spec.findOption("--keep").originalStringValues().stream()
            .findFirst()
            .flatMap(OptionConverters.Retention::ambiguity);
    ambiguity.ifPresent(why -> log("error: nothing is pruned, because --keep " + why));
    return new ServiceSettings(
        backupInterval,
        ambiguity.isPresent() ? null : retention,
        cutInterval,
        pruneInterval,
        spoolLimit,
        writeOptions.readBack());
  }

  /**
   * Opens the spool's directory of log segments. The directory is recreated if it is deleted,
   * unless it is inside the target, because that would also recreate a target that has disappeared,
   * as when its disk is unmounted.
   */
  private static DirectoryTarget openSegmentDirectory(Path directory, String target) {
    return new DirectoryTarget(
        directory.resolve("segments"), !directory.toAbsolutePath().normalize().startsWith(target));
  }

  private static DirectoryLock lock(Path directory) {
    try {
      PrivateFiles.createDirectories(directory);
      PrivateFiles.restrictToOwner(directory);
      DirectoryLock lock = DirectoryLock.acquire(directory);
      // If root runs this command, give the lock file to the directory's owner.
      var _ = PrivateFiles.inheritOwner(directory.resolve("LOCK"));
      return lock;
    } catch (IOException e) {
      throw CommandFailure.failed(
          "The spool " + directory + " cannot be used: " + e + ".",
          "Name another folder with --spool.",
          e);
    }
  }

  private void serve(ArchiveService service, StopSignals signals)
      throws IOException, InterruptedException {
    CountDownLatch stop = new CountDownLatch(1);
    List<CompletableFuture<Void>> tasks =
        service.tasks().stream().map(task -> start(task.name(), () -> repeat(task, stop))).toList();
    CompletableFuture<Object> anyTaskEnded =
        CompletableFuture.anyOf(tasks.toArray(CompletableFuture<?>[]::new));
    boolean stopRequested = signals.awaitOr(anyTaskEnded.exceptionally(_ -> false));
    stop.countDown();
    try {
      if (stopRequested) {
        // Wait only for the first two tasks, which archive the log. A backup in progress is
        // abandoned; the next backup reuses its objects.
        start(
                "finishing",
                () -> {
                  tasks.subList(0, 2).forEach(CompletableFuture::join);
                  // Archive the remaining committed log entries.
                  service.finish();
                })
            .get(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        log("stopped; the archive has all that was committed until now");
      } else {
        anyTaskEnded.get();
      }
    } catch (TimeoutException e) {
      log("stopped before the newest writes were archived; the next start goes on from here");
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof IOException failure)) {
        throw new IllegalStateException(e.getCause());
      }
      if (!stopRequested) {
        throw failure;
      }
      log("stopped before the newest writes were archived: " + failure.getMessage());
    }
  }

  private static void repeat(ServiceTask task, CountDownLatch stop)
      throws IOException, InterruptedException {
    Duration pause = Duration.ZERO;
    while (!stop.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
      pause = task.runOnceCatchingUnchecked();
    }
  }

  private interface BlockingTask {
    void run() throws IOException, InterruptedException;
  }

  private static CompletableFuture<Void> start(String name, BlockingTask work) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    Thread.ofPlatform()
        .daemon()
        .name(name)
        .start(() -> {
          try {
            work.run();
            ended.complete(null);
          } catch (Exception | Error e) {
            ended.completeExceptionally(e);
          }
        });
    return ended;
  }

  private void log(String line) {
    terminal.line(Instant.now().truncatedTo(ChronoUnit.SECONDS) + " " + line);
  }
}
