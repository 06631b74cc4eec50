package dev.flotilla.backup.restore;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.seed.FounderException;
import dev.flotilla.backup.seed.Founders;
import dev.flotilla.backup.seed.SeedFiles;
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
  private static final String EMPTY_THEM =
      "A restore needs nodes that were started with empty folders, and no flotilla init.";

  private final Founders founders;
  private final ClusterState founded;

  /**
   * Creates an instance.
   *
   * @param founders sends seeds to all nodes of the cluster file
   * @param founded the initial cluster state that the file defines
   */
  public RestoreTarget(Founders founders, ClusterState founded) {
    this.founders = founders;
    this.founded = founded;
  }

  /**
   * Returns the seeds of an interrupted restore that still need {@link #found} and {@link #finish},
   * or empty if the nodes are empty.
   *
   * @throws RestoreRefusedException if the nodes have other data
   */
  public Optional<List<Seed>> interrupted() throws IOException {
    SortedMap<Integer, NodeStatus> statuses = new TreeMap<>();
    SortedMap<Integer, SeedList> lists = new TreeMap<>();
    for (int node : founded.nodes().keySet()) {
      statuses.put(node, founders.status(node));
      lists.put(node, founders.list(node));
    }
    List<NodeStatus> used =
        statuses.values().stream()
            .filter(node -> node.getReplicasList().stream().anyMatch(RestoreTarget::hasData))
            .toList();
    if (used.isEmpty()) {
      return Optional.empty();
    }
    long generation = used.getFirst().getGeneration();
    List<Seed> left = new ArrayList<>();
    Optional<String> lacking = Optional.empty();
    for (GroupLayout group : founded.groups().values()) {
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
          lacking = Optional.of(node.getName() + " has lost its state of " + group.getName());
        }
      }
      if (seed != null) {
        left.add(seed.toBuilder().clearVoters().addAllVoters(holders).build());
      }
    }
    if (left.isEmpty()) {
      throw new RestoreRefusedException(
          "the cluster is not empty: there is data on "
              + String.join(", ", used.stream().map(NodeStatus::getName).toList()),
          EMPTY_THEM);
    }
    if (lacking.isPresent()) {
      throw new RestoreRefusedException(
          "an earlier restore was interrupted, and " + lacking.get() + " since", EMPTY_THEM);
    }
    return Optional.of(left);
  }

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
      founders.stage(seed, progress);
    }
    progress.end();
    return seeds.stream().map(SeedFiles::seed).toList();
  }

  /**
   * Bootstraps the groups. The metadata group comes last, so that balancers that start in the
   * meantime serve no requests.
   */
  public void found(List<Seed> seeds) throws FounderException {
    for (Seed seed : metaLast(seeds)) {
      founders.found(seed);
    }
  }

  /** Completes the restore, once all groups have leaders. Any further restore is then rejected. */
  public void finish(List<Seed> seeds) throws FounderException {
    for (Seed seed : metaLast(seeds)) {
      founders.discard(seed);
    }
  }

  private static List<Seed> metaLast(List<Seed> seeds) {
    return seeds.stream()
        .sorted(Comparator.comparing(seed -> seed.getName().equals(GroupView.META)))
        .toList();
  }
}
