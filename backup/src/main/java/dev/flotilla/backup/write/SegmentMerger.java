package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.LogChainListing;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.backup.archive.StoredSegment;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.proto.archive.v1.LogSegment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Merges small segments: one every five seconds would be six million objects a year. A merged
 * segment is never merged again, so no entry is written more than twice. The next pruning deletes
 * the originals, which gives a running restore time to read them.
 */
public final class SegmentMerger {
  private final WriterSession session;

  public SegmentMerger(WriterSession session) {
    this.session = session;
  }

  /** Returns the damage that it has met and left as it is. */
  public List<ArchiveException> merge() throws IOException {
    List<ArchiveException> damage = new ArrayList<>();
    for (LogChainListing chain : session.read().chains().values()) {
      for (List<SegmentName> run : runs(chain.segments())) {
        try {
          merge(run);
        } catch (ArchiveException e) {
          if (!e.concernsOneObject()) {
            throw e;
          }
          damage.add(e);
        }
      }
    }
    return damage;
  }

  /** A merged name shows only its first and last cut, so no gap may lie between them. */
  private static List<List<SegmentName>> runs(List<StoredSegment> segments) {
    List<List<SegmentName>> runs = new ArrayList<>();
    List<SegmentName> run = new ArrayList<>();
    long bytes = 0;
    long lastCut = 0;
    for (StoredSegment segment : segments) {
      SegmentName name = segment.name();
      boolean fits =
          !run.isEmpty()
              && run.getLast().last() + 1 == name.first()
              && bytes + segment.size() <= BackupJob.OBJECT_BYTES
              && (lastCut == 0
                  || name.firstCutMillis() - lastCut <= RestorableRange.MAX_CUT_DISTANCE_MILLIS);
      if (!fits) {
        run = new ArrayList<>();
        runs.add(run);
        bytes = 0;
        lastCut = 0;
      }
      if (name.first() == name.last()) {
        run.add(name);
        bytes += segment.size();
        lastCut = Math.max(lastCut, name.lastCutMillis());
      }
    }
    return runs.stream().filter(found -> found.size() > 1).toList();
  }

  private void merge(List<SegmentName> run) throws IOException {
    Archive archive = session.archive();
    LogSegment.Builder merged = LogSegment.newBuilder();
    archive
        .work()
        .forEach(
            run,
            name -> archive.store().get(name.object(), LogSegment.parser()),
            (_, segment) -> merged.clearEnds().mergeFrom(segment));
    SegmentName first = run.getFirst();
    SegmentName name =
        SegmentName.of(
            first.generation(),
            first.chain(),
            first.first(),
            run.getLast().last(),
            merged.getCutsList());
    session.put(name.object(), merged.build().toByteArray());
  }
}
