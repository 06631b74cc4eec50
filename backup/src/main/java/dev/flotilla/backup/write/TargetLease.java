package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.Lineage;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.control.source.WriterLease;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.RecordReply;
import dev.flotilla.proto.source.v1.TargetRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The writer lease of a target (backup storage location), which is stored in the cluster's metadata
 * group. A path or URL cannot identify the lease, because one target has many spellings, and two
 * targets may have the same one. So the lease's name is kept in the target's inventory (catalog). A
 * copy of the target has the same name there, but lacks the restore points reported under the lease
 * since, and then gets a separate lease.
 *
 * @param recordedName the lease name in the inventory, or empty if there was none
 * @param sinceMillis the metadata group's time just before the lease was acquired
 * @param wentBack whether the target has restore points unknown to this cluster, which shows that
 *     the cluster was rolled back
 */
record TargetLease(
    WriterLease lease, String name, String recordedName, long sinceMillis, boolean wentBack) {
  /**
   * The maximum number of lease names per location, which equals the number of targets that a
   * cluster can record.
   */
  private static final int MAX_NAMESAKES = 16;

  /**
   * Allows for the slightly inaccurate time of a node that has just lost the leadership of the
   * metadata group.
   */
  private static final Duration TIME_TOLERANCE = Duration.ofMinutes(1);

  static TargetLease take(
      ClusterSource source, Archive archive, String writer, Predicate<String> isElsewhere)
      throws IOException {
    // A writer renews its lease, stores a restore point, and then reports it. So the target has
    // everything that the record read before the listing reports, and the record read afterwards
    // covers everything in the listing.
    BackupRecord before = source.record().getRecord();
    Generation own = archive.generation(ObjectNames.generation(before.getGeneration()));
    Generation known = own.objects().isEmpty() ? nearestAncestor(archive, before, own) : own;
    RecordReply after = source.record();

    String place = archive.store().place();
    String recorded = known.inventory().getLease();
    boolean wentBack =
        after.getRecord().getGeneration() == before.getGeneration()
            && isAhead(own, after, recorded.isEmpty() ? place : recorded);
    SourceException taken = null;
    for (String name : candidates(recorded, place)) {
      boolean ofAnother = reported(before, name) > Lineage.lastLabel(known);
      // A target that was emptied, or rolled back to a copy, keeps its lease name.
      boolean namedHere =
          name.equals(place)
              || name.startsWith(place + " (")
              || name.equals(archive.store().location());
      // A different location may be an alias of this target, so its lease is skipped only if it is
      // free or shows restore points that this target lacks.
      if (!namedHere && (ofAnother || (isFree(after, name) && isElsewhere.test(name)))) {
        continue;
      }
      try {
        WriterLease lease = source.acquire(name, writer, WriterSession.LEASE_TTL);
        return new TargetLease(lease, name, recorded, after.getMetaMillis(), wentBack);
      } catch (SourceException e) {
        if (e.reason() != SourceException.Reason.LEASE_TAKEN || !ofAnother) {
          throw e;
        }
        taken = e;
      }
    }
    throw Objects.requireNonNull(taken);
  }

  /**
   * Returns the nearest stored ancestor of the current generation (timeline of the cluster),
   * because a target keeps its lease across generations. Returns {@code own} if there is no
   * ancestor, or its lease is unknown.
   */
  private static Generation nearestAncestor(Archive archive, BackupRecord record, Generation own)
      throws IOException {
    Set<String> names = archive.generationNames();
    for (long ancestor : record.getAncestorsList()) {
      if (names.contains(ObjectNames.generation(ancestor))) {
        Generation found = archive.generation(ObjectNames.generation(ancestor));
        return record.containsTargets(found.inventory().getLease()) ? found : own;
      }
    }
    return own;
  }

  private static List<String> candidates(String recorded, String place) {
    Set<String> names = new LinkedHashSet<>(List.of(recorded, place));
    for (int number = 2; number <= MAX_NAMESAKES; number++) {
      names.add(place + " (" + number + ")");
    }
    names.remove("");
    return List.copyOf(names);
  }

  private static boolean isFree(RecordReply reply, String name) {
    TargetRecord target = reply.getRecord().getTargetsMap().get(name);
    return target == null || target.getWriter().getExpiresAtMillis() <= reply.getMetaMillis();
  }

  /** Returns the newest restorable time reported under a lease, or 0 if there is none. */
  private static long reported(BackupRecord record, String name) {
    ArchiveProgress progress =
        record.getTargetsOrDefault(name, TargetRecord.getDefaultInstance()).getProgress();
    long label = Math.max(progress.getRestorableMillis(), progress.getBackupMillis());
    return label == WriterSession.NOTHING_RESTORABLE ? 0 : label;
  }

  private static boolean isAhead(Generation found, RecordReply reply, String name) {
    long label = Lineage.lastLabel(found);
    if (label > reply.getMetaMillis() + TIME_TOLERANCE.toMillis()) {
      return true;
    }
    return Lineage.isBeyond(found, reply.getRecord(), name);
  }
}
