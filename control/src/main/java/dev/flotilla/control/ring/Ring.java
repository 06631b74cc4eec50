package dev.flotilla.control.ring;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.slot.Slots;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The consistent-hash ring (Karger et al., 1997) that assigns slots to groups: a circle of 2^64
 * positions on which groups own arcs.
 *
 * <p>All processes must compute the same assignment, so the algorithm is a fixed format:
 *
 * <ul>
 *   <li>A group has {@code 256 x weight} virtual nodes, unless {@link RingGroup#points} overrides
 *       that number. The position of virtual node {@code i}, counted from 0, is the XXH3-64 (seed
 *       0) of the UTF-8 bytes of {@code name#i}, with the number in decimal: {@code g1#0}, {@code
 *       g1#1}, ...
 *   <li>The position of a slot is the XXH3-64 (seed 0) of its number in decimal ASCII digits:
 *       {@code 0} ... {@code 16383}.
 *   <li>Positions are compared as unsigned numbers. A slot belongs to the first virtual node at or
 *       after its position; after the last one the circle wraps around.
 *   <li>When virtual nodes of two groups share a position, the group with the lower id owns it.
 * </ul>
 *
 * <p>A joining group therefore only takes slots, about equally from all others, and a leaving group
 * only gives slots away. No slot moves between two other groups.
 */
public final class Ring {
  public static final int VIRTUAL_NODES_PER_WEIGHT = 256;

  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private record Assignment(List<RingGroup> groups, List<Integer> owners) {}

  /** Cached, because every revision of the cluster state asks for the same table during a move. */
  private static volatile @Nullable Assignment lastAssignment;

  /** The group of each virtual node, by position. */
  private final NavigableMap<Long, Integer> owners = new TreeMap<>(Long::compareUnsigned);

  public Ring(List<RingGroup> groups) {
    if (groups.isEmpty()) {
      throw new IllegalArgumentException("a ring needs at least one group");
    }
    requireDistinct(groups);
    for (RingGroup group : groups) {
      int count = group.points() > 0 ? group.points() : VIRTUAL_NODES_PER_WEIGHT * group.weight();
      for (int i = 0; i < count; i++) {
        owners.merge(hash(group.name() + '#' + i), group.id(), Math::min);
      }
    }
  }

  /** Returns the slot table that the ring of the given groups produces. */
  public static SlotTable table(List<RingGroup> groups, long epoch) {
    Assignment assignment = lastAssignment;
    if (assignment == null || !assignment.groups.equals(groups)) {
      Ring ring = new Ring(groups);
      assignment =
          new Assignment(
              List.copyOf(groups),
              IntStream.range(0, Slots.COUNT).mapToObj(ring::groupOfSlot).toList());
      lastAssignment = assignment;
    }
    return SlotTable.ofOwners(assignment.owners, epoch);
  }

  private static void requireDistinct(List<RingGroup> groups) {
    Set<Integer> ids = new HashSet<>();
    Set<String> names = new HashSet<>();
    for (RingGroup group : groups) {
      if (!ids.add(group.id()) || !names.add(group.name())) {
        throw new IllegalArgumentException(
            "two groups with the id " + group.id() + " or the name " + group.name());
      }
    }
  }

  public int groupOfSlot(int slot) {
    if (slot < 0 || slot >= Slots.COUNT) {
      throw new IllegalArgumentException("no such slot: " + slot);
    }
    Map.Entry<Long, Integer> next = owners.ceilingEntry(slotPosition(slot));
    return (next != null ? next : owners.firstEntry()).getValue();
  }

  static long slotPosition(int slot) {
    return hash(Integer.toString(slot));
  }

  private static long hash(String text) {
    return XXH3.hashBytesToLong(text.getBytes(StandardCharsets.UTF_8));
  }
}
