package dev.flotilla.simulation.world;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.simulation.world.SimulatedNetwork.StreamKind;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The transport of one node process. Messages are serialized, so that nodes share no objects. */
final class NodePort implements Transport {
  private final World world;
  private final Host host;
  private final int generation;
  private @Nullable Receiver receiver;

  NodePort(World world, Host host, int generation) {
    this.world = world;
    this.host = host;
    this.generation = generation;
  }

  @Override
  public void start(Receiver target) {
    receiver = target;
  }

  /** Null before the start and after the end of this process. */
  @Nullable Receiver receiver() {
    return host.isRunning(generation) ? receiver : null;
  }

  @Override
  public void send(int toNode, MessageBatch batch) {
    if (!host.isRunning(generation)) {
      return;
    }
    host.withoutDiskFaults(() -> world.observer().sending(host, batch));
    ByteString bytes = batch.toByteString();
    send(
        toNode,
        StreamKind.RAFT,
        target -> {
          MessageBatch arrived = Protobufs.parse(MessageBatch.parser(), bytes);
          world.observer().arriving(world.host(toNode), arrived);
          target.onMessages(host.id(), arrived);
        });
    host.rollCalls.release();
  }

  private void send(int toNode, StreamKind kind, Consumer<Receiver> onArrival) {
    Runnable delivery =
        () -> {
          Receiver target = world.host(toNode).receiver();
          if (target != null) {
            onArrival.accept(target);
          }
        };
    host.afterDiskDelay(generation, () -> world.network().send(host.id(), toNode, kind, delivery));
  }

  @Override
  public boolean sendBulk(int toNode, BulkMessage message) {
    if (!host.isRunning(generation)) {
      return false;
    }
    world.check(() -> world.observer().sendingBulk(host, toNode, message));
    ByteString bytes = message.toByteString();
    send(
        toNode,
        StreamKind.BULK,
        target -> target.onBulk(host.id(), Protobufs.parse(BulkMessage.parser(), bytes)));
    return true;
  }

  @Override
  public void close() {
    receiver = null;
  }
}
