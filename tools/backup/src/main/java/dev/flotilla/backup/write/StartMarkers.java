package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.storage.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Manages the empty objects {@code GENERATION/started/ID}, which mark that a backup has begun to
 * upload files. Pruning normally deletes the files that no manifest references. A marker makes it
 * keep them, so that a retry need not upload them again.
 */
final class StartMarkers {
  private static final Duration LIFETIME = Duration.ofDays(7);

  private final WriterSession session;

  private final Generation generation;
  private final SortedSet<String> ids;

  StartMarkers(WriterSession session, Generation generation) {
    this.session = session;
    this.generation = generation;
    ids = idsIn(generation);
  }

  /** Returns the marker in effect: a recent one after which no backup has completed. */
  static Optional<String> pending(Generation generation, long clusterMillis) {
    String oldest = ObjectNames.backupId(Math.max(0, clusterMillis - LIFETIME.toMillis()));
    String newest = ObjectNames.backupId(clusterMillis + LIFETIME.toMillis());
    return idsIn(generation).subSet(oldest, newest).stream()
        .filter(id -> generation.backupIds().subSet(id, newest).isEmpty())
        .findFirst()
        .map(id -> ObjectNames.startMarkers(generation.name()) + id);
  }

  private static SortedSet<String> idsIn(Generation generation) {
    String prefix = ObjectNames.startMarkers(generation.name());
    List<String> ids =
        generation.objects().stream()
            .map(Target.ObjectInfo::name)
            .filter(name -> name.startsWith(prefix))
            .map(name -> name.substring(prefix.length()))
            .filter(ObjectNames.BACKUP_ID.asMatchPredicate())
            .toList();
    return new TreeSet<>(ids);
  }

  /**
   * Writes a marker, unless {@link #pending} finds one. If each retry wrote a new marker, backups
   * that keep failing would block pruning forever, and their files would fill the storage.
   */
  void start(String id) throws IOException {
    if (pending(generation, ObjectNames.millisOf(id)).isEmpty()) {
      ids.add(id);
      session.put(ObjectNames.startMarkers(generation.name()) + id, new byte[0]);
    }
  }

  void clear() throws IOException {
    try {
      // Delete only the newest marker. Older ones exist only if their deletion was rejected.
      if (!ids.isEmpty()) {
        session.delete(ObjectNames.startMarkers(generation.name()) + ids.getLast());
      }
    } catch (ArchiveException _) {
      // A leftover marker is harmless, and pruning deletes it.
    }
  }
}
