package dev.flotilla.balancer.etcd;

import dev.flotilla.client.lock.LockKeys;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.gate.TestGates;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.net.Network;
import dev.flotilla.proto.etcd.v3.LeaderResponse;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class WatchStreamTest {
  private static final int MEGABYTE = 1 << 20;
  private static final ByteString KEY = ByteString.copyFromUtf8("a");

  private final LocalKeyspace keyspace = new LocalKeyspace();
  private final ManualEnvironment world = new ManualEnvironment();
  private final EtcdStore store =
      new EtcdStore(keyspace, LocalKeyspace.GROUP, EtcdIdentity.of("test", 1, "http://here"));
  private final OpenCalls calls = new OpenCalls(store, world.loop(1));
  private final TestAccess access =
      new TestAccess(TestAccess.table().toBuilder().setEnabled(false).build());
  private final Network network = new Network(1, 32, 8 * MEGABYTE);

  @AfterEach
  void close() {
    network.close();
    keyspace.close();
  }

  private FakeClient<WatchResponse> watch() {
    FakeClient<WatchResponse> client = new FakeClient<>();
    WatchStream stream =
        new WatchStream(
            calls,
            new EtcdCall(TestGates.permit(access), null, false),
            client,
            network.replies().open(client::hangUp));
    stream.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
            .build());
    return client;
  }

  private void put(int bytes) {
    ByteString value = ByteString.copyFrom(new byte[bytes]);
    store
        .execute(
            TxnRequest.newBuilder().addSuccess(LockKeys.put(KEY, value, 0)).build(),
            CallOptions.DEFAULT)
        .join();
  }

  @Test
  void idleWatchesAndObserversEndWithTheirPermission() {
    FakeClient<WatchResponse> watcher = watch();
    FakeClient<LeaderResponse> observer = new FakeClient<>();
    Admission.context(Context.ROOT, TestGates.permit(access), null)
        .run(() -> new LeaderObserver(calls, KEY, observer));
    world.pass(1_000_000_000L);
    assertThat(watcher.received.getLast().getCanceled()).isFalse();
    assertThat(observer.over).isFalse();

    access.set(TestAccess.table());
    world.pass(1_000_000_000L);

    assertThat(watcher.received.getLast().getCancelReason()).contains("permission denied");
    assertThat(observer.over).isTrue();
  }

  /** Each client's message is a copy in memory, until the client reads it. */
  @Test
  void aLargeValueThatManyWatchTakesNoMoreMemoryThanThereIs() {
    List<FakeClient<WatchResponse>> clients = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      clients.add(watch());
    }
    world.run();
    clients.forEach(client -> client.reads = false);

    put(MEGABYTE);
    world.run();

    assertThat(clients.stream().filter(client -> client.received.size() == 2)).hasSize(7);
    assertThat(network.replies().heldBytes()).isBetween(7L * MEGABYTE, 8L * MEGABYTE);
    for (int i = 0; i < 10; i++) {
      clients.forEach(FakeClient::read);
      world.pass(100_000_000L);
    }
    assertThat(clients).allMatch(client -> client.received.size() == 2);
    assertThat(network.replies().heldBytes()).isZero();
  }
}
