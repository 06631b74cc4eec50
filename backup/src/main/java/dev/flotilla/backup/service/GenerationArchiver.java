package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ParallelWork;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.write.BackupJob;
import dev.flotilla.backup.write.Pruned;
import dev.flotilla.backup.write.Pruner;
import dev.flotilla.backup.write.SegmentMerger;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.level.Levels;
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
 * Implements the backup service's collect, upload and maintenance tasks for one generation
 * (timeline of the cluster). Log entries and cuts (consistent sets of log positions) are collected
 * into a local spool, uploaded to the target (backup storage location), and recorded in the
 * target's inventory (catalog). The segments form chains: gap-free runs of log, each of which needs
 * a backup to be restorable.
 */
final class GenerationArchiver {
  private static final Duration IDLE = Duration.ofMillis(100);
  private static final Duration LEVEL_EVERY = Duration.ofMinutes(1);

  /** The maximum number of segments uploaded before the inventory and the cluster are updated. */
  private static final int UPLOAD_BATCH = 8;

  private final WriterSession session;
  private final ServiceSettings settings;
  private final Clock clock;
  private final ProgressMeter progress;
  private final Consumer<String> log;
  private final ServicePeriod period;
  private final Spool spool;
  private final ArchiveState state;
  private final LogCollector collector;

  // These tasks run between backups, and their failures do not prevent backups.
  private final ServiceTask pruning;
  private final ServiceTask merging;
  private final Supplier<List<ServiceTask>> serviceTasks;

  /** Serializes cuts, so that their timestamps are in the same order as their log positions. */
  private final Object cutTurn = new Object();

  private final Object reportTurn = new Object();

  // Each of the following fields is accessed by only one task.
  private long levelNanos;
  private boolean spoolWasFull;
  private @Nullable SegmentName notEntered;
  private long pruneAtNanos;
  private Map<String, ArchiveException> damageMetByPruning = Map.of();

  /**
   * Creates the archiver and reads the target, which must be reachable.
   *
   * @param otherHistory the evidence that the cluster was rolled back, or empty if there is none
   * @param gaps the number of log gaps that the service has seen so far
   */
  GenerationArchiver(
      WriterSession session,
      ParallelWork logReads,
      Target spoolFolder,
      ServiceSettings settings,
      Clock clock,
      ProgressMeter progress,
      Consumer<String> log,
      String otherHistory,
      long gaps,
      Supplier<List<ServiceTask>> serviceTasks)
      throws IOException {
    this.session = session;
    this.settings = settings;
    this.clock = clock;
    this.progress = progress;
    this.log = log;
    period = new ServicePeriod(settings.keep(), clock);
    this.serviceTasks = serviceTasks;
    Generation found = session.read();
    try {
      session.completeInventory(found);
    } catch (ArchiveException e) {
      if (!e.isFull()) { // pruning may free space later
        throw e;
      }
    }
    spool = new Spool(session.archive().store().on(spoolFolder), settings.spoolBytes());
    spool.load(found);
    state = new ArchiveState(found, gaps, session.earlierProgress());
    ChainResumption resumed = ChainResumption.find(session, found, spool, otherHistory);
    collector =
        new LogCollector(
            session,
            logReads,
            spool,
            resumed.end(),
            resumed.newestChain(),
            resumed.gapReason(),
            this::gap);
    if (!resumed.gapReason().isEmpty()) {
      gap(resumed.gapReason());
    }
    pruneAtNanos = clock.nanoTime();
    levelNanos = clock.nanoTime();
    pruning = new ServiceTask("pruning", this::prune, settings.pruneEvery(), clock, log);
    merging =
        new ServiceTask("merging the log", this::mergeAndCheck, settings.pruneEvery(), clock, log);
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

  /** Ends the current chain. Only the collect task may call this method. */
  void endChain(String reason) {
    collector.endChain(reason);
  }

  private void gap(String reason) {
    state.countGap();
    log.accept("the log has a gap, so a new backup follows: " + reason);
  }

  Duration collect() throws IOException {
    long began = clock.nanoTime();
    ChainEnd end = collector.end();
    if (end != null && state.isLost(end.chain())) {
      collector.endChain("a segment is damaged");
    }
    if (spool.isFull() != spoolWasFull) {
      spoolWasFull = !spoolWasFull;
      log.accept(
          spoolWasFull
              ? "the spool is full; the nodes keep the log as far as limits.wal-bytes allows"
              : "the spool has room again");
    }
    SourceException noCut = null;
    if (!spoolWasFull) {
      ArchivedCut cut = null;
      try {
        Cut taken = cut();
        collector.noteGroups(taken);
        cut = session.archived(taken);
        refreshLevel(taken);
      } catch (SourceException e) {
        noCut = e;
      }
      collector.collect(cut, session.level(), this::reportIfPossible);
      noCut = noCut == null ? collector.unread().orElse(null) : noCut;
    }
    report();
    if (noCut != null) {
      throw noCut;
    }
    Duration left = settings.cutEvery().minusNanos(clock.nanoTime() - began);
    return left.isPositive() ? left : Duration.ZERO;
  }

  /**
   * Refreshes the feature level (the cluster-wide format version) only periodically, because the
   * query waits for nodes that are down. A new group forces a refresh, because a stale level would
   * end the chain needlessly.
   */
  private void refreshLevel(Cut cut) throws SourceException {
    if (clock.nanoTime() - levelNanos >= LEVEL_EVERY.toNanos()
        || (session.level() < Levels.V0_4 && collector.lacksGroupOf(cut))) {
      levelNanos = clock.nanoTime();
      var _ = session.refreshLevel();
    }
  }

  private Cut cut() throws SourceException {
    synchronized (cutTurn) {
      return session.source().cut();
    }
  }

  Duration upload() throws IOException {
    for (int count = 0; count < UPLOAD_BATCH && spool.oldest().isPresent(); count++) {
      SegmentName name = spool.oldest().orElseThrow();
      if (notEntered != null && !notEntered.chain().equals(name.chain())) {
        break;
      }
      Optional<byte[]> content = state.isLost(name.chain()) ? Optional.empty() : readSpooled(name);
      if (content.isPresent()) {
        session.put(name.object(), content.get());
        state.uploaded(name);
        notEntered = name;
      }
      spool.removeOldest();
    }
    if (notEntered != null) {
      session.enterSegment(notEntered);
      notEntered = null;
      reportIfPossible();
    }
    return spool.oldest().isPresent() ? Duration.ZERO : IDLE;
  }

  private Optional<byte[]> readSpooled(SegmentName name) throws ArchiveException {
    try {
      return Optional.of(spool.read(name));
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.UNAVAILABLE) {
        throw e;
      }
      log.accept("in the spool, " + e.getMessage());
      state.lose(name.chain());
      return Optional.empty();
    }
  }

