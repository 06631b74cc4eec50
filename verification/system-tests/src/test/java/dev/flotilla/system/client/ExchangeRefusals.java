package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Lease;
import dev.flotilla.client.exchange.CallFormat;
import dev.flotilla.client.history.HistoryReader;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.CommandId;
import dev.flotilla.proto.exchange.v1.Describe;
import dev.flotilla.proto.exchange.v1.ExchangeHeader;
import dev.flotilla.proto.exchange.v1.KeyRange;
import dev.flotilla.proto.exchange.v1.KeyspaceCommand;
import dev.flotilla.proto.exchange.v1.KeyspaceQuery;
import dev.flotilla.proto.exchange.v1.ScanKeys;
import dev.flotilla.proto.exchange.v1.WatchKeys;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compact;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.Configure;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.ListLeases;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.RenewLeases;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.RevokeLease;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Bad input to {@code /v1/exchange}. It runs on the cluster of {@link ClientWithTokenTest}. */
abstract class ExchangeRefusals {
  private static final int SHARD = 1;
  private static final int KEYSPACE = 2;
  private static final AtomicLong SEQ = new AtomicLong();
  private static final ByteString INSIDE = ByteString.copyFromUtf8("shop/");

  @AutoClose private final HttpClient http = HttpClient.newHttpClient();
  private final GuardedCluster cluster;

  ExchangeRefusals(GuardedCluster cluster) {
    this.cluster = cluster;
  }

  private HttpResponse<byte[]> post(String user, String clusterId, List<Call.Builder> calls)
      throws Exception {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    ExchangeHeader.newBuilder().setClusterId(clusterId).build().writeDelimitedTo(body);
    for (Call.Builder call : calls) {
      call.setTimeoutMillis(60_000).build().writeDelimitedTo(body);
    }
    return http.send(
        HttpRequest.newBuilder(URI.create(cluster.url() + CallFormat.PATH))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Authorization", "Bearer " + user)
            .header("Content-Type", CallFormat.CONTENT_TYPE)
            .POST(HttpRequest.BodyPublishers.ofByteArray(body.toByteArray()))
            .build(),
        HttpResponse.BodyHandlers.ofByteArray());
  }

  private Answer send(String user, Call.Builder call) throws Exception {
    HttpResponse<byte[]> response = post(user, "", List.of(call));
    assertThat(response.statusCode()).isEqualTo(200);
    return Answer.parseDelimitedFrom(new ByteArrayInputStream(response.body()));
  }

  private String refusal(String user, Call.Builder call) throws Exception {
    return send(user, call).getFailure().getCode();
  }

  private static Call.Builder command(int group, Command.Builder command) {
    return Call.newBuilder()
        .setId(CommandId.newBuilder().setClientIdLow(1).setSeq(SEQ.incrementAndGet()))
        .setKeyspaceCommand(KeyspaceCommand.newBuilder().setGroup(group).setCommand(command));
  }

  private static Call.Builder query(int group, Query.Builder query) {
    return Call.newBuilder()
        .setKeyspaceQuery(KeyspaceQuery.newBuilder().setGroup(group).setQuery(query));
  }

  private static Call.Builder describe() {
    return Call.newBuilder().setDescribe(Describe.getDefaultInstance());
  }

