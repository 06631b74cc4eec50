package dev.flotilla.simulation.world;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.common.link.RoundTrip;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.simulation.world.SimulatedNetwork.StreamKind;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The simulated Raft transport of one node process. Messages are serialized, so that nodes share no
 * objects. The {@link World} is the run's environment, whose observer checks invariants on the
 * messages. Its {@code check} method records a violated invariant instead of throwing it into the
 * node's code.
 */
final class SimulatedTransport implements Transport {
  private final World world;
  private final Host host;

  /** The host's start count when this process started, which identifies the process. */
  private final int startNumber;

  private @Nullable Receiver receiver;

  SimulatedTransport(World world, Host host, int startNumber) {
    this.world = world;
    this.host = host;
    this.startNumber = startNumber;
  }

  @Override
  public void start(Receiver target) {
    receiver = target;
  }

  /** Returns the receiver, or null before this process has started and after it has ended. */
  @Nullable Receiver receiver() {
    return host.isRunning(startNumber) ? receiver : null;
  }

  /**
   * Derives the peer's latency directly from the simulated network, whereas the real transport
   * measures it.
   */
  @Override
  public long wanRttNanos(int node) {
    return RoundTrip.wanRtt(2 * world.network().interSiteLinks().oneWayNanos(host.id(), node));
  }

  @Override
  public void send(int toNode, MessageBatch batch) {
    sendBatch(toNode, batch, route(toNode, StreamKind.RAFT, batch));
  }

  /**
   * Sends a pulse: heartbeats for a peer in another data centre, which use a separate connection so
   * that log entries cannot delay them.
   */
  @Override
  public void sendPulse(int toNode, MessageBatch batch) {
    sendBatch(
        toNode,
        batch,
        delivery -> world.network().sendHeartbeat(host.id(), toNode, _ -> delivery.run()));
  }

  private void sendBatch(int toNode, MessageBatch batch, Consumer<Runnable> route) {
    if (!host.isRunning(startNumber)) {
      return;
    }
    host.withoutDiskFaults(() -> world.observer().onSend(host, batch));
    ByteString bytes = batch.toByteString();
    send(
        toNode,
        route,
        target -> {
          MessageBatch arrived = Protobufs.parse(MessageBatch.parser(), bytes);
          world.observer().onReceive(world.host(toNode), arrived);
          target.onMessages(host.id(), arrived);
        });
    // A real node answers roll calls (the requests with which balancers validate their read caches)
    // on other threads, while its event loop is in the middle of its work. The simulator has one
    // thread, so it imitates that by holding some roll calls back and delivering them here.
    host.delayedRollCalls.release();
  }

  private Consumer<Runnable> route(int toNode, StreamKind kind, MessageLite message) {
    int bytes = message.getSerializedSize();
    return delivery -> world.network().send(host.id(), toNode, kind, bytes, delivery);
  }

  /**
   * Sends a message after the simulated time that this node has just spent on disk operations.
   *
   * @param route schedules the delivery on the simulated network
   */
  private void send(int toNode, Consumer<Runnable> route, Consumer<Receiver> onArrival) {
    Runnable delivery =
        () -> {
          Receiver target = world.host(toNode).receiver();
          if (target != null) {
            onArrival.accept(target);
          }
        };
    host.afterDiskDelay(startNumber, () -> route.accept(delivery));
  }

  /** Sends a message of a snapshot transfer. */
  @Override
  public boolean sendBulk(int toNode, BulkMessage message) {
    if (!host.isRunning(startNumber)) {
      return false;
    }
    world.check(() -> world.observer().onSendBulk(host, toNode, message));
    ByteString bytes = message.toByteString();
    send(
        toNode,
        route(toNode, StreamKind.BULK, message),
        target -> target.onBulk(host.id(), Protobufs.parse(BulkMessage.parser(), bytes)));
    return true;
  }

  @Override
  public void close() {
    receiver = null;
  }
}
