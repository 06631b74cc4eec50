package dev.flotilla.bench.etcd;

import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrantResponse;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveRequest;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveResponse;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.HdrHistogram.Histogram;

/** Measures lease renewals: renews many leases round-robin, with several requests in flight. */
public final class KeepAlives implements Measurement, AutoCloseable {
  private static final int IN_FLIGHT = 64;
  private static final int TTL_SECONDS = 600;
  private static final int TIMEOUT_SECONDS = 30;

  private final LeaseGrpc.LeaseFutureStub stub;
  private final List<Long> leases;
  private final List<StreamObserver<LeaseKeepAliveRequest>> streams = new ArrayList<>();
  private final BlockingQueue<LeaseKeepAliveResponse> responses = new LinkedBlockingQueue<>();

  /**
   * The leases without a renewal in flight. Responses from different streams may arrive in any
   * order.
   */
  private final Queue<Long> idle = new ArrayDeque<>();

  private int next;

  /**
   * Grants {@code count} leases.
   *
   * @param channels the channels over which the renewals are distributed, with one stream per
   *     channel
   */
  public KeepAlives(List<ManagedChannel> channels, int count) throws InterruptedException {
    stub = LeaseGrpc.newFutureStub(channels.getFirst());
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build();
    leases =
        inBatches(Collections.nCopies(count, grant), stub::leaseGrant).stream()
            .map(LeaseGrantResponse::getID)
            .toList();
    idle.addAll(leases);
    // On a stream error, enqueue an empty response, which matches no lease and so fails the run.
    Runnable onFailure = () -> responses.add(LeaseKeepAliveResponse.getDefaultInstance());
    for (ManagedChannel channel : channels) {
      streams.add(
          LeaseGrpc.newStub(channel)
              .leaseKeepAlive(new CallbackObserver<>(responses::add, onFailure)));
    }
  }

  @Override
  public Histogram run(long nanos) throws InterruptedException {
    Histogram latencies = new Histogram(3);
    Map<Long, Long> sentNanos = new HashMap<>();
    long end = System.nanoTime() + nanos;
    for (long now = System.nanoTime(); now < end || !sentNanos.isEmpty(); now = System.nanoTime()) {
      if (now < end && sentNanos.size() < IN_FLIGHT && !idle.isEmpty()) {
        long lease = idle.remove();
        sentNanos.put(lease, now);
        streams
            .get(next++ % streams.size())
            .onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        continue;
      }
      LeaseKeepAliveResponse response = responses.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      Long sent = response == null ? null : sentNanos.remove(response.getID());
      if (response == null || sent == null || response.getTTL() == 0) {
        throw new IllegalStateException(
            "a lease was not renewed: " + (response == null ? null : response.getID()));
      }
      idle.add(response.getID());
      latencies.recordValue(System.nanoTime() - sent);
    }
    return latencies;
  }

  /** Makes one call per argument, {@link #IN_FLIGHT} at a time. */
  private static <A, R> List<R> inBatches(List<A> arguments, Function<A, Future<R>> call)
      throws InterruptedException {
    List<R> results = new ArrayList<>();
    for (List<A> batch : arguments.stream().gather(Gatherers.windowFixed(IN_FLIGHT)).toList()) {
      for (Future<R> result : batch.stream().map(call).toList()) {
        try {
          results.add(result.get());
        } catch (ExecutionException e) {
          throw new IllegalStateException(e.getCause());
        }
      }
    }
    return results;
  }

  @Override
  public void close() throws InterruptedException {
    streams.forEach(StreamObserver::onCompleted);
    inBatches(leases, id -> stub.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
  }
}
