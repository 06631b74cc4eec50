package dev.flotilla.control.operations;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.NodeReports;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A summary of the slots that must be migrated to get from one slot table to another.
 *
 * @param incomingBytes the estimated bytes that each group will receive, assuming that a source
 *     group's data is spread evenly over its slots
 * @param groups the groups that send or receive slots
 */
record PendingSlots(int slots, SortedMap<Integer, Long> incomingBytes, SortedSet<Integer> groups) {

  static PendingSlots between(SlotTable from, SlotTable to, NodeReports reports) {
    SortedMap<Integer, Double> bytesPerSlot = new TreeMap<>();
    SortedMap<Integer, Double> arriving = new TreeMap<>();
    int slots = 0;
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      if (from.groupOf(slot) != to.groupOf(slot)) {
        slots++;
        double bytes =
            bytesPerSlot.computeIfAbsent(
                from.groupOf(slot),
                group -> reports.bytesOf(group) / (double) from.slotCount(group));
        arriving.merge(to.groupOf(slot), bytes, Double::sum);
      }
    }
    SortedMap<Integer, Long> incomingBytes = new TreeMap<>();
    arriving.forEach((group, bytes) -> incomingBytes.put(group, Math.round(bytes)));
    SortedSet<Integer> groups = new TreeSet<>(bytesPerSlot.keySet());
    groups.addAll(incomingBytes.keySet());
    return new PendingSlots(slots, incomingBytes, groups);
  }

  long bytes() {
    return incomingBytes.values().stream().mapToLong(Long::longValue).sum();
  }
}
