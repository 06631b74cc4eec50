package dev.flotilla.simulation.world;

import dev.flotilla.control.driver.ReplicaPlan;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.node.NodeRuntime;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Manages the replicas of a simulated host: those opened when its node starts, and those opened and
 * deleted while it runs. The {@link World} is the simulated cluster. Its observer checks
 * invariants, its trace logs the run's events, and its coverage marks count the situations that the
 * run has reached.
 */
public final class HostReplicas {
  /**
   * The command size limit, large enough for a batch of writes that contains the B+tree root pages
   * of several Redis hashes.
   */
  private static final int MAX_COMMAND_BYTES = 48 << 10;

  /**
   * The command size limit of the metadata group, which stores the whole slot table as one value.
   */
  public static final int MAX_META_COMMAND_BYTES = 64 << 10;

  /**
   * The bootstrap parameters of a replica that has no data yet.
   *
   * @param initialMembers the group's first members (its founders), or empty if the replica joins
   *     an existing group
   * @param isNew whether the replica may bootstrap the group
   */
  private record Bootstrap(Membership initialMembers, boolean isNew) {}

  private final World world;
  private final Host host;
  private final World.StateMachineFactory machines;
  private final Map<Integer, StateMachine> stateMachines = new TreeMap<>();
  private final Map<Integer, Bootstrap> bootstraps = new TreeMap<>();

  /** The groups whose replicas are being deleted, and must not be reopened at a restart. */
  private final Set<Integer> deleting = new TreeSet<>();

  HostReplicas(World world, Host host, World.StateMachineFactory machines) {
    this.world = world;
    this.host = host;
    this.machines = machines;
    for (int group : host.groups()) {
      bootstraps.put(
          group,
          new Bootstrap(Membership.ofVoters(world.topology().members(group)), /* isNew= */ true));
    }
  }

  @Nullable StateMachine stateMachine(int group) {
    return stateMachines.get(group);
  }

  /** Returns the groups whose replicas store transaction locks or commit decisions. */
  public Set<Integer> groupsWithUnfinishedTransactions() {
    Set<Integer> groups = new TreeSet<>();
    stateMachines.forEach((group, machine) -> {
      if (!deleting.contains(group) && !machine.unfinished().isEmpty()) {
        groups.add(group);
      }
    });
    return groups;
  }

  /**
   * Prevents a node that has lost its disk from bootstrapping its groups again, which could create
   * a second, empty copy of an existing group (H50 in docs/internals/hazards.md).
   */
  void onDiskLost() {
    bootstraps.replaceAll(
        (_, bootstrap) -> new Bootstrap(bootstrap.initialMembers(), /* isNew= */ false));
  }

  /** Returns the replicas that a new process must open. */
  List<ReplicaSpec> specsForStart() {
    stateMachines.clear();
    return host.groups().stream()
        .filter(group -> !deleting.contains(group))
        .map(this::spec)
        .toList();
  }

  /** Records the replica deletions that startup recovery has completed. */
  void onRecovered(NodeRuntime runtime) {
    deleting.stream()
        .filter(group -> !runtime.storedGroups().contains(group))
        .forEach(group -> world.removeReplica(host.id(), group));
  }

  public CompletableFuture<?> open(ReplicaPlan.Open replica) {
    int group = replica.group();
    if (replica.kind() == GroupKind.GROUP_KIND_MVCC) {
      world.addMvccGroup(group);
    }
    Membership initialMembers =
        replica.founders().isEmpty()
            ? Membership.EMPTY
            : Membership.ofVoters(new TreeSet<>(replica.founders()));
    bootstraps.put(group, new Bootstrap(initialMembers, replica.isNew()));
    deleting.remove(group);
    world.addReplica(host.id(), group);
    world.coverage().hit(CoverageMark.REPLICA_OPENED_WHILE_RUNNING);
    world.trace().event(host.id(), "open", group, 0, 0);
    return host.runtime().openReplica(spec(group));
  }

  /**
   * Deletes the replica with the given incarnation, the id that distinguishes a node's successive
   * replicas of a group.
   */
  public CompletableFuture<?> delete(ReplicaPlan.Delete replica) {
    int group = replica.group();
    deleting.add(group);
    world.trace().event(host.id(), "delete", group, 0, 0);
    world.check(() -> world.observer().onReplicaDelete(host, group));
    return host.runtime()
        .deleteReplica(group, replica.incarnation())
        .thenAccept(deleted -> {
          if (deleted) {
            world.coverage().hit(CoverageMark.REPLICA_DELETED);
            world.removeReplica(host.id(), group);
          }
        });
  }

  private ReplicaSpec spec(int group) {
    Bootstrap bootstrap =
        bootstraps.getOrDefault(group, new Bootstrap(Membership.EMPTY, /* isNew= */ false));
    return new ReplicaSpec(
        group,
        "g" + group,
        bootstrap.initialMembers(),
        bootstrap.isNew(),
        group == Topology.METADATA_GROUP ? MAX_META_COMMAND_BYTES : MAX_COMMAND_BYTES,
        directory -> {
          StateMachine machine =
              world.observer().withChecks(host, group, machines.open(host, group, directory));
          stateMachines.put(group, machine);
          return machine;
        });
  }
}
