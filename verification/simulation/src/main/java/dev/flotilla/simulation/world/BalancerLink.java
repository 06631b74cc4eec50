package dev.flotilla.simulation.world;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.NodeConnections.NodeChannel;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.client.v1.RequestOrBuilder;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.raft.ClientChannel;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The simulated stream from a router (the component that sends a request to its group's leader) to
 * a node, with the same contract as the gRPC stream. Every request gets exactly one reply by its
 * deadline, and the link itself reports a command as NOT_APPLIED only if it certainly did not
 * arrive. Roll calls (the balancer's ReadIndex-style quorum checks for cached reads) are also
 * recorded, so that the simulator can check that a quorum has confirmed each cached read.
 */
final class BalancerLink implements NodeChannel {

  /** The time it takes to detect a refused connection. */
  private static final long REFUSAL_NANOS = 400_000;

  private record Pending(int group, boolean command, Consumer<Reply> onReply) {}

  /**
   * The simulation run. Its observer checks invariants, and {@code check} records their violations.
   */
  private final World world;

  /** The simulated balancer or node process that sends the requests. */
  private final RouterProcess process;

  private final int senderId;
  private final int node;
  private final TreeMap<Long, Pending> pending = new TreeMap<>();
  private long lastId;
  private int currentConnectionId;
  private boolean closed;
  private boolean inUse;

  BalancerLink(World world, RouterProcess process, int node) {
    this.world = world;
    this.process = process;
    this.senderId = process.endpoint();
    this.node = node;
  }

  private static Request.Builder newRequest(int group, @Nullable BackgroundKind background) {
    return Request.newBuilder()
        .setGroup(group)
        .setBackground(background == null ? "" : background.label());
  }

  @Override
  public void command(
      int group,
      ByteString command,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    sendThroughFilter(
        newRequest(group, background).setCommand(command).setTimeoutMillis(timeoutMillis), onReply);
  }

  @Override
  public void query(
      int group,
      ByteString query,
      ReadConsistency consistency,
      long minIndex,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    // Roll calls are logged only in runs that give every balancer a read cache.
    boolean isLogged =
        consistency == ReadConsistency.READ_CONSISTENCY_ROLL_CALL
            && world.hasReadCaches()
            && !Protobufs.parse(ReadJournal.parser(), query).hasTurn();
    sendThroughFilter(
        newRequest(group, background)
            .setQuery(query)
            .setConsistency(consistency)
            .setMinIndex(minIndex)
            .setTimeoutMillis(timeoutMillis),
        isLogged ? process.rollCallLog().recordSend(node, group, query).andThen(onReply) : onReply);
  }

  /**
   * Returns the round-trip time directly from the simulated network, whereas the real stream
   * measures it.
   */
  @Override
  public long roundTripNanos() {
    return Math.max(1, 2 * world.network().interSiteLinks().oneWayNanos(senderId, node));
  }

  /**
   * Sends a request through the fault-injection filter. Replies to requests other than roll calls
   * are sometimes delayed, because roll-call replies can overtake them in production.
   */
  private void sendThroughFilter(Request.Builder request, Consumer<Reply> onReply) {
    Consumer<Reply> replyHandler = isRollCall(request) ? onReply : process.maybeDelayed(onReply);
    world
        .requestFilter()
        .intercept(process, node, request, replyHandler, filtered -> send(request, filtered));
  }

  /** Sets whether the balancer uses the node. Requests to an unused node fail immediately. */
  void setInUse(boolean used) {
    inUse = used;
  }

  void send(Request.Builder request, Consumer<Reply> onReply) {
    if (!inUse) {
      onReply.accept(failureReply(ErrorCode.ERROR_CODE_UNAVAILABLE, /* mayHaveArrived= */ false));
      return;
    }
    boolean command = request.hasCommand();
    long id = ++lastId;
    int connectionId = currentConnectionId;
    pending.put(id, new Pending(request.getGroup(), command, onReply));
    ByteString bytes =
        RequestBatch.newBuilder()
            .setClusterId(World.CLUSTER)
            .addRequests(request.setId(id))
            .build()
            .toByteString();
    world.afterMillis(
        request.getTimeoutMillis(),
        () -> complete(id, failureReply(ErrorCode.ERROR_CODE_TIMEOUT, command)));
    Runnable arrival = () -> arrive(bytes, id, connectionId);
    // A real node answers roll calls on its network threads, concurrently with its event loop. To
    // simulate that, some are delivered in the middle of an event-loop iteration.
    Runnable delivery =
        isRollCall(request) ? () -> world.host(node).delayedRollCalls.deliver(arrival) : arrival;
    world
        .network()
        .sendOverConnection(senderId, node, bytes.size(), delivery, () -> reset(connectionId));
  }

  private static boolean isRollCall(RequestOrBuilder request) {
    return request.getConsistency() == ReadConsistency.READ_CONSISTENCY_ROLL_CALL;
  }

  private void arrive(ByteString bytes, long id, int connectionId) {
    if (connectionId != currentConnectionId || closed) {
      return;
    }
    Host host = world.host(node);
    if (!host.isUp()) {
      // The node is down, so this request has no effect.
      world
          .timeline()
          .after(
              REFUSAL_NANOS + world.network().interSiteLinks().oneWayNanos(node, senderId),
              () ->
                  complete(
                      id,
                      failureReply(ErrorCode.ERROR_CODE_UNAVAILABLE, /* mayHaveArrived= */ false)));
      return;
    }
    RequestBatch batch = Protobufs.parse(RequestBatch.parser(), bytes);
    Request request = batch.getRequests(0);
    ReplyChannel channel = new ReplyChannel(host, connectionId, request);
    // Nodes have routers too, such as for migrating slots. A node calls the metadata group with a
    // client's privileges, and the other groups with privileged internal requests (submitOwn).
    if (Topology.isNode(senderId) && request.getGroup() != Topology.METADATA_GROUP) {
      host.runtime().submitOwn(channel, batch);
    } else {
      host.runtime().submit(channel, batch);
    }
  }

  /**
   * Handles the loss of a connection by failing its pending requests, which may or may not have
   * arrived.
   */
  void reset(int lostConnection) {
    if (lostConnection != currentConnectionId || closed) {
      return;
    }
    currentConnectionId++;
    List<Long> ids = List.copyOf(pending.keySet());
    for (long id : ids) {
      Pending waiting = pending.get(id);
      if (waiting != null) {
        complete(id, failureReply(ErrorCode.ERROR_CODE_UNAVAILABLE, waiting.command()));
      }
    }
  }

  void reset() {
    reset(currentConnectionId);
  }

  /** Drops the pending requests after the balancer's process has ended. */
  void close() {
    closed = true;
    pending.clear();
  }

  private static Reply failureReply(ErrorCode error, boolean mayHaveArrived) {
    return Reply.newBuilder()
        .setOutcome(mayHaveArrived ? Outcome.OUTCOME_UNKNOWN : Outcome.OUTCOME_NOT_APPLIED)
        .setError(error)
        .setMessage("no answer from the node")
        .build();
  }

  private void complete(long id, Reply reply) {
    Pending waiting = pending.remove(id);
    if (waiting != null && !closed) {
      if (reply.getOutcome() != Outcome.OUTCOME_APPLIED) {
        world.observer().onRequestFailed(reply.getError());
      } else if (waiting.command()) {
        world.check(() -> world.observer().onAcknowledged(waiting.group(), reply.getIndex()));
      }
      process.whenRunning(() -> waiting.onReply().accept(reply));
    }
  }

  /** Carries replies from one process of the node back over one connection. */
  private final class ReplyChannel implements ClientChannel {
    private final Host host;

    /** Identifies the node's process, by how many times the host had started one. */
    private final int startCount;

    private final int connectionId;
    private final int group;

    /**
     * The replica's state when a lease or linearizable read arrived, or null for other requests.
     */
    private final RunObserver.@Nullable ReadArrival arrival;

    private final Consumer<Reply> checkRollCall;

    private ReplyBatch.Builder buffered = ReplyBatch.newBuilder();

    ReplyChannel(Host host, int connectionId, Request request) {
      this.host = host;
      this.startCount = host.startCount();
      this.connectionId = connectionId;
      this.group = request.getGroup();
      boolean isConsistentRead =
          request.hasQuery()
              && request.getConsistency() != ReadConsistency.READ_CONSISTENCY_STALE
              && !isRollCall(request);
      this.arrival = isConsistentRead ? world.observer().onReadArrival(host, group) : null;
      this.checkRollCall = isRollCall(request) ? world.observer().onRollCall(host, group) : _ -> {};
    }

    @Override
    public void reply(Reply reply) {
      RunObserver.ReadArrival read = arrival;
      if (reply.getOutcome() == Outcome.OUTCOME_APPLIED && read != null) {
        world.check(() -> world.observer().onReadReply(host, group, read));
      }
      world.check(() -> checkRollCall.accept(reply));
      buffered.addReplies(reply);
    }

    @Override
    public void flush() {
      ReplyBatch batch = buffered.build();
      buffered = ReplyBatch.newBuilder();
      if (batch.getRepliesCount() == 0 || !host.isRunning(startCount)) {
        return;
      }
      ByteString bytes = batch.toByteString();
      // The replies leave once the node's simulated disk operations have finished.
      host.afterDiskDelay(
          startCount,
          () ->
              world
                  .network()
                  .sendOverConnection(
                      node,
                      senderId,
                      bytes.size(),
                      () -> deliverReplies(bytes),
                      () -> reset(connectionId)));
    }

    private void deliverReplies(ByteString bytes) {
      if (connectionId != currentConnectionId || closed) {
        return;
      }
      for (Reply reply : Protobufs.parse(ReplyBatch.parser(), bytes).getRepliesList()) {
        complete(reply.getId(), reply);
      }
    }
  }
}
