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
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ChainExtent;
import dev.flotilla.proto.archive.v1.Descent;
import dev.flotilla.proto.archive.v1.Inventory;
import dev.flotilla.proto.client.v1.ClusterLayout;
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

/**
 * Exclusive write access, under a {@link TargetLease}, to one generation in a target. The session
 * also maintains the generation's inventory. Thread-safe.
 */
public final class WriterSession implements AutoCloseable {
  /** The lease's TTL, which is how long a killed writer blocks the next one. */
  public static final Duration LEASE_TTL = Duration.ofSeconds(10);

  /** What {@link #report} sends when nothing is restorable, because 0 means unchanged. */
  public static final long NOTHING_RESTORABLE = 1;

  private final ClusterSource source;

  private final Archive archive;

  private final Clock clock;
  private final TargetLease targetLease;

  /** The metadata group's record of the generation, and of each target's lease and progress. */
  private final BackupRecord record;

  private final String generation;
  private final String cluster;
  private final Descent ancestry;
  private final InventoryWriter inventory;

  /** Writes and reports share this lock, so that none takes effect in the next generation. */
  private final ReadWriteLock generationLock = new ReentrantReadWriteLock();

  private volatile boolean hasEnded;
  private volatile int level;

  private WriterSession(
      ClusterSource source,
      Archive archive,
      Clock clock,
      TargetLease targetLease,
      BackupRecord record,
      ClusterLayout layout)
      throws IOException {
    this.source = source;
    this.archive = archive;
    this.clock = clock;
    this.targetLease = targetLease;
    this.record = record;
    cluster = layout.getClusterId();
    generation = ObjectNames.generation(record.getGeneration());
    StoredInventory found = StoredInventory.read(archive.store(), generation);
    Inventory before = found.inventory();
    // Two writers may hold leases under different names for the same target, so each records its
    // lease's name in the inventory. recordedName() is the name found there just before this
    // session acquired its lease. A name that is neither that one nor this session's shows that
    // another writer has started since.
    if (!before.getLease().isEmpty()
        && !before.getLease().equals(targetLease.name())
        && !before.getLease().equals(targetLease.recordedName())) {
      throw ArchiveException.refused(
          "another writer has just started to use " + before.getLease() + ". Try again");
    }
    ancestry = before.hasDescent() ? before.getDescent() : findAncestry();
    Inventory own =
        before.toBuilder()
            .setCluster(cluster)
            .setLease(targetLease.name())
            .setDescent(ancestry)
            .setWriterToken(targetRecord().getWriter().getToken())
            .setWriterSinceMillis(targetLease.sinceMillis())
            .build();
    inventory =
        new InventoryWriter(
            archive.store(), targetLease.lease()::check, clock, generation, found, own);
    updateLevel(layout);
  }

  /**
   * Checks that the target belongs to this cluster and matches the encryption key, and acquires the
   * lease. Writes nothing to the target. Starts a new generation if the cluster {@linkplain
   * #wasRolledBack was rolled back}.
   *
   * @param writer a description of the lease holder, for operators
   * @throws SourceException with {@code LEASE_TAKEN}, without waiting, if another writer holds the
   *     lease
   */
  public static WriterSession open(
      ClusterSource source, Archive archive, String writer, Clock clock) throws IOException {
    return open(source, archive, writer, clock, _ -> false);
  }

