package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.Lineage;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.backup.archive.StoredSegment;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.proto.archive.v1.LogSegment;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The backup service's decision at startup whether to continue an earlier run's newest chain.
 *
 * @param end the end of that chain, in the spool or in backup storage, or null if a new chain must
 *     begin
 * @param newestChain the greatest chain name, or empty if there is no chain
 * @param gapReason why the chain cannot be continued
 */
record ChainResumption(@Nullable ChainEnd end, String newestChain, String gapReason) {

  /**
   * Decides whether to continue the newest chain. Chain names are timestamps, and sort by time.
   *
   * @param divergenceReason the evidence of a rollback, or empty if there is none
   */
  static ChainResumption find(
      WriterSession session, Generation generation, Spool spool, String divergenceReason)
      throws ArchiveException {
    SortedSet<String> chains = new TreeSet<>(generation.chains().keySet());
    generation.inventory().getChainsList().forEach(extent -> chains.add(extent.getChain()));
    generation.backups().forEach(backup -> chains.add(backup.getChain()));
    spool.newest().ifPresent(segment -> chains.add(segment.chain()));
    String chain = chains.isEmpty() ? "" : chains.getLast();
    if (chain.isEmpty() || !divergenceReason.isEmpty()) {
      return new ChainResumption(null, chain, divergenceReason);
    }
    List<StoredSegment> stored = generation.chain(chain).segments();
    Optional<SegmentName> spooled = spool.newest().filter(segment -> segment.chain().equals(chain));
    Optional<SegmentName> last =
        spooled.or(
            () -> stored.isEmpty() ? Optional.empty() : Optional.of(stored.getLast().name()));
    // The chain must still reach every segment that a backup or the inventory refers to. It may
    // not, if the spool was lost before those segments were uploaded.
    long requiredSequence =
        Math.max(
            generation.recordedSequence(chain),
            generation.backups().stream()
                .filter(backup -> backup.getChain().equals(chain))
                .mapToLong(backup -> backup.getNextSequence() - 1)
                .max()
                .orElse(0));
    // The chain must also reach the restorable time that the previous run reported to the cluster,
    // which may be newer than the inventory. lastLabel() is the highest label in backup storage.
    ArchiveProgress reported = session.previousWriterProgress();
    if (last.isEmpty()
        || last.get().last() < requiredSequence
        || reported.getRestorableMillis()
            > Math.max(Lineage.lastLabel(generation), last.get().lastCutMillis())) {
      return new ChainResumption(null, chain, "the end of the archived log is missing");
    }
    // The reported progress is replicated state, so it is rolled back along with the nodes' data
    // directories. Progress far behind backup storage therefore indicates a rollback. The exception
    // is a run that was killed during its first backup, which has reported archived log positions,
    // but no restorable time.
    boolean killedAtFirstBackup =
        reported.getRestorableMillis() <= WriterSession.NOTHING_RESTORABLE
            && reported.getArchivedCount() > 0;
    if (!killedAtFirstBackup
        && reported.getRestorableMillis()
            < generation.newestMillis() - RestorableRange.MAX_CUT_DISTANCE_MILLIS) {
      return new ChainResumption(
          null, chain, "the cluster does not know the archive's newest cuts");
    }
    // The last segment has the position at which each group's archived log ends.
    String object = last.get().objectName();
    try {
      byte[] content =
          spooled.isPresent() ? spool.read(last.get()) : session.archive().store().get(object);
      LogSegment segment = ObjectStore.parse(object, content, LogSegment.parser());
      long lastCut =
          stored.stream()
              .mapToLong(it -> it.name().lastCutMillis())
              .reduce(last.get().lastCutMillis(), Math::max);
      return new ChainResumption(
          new ChainEnd(chain, last.get().last() + 1, ChainEnd.endsOf(segment), lastCut, ""),
          chain,
          "");
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.UNAVAILABLE) {
        throw e;
      }
      return new ChainResumption(null, chain, String.valueOf(e.getMessage()));
    }
  }
}
