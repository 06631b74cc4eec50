package dev.flotilla.system.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Watchers on the etcd port that resume after every broken connection. */
final class EtcdWatchers implements AutoCloseable {
  private static final ByteString PREFIX = ByteString.copyFromUtf8("events/");

  private final ManagedChannel channel;
  private final long first;
  private final List<Thread> threads = new ArrayList<>();
  private final List<List<Long>> seen = new ArrayList<>();
  private final CountDownLatch stop = new CountDownLatch(1);

  /** Starts {@code count} watchers from revision {@code first}. */
  EtcdWatchers(int count, String etcd, long first) {
    this.channel = SuiteSecurity.channel(etcd, Party.USER);
    this.first = first;
    for (int i = 0; i < count; i++) {
      List<Long> revisions = Collections.synchronizedList(new ArrayList<>());
      seen.add(revisions);
      threads.add(Thread.ofPlatform().name("watcher-" + i).start(() -> watch(revisions)));
    }
  }

  private void watch(List<Long> revisions) {
    while (stop.getCount() > 0) {
      long next = revisions.isEmpty() ? first : revisions.getLast() + 1;
      try {
        follow(next, revisions);
      } catch (StatusException e) {
        // The balancer is down or the group has no leader. Resume after the last revision seen.
        channel.resetConnectBackoff();
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private void follow(long next, List<Long> revisions)
      throws StatusException, InterruptedException {
    BlockingClientCall<WatchRequest, WatchResponse> call =
        WatchGrpc.newBlockingV2Stub(channel).withWaitForReady().watch();
    call.write(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(PREFIX)
                    .setRangeEnd(KeyInterval.afterPrefix(PREFIX))
                    .setStartRevision(next))
            .build());
    while (stop.getCount() > 0) {
      try {
        WatchResponse response = call.read(200, TimeUnit.MILLISECONDS);
        if (response == null || response.getCanceled()) {
          return;
        }
        response.getEventsList().forEach(event -> revisions.add(event.getKv().getModRevision()));
      } catch (TimeoutException e) {
        // Nothing new.
      }
    }
    call.cancel("done", null);
  }

  /**
   * Waits until every watcher has seen the last revision, then asserts that each saw exactly these
   * revisions.
   */
  void expect(List<Long> written) throws InterruptedException {
    org.awaitility.Awaitility.await("the last event")
        .atMost(120, TimeUnit.SECONDS)
        .until(() ->
            seen.stream()
                .allMatch(
                    revisions -> !revisions.isEmpty() && revisions.getLast() >= written.getLast()));
    stop.countDown();
    for (Thread thread : threads) {
      thread.join();
    }
    for (List<Long> revisions : seen) {
      assertThat(revisions).isEqualTo(written);
    }
  }

  @Override
  public void close() {
    stop.countDown();
    channel.shutdownNow();
  }
}
