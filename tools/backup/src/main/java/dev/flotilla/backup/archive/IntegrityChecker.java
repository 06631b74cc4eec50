package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Verifies the backups of one generation by reading their objects from the {@link Archive}, and
 * accumulates the damage found. A backup's objects are not read again once found intact.
 */
public final class IntegrityChecker {
  private interface Read {
    Object run() throws ArchiveException;
  }

  private final Archive archive;
  private final String generationName;
  private final ProgressMeter progress;
  private final Set<String> intact = new HashSet<>();
  private Generation generation;

  public IntegrityChecker(Archive archive, Generation generation, ProgressMeter progress) {
    this.archive = archive;
    this.generation = generation;
    generationName = generation.name();
    this.progress = progress;
  }

  /** Returns the generation with the damage found so far. */
  public Generation generation() {
    return generation;
  }

  /**
   * Reads the objects that the generation's directory listing omits, or shows with a wrong size or
   * in cold storage, stopping at each backup's first bad object. Only a read is conclusive, because
   * a listing may be incomplete or overlap with a running backup.
   */
  void checkSuspects() throws ArchiveException {
    // Each backup's log may have thousands of segments, so visit them only if the listing has some
    // suspect object. Even an empty object has a header and a checksum, so anything smaller is
    // truncated.
    long emptyObjectSize = archive.store().storedSize(0);
    boolean logIsSuspect =
        generation.objects().stream()
            .anyMatch(object -> object.isInColdStorage() || object.size() < emptyObjectSize);
    for (BackupManifest backup : generation.backups()) {
      if (generation.damageOf(backup).isEmpty()) {
        checkObjects(backup);
      }
      if (logIsSuspect) {
        checkLog(backup);
      }
    }
  }

  private void checkObjects(BackupManifest backup) throws ArchiveException {
    for (ObjectReference object : unread(backup)) {
      if (isSuspect(object) && !recordResult(nameOf(object), problemOf(object))) {
        return;
      }
    }
  }

  private void checkLog(BackupManifest backup) throws ArchiveException {
    for (StoredSegment segment : generation.logAfter(backup)) {
      if (generation.damage().containsKey(segment.name().objectName())
          || (isSuspect(segment) && !verifySegment(segment))) {
        return;
      }
    }
  }

  private boolean isSuspect(StoredSegment segment) {
    return !intact.contains(segment.name().objectName())
        && (segment.size() < archive.store().storedSize(0)
            || generation.findObject(segment.name().objectName()).orElseThrow().isInColdStorage());
  }

  private boolean isSuspect(ObjectReference object) {
    Optional<Target.ObjectInfo> listed = generation.findObject(nameOf(object));
    return listed.isEmpty()
        || listed.get().isInColdStorage()
        || listed.get().size() != archive.store().storedSize(object.getSize());
  }

  /** Returns whether a backup's objects are intact. Does not read the log after the backup. */
  public boolean verifyBackup(BackupManifest backup) throws IOException {
    if (generation.damageOf(backup).isPresent()) {
      return false;
    }
    List<ObjectReference> objects = unread(backup);
    progress.begin("reading " + backup.getId() + " back", unreadBytes(backup));
    try {
      archive
          .executor()
          .forEach(
              objects,
              this::problemOf,
              (object, problem) -> {
                if (!recordResult(nameOf(object), problem)) {
                  throw problem.orElseThrow();
                }
                progress.advance(object.getSize());
              });
      return true;
    } catch (ArchiveException e) {
      if (e.isUnreadableObject()) {
        return false;
      }
      throw e;
    } finally {
      progress.end();
    }
  }

  /** Returns the maximum number of bytes that {@link #verifyBackup} would read. */
  public long unreadBytes(BackupManifest backup) {
    return unread(backup).stream().mapToLong(ObjectReference::getSize).sum();
  }

  boolean verifySegment(StoredSegment segment) throws ArchiveException {
    ObjectStore store = archive.store();
    return recordResult(
        segment.name().objectName(), problemOf(() -> SegmentReader.read(store, segment.name())));
  }

  private List<ObjectReference> unread(BackupManifest backup) {
    return ManifestObjects.objects(backup).stream()
        .distinct()
        .filter(object -> !intact.contains(nameOf(object)))
        .toList();
  }

  private String nameOf(ObjectReference object) {
    return ObjectNames.objects(generationName) + object.getName();
  }

  private Optional<ArchiveException> problemOf(ObjectReference object) throws ArchiveException {
    return problemOf(() -> archive.store().get(generationName, object));
  }

  private static Optional<ArchiveException> problemOf(Read read) throws ArchiveException {
    try {
      var _ = read.run();
      return Optional.empty();
    } catch (ArchiveException e) {
      if (e.isUnreadableObject()) {
        return Optional.of(e);
      }
      throw e;
    }
  }

  /** Records the result of a read, and returns whether the object is intact. */
  private boolean recordResult(String object, Optional<ArchiveException> problem) {
    problem.ifPresentOrElse(
        it -> generation = generation.withDamage(Map.of(object, it)), () -> intact.add(object));
    return problem.isEmpty();
  }
}
