package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.operation.Conditions;
import dev.flotilla.simulation.model.MvccRequests;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;

/**
 * Writes 1, 2, 3 and so on to keys of different groups and both keyspaces, each after the answer to
 * the one before. So a consistent copy of the cluster has a prefix of them.
 */
public final class WriteChain {
  private static final int MAX_WRITES = 2_000;
  private static final int TIMEOUT_MILLIS = 700;
  private static final int MEAN_PAUSE_MILLIS = 50;
  private static final int LEASE_EVERY = 30;

  /**
   * @param ackedNanos {@link Long#MAX_VALUE} until it is answered
   */
  public record Write(int number, long sentNanos, long ackedNanos) {
    public ByteString key() {
      return ByteString.copyFromUtf8("chain-" + number);
    }

    public ByteString value() {
      return ByteString.copyFromUtf8(String.valueOf(number));
    }

    /** Whether its key is one of {@link Topology#KEYSPACE}, and not a sharded one. */
    public boolean isInKeyspace() {
      return number % 3 == 0;
    }
  }

  private final World world;
  private final SplittableRandom random;
  private final GroupRequests keyspace;
  private final List<Write> writes = new ArrayList<>();
  private BiConsumer<Write, Integer> onAcked = (_, _) -> {};
  private long hurryUntilNanos;
  private boolean busy;
  private boolean stopped = true;

  public WriteChain(World world) {
    this.world = world;
    this.random = world.randomStream(22_000, 0);
    this.keyspace = new GroupRequests(world, Topology.KEYSPACE, random.split());
  }

  /** In the order of their numbers. */
  public List<Write> writes() {
    return List.copyOf(writes);
  }

  /** The listener also learns which group has answered. */
  public void onAcked(BiConsumer<Write, Integer> listener) {
    onAcked = listener;
  }

  public void start() {
    stopped = false;
    next();
  }

  public void stop() {
    stopped = true;
  }

  /** Writes without a pause for a while. A whole run at that speed would take long. */
  public void hurry(long nanos) {
    hurryUntilNanos = world.timeline().nowNanos() + nanos;
    next();
  }

  private void next() {
    if (!busy && !stopped && writes.size() < MAX_WRITES) {
      busy = true;
      writes.add(new Write(writes.size() + 1, world.timeline().nowNanos(), Long.MAX_VALUE));
      send(writes.getLast());
    }
  }

  /** A repeated write has the same key and value, so it needs no session. */
  private void send(Write write) {
    if (write.isInKeyspace()) {
      if (write.number % LEASE_EVERY == 0) {
        keyspace.send(request(MvccRequests.grant(0, 100_000)), 2, _ -> {});
      }
      PutRequest.Builder put = PutRequest.newBuilder().setKey(write.key()).setValue(write.value());
      keyspace.send(
          request(MvccRequests.txn(MvccRequests.put(put))),
          10,
          reply -> answered(write, reply == null ? 0 : Topology.KEYSPACE));
      return;
    }
    KvRequest put =
        KeyWrites.put(write.key().toByteArray(), write.value().toByteArray(), Conditions.NONE, 0);
    Balancer balancer = world.balancers().get(random.nextInt(world.balancers().size()));
    balancer.<KvAnswer>call(
        reply -> {
          var _ = balancer.router().execute(put, CallOptions.DEFAULT).thenAccept(reply);
        },
        2 * TIMEOUT_MILLIS,
        answer -> answered(write, answer instanceof KvAnswer.Written ? answer.group() : 0),
        () -> send(write));
  }

  private static Request request(Command command) {
    return Request.newBuilder()
        .setCommand(command.toByteString())
        .setTimeoutMillis(TIMEOUT_MILLIS)
        .build();
  }

  /**
   * @param group 0 = the write has failed
   */
  private void answered(Write write, int group) {
    if (group == 0) {
      world.afterMillis(MEAN_PAUSE_MILLIS, () -> send(write));
      return;
    }
    long nowNanos = world.timeline().nowNanos();
    Write acked = new Write(write.number, write.sentNanos, nowNanos);
    writes.set(write.number - 1, acked);
    busy = false;
    // No process may end inside one of its own callbacks.
    world.timeline().after(0, () -> onAcked.accept(acked, group));
    world.afterMillis(
        nowNanos < hurryUntilNanos ? 0 : random.nextInt(2 * MEAN_PAUSE_MILLIS),
        () -> {
          if (writes.size() == write.number) {
            next();
          }
        });
  }
}