  private static Command.Builder put(TxnRequest.Builder txn) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(INSIDE);
    return Command.newBuilder().setTxn(txn.addSuccess(RequestOp.newBuilder().setRequestPut(put)));
  }

  @Test
  void nobodyReachesMetaOrSendsACommandOfTheClusterItself() throws Exception {
    int meta =
        Layout.of(send("ann", describe()).getDescription().getLayout()).groups().stream()
            .filter(GroupView::isMeta)
            .findAny()
            .orElseThrow()
            .id();
    Query.Builder range = Query.newBuilder().setRange(RangeRequest.newBuilder().setKey(INSIDE));
    Query.Builder events = Query.newBuilder().setEvents(ReadEvents.newBuilder().setKey(INSIDE));
    for (Call.Builder call :
        List.of(
            query(meta, range),
            query(meta, events),
            query(meta, HistoryReader.REVISION_RANGE_QUERY.toBuilder()),
            query(SHARD, range),
            query(SHARD, events),
            query(KEYSPACE, Query.newBuilder().setLeases(ListLeases.getDefaultInstance())),
            query(KEYSPACE, Query.newBuilder().setLease(GetLease.getDefaultInstance())),
            command(meta, put(TxnRequest.newBuilder())),
            command(SHARD, put(TxnRequest.newBuilder())),
            command(KEYSPACE, Command.newBuilder().setCompact(Compact.getDefaultInstance())),
            command(KEYSPACE, Command.newBuilder().setConfigure(Configure.getDefaultInstance())),
            command(KEYSPACE, put(TxnRequest.newBuilder())).clearId(),
            Call.newBuilder().setPut(Put.newBuilder().setKey(INSIDE)),
            Call.newBuilder())) {
      assertThat(refusal("admin", call)).as(call.toString()).isEqualTo("BAD_REQUEST");
    }
  }

  @Test
  void noFormOfARangeRevealsOtherKeys() throws Exception {
    cluster.direct.put("top-secret", "s");
    KeyRange.Builder inside = KeyRange.newBuilder().setStart(INSIDE);
    for (ByteString end : List.of(ByteString.EMPTY, KeyInterval.UNBOUNDED)) {
      KeyRange range = inside.clone().setEnd(end).build();
      ScanKeys.Builder scan = ScanKeys.newBuilder().setRange(range).setLimit(100);
      assertThat(send("ann", Call.newBuilder().setScan(scan)).getKeys().getKeysList()).isEmpty();
      WatchKeys.Builder watch = WatchKeys.newBuilder().setRange(range).setPosition("1:1");
      assertThat(post("ann", "", List.of(Call.newBuilder().setWatch(watch))).statusCode())
          .isEqualTo(400);
    }
    ReadEvents.Builder unbounded =
        ReadEvents.newBuilder().setKey(INSIDE).setRangeEnd(KeyInterval.UNBOUNDED);
    Compare.Builder secret = Compare.newBuilder().setKey(ByteString.copyFromUtf8("top-secret"));
    for (Call.Builder call :
        List.of(
            Call.newBuilder().setScan(ScanKeys.newBuilder().setRange(inside).setLimit(100)),
            query(KEYSPACE, Query.newBuilder().setEvents(ReadEvents.getDefaultInstance())),
            query(KEYSPACE, Query.newBuilder().setEvents(unbounded)),
            command(KEYSPACE, put(TxnRequest.newBuilder().addCompare(secret))))) {
      assertThat(refusal("ann", call)).as(call.toString()).isEqualTo("FORBIDDEN");
    }
    Answer state = send("ann", query(KEYSPACE, HistoryReader.REVISION_RANGE_QUERY.toBuilder()));
    assertThat(state.getRead().getRevision()).isPositive();
    assertThat(state.getRead().hasState()).isFalse();
  }

  @Test
  void aLeaseBelongsToTheUserWhoGrantedIt() throws Exception {
    GrantLease.Builder grant = GrantLease.newBuilder().setTtlSeconds(600).setOwner("bob");
    long id =
        send("ann", command(KEYSPACE, Command.newBuilder().setGrantLease(grant)))
            .getExecuted()
            .getLease();
    Command.Builder renew =
        Command.newBuilder().setRenewLeases(RenewLeases.newBuilder().addIds(id));
    Command.Builder revoke =
        Command.newBuilder().setRevokeLease(RevokeLease.newBuilder().setId(id));
    assertThat(refusal("bob", command(KEYSPACE, revoke))).isEqualTo("FORBIDDEN");
    assertThat(send("bob", command(KEYSPACE, renew)).getExecuted().getTtlSeconds(0)).isZero();
    assertThat(send("ann", command(KEYSPACE, renew)).getExecuted().getTtlSeconds(0)).isEqualTo(600);
    try (FlotillaClient ann = cluster.connectAs("ann");
        FlotillaClient bob = cluster.connectAs("bob");
        Lease anns = ann.keyspace().lease(Duration.ofMinutes(10))) {
      assertThatThrownBy(() -> bob.keyspace().put("shop/leased", "", anns))
          .hasMessageContaining("the lease is another user's");
    }
  }

  @Test
  void aRequestHasOneTo128CallsForThisCluster() throws Exception {
    assertThat(post("ann", "", List.of()).statusCode()).isEqualTo(400);
    assertThat(post("ann", "", Collections.nCopies(129, describe())).statusCode()).isEqualTo(400);
    assertThat(post("ann", "other", List.of(describe())).statusCode()).isEqualTo(409);
  }
}
