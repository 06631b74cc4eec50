package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.LogChainListing;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.backup.archive.StoredSegment;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.proto.archive.v1.LogSegment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Merges small archived log segments, because one segment every five seconds would add up to six
 * million objects per year. A merged segment is never merged again, so no entry is written more
 * than twice. The originals are deleted only when expired backups are next removed, which gives a
 * running restore time to read them.
 */
public final class SegmentMerger {
  private final WriterSession session;

  public SegmentMerger(WriterSession session) {
    this.session = session;
  }

  /** Merges the segments within each chain. Returns those that were skipped as damaged. */
  public List<SegmentName> merge(Generation generation) throws IOException {
    List<SegmentName> damaged = new ArrayList<>();
    for (LogChainListing chain : generation.chains().values()) {
      for (List<SegmentName> run : runs(chain.segments())) {
        mergeSkippingDamaged(damaged, run);
      }
    }
    return damaged;
  }

  /**
   * Groups consecutive segments into runs to merge. A segment's name shows only the times of its
   * first and last cut (consistent restore point), and all times between them count as restorable.
   * A run therefore ends at a long gap between cuts, which the merged name would hide.
   */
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
    return runs.stream().filter(candidate -> candidate.size() > 1).toList();
  }

  private void mergeSkippingDamaged(List<SegmentName> damaged, List<SegmentName> run)
      throws IOException {
    List<SegmentName> names = new ArrayList<>();
    LogSegment.Builder merged = LogSegment.newBuilder();
    session
        .archive()
        .executor()
        .forEach(
            run,
            this::read,
            (name, segment) -> {
              if (segment.isPresent()) {
                names.add(name);
                // Keep only the last segment's end position for each group.
                merged.clearEnds().mergeFrom(segment.get());
              } else {
                damaged.add(name);
                store(names, merged.build());
                names.clear();
                merged.clear();
              }
            });
    store(names, merged.build());
  }

  private Optional<LogSegment> read(SegmentName name) throws ArchiveException {
    try {
      return Optional.of(session.archive().store().get(name.objectName(), LogSegment.parser()));
    } catch (ArchiveException e) {
      if (e.isUnreadableObject()) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private void store(List<SegmentName> parts, LogSegment merged) throws IOException {
    if (parts.size() > 1) {
      SegmentName first = parts.getFirst();
      SegmentName name =
          SegmentName.of(
              first.generation(),
              first.chain(),
              first.first(),
              parts.getLast().last(),
              merged.getCutsList());
      session.put(name.objectName(), merged.toByteArray());
    }
  }
}
