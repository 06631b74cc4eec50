package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.write.BackupJob;
import dev.flotilla.backup.write.PruneResult;
import dev.flotilla.backup.write.Pruner;
import dev.flotilla.backup.write.SegmentMerger;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements the backup service's collect, upload and maintenance tasks for one generation. The
 * collect task packs Raft log entries and cuts into segments, and queues them in the {@link Spool}.
 * The upload task copies the segments to the target, and records them in its inventory. Progress is
 * reported to the cluster, whose nodes retain the log entries that are still to be collected.
 */
final class GenerationArchiver {
  private static final Duration IDLE_DELAY = Duration.ofMillis(100);
  private static final Duration LEVEL_REFRESH_INTERVAL = Duration.ofMinutes(1);

  /** The most segments uploaded before the inventory is updated and progress is reported. */
  private static final int UPLOAD_BATCH = 8;

  private final WriterSession session;
  private final ServiceSettings settings;
  private final Clock clock;
  private final ProgressMeter progress;
  private final Consumer<String> log;
  private final @Nullable ServiceRetentionPeriod retention;
  private final Spool spool;
  private final ArchiveState state;
  private final LogCollector collector;

  // Pruning and merging run between backups, and their failures do not prevent backups.
  private final ServiceTask pruning;
  private final ServiceTask merging;
  private final Supplier<List<ServiceTask>> serviceTasks;

  /** Serializes cuts, so that their timestamps are in the same order as their log positions. */
  private final Object cutLock = new Object();

  private final Object reportLock = new Object();

  // Each of the following fields is accessed by only one task.
  private long levelRefreshedNanos;
  private boolean spoolWasFull;
  private @Nullable SegmentName unrecordedSegment;
  private long pruneAtNanos;
  private Map<String, ArchiveException> damageFoundByPruning = Map.of();

  /**
   * Creates the archiver and reads the target, which must be reachable.
   *
   * @param divergenceReason the evidence of a rollback, or empty if there is none
   * @param gaps the number of log gaps that the service has seen so far
   * @param serviceTasks supplies the service's tasks, whose persistent failures are reported
   */
  GenerationArchiver(
      WriterSession session,
      OrderedExecutor logReads,
      Target spoolDirectory,
      ServiceSettings settings,
      Clock clock,
      ProgressMeter progress,
      Consumer<String> log,
      String divergenceReason,
      long gaps,
      Supplier<List<ServiceTask>> serviceTasks)
      throws IOException {
    this.session = session;
    this.settings = settings;
    this.clock = clock;
    this.progress = progress;
    this.log = log;
    Duration period = settings.retention();
    retention = period == null ? null : new ServiceRetentionPeriod(period, clock);
    this.serviceTasks = serviceTasks;
    Generation generation = session.read();
    try {
      session.completeInventory(generation);
    } catch (ArchiveException e) {
      if (!e.isFull()) { // pruning may free space later
        throw e;
      }
    }
    spool = new Spool(session.archive().store().withTarget(spoolDirectory), settings.spoolBytes());
    spool.load(generation);
    state = new ArchiveState(generation, gaps, session.previousWriterProgress());
    ChainResumption resumed = ChainResumption.find(session, generation, spool, divergenceReason);
    collector =
        new LogCollector(
            session,
            logReads,
            spool,
            resumed.end(),
            resumed.newestChain(),
            resumed.gapReason(),
            this::onGap);
    if (!resumed.gapReason().isEmpty()) {
      onGap(resumed.gapReason());
    }
    pruneAtNanos = clock.nanoTime();
    levelRefreshedNanos = clock.nanoTime();
    pruning = new ServiceTask("pruning", this::prune, settings.pruneInterval(), clock, log);
    merging =
        new ServiceTask(
            "merging the log", this::mergeAndCheck, settings.pruneInterval(), clock, log);
  }

  WriterSession session() {
    return session;
  }

  Spool spool() {
    return spool;
  }

  long gaps() {
    return state.gaps();
  }

  /** Returns whether the current chain has a backup, and so can be restored. */
  boolean logHasBackup() {
    return state.hasBackup(collector.newestChain());
  }

  private void onGap(String reason) {
    state.countGap();
    log.accept("the log has a gap, so a new backup follows: " + reason);
  }

  Duration collect() throws IOException {
    long startNanos = clock.nanoTime();
    ChainEnd end = collector.end();
    if (end != null && state.isBroken(end.chain())) {
      collector.endChain("a segment is damaged");
    }
    if (spool.isFull() != spoolWasFull) {
      spoolWasFull = !spoolWasFull;
      log.accept(
          spoolWasFull
              ? "the spool is full; the nodes keep the log as far as limits.wal-bytes allows"
              : "the spool has room again");
    }
    SourceException cutFailure = null;
    if (!spoolWasFull) {
      ArchivedCut cut = null;
      try {
        Cut taken = cut();
        collector.updateGroups(taken);
        cut = session.toArchivedCut(taken);
        refreshLevel();
      } catch (SourceException e) {
        cutFailure = e;
      }
      collector.collect(cut, session.level(), this::reportIfPossible);
      cutFailure = cutFailure == null ? collector.readFailure().orElse(null) : cutFailure;
    }
    report();
    if (cutFailure != null) {
      throw cutFailure;
    }
    Duration left = settings.cutInterval().minusNanos(clock.nanoTime() - startNanos);
    return left.isPositive() ? left : Duration.ZERO;
  }

