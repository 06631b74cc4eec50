package dev.flotilla.server.node;

import static dev.flotilla.server.node.HttpPort.Response.json;
import static dev.flotilla.server.node.HttpPort.Response.text;

import dev.flotilla.balancer.http.HostAndOriginCheck;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.raft.AdminAudit;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.server.node.HttpPort.Request;
import dev.flotilla.server.node.HttpPort.Response;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's HTTP endpoints for operators, health probes and Prometheus: {@code /livez /readyz
 * /raft/status /status /cluster /metrics} and {@code POST /step-down}. Every request has a timeout,
 * so that a hung node produces an error. The port also serves the {@link LineProtocol}.
 */
public final class NodeHttp implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeHttp.class);
  private static final long STATUS_TIMEOUT_MILLIS = 2_000;

  /** The timeout for a status with state hashes, which require reading the whole state. */
  private static final long HASH_TIMEOUT_MILLIS = 30_000;

  private static final int TRANSFER_TIMEOUT_MILLIS = 3_000;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

  private final HttpPort server;
  private final NodeHandler node;

  private final CatchUpCheck catchUp;

  private final Supplier<CurrentLayout> layout;
  private final ClusterConfig.Node self;
  private final Map<String, Route> getRoutes;
  private final Map<String, Route> postRoutes;

  private interface Route {
    Response handle(Request request)
        throws ExecutionException, InterruptedException, TimeoutException;
  }

  /**
   * Binds the node's HTTP address and starts serving. A null {@code chaos} disables the {@code
   * /chaos} endpoints.
   */
  NodeHttp(
      Supplier<CurrentLayout> layout,
      ClusterConfig.Node self,
      NodeHandler node,
      CatchUpCheck catchUp,
      Supplier<String> meters,
      @Nullable NodeChaos chaos,
      NodeHttpAccess access)
      throws IOException {
    this.node = node;
    this.catchUp = catchUp;
    this.layout = layout;
    this.self = self;
    ClusterConfig config = layout.get().config().with(self);
    this.getRoutes =
        Map.of(
            "/livez", _ -> text(200, "ok"),
            "/readyz", _ -> readiness(status(/* withHash= */ false)),
            "/raft/status", this::raftStatus,
            "/status", _ -> json(200, statusJson().status(status(/* withHash= */ false))),
            "/cluster", _ -> json(200, statusJson().cluster(status(/* withHash= */ false))),
            "/metrics",
                _ -> metrics(StatusMeters.scrape(status(/* withHash= */ false)) + meters.get()));
    this.postRoutes =
        chaos == null
            ? Map.of("/step-down", this::stepDown)
            : Map.of(
                "/step-down",
                this::stepDown,
                "/chaos/partition",
                request -> partition(layout.get().config(), chaos.transport(), request.query()),
                "/chaos/hold-move",
                request -> pauseSlotMigration(chaos.slotMigrations(), request.query()),
                "/chaos/heal",
                _ -> heal(chaos));
    HostPort listen = self.http().listen();
    try {
      server =
          new HttpPort(
              self.name(),
              new InetSocketAddress(listen.host(), listen.port()),
              REQUEST_TIMEOUT,
              this::handle,
              new LineProtocol(layout, self, node),
              access,
              new HostAndOriginCheck(config.hostNames()));
    } catch (IOException e) {
      throw new IOException(
          self.name() + " cannot serve HTTP on " + listen + ": " + e.getMessage(), e);
    }
  }

  private StatusJson statusJson() {
    return new StatusJson(layout.get().config(), self);
  }

  public int port() {
    return server.port();
  }

  @Override
  public void close() {
    server.close();
  }

  private static Response errorResponse(int status, String message) {
    return json(status, Json.object("status", status, "detail", message));
  }

  private Response handle(Request request) {
    try {
      return dispatch(request);
    } catch (TimeoutException e) {
      return errorResponse(503, "the node did not answer in time; its loop or disk may hang");
    } catch (ExecutionException | RuntimeException e) {
      LOG.warn("node http {} failed", request.path(), e);
      return errorResponse(500, "the node could not answer: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return errorResponse(503, "shutting down");
    }
  }

  private Response dispatch(Request request)
      throws ExecutionException, InterruptedException, TimeoutException {
    Route write = postRoutes.get(request.path());
    Route route = write == null ? getRoutes.get(request.path()) : write;
    if (route == null) {
      return errorResponse(
          404, "there is nothing here; try /raft/status, /status, /cluster, /readyz or /metrics");
    }
    String method = write == null ? "GET" : "POST";
    String requestMethod = request.method();
    if (requestMethod.equals("OPTIONS")) {
      return new Response(200, "text/plain", "", Map.of("Allow", method));
    }
    if (!requestMethod.equals(method) && !(write == null && requestMethod.equals("HEAD"))) {
      return errorResponse(405, request.path() + " takes " + method).withHeader("Allow", method);
    }
    String denial = request.caller().denialReason(write != null);
    if (denial != null && !HttpPort.isProbe(request.path())) {
      return errorResponse(
          request.caller() == NodeHttpAccess.Caller.PLAIN_TEXT ? 400 : 403, denial);
    }
    return route.handle(request);
  }

  private static Response metrics(String text) {
    return new Response(200, MetricsPage.CONTENT_TYPE, text, Map.of());
  }

  /**
   * Partitions this node from the nodes named in a query such as {@code from=n2,n3}, or from all
   * nodes if the query is empty.
   */
  private static Response partition(
      ClusterConfig config, PartitionableTransport transport, String query) {
    if (query.isEmpty()) {
      transport.partition();
      LOG.warn("event=chaos-partition from=everybody");
      return json(200, Map.of("cutOffFrom", "everybody"));
    }
    List<String> names = List.of(query.replaceFirst("^from=", "").split(",", -1));
    if (!query.startsWith("from=")
        || names.stream().map(config::node).anyMatch(Optional::isEmpty)) {
      return errorResponse(400, "expected from=n2,n3 with nodes of this cluster");
    }
    transport.partition(
        names.stream()
            .map(name -> config.node(name).orElseThrow().id())
            .collect(Collectors.toSet()));
    LOG.warn("event=chaos-partition {}", query);
    return json(200, Map.of("cutOffFrom", query));
  }

  /** Pauses moves at the given step, and responds with the group paused there, or 0 if none. */
  private static Response pauseSlotMigration(MoveBreakpoint moves, String query) {
    String step = query.replaceFirst("^step=", "");
    return MoveBreakpoint.STEPS.contains(step)
        ? json(200, Map.of("heldGroup", moves.pauseAt(step)))
        : errorResponse(400, "expected step= with one of " + MoveBreakpoint.STEPS);
  }

  private static Response heal(NodeChaos chaos) {
    chaos.transport().heal();
    chaos.slotMigrations().release();
    LOG.warn("event=chaos-heal");
    return json(200, Map.of("cutOffFrom", "nobody"));
  }

  private Response raftStatus(Request request)
      throws ExecutionException, InterruptedException, TimeoutException {
    boolean withHash = request.query().contains("hash=true");
    return json(200, statusJson().raftStatus(status(withHash), withHash));
  }

  /**
   * Handles the readiness probe. A node is ready if every replica is running, knows a leader, is a
   * voter, serves keys and has caught up. With a weaker check, a rolling restart could stop the
   * next node too early and lose the quorum.
   */
  private Response readiness(NodeStatus all) {
    NodeStatus status =
        all.toBuilder()
            .clearReplicas()
            .addAllReplicas(
                all.getReplicasList().stream().filter(it -> !isRemovedFromGroup(it)).toList())
            .build();
    if (all.getReplicasCount() == 0 && !isRegistered()) {
      return text(503, "has no replica and is not registered in the cluster");
    }
    for (ReplicaStatus replica : status.getReplicasList()) {
      String reason = notReadyReason(replica);
      if (!reason.isEmpty()) {
        catchUp.reset(replica.getGroup());
        return text(503, replica.getGroupName() + " " + reason);
      }
    }
    return catchUp
        .findLaggingGroup(status)
        .map(group -> text(503, group + " is catching up"))
        .orElseGet(() -> text(200, "ok"));
  }

  /**
   * Returns whether the replica was removed from its group. A node may keep such a replica
   * indefinitely, if its {@code --join} option names the group. The cluster metadata must confirm
   * the removal, because a new member also considers itself removed while it replays log entries
   * from before it joined.
   */
  private boolean isRemovedFromGroup(ReplicaStatus replica) {
    return replica.getMembershipStatus() == MembershipStatus.MEMBERSHIP_STATUS_REMOVED
        && layout.get().message().getGroupsList().stream()
            .filter(group -> group.getId() == replica.getGroup())
            .flatMap(group -> group.getMembers().getMembersList().stream())
            .noneMatch(member -> member.getNode() == self.id());
  }

  private boolean isRegistered() {
    return layout.get().message().getNodesList().stream()
        .anyMatch(known -> known.getId() == self.id() && !known.getRemoved());
  }

  /** Returns why the replica is not ready, or an empty string. */
  private static String notReadyReason(ReplicaStatus replica) {
    if (replica.getRole() == Role.ROLE_FAILED) {
      return "stopped itself: " + replica.getFailure();
    }
    return switch (replica.getMembershipStatus()) {
      case MEMBERSHIP_STATUS_JOINING -> "waits to be added";
      case MEMBERSHIP_STATUS_REPLACED -> "waits to be added again, as another replica";
      case MembershipStatus _ when replica.getRole() == Role.ROLE_LEARNER ->
          "is catching up, without a vote yet";
      case MembershipStatus _ ->
          replica.getLeader() == 0 ? "has no leader" : replica.getOutOfService();
    };
  }

  /** Transfers all of this node's leaderships, and records that in the audit log. */
  private Response stepDown(Request request)
      throws ExecutionException, InterruptedException, TimeoutException {
    TransferLeadershipRequest all =
        TransferLeadershipRequest.newBuilder().setTimeoutMillis(TRANSFER_TIMEOUT_MILLIS).build();
    TransferLeadershipReply reply =
        AdminAudit.transfer(node, String.valueOf(request.remote()), all)
            .get(2 * TRANSFER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    if (reply.getTransfersCount() == 0) {
      return errorResponse(409, "this node leads no group");
    }
    boolean done =
        reply.getTransfersList().stream().allMatch(TransferLeadershipReply.Transfer::getDone);
    return json(done ? 200 : 503, statusJson().transfers(reply));
  }

  private NodeStatus status(boolean withHash)
      throws ExecutionException, InterruptedException, TimeoutException {
    long millis = withHash ? HASH_TIMEOUT_MILLIS : STATUS_TIMEOUT_MILLIS;
    return node.status(withHash).get(millis, TimeUnit.MILLISECONDS);
  }
}
