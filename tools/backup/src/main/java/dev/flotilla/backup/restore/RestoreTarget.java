package dev.flotilla.backup.restore;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.seed.SeedDistributor;
import dev.flotilla.backup.seed.SeedFiles;
import dev.flotilla.backup.seed.SeedNodeException;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Installs a restored cluster on empty nodes. Each group is bootstrapped from a seed (its initial
 * state), which carries the restore's generation (a random timeline id).
 *
 * <p>No group is bootstrapped until every node has all its seeds, so up to then a retried restore
 * starts over. After the first bootstrap a group may have accepted writes, so a retry only finishes
 * with the seeds that the nodes already have.
 */
public final class RestoreTarget {
  private static final String EMPTY_NODES_ADVICE =
      "A restore needs nodes that were started with empty folders, and no flotilla init.";

  private final SeedDistributor distributor;
  private final ClusterState initialState;

  public RestoreTarget(SeedDistributor distributor, ClusterState initialState) {
    this.distributor = distributor;
    this.initialState = initialState;
  }

  /**
   * Returns the seeds of an interrupted restore that still need {@link #bootstrap} and {@link
   * #finish}, or empty if the nodes are empty.
   *
   * @throws RestoreRefusedException if the nodes have other data
   */
  public Optional<List<Seed>> findPendingSeeds() throws IOException {
    SortedMap<Integer, NodeStatus> statuses = new TreeMap<>();
    SortedMap<Integer, SeedList> lists = new TreeMap<>();
    for (int node : initialState.nodes().keySet()) {
      statuses.put(node, distributor.status(node));
      lists.put(node, distributor.list(node));
    }
    List<NodeStatus> nonEmpty =
        statuses.values().stream()
            .filter(node -> node.getReplicasList().stream().anyMatch(RestoreTarget::hasData))
            .toList();
    if (nonEmpty.isEmpty()) {
      return Optional.empty();
    }
    long generation = nonEmpty.getFirst().getGeneration();
    List<Seed> pending = new ArrayList<>();
    Optional<String> missingState = Optional.empty();
    for (GroupLayout group : initialState.groups().values()) {
      Seed seed = null;
      List<Integer> holders = new ArrayList<>();
      for (Member member : group.getMembers().getMembersList()) {
        NodeStatus node = statuses.getOrDefault(member.getNode(), NodeStatus.getDefaultInstance());
        Optional<Seed> held =
            seedIn(
                lists.getOrDefault(member.getNode(), SeedList.getDefaultInstance()),
                group,
                generation);
        if (held.isPresent()) {
          seed = held.get();
          holders.add(member.getNode());
        } else if (node.getGeneration() != generation || !hasData(node, group)) {
          missingState = Optional.of(node.getName() + " has lost its state of " + group.getName());
        }
      }
      if (seed != null) {
        pending.add(seed.toBuilder().clearVoters().addAllVoters(holders).build());
      }
    }
    if (pending.isEmpty()) {
      throw new RestoreRefusedException(
          "the cluster is not empty: there is data on "
              + String.join(", ", nonEmpty.stream().map(NodeStatus::getName).toList()),
          EMPTY_NODES_ADVICE);
    }
    if (missingState.isPresent()) {
      throw new RestoreRefusedException(
          "an earlier restore was interrupted, and " + missingState.get() + " since",
          EMPTY_NODES_ADVICE);
    }
    return Optional.of(pending);
  }

  /** Returns the group's seed, if the node has verified and stored it, or bootstrapped from it. */
  private static Optional<Seed> seedIn(SeedList list, GroupLayout group, long generation) {
    return Stream.concat(list.getSealedList().stream(), list.getFoundedList().stream())
        .filter(seed -> seed.getGroup() == group.getId())
        .filter(seed -> generation != 0 && seed.getGeneration() == generation)
        .findFirst();
  }

  private static boolean hasData(NodeStatus node, GroupLayout group) {
    return node.getReplicasList().stream()
        .anyMatch(replica -> replica.getGroup() == group.getId() && hasData(replica));
  }

  private static boolean hasData(ReplicaStatus replica) {
    return replica.getLastIndex() > 0 || replica.getMembersCount() > 0 || replica.getTerm() > 0;
  }

  /** Sends the seeds to the nodes, without changing their replicas. */
  public List<Seed> stage(List<SeedFiles> seeds, ProgressMeter progress) throws IOException {
    progress.begin("sending the groups", seeds.stream().mapToLong(SeedFiles::bytes).sum());
    for (SeedFiles seed : seeds) {
      distributor.stage(seed, progress);
    }
    progress.end();
    return seeds.stream().map(SeedFiles::seed).toList();
  }

  /**
   * Bootstraps the groups. The metadata group comes last, because a starting balancer serves no
   * requests until it has read that group, and so cannot expose a partial restore.
   */
  public void bootstrap(List<Seed> seeds) throws SeedNodeException {
    for (Seed seed : metadataGroupLast(seeds)) {
      distributor.bootstrap(seed);
    }
  }

  /** Completes the restore, once all groups have leaders. Any further restore is then rejected. */
  public void finish(List<Seed> seeds) throws SeedNodeException {
    for (Seed seed : metadataGroupLast(seeds)) {
      distributor.discard(seed);
    }
  }

  private static List<Seed> metadataGroupLast(List<Seed> seeds) {
    return seeds.stream()
        .sorted(Comparator.comparing(seed -> seed.getName().equals(GroupView.META)))
        .toList();
  }
}
