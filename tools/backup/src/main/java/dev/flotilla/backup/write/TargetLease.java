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
 * The lease that admits one writer (backup process) at a time to a target. The lease is stored in
 * the cluster's metadata group. A path or URL cannot identify the lease, because different paths
 * may lead to one target, and the same path on two machines to different targets. So the lease's
 * name is kept in the target's inventory.
 *
 * <p>Writers report the times of their newest backup and restore point to the metadata group, whose
 * backup record holds those times with each lease. If an operator copies a target, the copy
 * inherits the lease's name, but gets a separate lease once the record shows restore points that
 * the copy lacks.
 *
 * @param recordedName the lease name in the inventory, or empty if there was none
 * @param sinceMillis the metadata group's time just before the lease was acquired
 * @param wasRolledBack whether the target has restore points unknown to this cluster
 */
record TargetLease(
    WriterLease lease, String name, String recordedName, long sinceMillis, boolean wasRolledBack) {
  /** The limit equals the number of targets that a cluster can record. */
  private static final int MAX_NAMES_PER_LOCATION = 16;

  /** Allows for the inaccurate time of a node that has just lost the leadership of meta. */
  private static final Duration TIME_TOLERANCE = Duration.ofMinutes(1);

  /** {@code isOtherTarget} tests whether a location is known to be a different target. */
  static TargetLease acquire(
      ClusterSource source, Archive archive, String writer, Predicate<String> isOtherTarget)
      throws IOException {
    // Another writer may be active. It renews its lease, stores a restore point, and then reports
    // that point. A record read before the target is listed reports only points that are already
    // stored, so a point missing from the listing is really absent (belongsToOtherTarget). A record
    // read afterwards shows the lease under which each listed point was stored, unless the cluster
    // has forgotten that lease (wasRolledBack).
    BackupRecord before = source.readBackupRecord().getRecord();
    Generation current = archive.generation(ObjectNames.generation(before.getGeneration()));
    Generation known =
        current.objects().isEmpty() ? nearestAncestor(archive, before, current) : current;
    RecordReply after = source.readBackupRecord();

    String location = archive.store().canonicalLocation();
    String recorded = known.inventory().getLease();
    boolean wasRolledBack =
        after.getRecord().getGeneration() == before.getGeneration()
            && isAhead(current, after, recorded.isEmpty() ? location : recorded);
    SourceException leaseConflict = null;
    for (String name : candidates(recorded, location)) {
      boolean belongsToOtherTarget = reportedMillis(before, name) > Lineage.lastLabel(known);
      // A name derived from this location is tried even if the target lacks reported restore
      // points, because an operator may have emptied the target or replaced it with an older copy.
      boolean matchesLocation =
          name.equals(location)
              || name.startsWith(location + " (")
              || name.equals(archive.store().location());
      // Any other name comes from the inventory. It is either another path to this target, or names
      // the target from which this one was copied. Assume the latter, and skip the name, only if
      // its lease shows restore points that this target lacks, or is free and known to belong to
      // another target.
      if (!matchesLocation
          && (belongsToOtherTarget || (isFree(after, name) && isOtherTarget.test(name)))) {
        continue;
      }
      try {
        WriterLease lease = source.acquireWriterLease(name, writer, WriterSession.LEASE_TTL);
        return new TargetLease(lease, name, recorded, after.getMetaMillis(), wasRolledBack);
      } catch (SourceException e) {
        if (e.reason() != SourceException.Reason.LEASE_TAKEN || !belongsToOtherTarget) {
          throw e;
        }
        leaseConflict = e;
      }
    }
    throw Objects.requireNonNull(leaseConflict);
  }

  /**
   * Returns the nearest stored ancestor, because a target keeps its lease across generations.
   * Returns {@code current} if there is no ancestor, or its lease is unknown.
   */
  private static Generation nearestAncestor(
      Archive archive, BackupRecord record, Generation current) throws IOException {
    Set<String> names = archive.generationNames();
    for (long ancestor : record.getAncestorsList()) {
      if (names.contains(ObjectNames.generation(ancestor))) {
        Generation generation = archive.generation(ObjectNames.generation(ancestor));
        return record.containsTargets(generation.inventory().getLease()) ? generation : current;
      }
    }
    return current;
  }

  private static List<String> candidates(String recorded, String location) {
    Set<String> names = new LinkedHashSet<>(List.of(recorded, location));
    for (int number = 2; number <= MAX_NAMES_PER_LOCATION; number++) {
      names.add(location + " (" + number + ")");
    }
    names.remove("");
    return List.copyOf(names);
  }

  private static boolean isFree(RecordReply reply, String name) {
    TargetRecord target = reply.getRecord().getTargetsMap().get(name);
    return target == null || target.getWriter().getExpiresAtMillis() <= reply.getMetaMillis();
  }

  /** Returns the newest restorable time reported under a lease, or 0 if there is none. */
  private static long reportedMillis(BackupRecord record, String name) {
    ArchiveProgress progress =
        record.getTargetsOrDefault(name, TargetRecord.getDefaultInstance()).getProgress();
    long millis = Math.max(progress.getRestorableMillis(), progress.getBackupMillis());
    return millis == WriterSession.NOTHING_RESTORABLE ? 0 : millis;
  }

  /**
   * Returns whether the newest stored restore point lies in the future, or after everything that
   * the backup record knows of the named lease.
   */
  private static boolean isAhead(Generation generation, RecordReply reply, String name) {
    long millis = Lineage.lastLabel(generation);
    if (millis > reply.getMetaMillis() + TIME_TOLERANCE.toMillis()) {
      return true;
    }
    return Lineage.isAheadOfRecord(generation, reply.getRecord(), name);
  }
}
