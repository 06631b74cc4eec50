package dev.flotilla.control.planner;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Measures how many of a group's voters share a zone or a machine. 0 means that the group survives
 * the loss of any zone, and has one voter per machine. Zones count before machines.
 */
final class Crowding {
  /** More than the voters of any group. */
  private static final int PER_ZONE = 1 << 10;

  private Crowding() {}

  static int of(List<DraftNode> voters) {
    return after(voters, null, null);
  }

  /** The measure without the voter {@code from}, and with the voter {@code to}. */
  static int after(List<DraftNode> voters, @Nullable DraftNode from, @Nullable DraftNode to) {
    int size = voters.size() + (to == null ? 0 : 1) - (voters.contains(from) ? 1 : 0);
    int crowding = to == null ? 0 : added(voters, voters.size(), from, to, size);
    for (int i = 0; i < voters.size(); i++) {
      if (!voters.get(i).equals(from)) {
        crowding += added(voters, i, from, voters.get(i), size);
      }
    }
    return crowding;
  }

  /** What the node adds to the measure of the first voters. */
  private static int added(
      List<DraftNode> voters, int first, @Nullable DraftNode without, DraftNode node, int size) {
    int inZone = 0;
    int onMachine = 0;
    for (int i = 0; i < first; i++) {
      DraftNode other = voters.get(i);
      if (!other.equals(without)) {
        inZone += node.zone != 0 && other.zone == node.zone ? 1 : 0;
        onMachine += other.machine == node.machine ? 1 : 0;
      }
    }
    return (inZone >= perZone(size) ? PER_ZONE : 0) + Math.min(1, onMachine);
  }

  /** The most voters whose loss a group survives, but at least one. */
  private static int perZone(int voters) {
    return Math.max(1, (voters - 1) / 2);
  }

  /** No group of this size does better in a cluster with so many zones and machines. */
  static int least(int voters, int zones, int machines) {
    return Math.max(0, voters - zones * perZone(voters)) * PER_ZONE
        + Math.max(0, voters - machines);
  }

  /** Whether two measures differ by a zone, and not only by machines. */
  static boolean differsByZone(int before, int after) {
    return before / PER_ZONE != after / PER_ZONE;
  }
}
