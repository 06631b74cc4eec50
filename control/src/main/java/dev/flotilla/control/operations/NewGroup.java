package dev.flotilla.control.operations;

import java.util.List;

/**
 * @param kind {@code kv} or {@code mvcc}
 * @param weight 0 = the default: 1 for a new group, and the former one for a draining group
 * @param nodes the names of its first members; empty = the least loaded nodes
 */
public record NewGroup(String name, String kind, int weight, List<String> nodes) {
  public NewGroup {
    nodes = List.copyOf(nodes);
  }

  /** A group of the kind {@code kv} with the defaults. */
  public static NewGroup named(String name) {
    return new NewGroup(name, "kv", 0, List.of());
  }
}