  /**
   * Opens a session on a target that may be a copy of another one, and then needs a separate lease.
   * {@code isOtherTarget} tests whether a location is known to be a different target.
   */
  public static WriterSession open(
      ClusterSource source,
      Archive archive,
      String writer,
      Clock clock,
      Predicate<String> isOtherTarget)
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
    TargetLease targetLease = TargetLease.acquire(source, archive, writer, isOtherTarget);
    try {
      BackupRecord record = targetLease.lease().record();
      if (targetLease.wasRolledBack()) {
        record = targetLease.lease().leaveGeneration(record.getGeneration());
      }
      return new WriterSession(source, archive, clock, targetLease, record, layout);
    } catch (IOException | RuntimeException e) {
      targetLease.lease().close();
      throw e;
    }
  }

  /**
   * Ends this generation because the cluster's history has diverged from it. May be retried after a
   * failure.
   *
   * @return the session for the next generation, which shares the lease
   */
  public WriterSession nextGeneration() throws IOException {
    BackupRecord next;
    generationLock.writeLock().lock();
    try {
      next = targetLease.lease().leaveGeneration(record.getGeneration());
      hasEnded = true;
    } finally {
      generationLock.writeLock().unlock();
    }
    return new WriterSession(source, archive, clock, targetLease, next, source.layout());
  }

  /**
   * Returns the generation's ancestry. A recorded ancestry is reused. If this generation has no cut
   * yet, a new ancestry also lists the target's other generations, which this one supersedes.
   */
  private Descent findAncestry() throws ArchiveException {
    Generation contents = read();
    Optional<Descent> recorded = Lineage.ancestry(contents);
    if (recorded.isPresent()) {
      return recorded.get();
    }
    Descent.Builder builder = Descent.newBuilder();
    record.getAncestorsList().forEach(it -> builder.addAncestors(ObjectNames.generation(it)));
    if (contents.backupIds().isEmpty() && contents.chains().isEmpty()) {
      for (String name : archive.generationNames()) {
        if (!name.equals(generation)) {
          builder
              .addFoundBuilder()
              .setGeneration(name)
              .setLastLabel(Lineage.lastLabel(archive.generation(name)));
        }
      }
    }
    return builder.build();
  }

  public ClusterSource source() {
    return source;
  }

  public Archive archive() {
    return archive;
  }

  /** Returns the local clock of the backup process. */
  public Clock clock() {
    return clock;
  }

  /**
   * Converts a cut that was just taken to its stored format, adding the wall-clock times of this
   * process and of the node that took the cut; see {@code CutTime.nodeClock}.
   */
  public ArchivedCut toArchivedCut(Cut cut) {
    long now = clock.wallMillis();
    return CutFormat.toArchivedCut(cut).toBuilder()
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

  public Descent ancestry() {
    return ancestry;
  }

  /** Returns whether the target had cuts unknown to the cluster when the lease was acquired. */
  public boolean wasRolledBack() {
    return targetLease.wasRolledBack();
  }

  /** Returns whether the cluster is known to have left this generation. */
  public boolean hasEnded() {
    return hasEnded;
  }

  /** Returns the last known feature level. */
  public int level() {
    return level;
  }

  /** Queries the cluster's feature level. */
  public int refreshLevel() throws SourceException {
    updateLevel(source.layout());
    return level;
  }

  private void updateLevel(ClusterLayout layout) throws SourceException {
    level = Math.max(level, layout.getLevel().getLevel());
    if (level < Levels.MINIMUM) {
      throw new SourceException(SourceException.Reason.REFUSED, Levels.belowMinimum(level));
    }
  }

  private TargetRecord targetRecord() {
    return record.getTargetsOrDefault(targetLease.name(), TargetRecord.getDefaultInstance());
  }

  /** Returns the progress that the target's previous writer reported to the cluster. */
  public ArchiveProgress previousWriterProgress() {
    return targetRecord().getProgress();
  }

  /** Returns whether the target is empty although its previous writer reported a restore point. */
  public boolean wasEmptied() throws ArchiveException {
    if (previousWriterProgress().getRestorableMillis() <= NOTHING_RESTORABLE) {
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
    generationLock.readLock().lock();
    try {
      requireCurrent();
      // Another target's writer may have detected a rollback first, and begun a new generation.
      if (targetLease.lease().report(progress).getRecord().getGeneration()
          != record.getGeneration()) {
        hasEnded = true;
      }
    } finally {
      generationLock.readLock().unlock();
    }
  }

  private void requireCurrent() throws SourceException {
    if (hasEnded) {
      throw new SourceException(
          SourceException.Reason.UNAVAILABLE,
          "The cluster has left the generation " + generation + ".");
    }
  }

  /** Reads this generation's contents from the target. */
  public Generation read() throws ArchiveException {
    return archive.generation(generation);
  }

  /** Stores an object while the lease lasts, and returns its size in the target. */
  public int put(String name, byte[] content) throws IOException {
    generationLock.readLock().lock();
    try {
      requireCurrent();
      inventory.ensureOwnership();
      return archive.store().put(name, content, targetLease.lease()::check);
    } finally {
      generationLock.readLock().unlock();
    }
  }

  public void delete(String name) throws IOException {
    requireCurrent();
    inventory.checkIfDue();
    archive.store().delete(name, targetLease.lease()::check);
  }

  /** Adds to the inventory whatever an interrupted writer stored but did not record. */
  public void completeInventory(Generation contents) throws IOException {
    inventory.change(next -> complete(next, contents));
  }

  private static void complete(Inventory.Builder inventory, Generation contents) {
    for (BackupManifest backup : contents.backups()) {
      if (!inventory.getBackupsList().contains(backup.getId())) {
        inventory.addBackups(backup.getId());
      }
    }
    contents
        .chains()
        .forEach((chain, log) -> StoredInventory.extend(inventory, chain, log.lastSequence()));
    raiseLastLabel(inventory, Lineage.lastLabel(contents));
  }

  private static void raiseLastLabel(Inventory.Builder inventory, long label) {
    inventory.setLastLabel(Math.max(label, inventory.getLastLabel()));
  }

  public void recordBackup(BackupManifest backup) throws IOException {
    inventory.change(
        next -> raiseLastLabel(next.addBackups(backup.getId()), backup.getCut().getMillis()));
  }

  /** Adds a segment to the inventory, up to a minute later; see {@link #flushInventory}. */
  public void recordSegment(SegmentName segment) throws IOException {
    inventory.changeDeferred(next -> {
      StoredInventory.extend(next, segment.chain(), segment.last());
      raiseLastLabel(next, segment.lastCutMillis());
    });
  }

  public void flushInventory() throws IOException {
    inventory.change(_ -> {});
  }

  /** Removes backups and whole chains from the inventory, before they are deleted. */
  void removeFromInventory(Generation contents, Set<String> backups, Set<String> chains)
      throws IOException {
    inventory.change(next -> {
      complete(next, contents);
      List<String> keptBackups =
          next.getBackupsList().stream().filter(id -> !backups.contains(id)).toList();
      List<ChainExtent> keptChains =
          next.getChainsList().stream().filter(it -> !chains.contains(it.getChain())).toList();
      next.clearBackups().addAllBackups(keptBackups).clearChains().addAllChains(keptChains);
    });
  }

  /** Deletes the inventory if there is no space for a new one. The next change writes it again. */
  void discardInventory() throws IOException {
    inventory.discard();
  }

  /** Clears another generation's inventory, before that generation is deleted. */
  void emptyInventoryOf(Generation other) throws IOException {
    StoredInventory found = StoredInventory.read(archive.store(), other.name());
    InventoryWriter writer =
        new InventoryWriter(
            archive.store(),
            targetLease.lease()::check,
            clock,
            other.name(),
            found,
            found.inventory());
    try {
      if (other.hasInventory()) {
        writer.change(next -> next.clearBackups().clearChains());
      }
    } catch (ArchiveException _) {
      writer.discard(); // the target may be too full for a write, so delete the inventory
    }
  }

  /** Deletes another generation's inventory objects, as the last step of deleting it. */
  void deleteInventoryOf(Generation other) throws IOException {
    for (Target.ObjectInfo object : archive.store().list(ObjectNames.inventories(other.name()))) {
      delete(object.name());
    }
    delete(ObjectNames.inventory(other.name()));
  }

  @Override
  public void close() {
    targetLease.lease().close();
  }
}
