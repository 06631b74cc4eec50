package dev.flotilla.balancer.exchange;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.KeyspaceCommand;
import dev.flotilla.proto.exchange.v1.KeyspaceQuery;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangePage;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An answer stays in memory until its caller has read it, so a large one needs a reservation. */
final class ExchangeKeyspacesTest {
  private static final int KEYSPACE = 2;
  private static final int MEGABYTE = 1 << 20;
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final RangeRequest GET = RangeRequest.newBuilder().setKey(KEY).build();
  private static final CallOptions OPTIONS = new CallOptions(Duration.ofHours(1).toNanos(), null);

  private final KvService layouts =
      new NoGroups() {
        @Override
        public List<GroupView> groups() {
          var member = new GroupView.Member(1, "h:1");
          return List.of(new GroupView(KEYSPACE, "etcd", GroupKind.MVCC, List.of(member)));
        }
      };
  private final AdmissionControl gate =
      TestGates.open(
          layouts,
          new AdmissionLimits(4_096, MEGABYTE, MemoryPlan.forHeap(64 << 20), Duration.ofHours(1)),
          new SimpleMeterRegistry());
  private final List<Long> timeouts = new ArrayList<>();
  private final ExchangeKeyspaces keyspaces =
      new ExchangeKeyspaces(
          layouts,
          (request, options) -> {
            timeouts.add(options.timeoutNanos());
            return CompletableFuture.completedFuture(answer(request));
          });
  private ByteString value = ByteString.copyFrom(new byte[MEGABYTE]);

  private MvccAnswer answer(MvccRequest request) {
    var range = RangeResponse.newBuilder().addKvs(KeyValue.newBuilder().setValue(value));
    return request instanceof MvccRequest.Read
        ? new MvccAnswer.Read(
            KEYSPACE,
            1,
            1,
            QueryResult.newBuilder().setRange(RangePage.newBuilder().setResponse(range)).build())
        : new MvccAnswer.Executed(KEYSPACE, 1, 1, CommandResult.getDefaultInstance());
  }

  private Permit permit() {
    return gate.tryAdmit(gate.connect("somebody"));
  }

  private Permit withAllMemory() {
    Permit permit = permit();
    assertThat(permit.reserve(16 * MEGABYTE, 1)).isCompletedWithValue(true);
    return permit;
  }

  private CompletableFuture<Answer.Builder> get() {
    var call = KeyspaceQuery.newBuilder().setGroup(KEYSPACE);
    call.setQuery(Query.newBuilder().setRange(GET));
    return keyspaces.read(call.build(), Consistency.LINEARIZABLE, permit(), OPTIONS);
  }

  private CompletableFuture<Answer.Builder> execute(RequestOp.Builder operation) {
    var call = KeyspaceCommand.newBuilder().setGroup(KEYSPACE);
    call.setCommand(Command.newBuilder().setTxn(TxnRequest.newBuilder().addFailure(operation)));
    return keyspaces.execute(call.build(), permit(), OPTIONS);
  }

  @Test
  void aLargeValueCountsAgainstItsCaller() {
    assertThat(get().join().getRead().getRange().getResponse().getKvs(0).getValue())
        .isEqualTo(value);
    assertThat(gate.memoryBytes()).isGreaterThan(MEGABYTE);
  }

  @Test
  void aLargeValueWithoutMemoryIsDroppedAndReadAgainLater() {
    Permit other = withAllMemory();
    CompletableFuture<Answer.Builder> large = get();
    value = KEY;
    assertThat(get()).isDone();
    assertThat(large).isNotDone();

    other.close();

    assertThat(large.join().getRead().getRange().getResponse().getKvs(0).getValue()).isEqualTo(KEY);
  }

  @Test
  void theWaitForMemoryIsPartOfTheTimeout() {
    Permit other = withAllMemory();
    List<CompletableFuture<Answer.Builder>> waiting =
        List.of(get(), execute(RequestOp.newBuilder().setRequestRange(GET)));
    long startNanos = System.nanoTime();
    assertThat(waiting).noneMatch(CompletableFuture::isDone);
    timeouts.clear();
    long leftNanos = OPTIONS.timeoutNanos() - (System.nanoTime() - startNanos);

    other.close();

    assertThat(timeouts).hasSize(2).allMatch(timeout -> timeout <= leftNanos);
  }

  @Test
  void onlyATransactionThatMayReturnAValueWaitsForMemory() {
    Permit other = withAllMemory();
    PutRequest.Builder put = PutRequest.newBuilder().setKey(KEY);
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setKey(KEY);
    assertThat(execute(RequestOp.newBuilder().setRequestPut(put))).isDone();
    assertThat(execute(RequestOp.newBuilder().setRequestDeleteRange(delete))).isDone();
    List<CompletableFuture<Answer.Builder>> withValues =
        List.of(
            execute(RequestOp.newBuilder().setRequestRange(GET)),
            execute(RequestOp.newBuilder().setRequestPut(put.setPrevKv(true))),
            execute(RequestOp.newBuilder().setRequestDeleteRange(delete.setPrevKv(true))));
    assertThat(withValues).noneMatch(CompletableFuture::isDone);

    other.close();

    assertThat(withValues).allMatch(answer -> answer.join().hasExecuted());
  }
}
