package dev.flotilla.control.operations;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.control.NodeReports;
import dev.flotilla.slot.Slots;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The slots that are not where they should be.
 *
 * @param bytesIn by group, estimated from the share of its source's slots
 */
record PendingSlots(int slots, SortedMap<Integer, Long> bytesIn, SortedSet<Integer> groups) {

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
    SortedMap<Integer, Long> bytesIn = new TreeMap<>();
    arriving.forEach((group, bytes) -> bytesIn.put(group, Math.round(bytes)));
    SortedSet<Integer> groups = new TreeSet<>(bytesPerSlot.keySet());
    groups.addAll(bytesIn.keySet());
    return new PendingSlots(slots, bytesIn, groups);
  }

  long bytes() {
    return bytesIn.values().stream().mapToLong(Long::longValue).sum();
  }
}
