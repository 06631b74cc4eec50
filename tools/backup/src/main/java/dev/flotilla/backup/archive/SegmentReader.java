package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ArchiveException.Reason;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.archive.v1.LogSegment;
import java.util.List;

/** Reads archived log segments, which a running backup process may concurrently merge. */
final class SegmentReader {
  private SegmentReader() {}

  /** Reads a segment, or the merged segment that has replaced it and covers more of the log. */
  static LogSegment read(ObjectStore store, SegmentName name) throws ArchiveException {
    try {
      return readExactly(store, name);
    } catch (ArchiveException e) {
      if (e.reason() != Reason.MISSING) {
        throw e;
      }
      List<StoredSegment> current =
          GenerationReader.chains(
                  store.list(ObjectNames.log(name.generation()) + name.chain() + "/"))
              .getOrDefault(name.chain(), LogChainListing.EMPTY)
              .contiguousFrom(name.first());
      if (current.isEmpty() || current.getFirst().name().last() < name.last()) {
        throw e;
      }
      return readExactly(store, current.getFirst().name());
    }
  }

  private static LogSegment readExactly(ObjectStore store, SegmentName name)
      throws ArchiveException {
    LogSegment segment = store.get(name.objectName(), LogSegment.parser());
    checkFeatureLevel(name.objectName(), segment.getLevel());
    return segment;
  }

  /** A log of a newer feature level may contain commands that this release does not know. */
  static void checkFeatureLevel(String object, int level) throws ArchiveException {
    if (level > Levels.NEWEST) {
      throw new ArchiveException(
          Reason.VERSION,
          "%s is of a cluster at level %d, and this release knows only levels up to %d. Use the release that wrote it, or a later one"
              .formatted(object, level, Levels.NEWEST));
    }
  }
}
