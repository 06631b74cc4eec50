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
 * How far a chain is collected.
 *
 * @param positions the last collected entry of each group
 * @param lastCutMillis the label of its newest cut
 * @param reason why the chain before it ended; empty when that is not known
 */
record ChainEnd(
    String chain,
    long nextSequence,
    SortedMap<Integer, CutPosition> positions,
    long lastCutMillis,
    String reason) {

  static SortedMap<Integer, CutPosition> byGroup(List<CutPosition> positions) {
    SortedMap<Integer, CutPosition> byGroup = new TreeMap<>();
    positions.forEach(position -> byGroup.put(position.getGroup(), position));
    return byGroup;
  }

  /** The position of an entry, with a checksum that tells it from that of another history. */
  static CutPosition.Builder at(int group, Entry entry) {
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

  /** The ends of a segment. Release 0.3 has not stored their checksums, but some of the entries. */
  static SortedMap<Integer, CutPosition> endsOf(LogSegment segment) {
    SortedMap<Integer, CutPosition> ends = byGroup(segment.getEndsList());
    for (GroupEntries log : segment.getLogsList()) {
      CutPosition end = ends.get(log.getGroup());
      if (end != null
          && log.getEntriesCount() > 0
          && log.getEntriesList().getLast().getIndex() == end.getIndex()) {
        ends.put(
            log.getGroup(),
            at(log.getGroup(), log.getEntriesList().getLast()).mergeFrom(end).build());
      }
    }
    return ends;
  }
}
