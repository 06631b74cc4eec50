package dev.flotilla.client.routing.call;

import static dev.flotilla.client.routing.call.RouterScene.failed;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaLayout;
import dev.flotilla.client.ring.Tables;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.ManualTime;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests how a router learns the feature level when its copy of the metadata is stale: watch queries
 * to the metadata group always time out.
 */
final class LevelTest implements NodeConnections, NodeConnections.NodeChannel {
  private static final KvAnswer COMMITTED = new KvAnswer.Committed(1, 1, List.of());
  private static final List<GroupView.Member> MEMBERS =
      List.of(new GroupView.Member(1, RouterScene.address(1)));
  private static final Layout FILE =
      new Layout(
          "test",
          Tables.of(5, 1),
          List.of(
              new GroupView(1, "g1", GroupKind.KV, MEMBERS),
              new GroupView(3, "etcd", GroupKind.MVCC, MEMBERS),
              new GroupView(2, GroupView.META, GroupKind.MVCC, MEMBERS)),
          Levels.UNKNOWN);

  private final ManualTime time = new ManualTime();
  private final RouterEnvironment environment = new RouterEnvironment(time, time, new Random(1));
  private final Router router =
      new Router(
          FILE,
          this,
          environment,
          RouterOptions.defaults(),
          RouterEvents.NONE,
          unused -> (txn, options) -> CompletableFuture.completedFuture(COMMITTED));
  private final Map<String, ByteString> meta = new TreeMap<>();
  private boolean metaIsDown;
  private int readsOfTheLevel;

  @Test
  void aTransactionWaitsUntilANewClusterIsFounded() {
    follow();
    CompletableFuture<KvAnswer> answer = transact(Duration.ofSeconds(4));
    time.pass(Duration.ofMillis(1_500));
    assertThat(answer).isNotDone();

    store(Levels.NEWEST);
    time.pass(Duration.ofMillis(1_500));

    assertThat(answer).isCompletedWithValue(COMMITTED);
  }

  @Test
  void anUnknownLevelIsReportedWithoutAFinalizeHint() {
    metaIsDown = true;
    follow();
    CompletableFuture<KvAnswer> answer = transact(Duration.ofMillis(300));
    time.pass(Duration.ofMillis(310));

    assertThat(failed(answer).message()).contains("not known yet").doesNotContain("finalize");
  }

  @Test
  void aTransactionRightAfterTheLevelHasRisenRuns() {
    store(Levels.MINIMUM - 1);
    follow();
    store(Levels.NEWEST);

    CompletableFuture<KvAnswer> answer = transact(Duration.ofSeconds(4));
    time.pass(Duration.ofMillis(10));

    assertThat(answer).isCompletedWithValue(COMMITTED);
  }

  @Test
  void requestsBelowTheMinimumLevelFailFastAndShareOneLevelLookup() {
    store(Levels.MINIMUM - 1);
    follow();

    List<CompletableFuture<KvAnswer>> answers =
        List.of(transact(Duration.ofSeconds(4)), transact(Duration.ofSeconds(4)));
    time.pass(Duration.ofMillis(10));

    assertThat(answers)
        .allSatisfy(
            it -> assertThat(failed(it).message()).contains("at level 7", "upgrade its nodes"));
    assertThat(readsOfTheLevel).isEqualTo(1);
  }

  @Test
  void withoutMetaTheLastKnownLevelCountsAfterASecond() {
    store(Levels.MINIMUM - 1);
    follow();
    metaIsDown = true;

    CompletableFuture<KvAnswer> answer = transact(Duration.ofSeconds(4));
    time.pass(Duration.ofMillis(1_010));

    assertThat(failed(answer).message()).contains("at level 7");
  }

  @Test
  void aClusterOfTheFirstReleaseStoresNoLevelAndIsRefused() {
    store(Levels.FIRST);
    meta.remove("layout/level");
    follow();

    CompletableFuture<KvAnswer> answer = transact(Duration.ofSeconds(4));
    time.pass(Duration.ofMillis(10));

    assertThat(failed(answer).message()).contains("at level 2");
  }

  @Test
  void noPlainWriteOrKeyspaceRequestReachesAClusterBelowTheMinimumLevel() {
    store(Levels.MINIMUM - 1);
    follow();
    CompletableFuture<KvAnswer> write =
        router.execute(
            new KvRequest.Write(
                Command.newBuilder().setPut(Put.newBuilder().setKey(ByteString.copyFromUtf8("k")))),
            CallOptions.DEFAULT);
    CompletableFuture<MvccAnswer> read =
        router.execute(
            new MvccRequest.Read(
                3, Query.getDefaultInstance(), KvRequest.Consistency.LINEARIZABLE, 0, false),
            CallOptions.DEFAULT);
    time.pass(Duration.ofMillis(10));

    assertThat(failed(write).message()).contains("at level 7");
    assertThat(read.getNow(null)).asString().contains("at level 7");
  }

  private void follow() {
    assertThat(MetaLayout.follow(router, environment)).isPresent();
    time.pass(Duration.ofMillis(200));
  }

  private CompletableFuture<KvAnswer> transact(Duration timeout) {
    return router.execute(
        new KvRequest.Txn(List.of(), 1, false), new CallOptions(timeout.toNanos(), null));
  }

  private void store(int level) {
    meta.put("layout/slots", FILE.slots().toProto().toByteString());
    meta.put("layout/level", ClusterLevel.newBuilder().setLevel(level).build().toByteString());
    FILE.toProto()
        .getGroupsList()
        .forEach(group -> meta.put("layout/groups/" + group.getId(), group.toByteString()));
  }

  @Override
  public void setAddresses(Map<Integer, String> addresses) {}

  @Override
  public void close() {}

  @Override
  public NodeChannel to(int node) {
    return this;
  }

  @Override
  public void command(
      int group,
      ByteString command,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    throw new AssertionError("only transactions write here");
  }

  @Override
  public void query(
      int group,
      ByteString bytes,
      ReadConsistency consistency,
      long minIndex,
      @Nullable BackgroundKind background,
      int timeoutMillis,
      Consumer<Reply> onReply) {
    Query query = parse(bytes);
    if (metaIsDown || query.hasEvents()) {
      Reply late = FakeNodes.refused(ErrorCode.ERROR_CODE_TIMEOUT, null);
      time.after(timeoutMillis * 1_000_000L, () -> onReply.accept(late));
      return;
    }
    Reply.Builder reply = Reply.newBuilder().setOutcome(Outcome.OUTCOME_APPLIED);
    reply.setTerm(1).setIndex(1).setResult(read(query.getRange()).toByteString());
    time.after(1_000_000, () -> onReply.accept(reply.build()));
  }

  private QueryResult read(RangeRequest range) {
    String prefix = range.getKey().toStringUtf8();
    readsOfTheLevel += prefix.equals("layout/level") ? 1 : 0;
    QueryResult.Builder result = QueryResult.newBuilder().setStatus(Status.STATUS_OK);
    meta.forEach((key, value) -> {
      if (key.startsWith(prefix)) {
        result
            .getRangeBuilder()
            .getResponseBuilder()
            .addKvsBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(value);
      }
    });
    return result.setRevision(1).build();
  }

  private static Query parse(ByteString bytes) {
    try {
      return Query.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
