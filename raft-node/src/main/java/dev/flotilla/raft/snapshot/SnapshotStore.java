package dev.flotilla.raft.snapshot;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.proto.raft.v1.SnapshotManifest;
import dev.flotilla.raft.core.MembershipCodec;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a group's snapshots on disk: {@code <directory>/<index>-<term>/} with files and MANIFEST,
 * and staging directories beside them. A directory gets its final name only after everything in it
 * is synced (hazards H33, H42 in docs/internals/hazards.md). It is renamed before it is deleted,
 * and the next start deletes crash leftovers.
 *
 * <p>Thread-safe: one thread writes snapshots, others may look up and pin them.
 */
public final class SnapshotStore {
  private static final Logger log = LoggerFactory.getLogger(SnapshotStore.class);

  private static final String STAGING = "staging-";
  private static final String INCOMING = "incoming-";
  private static final String DELETED = "deleted-";
  private static final Pattern COMPLETE = Pattern.compile("(\\d{1,19})-(\\d{1,19})");

  private static final Comparator<StoredSnapshot> BY_POSITION =
      Comparator.comparing(
          StoredSnapshot::base,
          Comparator.comparingLong(SnapshotMeta::index).thenComparingLong(SnapshotMeta::term));

  /** A complete snapshot, whose {@code directory} is relative to the node's data directory. */
  public record StoredSnapshot(SnapshotManifest manifest, SnapshotMeta base, String directory) {
    public long bytes() {
      return ManifestFile.totalBytes(manifest);
    }
  }

  /** Protects a snapshot from being pruned until this pin is closed. Closing again does nothing. */
  public final class Pin implements AutoCloseable {
    private final String directory;
    private boolean open = true;

    private Pin(String directory) {
      this.directory = directory;
    }

    @Override
    public void close() {
      synchronized (SnapshotStore.this) {
        if (open) {
          open = false;
          pinCounts.computeIfPresent(directory, (d, count) -> count == 1 ? null : count - 1);
        }
      }
    }
  }

  private final Disk disk;
  private final String directory;
  private final int group;

  /** The complete snapshots, sorted by index and then by term. */
  private final List<StoredSnapshot> snapshots = new ArrayList<>();

  private final Map<String, Integer> pinCounts = new HashMap<>();
  private long stagingCount;

