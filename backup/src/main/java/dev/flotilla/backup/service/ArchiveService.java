package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.write.BackupJob;
import dev.flotilla.backup.write.CutFormat;
import dev.flotilla.backup.write.Pruner;
import dev.flotilla.backup.write.RetentionPlan;
import dev.flotilla.backup.write.SegmentMerger;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The service of {@code backup run}; the package's text describes its tasks. */
public final class ArchiveService {
  private static final Duration IDLE = Duration.ofMillis(100);
  private static final Duration LEVEL_EVERY = Duration.ofMinutes(1);

  /** With a backlog, the inventory and the cluster hear of this many segments at once. */
  private static final int UPLOAD_BATCH = 8;

  /** How often a stop may fill and empty the spool. */
  private static final int MAX_FINISH_ROUNDS = 16;

  private final WriterSession session;
  private final ServiceSettings settings;
  private final Clock clock;
  private final ProgressMeter progress;
  private final Consumer<String> log;
  private final Spool spool;
  private final ArchiveState state;
  private final LogCollector collector;
  private final ServiceTask collecting;
  private final ServiceTask uploading;
  private final ServiceTask maintaining;

  /** Cuts are taken one at a time, so that their labels are in the order of their positions. */
  private final Object cutTurn = new Object();

  private final Object reportTurn = new Object();

  // Each belongs to one task.
  private int level;
  private long levelNanos;
  private boolean spoolWasFull;
  private @Nullable SegmentName notEntered;
  private long pruneAtNanos;

  /**
   * Reads the target, which must be reachable now.
   *
   * @param spoolFolder on the agent's own disk, for this target alone
   * @param log takes lines for operators, from any task
   */
  public ArchiveService(
      WriterSession session,
      Target spoolFolder,
      ServiceSettings settings,
      Clock clock,
      ProgressMeter progress,
      Consumer<String> log)
      throws IOException {
    this.session = session;
    this.settings = settings;
    this.clock = clock;
    this.progress = progress;
    this.log = log;
    Generation found = session.read();
    session.completeInventory(found);
    level = session.source().layout().getLevel().getLevel();
    spool = new Spool(session.archive().store().on(spoolFolder), settings.spoolBytes());
    spool.load(found);
    state = new ArchiveState(found);
    ChainResumption resumed = ChainResumption.find(session, found, spool);
    collector =
        new LogCollector(
            session, spool, resumed.end(), resumed.newestChain(), resumed.gapReason(), this::gap);
    if (!resumed.gapReason().isEmpty()) {
      gap(resumed.gapReason());
    }
    pruneAtNanos = clock.nanoTime();
    levelNanos = clock.nanoTime();
    collecting =
        new ServiceTask("collecting the log", this::collect, settings.cutEvery(), clock, log);
    uploading = new ServiceTask("uploading the log", this::upload, settings.cutEvery(), clock, log);
    maintaining =
        new ServiceTask(
            "backing up and pruning",
            this::maintain,
            settings.cutEvery().multipliedBy(60),
            clock,
            log);
  }

  /** Collecting, uploading and maintaining. */
  public List<ServiceTask> tasks() {
    return List.of(collecting, uploading, maintaining);
  }

  /** Archives what was committed until now. Call it when the first two tasks have stopped. */
  public void finish() throws IOException {
    for (int round = 0; round < MAX_FINISH_ROUNDS; round++) {
      var _ = collect();
      boolean cutShort = spool.isFull();
      while (spool.oldest().isPresent()) {
        var _ = upload();
      }
      if (!cutShort) {
        return;
      }
    }
    throw new IOException("the spool is too small for the rest of the log");
  }

  private void gap(String reason) {
    state.countGap();
    log.accept("the log has a gap, so a new backup follows: " + reason);
  }

  private Duration collect() throws IOException {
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
        cut = CutFormat.archived(cut());
        refreshLevel();
      } catch (SourceException e) {
        noCut = e;
      }
      collector.collect(cut, level, this::reportIfPossible);
    }
    report();
    if (noCut != null) {
      throw noCut;
    }
    Duration left = settings.cutEvery().minusNanos(clock.nanoTime() - began);
    return left.isPositive() ? left : Duration.ZERO;
  }

  /** It asks every node and waits for those that are down, so not in every round. */
  private void refreshLevel() throws SourceException {
    if (clock.nanoTime() - levelNanos >= LEVEL_EVERY.toNanos()) {
      levelNanos = clock.nanoTime();
      level = session.source().layout().getLevel().getLevel();
    }
  }

  private Cut cut() throws SourceException {
    synchronized (cutTurn) {
      return session.source().cut();
    }
  }

  private Duration upload() throws IOException {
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

  private Duration maintain() throws IOException {
    ChainEnd end = collector.end();
    if (end == null || state.isLost(end.chain())) {
      return IDLE;
    }
    // Pruning comes first, because a full target takes no backup without it.
    if (clock.nanoTime() - pruneAtNanos >= 0) {
      pruneAtNanos = clock.nanoTime() + settings.pruneEvery().toNanos();
      prune();
      mergeAndCheck(end.chain());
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

  private void prune() throws IOException {
    RetentionPlan plan =
        new Pruner(session, progress, false).prune(settings.keep(), collector::newestChain);
    if (!plan.backups().isEmpty()) {
      log.accept("pruned the backups " + String.join(", ", plan.backups()));
    }
    if (!plan.unreadable().isEmpty()) {
      log.accept("nothing is pruned while these manifests cannot be read: " + plan.unreadable());
    }
  }

  /**
   * Objects may be lost in the target. Unless a new backup follows, the log after them is useless.
   */
  private void mergeAndCheck(String chain) throws IOException {
    Generation found = session.read();
    List<SegmentName> damaged = new SegmentMerger(session).merge(found);
    damaged.forEach(segment -> log.accept(segment.object() + " is damaged"));
    boolean restorable =
        found.backups().stream()
            .filter(
                backup -> backup.getChain().equals(chain) && found.missingAfter(backup).isEmpty())
            .filter(backup ->
                damaged.stream()
                    .noneMatch(
                        it -> it.chain().equals(chain) && it.last() >= backup.getNextSequence()))
            .anyMatch(found::hasObjectsOf);
    if (!restorable && state.hasBackup(chain)) {
      state.forgetBackup();
      gap("the target has lost objects");
    }
  }

  private void report() throws SourceException {
    synchronized (reportTurn) {
      session.report(state.progress(collector.end(), spool.bytes()));
    }
  }

  private void reportIfPossible() {
    try {
      report();
    } catch (SourceException _) {
      // Each round of collecting reports too, and tells when that fails.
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
      return ArchiveService.this.cut();
    }

    /**
     * With a group that the chain lacks, the backup stands alone and the next chain gets another.
     */
    @Override
    public void attach(BackupManifest.Builder manifest) {
      ChainEnd end = from;
      if (end != null
          && manifest.getGroupsList().stream()
              .allMatch(it -> end.positions().containsKey(it.getGroup()))) {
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
