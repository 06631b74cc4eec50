package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.simulation.model.MvccRequests;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;

/**
 * A simulated client that writes 1, 2, 3 and so on, each after the previous write is acknowledged.
 * Any consistent backup of the cluster must therefore contain a prefix of the writes. Most keys go
 * to the sharded store, which spreads them over groups by slot. The rest go to an etcd-compatible
 * keyspace, which is a single MVCC group.
 */
public final class WriteChain {
  private static final int MAX_WRITES = 2_000;
  private static final int TIMEOUT_MILLIS = 700;
  private static final int MEAN_PAUSE_MILLIS = 50;
  private static final int WRITES_PER_LEASE_GRANT = 30;

  /**
   * A write of the chain.
   *
   * @param ackedNanos the time of the acknowledgement, or {@link Long#MAX_VALUE} until then
   */
  public record Write(int number, long sentNanos, long ackedNanos) {
    public ByteString key() {
      return ByteString.copyFromUtf8("chain-" + number);
    }

    public ByteString value() {
      return ByteString.copyFromUtf8(String.valueOf(number));
    }

    /**
     * Returns whether the key is in the MVCC group {@link Topology#KEYSPACE} rather than the
     * sharded store.
     */
    public boolean isInEtcdKeyspace() {
      return number % 3 == 0;
    }
  }

  private final World world;
  private final SplittableRandom random;

  /** Sends requests to the MVCC group, each with a maximum number of attempts. */
  private final GroupRequests keyspace;

  private final List<Write> writes = new ArrayList<>();
  private BiConsumer<Write, Integer> onAcked = (_, _) -> {};
  private long fullSpeedUntilNanos;
  private boolean busy;
  private boolean stopped = true;

  public WriteChain(World world) {
    this.world = world;
    // The arbitrary id keeps this generator independent of the simulation's others.
    this.random = world.randomStream(22_000, /* sequence= */ 0);
    this.keyspace = new GroupRequests(world, Topology.KEYSPACE, random.split());
  }

  /** Returns all writes so far, in order. */
  public List<Write> writes() {
    return List.copyOf(writes);
  }

  /**
   * Sets the listener that receives each acknowledged write and the id of the group that applied
   * it.
   */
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

  /**
   * Writes without pauses for the given time. Simulating a whole run at that rate would be too
   * slow.
   */
  public void speedUp(long nanos) {
    fullSpeedUntilNanos = world.timeline().nowNanos() + nanos;
    next();
  }

  private void next() {
    if (!busy && !stopped && writes.size() < MAX_WRITES) {
      busy = true;
      writes.add(new Write(writes.size() + 1, world.timeline().nowNanos(), Long.MAX_VALUE));
      send(writes.getLast());
    }
  }

  /**
   * Sends or retries a write, in the sharded store through a balancer's router (which finds the
   * key's leader). Retries are idempotent, so they need no deduplication.
   */
  private void send(Write write) {
    if (write.isInEtcdKeyspace()) {
      // Occasionally grant an unrelated etcd lease, so that backups also contain leases.
      if (write.number % WRITES_PER_LEASE_GRANT == 0) {
        keyspace.send(request(MvccRequests.grant(0, 100_000)), 2, _ -> {});
      }
      PutRequest.Builder put = PutRequest.newBuilder().setKey(write.key()).setValue(write.value());
      keyspace.send(
          request(MvccRequests.txn(MvccRequests.put(put))),
          10,
          reply -> onResult(write, reply == null ? 0 : Topology.KEYSPACE));
      return;
    }
    KvRequest put =
        Writes.put(write.key().toByteArray(), write.value().toByteArray(), Conditions.NONE, 0);
    Balancer balancer = world.balancers().get(random.nextInt(world.balancers().size()));
    // The last callback runs if no response arrives in time.
    balancer.<KvAnswer>call(
        reply -> {
          var _ = balancer.router().execute(put, CallOptions.DEFAULT).thenAccept(reply);
        },
        2 * TIMEOUT_MILLIS,
        response -> onResult(write, response instanceof KvAnswer.Written ? response.group() : 0),
        () -> send(write));
  }

  private static Request request(Command command) {
    return Request.newBuilder()
        .setCommand(command.toByteString())
        .setTimeoutMillis(TIMEOUT_MILLIS)
        .build();
  }

  /**
   * Handles the result of an attempt.
   *
   * @param group the group that applied the write, or 0 if the attempt failed
   */
  private void onResult(Write write, int group) {
    if (group == 0) {
      world.afterMillis(MEAN_PAUSE_MILLIS, () -> send(write));
      return;
    }
    long nowNanos = world.timeline().nowNanos();
    Write acked = new Write(write.number, write.sentNanos, nowNanos);
    writes.set(write.number - 1, acked);
    busy = false;
    // Notify in a separate event, because the listener may kill the simulated process that is
    // running this callback.
    world.timeline().after(0, () -> onAcked.accept(acked, group));
    world.afterMillis(
        nowNanos < fullSpeedUntilNanos ? 0 : random.nextInt(2 * MEAN_PAUSE_MILLIS),
        () -> {
          if (writes.size() == write.number) {
            next();
          }
        });
  }
}
