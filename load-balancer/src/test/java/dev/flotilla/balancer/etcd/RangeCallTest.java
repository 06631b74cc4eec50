package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.admission.Ticket;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the memory accounting of range responses. */
final class RangeCallTest {
  private static final int MEGABYTE = 1 << 20;
  private static final ByteString PREFIX = ByteString.copyFromUtf8("k");

  private final LocalKeyspace keyspace = new LocalKeyspace();
  private final EtcdStore store =
      new EtcdStore(keyspace, LocalKeyspace.GROUP, EtcdIdentity.of("test", 1, "http://here"));

  /** Gives a caller the smallest possible budget, which fits a 16 MiB response. */
  private final AdmissionControl gate =
      TestGates.open(
          new NoGroups(),
          new AdmissionLimits(64, 64, MemoryPlan.forHeap(64 << 20), Duration.ofSeconds(5)),
          new SimpleMeterRegistry());

  private final Permit permit = gate.tryAdmit(gate.connect("somebody"));

  @AfterEach
  void close() {
    keyspace.close();
  }

  private void putMegabytes(int count) {
    ByteString value = ByteString.copyFrom(new byte[MEGABYTE]);
    for (int i = 0; i < count; i++) {
      ByteString key = PREFIX.concat(ByteString.copyFromUtf8("%02d".formatted(i)));
      store
          .execute(
              TxnRequest.newBuilder().addSuccess(LockKeys.put(key, value, 0)).build(),
              CallOptions.DEFAULT)
          .join();
    }
  }

  private CompletableFuture<RangeResponse> readAll() {
    return RangeCall.read(
        store, new EtcdCall(permit, null, false), RangeCall.prefix(PREFIX).build());
  }

  @Test
  void anAnswerHoldsItsMemoryUntilItIsSent() {
    putMegabytes(14);

    assertThat(readAll().join().getKvsCount()).isEqualTo(14);

    assertThat(gate.memoryBytes()).isGreaterThan(14 * MEGABYTE);
    permit.close();
    assertThat(gate.memoryBytes()).isZero();
  }

