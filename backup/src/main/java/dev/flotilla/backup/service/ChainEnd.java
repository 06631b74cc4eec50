package dev.flotilla.backup.service;

import dev.flotilla.proto.archive.v1.CutPosition;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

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
}