  /**
   * Refreshes the feature level only periodically, because the query waits for nodes that are down.
   */
  private void refreshLevel() throws SourceException {
    if (clock.nanoTime() - levelRefreshedNanos >= LEVEL_REFRESH_INTERVAL.toNanos()) {
      levelRefreshedNanos = clock.nanoTime();
      var _ = session.refreshLevel();
    }
  }

  private Cut cut() throws SourceException {
    synchronized (cutLock) {
      return session.source().takeCut();
    }
  }

  Duration upload() throws IOException {
    for (int count = 0; count < UPLOAD_BATCH && spool.oldest().isPresent(); count++) {
      SegmentName name = spool.oldest().orElseThrow();
      if (unrecordedSegment != null && !unrecordedSegment.chain().equals(name.chain())) {
        break;
      }
      Optional<byte[]> content =
          state.isBroken(name.chain()) ? Optional.empty() : readSpooled(name);
      if (content.isPresent()) {
        session.put(name.objectName(), content.get());
        state.onSegmentUploaded(name);
        unrecordedSegment = name;
      }
      spool.removeOldest();
    }
    if (unrecordedSegment != null) {
      session.recordSegment(unrecordedSegment);
      unrecordedSegment = null;
      reportIfPossible();
    }
    return spool.oldest().isPresent() ? Duration.ZERO : IDLE_DELAY;
  }

  private Optional<byte[]> readSpooled(SegmentName name) throws ArchiveException {
    try {
      return Optional.of(spool.read(name));
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.UNAVAILABLE) {
        throw e;
      }
      log.accept("in the spool, " + e.getMessage());
      state.markBroken(name.chain());
      return Optional.empty();
    }
  }

  Duration maintain() throws IOException {
    ChainEnd end = collector.end();
    if (end == null || state.isBroken(end.chain())) {
      return IDLE_DELAY;
    }
    // Prune first, because a full target cannot accept a backup until space is freed.
    if (clock.nanoTime() - pruneAtNanos >= 0) {
      pruneAtNanos = clock.nanoTime() + settings.pruneInterval().toNanos();
      var _ = pruning.step();
      var _ = merging.step();
    }
    if (state.isBackupDue(end, settings.backupInterval())) {
      try {
        BackupJob.Result result =
            new BackupJob(session, new ChainLink(), progress, settings.verifyReusedObjects()).run();
        log.accept(
            "backup %s is complete: %d bytes, of which %d were sent"
                .formatted(result.manifest().getId(), result.bytes(), result.sentBytes()));
      } finally {
        state.retainLogFrom(null);
      }
    }
    return IDLE_DELAY;
  }

  private Duration prune() throws IOException {
    if (retention == null) {
      log.accept("nothing is pruned, because there is no valid retention period");
      return settings.pruneInterval();
    }
    damageFoundByPruning = Map.of();
    // The empty callback ignores the time at which the retention period starts.
    PruneResult pruned =
        new Pruner(session, progress, /* dryRun= */ false)
            .prune(retention, collector::newestChain, _ -> {});
    damageFoundByPruning = pruned.damage();
    if (!pruned.backups().isEmpty()) {
      log.accept("pruned the backups " + String.join(", ", pruned.backups()));
    }
    if (!pruned.problems().isEmpty()) {
      throw new IOException(String.join("; ", pruned.problems()));
    }
    return settings.pruneInterval();
  }

  /**
   * Merges small segments, and checks whether the target has lost objects. A loss triggers a new
   * backup, without which the later log is useless.
   */
  private Duration mergeAndCheck() throws IOException {
    Generation generation = session.read().withDamage(damageFoundByPruning).intact();
    List<SegmentName> damaged = List.of();
    try {
      damaged = new SegmentMerger(session).merge(generation);
      damaged.forEach(segment -> log.accept(segment.objectName() + " is damaged"));
    } finally {
      String chain = collector.newestChain();
      boolean hadBackup = state.hasBackup(chain);
      state.refresh(generation, damaged);
      if (hadBackup && !state.hasBackup(chain)) {
        onGap("the target has lost objects");
      }
    }
    return settings.pruneInterval();
  }

  private void report() throws SourceException {
    synchronized (reportLock) {
      ArchiveProgress.Builder report = state.progress(collector.end(), spool.bytes()).toBuilder();
      Stream.concat(serviceTasks.get().stream(), Stream.of(pruning, merging))
          .forEach(task -> task.persistentFailure().ifPresent(report::addFailingTasks));
      session.report(report.build());
    }
  }

  private void reportIfPossible() {
    try {
      report();
    } catch (SourceException _) {
      // The collect task also reports on every run, and logs the failure.
    }
  }

  /** Ties a backup to the chain that is being collected. */
  private final class ChainLink implements BackupJob.LogArchive {
    private @Nullable ChainEnd from;

    @Override
    public void retainLogs() {
      from = collector.end();
      state.retainLogFrom(from);
    }

    @Override
    public Cut cut() throws SourceException {
      return GenerationArchiver.this.cut();
    }

    /** Records the chain in the manifest. */
    @Override
    public void attach(BackupManifest.Builder manifest) {
      ChainEnd end = from;
      if (end != null) {
        manifest.setChain(end.chain()).setNextSequence(end.nextSequence());
        if (!state.hasBackup(end.chain())) {
          manifest.setGapReason(end.gapReason());
        }
      }
    }

    @Override
    public void releaseLogs() {
      state.retainLogFrom(null);
    }

    @Override
    public void onCompleted(BackupManifest manifest) {
      state.onBackupCompleted(manifest);
      reportIfPossible();
    }
  }
}
