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
 * Takes the lease of a target. A path or URL does not tell which target it is: one has many
 * spellings, and two may have the same. So the inventory names the lease. A copy names it too, but
 * lacks what the lease's writers have reported since, and then gets a lease of its own.
 *
 * @param recordedName the name in the inventory; empty = there was none
 * @param sinceMillis the time of {@code meta} just before the lease was taken
 * @param wentBack whether the target has cuts that this cluster cannot have taken
 */
record TargetLease(
    WriterLease lease, String name, String recordedName, long sinceMillis, boolean wentBack) {
  /** A cluster's record has no more targets. */
  private static final int MAX_NAMESAKES = 16;

  /** The time of a node that has just lost the lead of {@code meta} may be a little off. */
  private static final Duration TIME_TOLERANCE = Duration.ofMinutes(1);

  static TargetLease take(
      ClusterSource source, Archive archive, String writer, Predicate<String> isElsewhere)
      throws IOException {
    // A writer reports a cut after it has stored it, and renews its lease before. So the target has
    // all that the first record knows, and the second record covers all that the target has.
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
      // A target that was emptied, or put back from a copy, keeps its name.
      boolean namedHere =
          name.equals(place)
              || name.startsWith(place + " (")
              || name.equals(archive.store().location());
      // A place that only looks different must not get past a writer, so that lease must be free.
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

  /** A target keeps its lease when a generation begins. */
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

  /** The newest label that the lease's writers have reported; 0 = none. */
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
