package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.common.net.Network;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.etcd.v3.LeaderResponse;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchProgressRequest;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.grpc.Context;
import io.grpc.Status;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WatchStreamTest {
  private static final int MEGABYTE = 1 << 20;
  private static final ByteString KEY = ByteString.copyFromUtf8("a");

  private final LocalKeyspace keyspace = new LocalKeyspace();
  private final ManualEnvironment world = new ManualEnvironment();
  private final EtcdStore store =
      new EtcdStore(keyspace, LocalKeyspace.GROUP, EtcdIdentity.of("test", 1, "http://here"));
  private final OpenCalls calls =
      new OpenCalls(store, world.loop(1), new MemoryPool(MemoryPlan.SMALLEST));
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
    AdmissionInterceptor.context(Context.ROOT, TestGates.permit(access), null)
        .run(() -> new LeaderObserver(calls, KEY, observer, null));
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
  void aLargeEventForManyWatchersStaysWithinTheReplyBudget() {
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

  @Test
  void observersOfALargeLeaderTakeTurnsAndKeepNoMemory() {
    store
        .execute(
            Command.newBuilder()
                .setGrantLease(GrantLease.newBuilder().setId(1).setTtlSeconds(3_600))
                .build(),
            CallOptions.DEFAULT)
        .join();
    Runnable proclaim =
        () ->
            store
                .execute(
                    TxnRequest.newBuilder()
                        .addSuccess(
                            LockKeys.put(
                                LockKeys.key(KEY, 1), ByteString.copyFrom(new byte[MEGABYTE]), 1))
                        .build(),
                    CallOptions.DEFAULT)
                .join();
    proclaim.run();
    Permit caller = TestGates.permit(access);
    List<FakeClient<LeaderResponse>> observers = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      FakeClient<LeaderResponse> observer = new FakeClient<>();
      observers.add(observer);
      AdmissionInterceptor.context(Context.ROOT, caller.sequentialChild(), null)
          .run(() ->
              new LeaderObserver(calls, KEY, observer, network.replies().open(observer::hangUp)));
      world.run();
    }
    assertThat(observers).allMatch(observer -> observer.received.size() == 1);
    assertThat(caller.pool().usedBytes(Account.REQUESTS)).isZero();

    observers.forEach(observer -> observer.reads = false);
    proclaim.run();
    world.run();
    assertThat(observers.stream().filter(observer -> observer.received.size() == 2)).hasSize(7);
    for (int i = 0; i < 3; i++) {
      observers.forEach(FakeClient::read);
      world.pass(100_000_000L);
    }
    assertThat(observers).allMatch(observer -> observer.received.size() == 2);
    assertThat(network.replies().heldBytes()).isZero();
  }

  private static final WatchRequest PROGRESS =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  private WatchStream open(FakeClient<WatchResponse> client, EtcdCall call, long start) {
    WatchStream stream =
        new WatchStream(calls, call, client, network.replies().open(client::hangUp));
    stream.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY).setStartRevision(start))
            .build());
    return stream;
  }

  @Test
  void progressIsNeverBelowAnEventThatWasSent() {
    FakeClient<WatchResponse> client = new FakeClient<>();
    WatchStream stream = open(client, new EtcdCall(TestGates.permit(), null, false), 0);
    world.run();
    Random random = new Random(1);
    for (int step = 0; step < 2_000; step++) {
      switch (random.nextInt(5)) {
        case 0 -> put(1);
        case 1 -> stream.onNext(PROGRESS);
        default -> world.runOne();
      }
    }
    world.run();

    assertThat(client.received)
        .filteredOn(message -> message.getWatchId() == -1)
        .hasSizeGreaterThan(50);
    assertThat(client.received).extracting(message -> message.getHeader().getRevision()).isSorted();
  }

  @Test
  void progressWaitsUntilTheStoreHasReachedTheStartOfEveryWatch() {
    FakeClient<WatchResponse> client = new FakeClient<>();
    WatchStream stream = open(client, new EtcdCall(TestGates.permit(), null, false), 4);
    world.run();
    stream.onNext(PROGRESS);
    put(1);
    world.run();
    assertThat(client.received).hasSize(1);

    put(1);
    world.run();

    assertThat(client.received.getLast().getWatchId()).isEqualTo(-1);
    assertThat(client.received.getLast().getHeader().getRevision()).isEqualTo(3);
  }

  @Test
  void aLeaderThatIsBusyForAWhileEndsNoWatch() {
    FakeClient<WatchResponse> client = new FakeClient<>();
    open(client, new EtcdCall(TestGates.permit(), null, true), 0);
    world.run();
    keyspace.trouble(LocalKeyspace.Trouble.SILENT);

    for (int timeouts = 0; timeouts < 3; timeouts++) {
      assertThat(client.over).isFalse();
      world.pass(3_000_000_000L);
      keyspace.timeOutReads();
      world.run();
    }

    assertThat(client.over).as("after silence for good").isTrue();
  }

  /** etcd's clients resume after UNAVAILABLE, and give up all watches after any other status. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStreamEndsWhenItsSessionExpiresSoThatItsClientResumes(boolean busy) {
    AtomicBoolean valid = new AtomicBoolean(true);
    AdmissionControl gate =
        TestGates.open(new NoGroups(), TestGates.LIMITS, new SimpleMeterRegistry());
    Principal principal = new Principal("ann", Set.of(), KEY, valid::get);
    FakeClient<WatchResponse> client = new FakeClient<>();
    open(client, new EtcdCall(gate.tryAdmit(gate.connect("here", principal)), null, false), 0);
    world.pass(2_000_000_000L);
    assertThat(client.over).isFalse();

    valid.set(false);
    if (busy) {
      put(1);
      world.pass(500_000_000L);
      assertThat(client.over).as("before the next check of all streams").isTrue();
    }
    world.pass(1_000_000_000L);

    assertThat(client.status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(client.received).allMatch(response -> response.getEventsCount() == 0);
  }
}