  @Test
  void aLongRangeYieldsToSmallRequests() {
    for (int from = 0; from < 5_000; from += 100) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = from; i < from + 100; i++) {
        txn.addSuccess(LockKeys.put(ByteString.copyFromUtf8("k%040d".formatted(i)), PREFIX, 0));
      }
      store.execute(txn.build(), CallOptions.DEFAULT).join();
    }
    ManualEnvironment clock = new ManualEnvironment();
    TaskLoop loop = clock.loop(1);
    AdmissionQueue queue = new AdmissionQueue(new Liveness(loop::nanoTime), loop::after, () -> 0);
    AdmissionControl busy = TestGates.open(new NoGroups(), queue);
    Supplier<CompletableFuture<RangeResponse>> readAll =
        () ->
            RangeCall.read(
                store,
                new EtcdCall(busy.tryAdmit(busy.connect("somebody")), null, false),
                RangeCall.prefix(PREFIX).build());
    assertThat(countRequests(readAll)).isEqualTo(2);

    // The first request shows the latency without load, and the others are late.
    for (int i = 0; i < 20; i++) {
      Ticket small = queue.tryStart(Demand.ofKey(LocalKeyspace.GROUP, /* writes= */ false, 0));
      clock.pass(TimeUnit.MILLISECONDS.toNanos(i == 0 ? 1 : 15));
      queue.finish(small, /* isAnswered= */ true);
    }
    assertThat(countRequests(readAll)).isEqualTo(4);

    queue.tryStart(Demand.ofKey(LocalKeyspace.GROUP, /* writes= */ true, MEGABYTE));
    assertThat(readAll.get()).as("a range behind other bulk work").isNotDone();
  }

  private int countRequests(Supplier<CompletableFuture<RangeResponse>> read) {
    int before = keyspace.requests().size();
    assertThat(read.get().resultNow().getKvsCount()).isEqualTo(5_000);
    return keyspace.requests().size() - before;
  }

  private CompletableFuture<TxnResponse> readInTransaction(RangeRequest.Builder range) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(range));
    return new EtcdKv(store, null, null, null).txn(txn.build(), new EtcdCall(permit, null, false));
  }

  @Test
  void aLargeAnswerOfAReadOnlyTransactionWaitsForMemoryAndHoldsIt() {
    putMegabytes(2);
    Permit other = gate.newUncountedPermit(permit.caller());
    assertThat(other.tryReserve(16 * MEGABYTE)).isTrue();

    CompletableFuture<TxnResponse> large = readInTransaction(RangeCall.prefix(PREFIX));
    assertThat(readInTransaction(RangeCall.prefix(PREFIX).setKeysOnly(true))).isCompleted();
    assertThat(large).isNotDone();
    putMegabytes(3);
    other.close();

    assertThat(large.join().getResponses(0).getResponseRange().getKvsCount()).isEqualTo(3);
    assertThat(gate.memoryBytes()).isBetween(6L * MEGABYTE, 9L * MEGABYTE);
    permit.close();
    assertThat(gate.memoryBytes()).isZero();
  }

  /**
   * If the listing kept the memory for each lock's contenders, it would wait for memory that it
   * holds itself.
   */
  @Test
  void aPageOfLocksHoldsTheContendersOfOneLockAtATime() {
    for (int lease = 1; lease <= 8; lease++) {
      GrantLease.Builder grant = GrantLease.newBuilder().setId(lease).setTtlSeconds(3_600);
      store.execute(Command.newBuilder().setGrantLease(grant).build(), CallOptions.DEFAULT).join();
      for (String name : List.of("ka", "kb", "kc")) {
        ByteString key = LockKeys.key(ByteString.copyFromUtf8(name.repeat(2_000)), lease);
        TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(LockKeys.put(key, key, lease));
        store.execute(txn.build(), CallOptions.DEFAULT).join();
      }
    }

    KeyspaceBrowser browser = new KeyspaceBrowser(keyspace, LocalKeyspace.GROUP, permit);

    assertThat(browser.locks(KeyInterval.ofPrefix(PREFIX), 25).items())
        .extracting(KeyspaceBrowser.LockEntry::waiters)
        .containsExactly(7, 7, 7);
    assertThat(gate.memoryBytes()).isEqualTo(2 * MEGABYTE);
  }

  @Test
  void anOversizedAnswerIsRefusedAtOnceWithAdviceToUseALimit() {
    putMegabytes(17);

    assertThat(readAll())
        .isCompletedExceptionally()
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withMessageContaining("etcdserver: the answer has more than 16777216 bytes; use a limit");
  }

  @Test
  void aPageThatDoesNotFitEndsEarlyAndSaysThatThereIsMore() {
    putMegabytes(20);

    RangeResponse page =
        RangeCall.read(
                store,
                new EtcdCall(permit, null, false),
                RangeCall.prefix(PREFIX).setLimit(10_000).build())
            .join();

    assertThat(page.getKvsCount()).isBetween(14, 16);
    assertThat(page.getKvs(13).getKey().toStringUtf8()).isEqualTo("k13");
    assertThat(page.getMore()).isTrue();
    assertThat(page.getCount()).isEqualTo(20);
  }

  @Test
  void oneAnswerMayBeLargerThanItsCallersShare() {
    putMegabytes(70);
    AdmissionControl ofABalancer =
        TestGates.open(
            new NoGroups(),
            new AdmissionLimits(64, 64, MemoryPlan.forHeap(360 * MEGABYTE), Duration.ofSeconds(5)),
            new SimpleMeterRegistry());
    EtcdCall call =
        new EtcdCall(ofABalancer.tryAdmit(ofABalancer.connect("somebody")), null, false);

    assertThat(RangeCall.read(store, call, RangeCall.prefix(PREFIX).build()).join().getKvsCount())
        .isEqualTo(70);
  }

  @Test
  void largeAnswersOfOneCallerTakeTurns() throws InterruptedException {
    putMegabytes(10);
    // Each read gets one page in each round, so all of them grow at the same time.
    BlockingQueue<Runnable> pages = new LinkedBlockingQueue<>();
    EtcdStore slow =
        new EtcdStore(
            (request, options) ->
                keyspace.execute(request, options).thenApplyAsync(answer -> answer, pages::add),
            LocalKeyspace.GROUP,
            store.identity());
    List<CompletableFuture<Integer>> reads = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      Permit own = gate.newUncountedPermit(permit.caller());
      reads.add(
          RangeCall.read(slow, new EtcdCall(own, null, false), RangeCall.prefix(PREFIX).build())
              .thenApply(RangeResponse::getKvsCount)
              .whenCompleteAsync((_, _) -> own.close(), pages::add));
    }

    // The admission queue may pause between the pages.
    while (!reads.stream().allMatch(CompletableFuture::isDone)) {
      Objects.requireNonNull(pages.poll(30, TimeUnit.SECONDS), "a deadlock").run();
    }

    assertThat(reads).allMatch(read -> read.join() == 10);
    assertThat(gate.memoryBytes()).isZero();
  }

  @Test
  void aLargeAnswerDoesNotWaitForAnotherCallersSlowUpload() {
    putMegabytes(14);
    Permit upload = gate.tryAdmit(gate.connect("other"));
    assertThat(upload.newClaim(Account.LARGE).tryAcquire()).isTrue();

    assertThat(readAll()).isCompleted();

    assertThat(gate.memoryBytes()).isBetween(14L * MEGABYTE, 15L * MEGABYTE);
  }

  @Test
  void noFurtherPagesAreReadForADisconnectedCaller() {
    putMegabytes(10);
    int before = keyspace.requests().size();
    permit.close();

    assertThat(readAll()).isCompletedExceptionally();

    assertThat(keyspace.requests()).hasSize(before + 1);
    assertThat(gate.memoryBytes()).isZero();
  }

  private CompletableFuture<TxnResponse> writeAndRead(RangeRequest.Builder range, Permit own) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addSuccess(LockKeys.put(ByteString.copyFromUtf8("written"), PREFIX, 0))
            .addSuccess(RequestOp.newBuilder().setRequestRange(range));
    return new EtcdKv(store, null, null, null).txn(txn.build(), new EtcdCall(own, null, false));
  }

  @Test
  void aTransactionThatWritesAndReadsMuchWaitsForMemoryBeforeItWrites() {
    putMegabytes(2);
    Permit other = gate.newUncountedPermit(permit.caller());
    assertThat(other.tryReserve(16 * MEGABYTE)).isTrue();

    CompletableFuture<TxnResponse> large = writeAndRead(RangeCall.prefix(PREFIX), permit);
    assertThat(keyspace.requests()).hasSize(2);

    other.close();
    assertThat(large.join().getResponses(1).getResponseRange().getKvsCount()).isEqualTo(2);
    assertThat(gate.memoryBytes()).isBetween(4L * MEGABYTE, 5L * MEGABYTE);
    permit.close();
    assertThat(gate.memoryBytes()).isZero();
  }

  @Test
  void aTransactionThatReadsOneKeyWaitsOnlyBehindAnswersThatDidNotFit() {
    putMegabytes(1);
    RangeRequest.Builder one = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k00"));
    Permit other = gate.newUncountedPermit(permit.caller());
    assertThat(other.tryReserve(16 * MEGABYTE)).isTrue();

    assertThat(writeAndRead(one, permit)).isCompleted();
    CompletableFuture<TxnResponse> next =
        writeAndRead(one, gate.newUncountedPermit(permit.caller()));
    assertThat(next).isNotDone();

    permit.close();
    assertThat(next).isCompleted();
  }
}
