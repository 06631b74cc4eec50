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
 * The replicas that a host opens when its node starts, and those that it opens and deletes later.
 */
public final class HostReplicas {
  /** A batch of plain writes may hold the roots of several hashes. */
  private static final int MAX_COMMAND_BYTES = 48 << 10;

  /** The table of slots is one value in {@code meta}. */
  public static final int MAX_META_COMMAND_BYTES = 64 << 10;

  /** How a replica without data begins; see {@link ReplicaSpec}. */
  private record Origin(Membership founders, boolean isNew) {}

  private final World world;
  private final Host host;
  private final World.MachineFactory machines;
  private final Map<Integer, StateMachine> stateMachines = new TreeMap<>();
  private final Map<Integer, Origin> origins = new TreeMap<>();

  /** Groups whose deletion has begun, so that a start does not open them. */
  private final Set<Integer> leaving = new TreeSet<>();

  HostReplicas(World world, Host host, World.MachineFactory machines) {
    this.world = world;
    this.host = host;
    this.machines = machines;
    for (int group : host.groups()) {
      origins.put(group, new Origin(Membership.ofVoters(world.topology().members(group)), true));
    }
  }

  @Nullable StateMachine stateMachine(int group) {
    return stateMachines.get(group);
  }

  /** The groups whose replicas have locks or decisions of transactions. */
  public Set<Integer> unfinishedGroups() {
    Set<Integer> groups = new TreeSet<>();
    stateMachines.forEach((group, machine) -> {
      if (!leaving.contains(group) && !machine.unfinished().isEmpty()) {
        groups.add(group);
      }
    });
    return groups;
  }

  /** A node that has lost its disk must not found its groups again (H50). */
  void diskLost() {
    origins.replaceAll((_, origin) -> new Origin(origin.founders(), false));
  }

  /** The replicas that a new process opens. */
  List<ReplicaSpec> atStart() {
    stateMachines.clear();
    return host.groups().stream()
        .filter(group -> !leaving.contains(group))
        .map(this::spec)
        .toList();
  }

  /** Notes the deletions that the start has completed. */
  void recovered(NodeRuntime runtime) {
    leaving.stream()
        .filter(group -> !runtime.storedGroups().contains(group))
        .forEach(group -> world.dismiss(host.id(), group));
  }

  public CompletableFuture<?> open(ReplicaPlan.Open replica) {
    int group = replica.group();
    if (replica.kind() == GroupKind.GROUP_KIND_MVCC) {
      world.addKeyspace(group);
    }
    Membership founders =
        replica.founders().isEmpty()
            ? Membership.EMPTY
            : Membership.ofVoters(new TreeSet<>(replica.founders()));
    origins.put(group, new Origin(founders, replica.isNew()));
    leaving.remove(group);
    world.invite(host.id(), group);
    world.marks().hit(Mark.REPLICA_OPENED_WHILE_RUNNING);
    world.trace().event(host.id(), "open", group, 0, 0);
    return host.runtime().openReplica(spec(group));
  }

  public CompletableFuture<?> delete(ReplicaPlan.Delete replica) {
    int group = replica.group();
    leaving.add(group);
    world.trace().event(host.id(), "delete", group, 0, 0);
    world.check(() -> world.observer().deleting(host, group));
    return host.runtime()
        .deleteReplica(group, replica.incarnation())
        .thenAccept(deleted -> {
          if (deleted) {
            world.marks().hit(Mark.REPLICA_DELETED);
            world.dismiss(host.id(), group);
          }
        });
  }

  private ReplicaSpec spec(int group) {
    Origin origin = origins.getOrDefault(group, new Origin(Membership.EMPTY, false));
    return new ReplicaSpec(
        group,
        "g" + group,
        origin.founders(),
        origin.isNew(),
        group == Topology.META ? MAX_META_COMMAND_BYTES : MAX_COMMAND_BYTES,
        directory -> {
          StateMachine machine =
              world.observer().watched(host, group, machines.open(host, group, directory));
          stateMachines.put(group, machine);
          return machine;
        });
  }
}
