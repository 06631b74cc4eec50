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
 * Whether the newest chain of an earlier run can go on.
 *
 * @param end of that chain, in the spool or in the target; null when a new one must begin
 * @param newestChain the greatest name that a chain has; empty = there is none
 * @param gapReason why it cannot go on
 */
record ChainResumption(@Nullable ChainEnd end, String newestChain, String gapReason) {

  /**
   * @param otherHistory how it is known that the cluster went back; empty = it is not
   */
  static ChainResumption find(
      WriterSession session, Generation found, Spool spool, String otherHistory)
      throws ArchiveException {
    SortedSet<String> chains = new TreeSet<>(found.chains().keySet());
    found.inventory().getChainsList().forEach(extent -> chains.add(extent.getChain()));
    found.backups().forEach(backup -> chains.add(backup.getChain()));
    spool.newest().ifPresent(segment -> chains.add(segment.chain()));
    String chain = chains.isEmpty() ? "" : chains.getLast();
    if (chain.isEmpty() || !otherHistory.isEmpty()) {
      return new ChainResumption(null, chain, otherHistory);
    }
    List<StoredSegment> stored = found.chain(chain).segments();
    Optional<SegmentName> spooled = spool.newest().filter(segment -> segment.chain().equals(chain));
    Optional<SegmentName> last =
        spooled.or(
            () -> stored.isEmpty() ? Optional.empty() : Optional.of(stored.getLast().name()));
    // A backup may be ahead of the uploads, and the spool may have been lost.
    long promised =
        Math.max(
            found.recordedSequence(chain),
            found.backups().stream()
                .filter(backup -> backup.getChain().equals(chain))
                .mapToLong(backup -> backup.getNextSequence() - 1)
                .max()
                .orElse(0));
    // The cluster hears of a segment sooner than a numbered inventory does.
    ArchiveProgress known = session.earlierProgress();
    if (last.isEmpty()
        || last.get().last() < promised
        || known.getRestorableMillis()
            > Math.max(Lineage.lastLabel(found), last.get().lastCutMillis())) {
      return new ChainResumption(null, chain, "the end of the archived log is missing");
    }
    // The cluster's own record is replicated, so it goes back when its nodes' folders do.
    boolean killedAtFirstBackup =
        known.getRestorableMillis() <= WriterSession.NOTHING_RESTORABLE
            && known.getArchivedCount() > 0;
    if (!killedAtFirstBackup
        && known.getRestorableMillis()
            < found.newestMillis() - RestorableRange.MAX_CUT_DISTANCE_MILLIS) {
      return new ChainResumption(
          null, chain, "the cluster does not know the archive's newest cuts");
    }
    String object = last.get().object();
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
