package dev.flotilla.control.driver;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.net.Backoff;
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
import dev.flotilla.proto.task.PeriodicTask;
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
 * The part of the control plane that runs on every node. It opens and deletes replicas by the
 * {@link ReplicaPlan}. Of the groups that the node leads, it writes the members to {@code meta},
 * and transfers the leadership when {@code meta} says so. On the leader of {@code meta} it writes
 * the first state and runs the driver.
 *
 * <p>It works in rounds, one at a time, and each compares the node's status with the newest state.
 * A round follows every new state, every {@link #wake}, and every round that had work or failed.
 * All methods and callbacks run on the serial executor.
 */
public final class NodeAgent implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(NodeAgent.class);
  private static final long FIRST_PAUSE_NANOS = 50_000_000L;
  private static final long MAX_PAUSE_NANOS = 5_000_000_000L;

  /** Keeps one write to {@code meta} within the limits of a transaction. */
  private static final int MAX_GROUPS_PER_WRITE = 100;

  /** The node that the agent runs on. Its futures may complete on any thread. */
  public interface Node {
    CompletableFuture<NodeStatus> status();

    /** The groups with data on the node, open or not. */
    Set<Integer> storedGroups();

    /** The state has the group's limits and first slots. */
    CompletableFuture<?> open(ReplicaPlan.Open replica, ClusterState state);

    CompletableFuture<?> delete(ReplicaPlan.Delete replica);

    /** Transfers the leadership of a group that the node leads. */
    CompletableFuture<?> transfer(TransferLeadershipRequest request);

    /** Writes the first state to {@code meta}, unless there is one; see {@link Genesis#found}. */
    CompletableFuture<?> found();

    /** Called when the node begins to lead {@code meta}. */
    ClusterDriver newDriver();
  }

  private record LeaderOrder(int group, LeaderMove move) {}

  private final Node node;
  private final int meta;
  private final Set<Integer> joins;
  private final StateStore store;
  private final RouterEnvironment environment;
  private final PeriodicTask rounds;
  private final Executor serial;
  private final Backoff backoff;

  private @Nullable ClusterState state;
  private @Nullable ClusterDriver driver;
  private Set<LeaderOrder> followed = Set.of();
  private boolean running;
  private boolean again;
  private boolean retrying;
  private boolean publishing;
  private boolean closed;

  /**
   * @param meta the id of the group {@code meta}
   * @param joins see {@link ReplicaPlan#of}
   */
  public NodeAgent(
      Node node,
      int meta,
      Set<Integer> joins,
      StateStore store,
      RouterEnvironment environment,
      Executor serial) {
    this.node = node;
    this.meta = meta;
    this.joins = joins;
    this.store = store;
    this.environment = environment;
    this.rounds = environment.task("replicas");
    this.serial = serial;
    this.backoff = new Backoff(FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS, environment.random());
  }

  /** Takes a state that was read from {@code meta}, and is not older than the one before. */
  public void update(ClusterState newest) {
    state = newest;
    if (driver != null) {
      driver.update(newest);
    }
    wake();
  }

  /** Whether the event is a reason to {@link #wake}: a replica has a new role or new members. */
  public static boolean isWokenBy(NodeEvent event) {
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

  /** Starts a round, at once or after the one that runs. */
  public void wake() {
    backoff.reset();
    begin();
  }

  private void begin() {
    again = running;
    if (!running && !closed) {
      running = true;
      var _ = node.status().whenComplete((status, _) -> serial.execute(() -> round(status)));
    }
  }

  /**
   * @param status null when the node did not answer
   */
  private void round(@Nullable NodeStatus status) {
    if (closed) {
      return;
    }
    CompletableFuture<?> work = rounds.start(() -> follow(status));
    if (work.isCompletedExceptionally()) {
      retryLater();
    }
    var _ =
        work.whenComplete((_, _) ->
            serial.execute(() -> {
              running = false;
              if (again) {
                begin();
              }
            }));
  }

  private CompletableFuture<?> follow(@Nullable NodeStatus status) {
    List<CompletableFuture<?>> work = new ArrayList<>();
    ClusterState known = state;
    boolean leadsMeta = status != null && led(status).anyMatch(led -> led.getGroup() == meta);
    if (status != null && known != null) {
      drive(leadsMeta, known);
      transferLeaderships(known, status);
      publishMembers(known, status);
      ReplicaPlan plan = ReplicaPlan.of(known, status, node.storedGroups(), joins);
      plan.delete().forEach(replica -> work.add(node.delete(replica)));
      plan.open().forEach(replica -> work.add(node.open(replica, known)));
    } else if (leadsMeta) {
      work.add(node.found());
    }
    // A node does not report every change of its role, so the driver's node checks regularly.
    if (status == null || !work.isEmpty() || driver != null) {
      retryLater();
    }
    return CompletableFuture.allOf(work.toArray(CompletableFuture[]::new));
  }

  private void drive(boolean leadsMeta, ClusterState known) {
    if (leadsMeta && driver == null) {
      driver = node.newDriver();
      driver.update(known);
    } else if (!leadsMeta) {
      stopDriver();
    }
  }

  private static Stream<ReplicaStatus> led(NodeStatus status) {
    return status.getReplicasList().stream()
        .filter(replica -> replica.getRole() == Role.ROLE_LEADER);
  }

  /** Each order is followed once. A round does not wait for the transfers. */
  private void transferLeaderships(ClusterState known, NodeStatus status) {
    Set<LeaderOrder> orders = new LinkedHashSet<>();
    for (ReplicaStatus replica : led(status).toList()) {
      GroupSpec spec = known.specs().get(replica.getGroup());
      if (spec != null
          && spec.getLeaderMove().getFrom() == status.getNode()
          && spec.getLeaderMove().getTerm() == replica.getTerm()) {
        orders.add(new LeaderOrder(spec.getId(), spec.getLeaderMove()));
      }
    }
    for (LeaderOrder order : orders) {
      if (!followed.contains(order)) {
        TransferLeadershipRequest.Builder request =
            TransferLeadershipRequest.newBuilder()
                .setGroup(order.group)
                .setTarget(order.move.getTo());
        whenDone(node.transfer(request.build()), "transferring a leadership", () -> {});
      }
    }
    followed = orders;
  }

  /** A round does not wait for this write, because {@code meta} may be down. */
  private void publishMembers(ClusterState known, NodeStatus status) {
    StateChange change = new StateChange(known);
    int groups = 0;
    for (ReplicaStatus replica : led(status).toList()) {
      GroupLayout stored = known.groups().get(replica.getGroup());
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
   * The same position is written again when nodes have moved to other addresses. The first members
   * stay as they are until they change, so that a new cluster does not write once per group.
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
                    begin();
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
    rounds.close();
    stopDriver();
  }
}
