package dev.flotilla.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/**
 * The precedence (serialization) graph of a history of transactions, with a search for its shortest
 * cycle.
 *
 * <p>The lowest-numbered nodes are transactions. The others are junctions: auxiliary nodes that let
 * many transactions precede many others without an edge for each pair. Junctions form no cycle
 * among themselves, and do not count towards a cycle's length.
 */
final class PrecedenceGraph {
  /** The number of steps after which the search returns the shortest cycle found so far. */
  private static final long MAX_STEPS = 50_000_000;

  enum Reason {
    WRITE_WRITE,
    WRITE_READ,
    READ_WRITE,
    REAL_TIME
  }

  /**
   * A dependency between two nodes.
   *
   * @param key the key that causes the dependency, or empty for a real-time edge
   */
  record Edge(int from, int to, Reason reason, String key) {}

  private static final class Node {
    final List<Edge> out = new ArrayList<>(4);
    final List<Edge> in = new ArrayList<>(4);
    int successors;
    int predecessors;
    boolean removed;
  }

  private final int transactions;
  private final List<Node> nodes = new ArrayList<>();
  private long steps;

  PrecedenceGraph(int transactions) {
    this.transactions = transactions;
    while (nodes.size() < transactions) {
      nodes.add(new Node());
    }
  }

  int addJunction() {
    nodes.add(new Node());
    return nodes.size() - 1;
  }

  /** Adds an edge, unless it is a self-loop. */
  void add(int from, int to, Reason reason, String key) {
    if (from != to) {
      Edge edge = new Edge(from, to, reason, key);
      nodes.get(from).out.add(edge);
      nodes.get(from).successors++;
      nodes.get(to).in.add(edge);
      nodes.get(to).predecessors++;
    }
  }

  /**
   * Finds the shortest cycle, destroying the graph in the process. Each search starts from one
   * transaction, which is then removed together with every node that can no longer be on a cycle.
   * An acyclic graph therefore needs no search.
   *
   * @return the cycle's edges between transactions, or an empty list if there is no cycle
   */
  List<Edge> shortestCycle() {
    for (Node node : nodes) {
      if (node.predecessors == 0 || node.successors == 0) {
        remove(node);
      }
    }
    List<Edge> best = List.of();
    Edge[] reachedBy = new Edge[nodes.size()];
    int[] reachedFrom = new int[nodes.size()];
    Arrays.fill(reachedFrom, -1);
    for (int start = 0; start < transactions; start++) {
      if (best.size() == 2 || (!best.isEmpty() && steps > MAX_STEPS)) {
        break;
      }
      if (!nodes.get(start).removed) {
        int limit = best.isEmpty() ? transactions : best.size() - 1;
        if (findCycleThrough(start, limit, reachedBy, reachedFrom)) {
          best = path(start, reachedBy);
        }
        remove(nodes.get(start));
      }
    }
    return best;
  }

  /**
   * Searches breadth-first for a cycle through {@code start} with at most {@code limit}
   * transactions, and returns whether there is one.
   */
  private boolean findCycleThrough(int start, int limit, Edge[] reachedBy, int[] reachedFrom) {
    Deque<Integer> frontier = new ArrayDeque<>(List.of(start));
    for (int length = 1; length <= limit && !frontier.isEmpty(); length++) {
      Deque<Integer> next = new ArrayDeque<>();
      while (!frontier.isEmpty()) {
        for (Edge edge : nodes.get(frontier.poll()).out) {
          steps++;
          if (!nodes.get(edge.to).removed && reachedFrom[edge.to] != start) {
            reachedFrom[edge.to] = start;
            reachedBy[edge.to] = edge;
            if (edge.to == start) {
              return true;
            }
            (edge.to < transactions ? next : frontier).add(edge.to);
          }
        }
      }
      frontier = next;
    }
    return false;
  }

  private List<Edge> path(int start, Edge[] reachedBy) {
    List<Edge> backwards = new ArrayList<>();
    int to = start;
    do {
      Edge edge = reachedBy[to];
      while (edge.from >= transactions) {
        edge = reachedBy[edge.from];
      }
      backwards.add(new Edge(edge.from, to, edge.reason, edge.key));
      to = edge.from;
    } while (to != start);
    return backwards.reversed();
  }

  private void remove(Node first) {
    Deque<Node> worklist = new ArrayDeque<>(List.of(first));
    while (!worklist.isEmpty()) {
      Node node = worklist.poll();
      if (node.removed) {
        continue;
      }
      node.removed = true;
      for (Edge edge : node.out) {
        if (--nodes.get(edge.to).predecessors == 0) {
          worklist.add(nodes.get(edge.to));
        }
      }
      for (Edge edge : node.in) {
        if (--nodes.get(edge.from).successors == 0) {
          worklist.add(nodes.get(edge.from));
        }
      }
    }
  }
}
