package dev.flotilla.backup.service;

import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.GroupEntries;
import dev.flotilla.proto.archive.v1.LogSegment;
import dev.flotilla.proto.raft.v1.Entry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The point up to which the backup service has collected a chain.
 *
 * @param positions the last collected entry of each group
 * @param gapReason why the previous chain ended, or empty if unknown
 */
record ChainEnd(
    String chain,
    long nextSequence,
    SortedMap<Integer, CutPosition> positions,
    long lastCutMillis,
    String gapReason) {

  static SortedMap<Integer, CutPosition> byGroup(List<CutPosition> positions) {
    SortedMap<Integer, CutPosition> byGroup = new TreeMap<>();
    positions.forEach(position -> byGroup.put(position.getGroup(), position));
    return byGroup;
  }

  /** Returns an entry's position, with a checksum that reveals a diverged log. */
  static CutPosition.Builder positionOf(int group, Entry entry) {
    CRC32C crc = new CRC32C();
    crc.update(
        ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES)
            .putLong(entry.getTerm())
            .putLong(entry.getStampMillis())
            .putInt(entry.getKindValue())
            .flip());
    crc.update(entry.getPayload().asReadOnlyByteBuffer());
    return CutPosition.newBuilder()
        .setGroup(group)
        .setIndex(entry.getIndex())
        .setTerm(entry.getTerm())
        .setEntryCrc((int) crc.getValue());
  }

  /**
   * Returns each group's last position in a segment. Release 0.3 stored no checksums, so they are
   * computed from the entries where the segment has them.
   */
  static SortedMap<Integer, CutPosition> endsOf(LogSegment segment) {
    SortedMap<Integer, CutPosition> ends = byGroup(segment.getEndsList());
    for (GroupEntries log : segment.getLogsList()) {
      CutPosition end = ends.get(log.getGroup());
      if (end != null
          && log.getEntriesCount() > 0
          && log.getEntriesList().getLast().getIndex() == end.getIndex()) {
        ends.put(
            log.getGroup(),
            positionOf(log.getGroup(), log.getEntriesList().getLast()).mergeFrom(end).build());
      }
    }
    return ends;
  }
}