  /** Opens the store, and deletes all leftovers except for one transfer that can be resumed. */
  public SnapshotStore(Disk disk, String directory, int group) throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.group = group;
    disk.createDirectories(directory);
    for (String name : disk.list(directory)) {
      recover(name);
    }
    snapshots.sort(BY_POSITION);
    sweepIncoming();
    disk.syncDirectory(directory);
  }

  private void recover(String name) throws IOException {
    String path = directory + "/" + name;
    if (name.startsWith(STAGING) || name.startsWith(DELETED)) {
      disk.deleteRecursively(path);
    } else if (COMPLETE.matcher(name).matches()) {
      try {
        snapshots.add(load(name));
      } catch (SnapshotDamagedException e) {
        // Kept for inspection; deleted when a good snapshot is stored.
        log.warn("group {}: a stored snapshot is damaged and not used: {}", group, e.getMessage());
      }
    }
  }

  private StoredSnapshot load(String name) throws IOException {
    String path = directory + "/" + name;
    SnapshotManifest manifest = ManifestFile.read(disk, path, group);
    if (!name.equals(nameOf(manifest))) {
      throw new SnapshotDamagedException(path + " holds the snapshot " + nameOf(manifest));
    }
    for (SnapshotFile file : manifest.getFilesList()) {
      String filePath = path + "/" + file.getName();
      if (!disk.exists(filePath)) {
        throw new SnapshotDamagedException(filePath + " is missing");
      }
      try (DiskFile opened = disk.open(filePath, Disk.OpenMode.READ)) {
        if (opened.size() != file.getSizeBytes()) {
          throw new SnapshotDamagedException(filePath + " has the wrong size");
        }
      }
    }
    return toStoredSnapshot(manifest);
  }

  /** Keeps at most one unfinished transfer, and only if it is newer than the stored snapshots. */
  private void sweepIncoming() throws IOException {
    long newest = latest().map(s -> s.base().index()).orElse(0L);
    String keep = "";
    for (String name : disk.list(directory)) {
      if (!name.startsWith(INCOMING)) {
        continue;
      }
      String path = directory + "/" + name;
      try {
        SnapshotManifest manifest = ManifestFile.read(disk, path, group);
        if (manifest.getIndex() > newest && name.equals(INCOMING + nameOf(manifest))) {
          newest = manifest.getIndex();
          keep = name;
        }
      } catch (SnapshotDamagedException e) {
        log.info("group {}: an unfinished transfer cannot be resumed: {}", group, e.getMessage());
      }
    }
    deleteIncomingExcept(keep);
  }

  private void deleteIncomingExcept(String keep) throws IOException {
    for (String name : disk.list(directory)) {
      if (name.startsWith(INCOMING) && !name.equals(keep)) {
        disk.deleteRecursively(directory + "/" + name);
      }
    }
  }

  private static String nameOf(SnapshotManifest manifest) {
    return manifest.getIndex() + "-" + manifest.getTerm();
  }

  private StoredSnapshot toStoredSnapshot(SnapshotManifest manifest) {
    SnapshotMeta base =
        new SnapshotMeta(
            manifest.getIndex(),
            manifest.getTerm(),
            manifest.getChain(),
            MembershipCodec.decode(manifest.getMembership().toByteArray()));
    return new StoredSnapshot(manifest, base, directory + "/" + nameOf(manifest));
  }

  int group() {
    return group;
  }

  public String newStagingDirectory() throws IOException {
    String path;
    synchronized (this) {
      path = directory + "/" + STAGING + ++stagingCount;
    }
    disk.deleteRecursively(path);
    disk.createDirectories(path);
    return path;
  }

  /**
   * Checksums the staged files, writes the manifest, makes everything durable and gives the
   * directory its final name. This is slow, and must not run on the node's event loop. When this
   * position is stored already, returns that snapshot and deletes the staged one.
   *
   * @throws IOException when the disk fails; the caller must delete the staging directory
   */
  public StoredSnapshot publish(String stagingDirectory, SnapshotMeta base, long timestampMillis)
      throws IOException {
    return publish(new StagedCheckpoint(disk, stagingDirectory), base, timestampMillis);
  }

  /** Publishes a checkpoint as a snapshot, after syncing and checksumming any remaining files. */
  public StoredSnapshot publish(StagedCheckpoint staged, SnapshotMeta base, long timestampMillis)
      throws IOException {
    String stagingDirectory = staged.directory();
    SnapshotManifest.Builder manifest =
        SnapshotManifest.newBuilder()
            .setGroup(group)
            .setIndex(base.index())
            .setTerm(base.term())
            .setChain(base.logChecksum())
            .setMembership(ByteString.copyFrom(MembershipCodec.encode(base.membership())))
            .setStampMillis(timestampMillis)
            .setFormatVersion(ManifestFile.FORMAT_VERSION);
    SnapshotManifest complete = manifest.addAllFiles(staged.finish()).build();
    Optional<String> error = ManifestFile.validationError(complete, group);
    if (error.isPresent()) {
      throw new SnapshotDamagedException("cannot publish " + stagingDirectory + ": " + error.get());
    }
    ManifestFile.write(disk, stagingDirectory, complete);
    return moveIntoPlace(stagingDirectory, complete);
  }

  /** Renames a directory with synced files and manifest to its final name. */
  StoredSnapshot moveIntoPlace(String finishedDirectory, SnapshotManifest manifest)
      throws IOException {
    StoredSnapshot snapshot = toStoredSnapshot(manifest);
    Optional<StoredSnapshot> present = find(snapshot.directory());
    if (present.isPresent()) {
      disk.deleteRecursively(finishedDirectory);
      return present.get();
    }
    disk.syncDirectory(finishedDirectory);
    // An intact snapshot of this name would have been found above, so this one is damaged.
    deleteAtomically(snapshot.directory());
    disk.rename(finishedDirectory, snapshot.directory());
    disk.syncDirectory(directory);
    synchronized (this) {
      snapshots.add(snapshot);
      snapshots.sort(BY_POSITION);
    }
    log.info(
        "group {}: snapshot at index {} of term {} stored, {} bytes in {} files",
        group,
        manifest.getIndex(),
        manifest.getTerm(),
        ManifestFile.totalBytes(manifest),
        manifest.getFilesCount());
    return snapshot;
  }

  private synchronized Optional<StoredSnapshot> find(String path) {
    return snapshots.stream().filter(s -> s.directory().equals(path)).findFirst();
  }

  /** Returns the snapshot with the highest index (hazard H44). */
  public synchronized Optional<StoredSnapshot> latest() {
    return snapshots.isEmpty() ? Optional.empty() : Optional.of(snapshots.getLast());
  }

  public synchronized List<StoredSnapshot> newestFirst() {
    return List.copyOf(snapshots.reversed());
  }

  /** Protects a snapshot from being pruned while it is sent or installed. */
  public synchronized Pin pin(StoredSnapshot snapshot) {
    pinCounts.merge(snapshot.directory(), 1, Integer::sum);
    return new Pin(snapshot.directory());
  }

  /**
   * Deletes damaged snapshots and all but the newest {@code keep}. The newest snapshot and pinned
   * snapshots are never deleted.
   */
  public void prune(int keep) throws IOException {
    deleteUnpinned(Math.max(1, keep), Long.MAX_VALUE);
    if (latest().isPresent()) {
      pruneDamaged();
    }
  }

  /** Deletes the snapshots before {@code index}, except for the newest and pinned ones. */
  public void pruneBefore(long index) throws IOException {
    deleteUnpinned(1, index);
  }

  /** Deletes all unpinned snapshots before {@code index}, even the newest. */
  public void pruneAllBefore(long index) throws IOException {
    deleteUnpinned(0, index);
  }

  /** Returns whether there is a snapshot before the index, and none is being sent or installed. */
  public synchronized boolean hasUnusedBefore(long index) {
    return pinCounts.isEmpty()
        && !snapshots.isEmpty()
        && snapshots.getFirst().base().index() < index;
  }

  private void deleteUnpinned(int keep, long beforeIndex) throws IOException {
    List<StoredSnapshot> obsolete;
    synchronized (this) {
      obsolete =
          snapshots.stream()
              .limit(Math.max(0, snapshots.size() - keep))
              .filter(old ->
                  old.base().index() < beforeIndex && !pinCounts.containsKey(old.directory()))
              .toList();
      snapshots.removeAll(obsolete);
    }
    for (StoredSnapshot snapshot : obsolete) {
      deleteAtomically(snapshot.directory());
    }
  }

  private void pruneDamaged() throws IOException {
    for (String name : disk.list(directory)) {
      String path = directory + "/" + name;
      if (COMPLETE.matcher(name).matches() && find(path).isEmpty()) {
        deleteAtomically(path);
      }
    }
  }

  /** Deletes a damaged snapshot, so that a new one is created. */
  public void discard(StoredSnapshot snapshot) throws IOException {
    synchronized (this) {
      snapshots.remove(snapshot);
    }
    log.warn("group {}: damaged snapshot {} deleted", group, snapshot.directory());
    deleteAtomically(snapshot.directory());
  }

  /**
   * Deletes a snapshot, renaming it first so that a crash during the deletion leaves no partial
   * snapshot under a valid name.
   */
  private void deleteAtomically(String path) throws IOException {
    if (!disk.exists(path)) {
      return;
    }
    String trash = directory + "/" + DELETED + path.substring(path.lastIndexOf('/') + 1);
    disk.deleteRecursively(trash);
    disk.rename(path, trash);
    disk.syncDirectory(directory);
    disk.deleteRecursively(trash);
  }

  /** Checks every file's size and checksum against the manifest. */
  public boolean verify(StoredSnapshot snapshot) throws IOException {
    try (SnapshotCheck check = new SnapshotCheck(disk, snapshot)) {
      return check.advance(Long.MAX_VALUE) == SnapshotCheck.Verdict.INTACT;
    }
  }

  /**
   * Opens the directory that a snapshot is received into, with the data of an earlier transfer of
   * the same snapshot, if any. Other unfinished transfers of the group are deleted.
   */
  IncomingSnapshot openIncoming(SnapshotManifest manifest) throws IOException {
    String name = INCOMING + nameOf(manifest);
    String path = directory + "/" + name;
    deleteIncomingExcept(name);
    if (!hasManifest(path, manifest)) {
      disk.deleteRecursively(path);
      disk.createDirectories(path);
    }
    // Rewrite the manifest even if it exists. After a failed fsync in an earlier process, it may be
    // readable from the page cache without being on disk (hazard H32).
    ManifestFile.write(disk, path, manifest);
    disk.syncDirectory(path);
    return new IncomingSnapshot(disk, path, manifest);
  }

  private boolean hasManifest(String path, SnapshotManifest manifest) throws IOException {
    if (!disk.exists(path)) {
      return false;
    }
    try {
      return ManifestFile.read(disk, path, group).equals(manifest);
    } catch (SnapshotDamagedException e) {
      return false;
    }
  }
}