  Duration maintain() throws IOException {
    ChainEnd end = collector.end();
    if (end == null || state.isLost(end.chain())) {
      return IDLE;
    }
    // Prune first, because a full target cannot accept a backup until space is freed.
    if (clock.nanoTime() - pruneAtNanos >= 0) {
      pruneAtNanos = clock.nanoTime() + settings.pruneEvery().toNanos();
      var _ = pruning.step();
      var _ = merging.step();
    }
    if (state.isBackupDue(end, settings.backupEvery())) {
      try {
        BackupJob.Result made =
            new BackupJob(session, new ChainLink(), progress, settings.readBack()).run();
        log.accept(
            "backup %s is complete: %d bytes, of which %d were sent"
                .formatted(made.manifest().getId(), made.bytes(), made.sentBytes()));
      } finally {
        state.hold(null);
      }
    }
    return IDLE;
  }

  private Duration prune() throws IOException {
    damageMetByPruning = Map.of();
    Pruned pruned =
        new Pruner(session, progress, false).prune(period, collector::newestChain, _ -> {});
    damageMetByPruning = pruned.damage();
    if (!pruned.backups().isEmpty()) {
      log.accept("pruned the backups " + String.join(", ", pruned.backups()));
    }
    if (!pruned.problems().isEmpty()) {
      throw new IOException(String.join("; ", pruned.problems()));
    }
    return settings.pruneEvery();
  }

  /**
   * Merges small segments, and checks whether the target has lost objects. A loss triggers a new
   * backup, without which the later log is useless.
   */
  private Duration mergeAndCheck() throws IOException {
    Generation found = session.read().withDamage(damageMetByPruning).intact();
    List<SegmentName> damaged = List.of();
    try {
      damaged = new SegmentMerger(session).merge(found);
      damaged.forEach(segment -> log.accept(segment.object() + " is damaged"));
    } finally {
      String chain = collector.newestChain();
      boolean hadBackup = state.hasBackup(chain);
      state.takeStock(found, damaged);
      if (hadBackup && !state.hasBackup(chain)) {
        gap("the target has lost objects");
      }
    }
    return settings.pruneEvery();
  }

  private void report() throws SourceException {
    synchronized (reportTurn) {
      ArchiveProgress.Builder report = state.progress(collector.end(), spool.bytes()).toBuilder();
      Stream.concat(serviceTasks.get().stream(), Stream.of(pruning, merging))
          .forEach(task -> task.failing().ifPresent(report::addFailingTasks));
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
    public void hold() {
      from = collector.end();
      state.hold(from);
    }

    @Override
    public Cut cut() throws SourceException {
      return GenerationArchiver.this.cut();
    }

    /**
     * Records the chain in the manifest. Below feature level 5, a group that the chain lacks will
     * end the chain. In that case the backup is standalone, and the next chain gets another backup.
     */
    @Override
    public void attach(BackupManifest.Builder manifest) {
      ChainEnd end = from;
      if (end != null
          && (manifest.getLevel() >= Levels.V0_4
              || manifest.getGroupsList().stream()
                  .allMatch(it -> end.positions().containsKey(it.getGroup())))) {
        manifest.setChain(end.chain()).setNextSequence(end.nextSequence());
        if (!state.hasBackup(end.chain())) {
          manifest.setGapReason(end.reason());
        }
      }
    }

    @Override
    public void release() {
      state.hold(null);
    }

    @Override
    public void completed(BackupManifest manifest) {
      state.backedUp(manifest);
      reportIfPossible();
    }
  }
}
