package dev.flotilla.raft.log;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFullException;
import java.io.IOException;

/**
 * An empty file that is named after a segment with synced batches, usually the newest. Without it,
 * a log that has lost its newest segments would look like one that ends earlier.
 *
 * <p>The marker moves only after a sync, so it is never ahead of the log. It may be behind, or be
 * missing, as after an earlier release has written the log.
 */
final class SegmentMarker {
  private final Disk disk;
  private final String directory;
  private long sequence;

  SegmentMarker(Disk disk, String directory) throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.sequence =
        disk.list(directory).stream()
            .filter(LogFormat::isMarkerName)
            .mapToLong(LogFormat::sequenceOf)
            .max()
            .orElse(0);
  }

  /** Returns the number of a segment that the log must reach, or 0 if there is no marker. */
  long sequence() {
    return sequence;
  }

  /** Does not sync the directory, because the log's writers would have to wait for that. */
  void moveTo(Segment synced) throws IOException {
    if (synced.sequence == sequence) {
      return;
    }
    try {
      if (sequence > 0 && disk.exists(pathOf(sequence))) {
        disk.rename(pathOf(sequence), pathOf(synced.sequence));
      } else {
        disk.open(pathOf(synced.sequence), Disk.OpenMode.CREATE_NEW).close();
      }
      sequence = synced.sequence;
    } catch (IOException e) {
      // With a full disk, the next sync tries again.
      if (!DiskFullException.isCauseOf(e)) {
        throw e;
      }
    }
  }

  private String pathOf(long segment) {
    return directory + "/" + LogFormat.markerName(segment);
  }
}
