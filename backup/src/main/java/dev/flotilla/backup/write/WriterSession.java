package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.Lineage;
import dev.flotilla.backup.archive.StoredInventory;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.CutTime;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ChainExtent;
import dev.flotilla.proto.archive.v1.Descent;
import dev.flotilla.proto.archive.v1.Inventory;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Predicate;

/** The one writer of a generation in a target, for as long as it has the lease. Thread-safe. */
public final class WriterSession implements AutoCloseable {
  /** How long a killed writer keeps the next one waiting. */
  public static final Duration LEASE_TTL = Duration.ofSeconds(10);

  /** In a report, in place of a label; 0 would mean that the last one still holds. */
  public static final long NOTHING_RESTORABLE = 1;

  private final ClusterSource source;
  private final Archive archive;
  private final Clock clock;
  private final TargetLease held;
  private final BackupRecord record;
  private final String generation;
  private final String cluster;
  private final Descent descent;
  private final InventoryWriter inventory;

  /** Shared by writes and reports, so that none arrives after the next generation has begun. */
  private final ReadWriteLock use = new ReentrantReadWriteLock();

  private volatile boolean hasEnded;
  private volatile int level;

  private WriterSession(
      ClusterSource source,
      Archive archive,
      Clock clock,
      TargetLease held,
      BackupRecord record,
      ClusterLayout layout)
      throws ArchiveException {
    this.source = source;
    this.archive = archive;
    this.clock = clock;
    this.held = held;
    this.record = record;
    cluster = layout.getClusterId();
    generation = ObjectNames.generation(record.getGeneration());
    StoredInventory found = StoredInventory.read(archive.store(), generation);
    Inventory before = found.inventory();
    if (!before.getLease().isEmpty()
        && !before.getLease().equals(held.name())
        && !before.getLease().equals(held.recordedName())) {
      throw ArchiveException.refused(
          "another writer has just started to use " + before.getLease() + ". Try again");
    }
    descent = before.hasDescent() ? before.getDescent() : findDescent();
    Inventory own =
        before.toBuilder()
            .setCluster(cluster)
            .setLease(held.name())
            .setDescent(descent)
            .setWriterToken(entry().getWriter().getToken())
            .setWriterSinceMillis(held.sinceMillis())
            .build();
    inventory =
        new InventoryWriter(archive.store(), held.lease()::check, clock, generation, found, own);
    noteLevel(layout);
  }

  /**
   * Checks that the target belongs to this cluster and fits the key, and takes the lease. Writes
   * nothing to the target. If the cluster {@linkplain #wentBack went back}, a generation begins.
   *
   * @param writer tells an operator who has the lease
   * @throws SourceException {@code LEASE_TAKEN} at once when another writer has it
   */
  public static WriterSession open(
      ClusterSource source, Archive archive, String writer, Clock clock) throws IOException {
    return open(source, archive, writer, clock, _ -> false);
  }

  /**
   * @param isElsewhere whether a place is known to be another target than this one. A copy is then
   *     told from its original even before that has gone on
   */
  public static WriterSession open(
      ClusterSource source,
      Archive archive,
      String writer,
      Clock clock,
      Predicate<String> isElsewhere)
      throws IOException {
    ClusterLayout layout = source.layout();
    for (String name : archive.generationNames()) {
      String owner = StoredInventory.cluster(archive.store(), name);
      owner = owner.isEmpty() ? archive.generation(name).cluster() : owner;
      if (!owner.isEmpty() && !owner.equals(layout.getClusterId())) {
        throw ArchiveException.refused(
            "%s has the backups of the cluster %s, and this is %s. Give each cluster a folder or prefix of its own"
                .formatted(archive.store().location(), owner, layout.getClusterId()));
      }
    }
    TargetLease held = TargetLease.take(source, archive, writer, isElsewhere);
    try {
      BackupRecord record = held.lease().record();
      if (held.wentBack()) {
        record = held.lease().leaveGeneration(record.getGeneration());
      }
      return new WriterSession(source, archive, clock, held, record, layout);
    } catch (IOException | RuntimeException e) {
      held.lease().close();
      throw e;
    }
  }

