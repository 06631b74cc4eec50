package dev.flotilla.bench.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Measures the time from a write until all watchers of its prefix have received the event. */
public final class FanOut implements Measurement, AutoCloseable {
  private static final ByteString KEY = ByteString.copyFromUtf8("bench-watched/key");
  private static final ByteString PREFIX = ByteString.copyFromUtf8("bench-watched/");
  private static final ByteString PREFIX_END = ByteString.copyFromUtf8("bench-watched0");
  private static final ByteString VALUE = ByteString.copyFrom(new byte[128]);
  private static final int TIMEOUT_SECONDS = 30;

  private final int watchers;
  private final KVGrpc.KVBlockingStub writer;
  private final List<StreamObserver<WatchRequest>> streams = new ArrayList<>();

  /**
   * Gets a permit for each watch that is created, and afterwards for each event that is received.
   */
  private final Semaphore arrived = new Semaphore(0);

  /**
   * Creates the watches and waits until all are established.
   *
   * @param channels the channels over which the watches are distributed, with one stream per
   *     channel
   */
  public FanOut(List<ManagedChannel> channels, int watchers) throws InterruptedException {
    this.watchers = watchers;
    this.writer = KVGrpc.newBlockingStub(channels.getFirst());
    for (ManagedChannel channel : channels) {
      // When a stream fails, awaitAll() times out and reports the missing events.
      streams.add(WatchGrpc.newStub(channel).watch(new CallbackObserver<>(this::count, () -> {})));
    }
    WatchRequest create =
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder().setKey(PREFIX).setRangeEnd(PREFIX_END))
            .build();
    for (int i = 0; i < watchers; i++) {
      streams.get(i % streams.size()).onNext(create);
    }
    awaitAll();
  }

  @Override
  public Histogram run(long nanos) throws InterruptedException {
    Histogram latencies = new Histogram(3);
    PutRequest put = PutRequest.newBuilder().setKey(KEY).setValue(VALUE).build();
    long startNanos = System.nanoTime();
    for (long now = startNanos; now - startNanos < nanos; ) {
      writer.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS).put(put);
      awaitAll();
      long endNanos = System.nanoTime();
      latencies.recordValue(endNanos - now);
      now = endNanos;
    }
    return latencies;
  }

  private void awaitAll() throws InterruptedException {
    if (!arrived.tryAcquire(watchers, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          arrived.availablePermits() + " of " + watchers + " watchers got an answer");
    }
  }

  @Override
  public void close() {
    streams.forEach(StreamObserver::onCompleted);
  }

  private void count(WatchResponse response) {
    arrived.release(response.getCreated() ? 1 : response.getEventsCount());
  }
}
