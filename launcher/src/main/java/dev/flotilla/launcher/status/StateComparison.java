package dev.flotilla.launcher.status;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.server.config.ClusterConfig;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compares the state hashes of replicas over several polls. Replicas of one group with the same
 * applied index must have equal hashes.
 */
public final class StateComparison {
  /** The applied indexes remembered per group. They only increase, so the lowest go first. */
  private static final int MAX_INDEXES = 10_000;

  private static final class GroupHashes {
    final Set<String> nodes = new TreeSet<>();
    final Set<String> compared = new TreeSet<>();
    final Map<Long, List<String>> differingByIndex = new TreeMap<>();
    final NavigableMap<Long, Map<String, String>> hashes = new TreeMap<>();
    long index;
    String hash = "";

    /** Returns whether the group has only one replica, and that replica has reported a hash. */
    boolean hasSoleReplicaReported() {
      return nodes.size() == 1 && !hashes.isEmpty();
    }
  }

  /**
   * The result for one group. A group's only replica counts as compared once it reports a hash.
   *
   * @param same replicas that were compared and agree with the majority
   * @param index the last index at which replicas were compared, or 0 if there is none
   * @param differing replicas whose hash differs from the majority's
   * @param notCompared replicas that were never seen at the same index as another replica
   */
  public record Verdict(
      String group,
      List<String> same,
      long index,
      String stateHash,
      List<String> differing,
      List<String> notCompared) {}

  private final Map<String, GroupHashes> groups = new TreeMap<>();

  /** Polls the replicas until the comparison is complete. Returns false on timeout. */
  public boolean poll(ClusterConnection cluster, Duration timeout) throws InterruptedException {
    // Between polls, followers receive the latest commit index and apply up to it.
    return Poller.SYSTEM.until(
        () -> {
          add(cluster.config(), cluster.fetchView());
          return isComplete();
        },
        timeout,
        50);
  }

  private void add(ClusterConfig config, ClusterView view) {
    for (ClusterView.Group group : view.groups()) {
      for (ClusterView.Member member : group.members()) {
        boolean isActive = member.state().isActive();
        add(
            group.name(),
            config.nodeName(member.node().id()),
            member.replica().getAppliedIndex(),
            isActive ? ClusterTable.hash(member) : null);
      }
    }
  }

  /** Records a replica's state hash at an applied index, or null if it reported none. */
  void add(String group, String node, long index, @Nullable String hash) {
    GroupHashes observed = groups.computeIfAbsent(group, key -> new GroupHashes());
    observed.nodes.add(node);
    if (hash == null) {
      return;
    }
    Map<String, String> hashesAtIndex =
        observed.hashes.computeIfAbsent(index, key -> new TreeMap<>());
    hashesAtIndex.put(node, hash);
    if (hashesAtIndex.size() > 1) {
      observed.compared.addAll(hashesAtIndex.keySet());
      observed.index = index;
      observed.hash =
          Collections.max(
              hashesAtIndex.values(),
              Comparator.comparingInt(each -> Collections.frequency(hashesAtIndex.values(), each)));
      List<String> differing =
          hashesAtIndex.entrySet().stream()
              .filter(each -> !each.getValue().equals(observed.hash))
              .map(Map.Entry::getKey)
              .toList();
      if (!differing.isEmpty()) {
        // Each further hash can change the majority, so the result for this index is replaced.
        observed.differingByIndex.put(index, differing);
      }
    }
    while (observed.hashes.size() > MAX_INDEXES) {
      observed.hashes.pollFirstEntry();
    }
  }

  /** Returns whether, in every group, all replicas were compared or one is known to differ. */
  boolean isComplete() {
    return groups.values().stream()
        .allMatch(observed ->
            !observed.differingByIndex.isEmpty()
                || observed.hasSoleReplicaReported()
                || observed.compared.containsAll(observed.nodes));
  }

  public List<Verdict> verdicts() {
    return groups.entrySet().stream().map(each -> verdict(each.getKey(), each.getValue())).toList();
  }

  private static Verdict verdict(String group, GroupHashes observed) {
    if (observed.hasSoleReplicaReported()) {
      Map.Entry<Long, Map<String, String>> latest = observed.hashes.sequencedEntrySet().getLast();
      String hash = latest.getValue().values().iterator().next();
      return new Verdict(
          group, List.copyOf(observed.nodes), latest.getKey(), hash, List.of(), List.of());
    }
    List<String> differing =
        observed.differingByIndex.values().stream()
            .flatMap(List::stream)
            .distinct()
            .sorted()
            .toList();
    List<String> same =
        observed.compared.stream().filter(node -> !differing.contains(node)).toList();
    List<String> notCompared =
        observed.nodes.stream().filter(node -> !observed.compared.contains(node)).toList();
    return new Verdict(group, same, observed.index, observed.hash, differing, notCompared);
  }
}
