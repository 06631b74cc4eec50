package dev.flotilla.control.driver;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.LeaderMove;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The reconciliation loop that runs on every node. The agent opens and deletes replicas according
 * to the {@link ReplicaPlan}. For the groups that the node leads, it publishes their membership to
 * the metadata group and performs the leadership transfers recorded there. On the metadata group's
 * leader, it also writes the initial cluster state and runs the {@link ClusterDriver}.
 *
 * <p>The agent runs one round at a time, and each round compares the node's status with the newest
 * cluster state. A round follows every state update, every {@link #wake}, and every round that had
 * work to do or failed. All methods and callbacks run on one serial executor.
 */
public final class NodeAgent implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(NodeAgent.class);
  private static final long FIRST_PAUSE_NANOS = 50_000_000L;
  private static final long MAX_PAUSE_NANOS = 5_000_000_000L;

  /** Keeps one write to the metadata group within the transaction size limits. */
  private static final int MAX_GROUPS_PER_WRITE = 100;

  /** The node that the agent runs on. Its futures may complete on any thread. */
  public interface Node {
    CompletableFuture<NodeStatus> status();

    /** Returns the groups that have data on the node, whether or not their replicas are open. */
    Set<Integer> storedGroups();

    /** Opens a replica. The cluster state supplies the group's limits and initial slots. */
    CompletableFuture<?> open(ReplicaPlan.Open replica, ClusterState state);

    CompletableFuture<?> delete(ReplicaPlan.Delete replica);

    /** Transfers the leadership of a group that the node leads. */
    CompletableFuture<?> transfer(TransferLeadershipRequest request);

    /** Commits {@link InitialClusterState#bootstrapTransaction}, unless a state exists. */
    CompletableFuture<?> bootstrapClusterState();

    /** Creates the driver when the node becomes the metadata group's leader. */
    ClusterDriver newDriver();
  }

  private record RequestedTransfer(int group, LeaderMove move) {}

  private final Node node;
  private final int metaGroup;
  private final Set<Integer> groupsToJoin;
  private final StateStore store;

  private final RouterEnvironment environment;

  /** Wraps each round in order to report its failure. The agent schedules the rounds itself. */
  private final PeriodicTask roundTask;

  private final Executor serial;
  private final Backoff backoff;

  private @Nullable ClusterState state;
  private @Nullable ClusterDriver driver;
  private Set<RequestedTransfer> startedTransfers = Set.of();
  private boolean running;
  private boolean rerunRequested;
  private boolean retrying;
  private boolean publishing;
  private boolean closed;

  /** An operator has told the node to host the {@code groupsToJoin}, even as a non-member. */
  public NodeAgent(
      Node node,
      int metaGroup,
      Set<Integer> groupsToJoin,
      StateStore store,
      RouterEnvironment environment,
      Executor serial) {
    this.node = node;
    this.metaGroup = metaGroup;
    this.groupsToJoin = groupsToJoin;
    this.store = store;
    this.environment = environment;
    this.roundTask = environment.task("replicas");
    this.serial = serial;
    this.backoff = new Backoff(FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS, environment.random());
  }

  /** Receives a cluster state, which must not be older than the previous one. */
  public void update(ClusterState newest) {
    state = newest;
    if (driver != null) {
      driver.update(newest);
    }
    wake();
  }

  /** Returns whether a replica's role or membership changed, which calls for a {@link #wake}. */
  public static boolean shouldWakeOn(NodeEvent event) {
    return switch (event.getKind()) {
      case EVENT_KIND_LEADER,
          EVENT_KIND_FOLLOWER,
          EVENT_KIND_NO_LEADER,
          EVENT_KIND_MEMBERS,
          EVENT_KIND_FAILED ->
          true;
      default -> false;
    };
  }

  /** Starts a round, either immediately or after the current one. */
  public void wake() {
    backoff.reset();
    startRound();
  }

  private void startRound() {
    rerunRequested = running;
    if (!running && !closed) {
      running = true;
      var _ = node.status().whenComplete((status, _) -> serial.execute(() -> runRound(status)));
    }
  }

  /** Runs one round. The node's status is null if the status request failed. */
  private void runRound(@Nullable NodeStatus status) {
    if (closed) {
      return;
    }
    CompletableFuture<?> work = roundTask.start(() -> reconcile(status));
    if (work.isCompletedExceptionally()) {
      retryLater();
    }
    var _ =
        work.whenComplete((_, _) ->
            serial.execute(() -> {
              running = false;
              if (rerunRequested) {
                startRound();
              }
            }));
  }

  private CompletableFuture<?> reconcile(@Nullable NodeStatus status) {
    List<CompletableFuture<?>> work = new ArrayList<>();
    ClusterState clusterState = state;
    boolean leadsMeta =
        status != null && leaderReplicas(status).anyMatch(leader -> leader.getGroup() == metaGroup);
    if (status != null && clusterState != null) {
      startOrStopDriver(leadsMeta, clusterState);
      transferLeaderships(clusterState, status);
      publishMembers(clusterState, status);
      ReplicaPlan plan = ReplicaPlan.of(clusterState, status, node.storedGroups(), groupsToJoin);
      plan.delete().forEach(replica -> work.add(node.delete(replica)));
      plan.open().forEach(replica -> work.add(node.open(replica, clusterState)));
    } else if (leadsMeta) {
      work.add(node.bootstrapClusterState());
    }
    // Keep polling while the driver runs. Not every role change produces an event that wakes the
    // agent, and the driver must stop once this node no longer leads the metadata group.
    if (status == null || !work.isEmpty() || driver != null) {
      retryLater();
    }
    return CompletableFuture.allOf(work.toArray(CompletableFuture[]::new));
  }

  private void startOrStopDriver(boolean leadsMeta, ClusterState clusterState) {
    if (leadsMeta && driver == null) {
      driver = node.newDriver();
      driver.update(clusterState);
    } else if (!leadsMeta) {
      stopDriver();
    }
  }

  private static Stream<ReplicaStatus> leaderReplicas(NodeStatus status) {
    return status.getReplicasList().stream()
        .filter(replica -> replica.getRole() == Role.ROLE_LEADER);
  }

  /** Starts each requested leadership transfer once. The round does not wait for the transfers. */
  private void transferLeaderships(ClusterState clusterState, NodeStatus status) {
    Set<RequestedTransfer> transfers = new LinkedHashSet<>();
    for (ReplicaStatus replica : leaderReplicas(status).toList()) {
      GroupSpec spec = clusterState.groupSpecs().get(replica.getGroup());
      if (spec != null
          && spec.getLeaderMove().getFrom() == status.getNode()
          && spec.getLeaderMove().getTerm() == replica.getTerm()) {
        transfers.add(new RequestedTransfer(spec.getId(), spec.getLeaderMove()));
      }
    }
    for (RequestedTransfer transfer : transfers) {
      if (!startedTransfers.contains(transfer)) {
        TransferLeadershipRequest.Builder request =
            TransferLeadershipRequest.newBuilder()
                .setGroup(transfer.group)
                .setTarget(transfer.move.getTo());
        whenDone(node.transfer(request.build()), "transferring a leadership", () -> {});
      }
    }
    startedTransfers = transfers;
  }

  /**
   * Publishes the changed memberships of the groups that the node leads. The round does not wait
   * for this write, because the metadata group may be down.
   */
  private void publishMembers(ClusterState clusterState, NodeStatus status) {
    StateChange change = new StateChange(clusterState);
    int groups = 0;
    for (ReplicaStatus replica : leaderReplicas(status).toList()) {
      GroupLayout stored = clusterState.groups().get(replica.getGroup());
      Members members = membersOf(replica);
      if (stored == null || !isOutdated(stored.getMembers(), members)) {
        continue;
      }
      retryLater();
      if (replica.getMembershipSettled() && ++groups <= MAX_GROUPS_PER_WRITE) {
        change.put(stored.toBuilder().setMembers(members).build());
      }
    }
    if (!change.isEmpty() && !publishing) {
      publishing = true;
      whenDone(store.commit(change), "writing members to meta", () -> publishing = false);
    }
  }

  private static Members membersOf(ReplicaStatus replica) {
    Members.Builder members =
        Members.newBuilder()
            .setTerm(replica.getMembershipTerm())
            .setIndex(replica.getMembershipIndex());
    for (MemberStatus member : replica.getMembersList()) {
      members.addMembers(
          Member.newBuilder()
              .setNode(member.getNode())
              .setAddress(member.getAddress())
              .setVoter(member.getVoter()));
    }
    return members.build();
  }

  /**
   * Returns whether the stored membership should be overwritten. A membership is rewritten at the
   * same log position if node addresses have changed. The initial membership (index 0) is kept
   * until the members change, which saves a new cluster one write per group.
   */
  private static boolean isOutdated(Members stored, Members current) {
    boolean same =
        new HashSet<>(stored.getMembersList()).equals(new HashSet<>(current.getMembersList()));
    return !ReplicaPlan.isOlder(current, stored.getTerm(), stored.getIndex())
        && !stored.equals(current)
        && !(same && stored.getIndex() == 0);
  }

  private void whenDone(CompletableFuture<?> work, String what, Runnable then) {
    var _ =
        work.whenComplete((_, failure) ->
            serial.execute(() -> {
              if (failure != null && !closed) {
                log.info("{} failed and is tried again: {}", what, failure.getMessage());
              }
              then.run();
            }));
  }

  private void retryLater() {
    if (!retrying) {
      retrying = true;
      environment
          .timer()
          .after(
              backoff.nextNanos(),
              () ->
                  serial.execute(() -> {
                    retrying = false;
                    startRound();
                  }));
    }
  }

  private void stopDriver() {
    if (driver != null) {
      driver.close();
      driver = null;
    }
  }

  @Override
  public void close() {
    closed = true;
    roundTask.close();
    stopDriver();
  }
}