  /**
   * Ends this generation, because the cluster has turned out to be another history. It may be
   * repeated after a failure.
   *
   * @return the writer of the next generation, which shares the lease; empty if the nodes are of
   *     release 0.3 and begin none, so that this one goes on
   */
  public Optional<WriterSession> nextGeneration() throws IOException {
    BackupRecord next;
    use.writeLock().lock();
    try {
      next = held.lease().leaveGeneration(record.getGeneration());
      if (next.getGeneration() == record.getGeneration()) {
        return Optional.empty();
      }
      hasEnded = true;
    } finally {
      use.writeLock().unlock();
    }
    return Optional.of(new WriterSession(source, archive, clock, held, next, source.layout()));
  }

  /** What the target held is recorded only by a generation that has no cut yet. */
  private Descent findDescent() throws ArchiveException {
    Generation own = read();
    Optional<Descent> recorded = Lineage.descent(own);
    if (recorded.isPresent()) {
      return recorded.get();
    }
    Descent.Builder found = Descent.newBuilder();
    record.getAncestorsList().forEach(it -> found.addAncestors(ObjectNames.generation(it)));
    if (own.backupIds().isEmpty() && own.chains().isEmpty()) {
      for (String name : archive.generationNames()) {
        if (!name.equals(generation)) {
          found
              .addFoundBuilder()
              .setGeneration(name)
              .setLastLabel(Lineage.lastLabel(archive.generation(name)));
        }
      }
    }
    return found.build();
  }

  public ClusterSource source() {
    return source;
  }

  public Archive archive() {
    return archive;
  }

  /** The clock of the command's own machine. */
  public Clock clock() {
    return clock;
  }

  /** A cut that was just taken, as the archive records it. */
  public ArchivedCut archived(Cut cut) {
    long now = clock.wallMillis();
    return CutFormat.archived(cut).toBuilder()
        .setClockMillis(now)
        .setNodeClockMillis(
            CutTime.nodeClock(cut.getClockMillis(), cut.getSteadyClockMillis(), now))
        .build();
  }

  public String generation() {
    return generation;
  }

  public String cluster() {
    return cluster;
  }

  public Descent descent() {
    return descent;
  }

  /** Whether the target had cuts that the cluster did not know when the lease was taken. */
  public boolean wentBack() {
    return held.wentBack();
  }

  /** Whether the cluster is known to have left this generation. */
  public boolean hasEnded() {
    return hasEnded;
  }

  /** The cluster's level when it was last asked. */
  public int level() {
    return level;
  }

  /** Asks for the cluster's level, which decides how the inventory is stored. */
  public int refreshLevel() throws SourceException {
    noteLevel(source.layout());
    return level;
  }

  private void noteLevel(ClusterLayout layout) {
    level = layout.getLevel().getLevel();
    if (level >= Levels.V0_4) {
      inventory.useNumbers();
    }
  }

  private TargetRecord entry() {
    return record.getTargetsOrDefault(held.name(), TargetRecord.getDefaultInstance());
  }

  /** What the target's last writer reported to the cluster. */
  public ArchiveProgress earlierProgress() {
    return entry().getProgress();
  }

  /** Whether the target has nothing, although its last writer reported a restorable point. */
  public boolean wasEmptied() throws ArchiveException {
    if (earlierProgress().getRestorableMillis() <= NOTHING_RESTORABLE) {
      return false;
    }
    for (String name : archive.generationNames()) {
      if (!StoredInventory.cluster(archive.store(), name).isEmpty()
          || !archive.generation(name).backupIds().isEmpty()) {
        return false;
      }
    }
    return true;
  }

  public void report(ArchiveProgress progress) throws SourceException {
    use.readLock().lock();
    try {
      requireCurrent();
      // The writer of another target may be the first to notice that the cluster went back.
      if (held.lease().report(progress).getRecord().getGeneration() != record.getGeneration()) {
        hasEnded = true;
      }
    } finally {
      use.readLock().unlock();
    }
  }

