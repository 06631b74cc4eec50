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
 * Verifies the backups of one generation (timeline of the cluster) by reading their objects, and
 * accumulates the damage found. No object is read twice.
 */
public final class ReadBack {
  private interface Read {
    Object run() throws ArchiveException;
  }

  private final Archive archive;
  private final String generation;
  private final ProgressMeter progress;
  private final Set<String> intact = new HashSet<>();
  private Generation found;

  public ReadBack(Archive archive, Generation found, ProgressMeter progress) {
    this.archive = archive;
    this.found = found;
    generation = found.name();
    this.progress = progress;
  }

  /** Returns the generation with the damage found so far. */
  public Generation found() {
    return found;
  }

  /**
   * Reads the objects that the listing omits, or shows with a wrong size or in cold storage,
   * stopping at each backup's first bad object. Only a read is conclusive, because a listing may be
   * incomplete or race with a writer.
   */
  void checkSuspects() throws ArchiveException {
    // Scan the listing once first, because each backup's log may have thousands of segments.
    long empty = archive.store().storedSize(0);
    boolean logIsSuspect =
        found.objects().stream().anyMatch(object -> object.isArchived() || object.size() < empty);
    for (BackupManifest backup : found.backups()) {
      if (found.damageOf(backup).isEmpty()) {
        checkObjects(backup);
      }
      if (logIsSuspect) {
        checkLog(backup);
      }
    }
  }

  private void checkObjects(BackupManifest backup) throws ArchiveException {
    for (ObjectReference object : unread(backup)) {
      if (isSuspect(object) && !note(nameOf(object), problemOf(object))) {
        return;
      }
    }
  }

  private void checkLog(BackupManifest backup) throws ArchiveException {
    for (StoredSegment segment : found.logAfter(backup)) {
      if (found.damage().containsKey(segment.name().object())
          || (isSuspect(segment) && !isIntact(segment))) {
        return;
      }
    }
  }

  private boolean isSuspect(StoredSegment segment) {
    return !intact.contains(segment.name().object())
        && (segment.size() < archive.store().storedSize(0)
            || found.listed(segment.name().object()).orElseThrow().isArchived());
  }

  private boolean isSuspect(ObjectReference object) {
    Optional<Target.Listed> listed = found.listed(nameOf(object));
    return listed.isEmpty()
        || listed.get().isArchived()
        || listed.get().size() != archive.store().storedSize(object.getSize());
  }

  /**
   * Reads a backup's objects up to the first bad one, and returns whether all are intact. The log
   * after the backup is not read.
   */
  public boolean isWhole(BackupManifest backup) throws IOException {
    if (found.damageOf(backup).isPresent()) {
      return false;
    }
    List<ObjectReference> objects = unread(backup);
    progress.begin("reading " + backup.getId() + " back", unreadBytes(backup));
    try {
      archive
          .work()
          .forEach(
              objects,
              this::problemOf,
              (object, problem) -> {
                if (!note(nameOf(object), problem)) {
                  throw problem.orElseThrow();
                }
                progress.advance(object.getSize());
              });
      return true;
    } catch (ArchiveException e) {
      if (e.concernsOneObject()) {
        return false;
      }
      throw e;
    } finally {
      progress.end();
    }
  }

  /** Returns the maximum number of bytes that {@link #isWhole} would read. */
  public long unreadBytes(BackupManifest backup) {
    return unread(backup).stream().mapToLong(ObjectReference::getSize).sum();
  }

  boolean isIntact(StoredSegment segment) throws ArchiveException {
    ObjectStore store = archive.store();
    return note(
        segment.name().object(), problemOf(() -> SegmentReader.read(store, segment.name())));
  }

  private List<ObjectReference> unread(BackupManifest backup) {
    return ManifestObjects.objects(backup).stream()
        .distinct()
        .filter(object -> !intact.contains(nameOf(object)))
        .toList();
  }

  private String nameOf(ObjectReference object) {
    return ObjectNames.objects(generation) + object.getName();
  }

  private Optional<ArchiveException> problemOf(ObjectReference object) throws ArchiveException {
    return problemOf(() -> archive.store().get(generation, object));
  }

  private static Optional<ArchiveException> problemOf(Read read) throws ArchiveException {
    try {
      var _ = read.run();
      return Optional.empty();
    } catch (ArchiveException e) {
      if (e.concernsOneObject()) {
        return Optional.of(e);
      }
      throw e;
    }
  }

  /** Records the result of a read, and returns whether the object is intact. */
  private boolean note(String object, Optional<ArchiveException> problem) {
    problem.ifPresentOrElse(
        it -> found = found.withDamage(Map.of(object, it)), () -> intact.add(object));
    return problem.isEmpty();
  }
}
