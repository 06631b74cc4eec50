package dev.flotilla.control.operations;

import java.util.List;

/**
 * A request to add a Raft group. Naming a group that is being removed cancels its removal.
 *
 * @param kind {@code kv} or {@code mvcc}
 * @param weight the group's relative share of the slots, or 0 for the default, which is 1 for a new
 *     group and the previous weight for a group that is being removed
 * @param nodes the names of the initial members, or empty to choose the least loaded nodes
 */
public record NewGroup(String name, String kind, int weight, List<String> nodes) {
  public NewGroup {
    nodes = List.copyOf(nodes);
  }

  /** Returns a request for a {@code kv} group with the default weight and nodes. */
  public static NewGroup named(String name) {
    return new NewGroup(name, "kv", 0, List.of());
  }
}