  private void requireCurrent() throws SourceException {
    if (hasEnded) {
      throw new SourceException(
          SourceException.Reason.UNAVAILABLE,
          "The cluster has left the generation " + generation + ".");
    }
  }

  /** Reads what the target holds of this generation. */
  public Generation read() throws ArchiveException {
    return archive.generation(generation);
  }

  /** Stores an object while the lease lasts, and returns its size in the target. */
  public int put(String name, byte[] content) throws IOException {
    use.readLock().lock();
    try {
      requireCurrent();
      inventory.claim();
      return archive.store().put(name, content, held.lease()::check);
    } finally {
      use.readLock().unlock();
    }
  }

  public void delete(String name) throws IOException {
    requireCurrent();
    inventory.checkIfDue();
    archive.store().delete(name, held.lease()::check);
  }

  /** Enters what an interrupted writer has stored but not entered. */
  public void completeInventory(Generation found) throws IOException {
    inventory.change(next -> complete(next, found));
  }

  private static void complete(Inventory.Builder inventory, Generation found) {
    for (BackupManifest backup : found.backups()) {
      if (!inventory.getBackupsList().contains(backup.getId())) {
        inventory.addBackups(backup.getId());
      }
    }
    found
        .chains()
        .forEach((chain, log) -> StoredInventory.extend(inventory, chain, log.lastSequence()));
    noteLabel(inventory, Lineage.lastLabel(found));
  }

  private static void noteLabel(Inventory.Builder inventory, long label) {
    inventory.setLastLabel(Math.max(label, inventory.getLastLabel()));
  }

  public void enterBackup(BackupManifest backup) throws IOException {
    inventory.change(
        next -> noteLabel(next.addBackups(backup.getId()), backup.getCut().getMillis()));
  }

  /** From level 5 on, the target may learn of it only later; see {@link #flushInventory}. */
  public void enterSegment(SegmentName segment) throws IOException {
    inventory.changeSoon(next -> {
      StoredInventory.extend(next, segment.chain(), segment.last());
      noteLabel(next, segment.lastCutMillis());
    });
  }

  public void flushInventory() throws IOException {
    inventory.change(_ -> {});
  }

  /** Takes backups and whole chains out of the inventory, before they are deleted. */
  void withdraw(Generation found, Set<String> backups, Set<String> chains) throws IOException {
    inventory.change(next -> {
      complete(next, found);
      List<String> keptBackups =
          next.getBackupsList().stream().filter(id -> !backups.contains(id)).toList();
      List<ChainExtent> keptChains =
          next.getChainsList().stream().filter(it -> !chains.contains(it.getChain())).toList();
      next.clearBackups().addAllBackups(keptBackups).clearChains().addAllChains(keptChains);
    });
  }

  /** For a full target, which has no room for a new inventory. The next change writes one. */
  void discardInventory() throws IOException {
    inventory.discard();
  }

  /** Takes everything out of another generation's inventory, before it is deleted. */
  void emptyInventoryOf(Generation other) throws IOException {
    StoredInventory found = StoredInventory.read(archive.store(), other.name());
    InventoryWriter writer =
        new InventoryWriter(
            archive.store(), held.lease()::check, clock, other.name(), found, found.inventory());
    try {
      if (other.hasInventory()) {
        writer.change(next -> next.clearBackups().clearChains());
      }
    } catch (ArchiveException _) {
      writer.discard(); // the target may be full
    }
  }

  /** Deletes what is left of another generation's inventory, after all else. */
  void deleteInventoryOf(Generation other) throws IOException {
    for (Target.Listed object : archive.store().list(ObjectNames.inventories(other.name()))) {
      delete(object.name());
    }
    delete(ObjectNames.inventory(other.name()));
  }

  @Override
  public void close() {
    held.lease().close();
  }
}
