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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/** Measures lease renewals: renews many leases round-robin, with several requests in flight. */
public final class KeepAlives implements Measurement, AutoCloseable {
  private static final int IN_FLIGHT = 64;
  private static final int TTL_SECONDS = 600;
  private static final int TIMEOUT_SECONDS = 30;

  /**
   * @param ttlSeconds 0 if the lease does not exist
   */
  private record Answer(long lease, long ttlSeconds) {}

  private final LeaseGrpc.LeaseFutureStub stub;
  private final List<Long> leases = new ArrayList<>();
  private final List<StreamObserver<LeaseKeepAliveRequest>> streams = new ArrayList<>();
  private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();

  /** Leases without a renewal in flight. Streams answer in any order. */
  private final Queue<Long> idle = new ArrayDeque<>();

  private int next;

  /**
   * @param channels shared by the leases, a stream on each
   */
  public KeepAlives(List<ManagedChannel> channels, int count) throws InterruptedException {
    stub = LeaseGrpc.newFutureStub(channels.getFirst());
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build();
    while (leases.size() < count) {
      List<Future<LeaseGrantResponse>> granted =
          Stream.<Future<LeaseGrantResponse>>generate(() -> stub.leaseGrant(grant))
              .limit(Math.min(IN_FLIGHT, count - leases.size()))
              .toList();
      for (Future<LeaseGrantResponse> lease : granted) {
        leases.add(resultOf(lease).getID());
      }
    }
    idle.addAll(leases);
    for (ManagedChannel channel : channels) {
      streams.add(LeaseGrpc.newStub(channel).leaseKeepAlive(new ResponseObserver()));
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
      Answer answer = answers.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      Long sent = answer == null ? null : sentNanos.remove(answer.lease);
      if (answer == null || sent == null || answer.ttlSeconds == 0) {
        throw new IllegalStateException("a lease was not renewed: " + answer);
      }
      idle.add(answer.lease);
      latencies.recordValue(System.nanoTime() - sent);
    }
    return latencies;
  }

  private static <T> T resultOf(Future<T> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
  }

  @Override
  public void close() throws InterruptedException {
    streams.forEach(StreamObserver::onCompleted);
    for (List<Long> some : leases.stream().gather(Gatherers.windowFixed(IN_FLIGHT)).toList()) {
      var revoked =
          some.stream()
              .map(id -> stub.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()))
              .toList();
      for (Future<?> each : revoked) {
        resultOf(each);
      }
    }
  }

  private final class ResponseObserver implements StreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse answer) {
      answers.add(new Answer(answer.getID(), answer.getTTL()));
    }

    @Override
    public void onError(Throwable failure) {
      answers.add(new Answer(0, 0));
    }

    @Override
    public void onCompleted() {
      // Expected after close().
    }
  }
}
