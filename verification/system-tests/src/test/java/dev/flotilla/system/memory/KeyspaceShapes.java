package dev.flotilla.system.memory;

import static dev.flotilla.system.memory.SmallestNode.KEYSPACE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Compact;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.GetState;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.RenewLeases;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.RevokeLease;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** The largest entries of an etcd keyspace. Each shape ends in a state that a restart must keep. */
final class KeyspaceShapes {
  private static final MvccSettings LIMITS = MvccSettings.DEFAULT;

  /** The largest key or value that leaves room for the rest of its command. */
  static final int LARGEST_BYTES = LIMITS.maxCommandBytes() - 512;

  /** More than the node's heap. */
  private static final int DATA_BYTES = 150 << 20;

  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  /** The ways in which many keys go at once. */
  enum End {
    DELETE,
    REVOKE,
    EXPIRY
  }

  private final SmallestNode node;
  private final Random random;
  private final int level;
  private long lease;

  KeyspaceShapes(SmallestNode node, Random random, int level) {
    this.node = node;
    this.random = random;
    this.level = level;
  }

  /** Writes as many keys of a size as one revision may delete, and returns their number. */
  int putKeys(int keyBytes, int valueBytes, long leaseSeconds) {
    int keys = Math.min(LIMITS.maxChanges(), DATA_BYTES / keyBytes);
    int perCommand =
        Math.clamp(LARGEST_BYTES / (keyBytes + valueBytes + 32), 1, LIMITS.maxOperations());
    lease = random.nextLong(1, Long.MAX_VALUE);
    GrantLease.Builder grant = GrantLease.newBuilder().setId(lease).setTtlSeconds(leaseSeconds);
    execute(Command.newBuilder().setGrantLease(grant));
    for (int first = 0; first < keys; first += perCommand) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < Math.min(keys, first + perCommand); i++) {
        ByteString key = ByteString.copyFromUtf8("%06d".formatted(i)).concat(bytes(keyBytes - 6));
        txn.addSuccess(
            put(key, PutRequest.newBuilder().setValue(bytes(valueBytes)).setLease(lease)));
      }
      execute(Command.newBuilder().setTxn(txn));
      execute(Command.newBuilder().setRenewLeases(RenewLeases.newBuilder().addIds(lease)));
    }
    return keys;
  }

  /** Ends many keys in one revision. */
  void endKeys(int keyBytes, End end) {
    // A value of 128 bytes or more moves to the history later.
    int keys = putKeys(keyBytes, random.nextBoolean() ? 1 : 200, end == End.EXPIRY ? 15 : 3_600);
    QueryResult full = state();
    assertThat(full.getState().getKeys()).isEqualTo(keys);
    query(Query.newBuilder().setLease(GetLease.newBuilder().setId(lease).setKeys(true)));
    switch (end) {
      case DELETE -> {
        Command.Builder withKeys = deleteAll(/* returnsKeys= */ true);
        assertThat(result(withKeys).getStatus()).isEqualTo(Status.STATUS_TOO_LARGE);
        execute(deleteAll(/* returnsKeys= */ false));
      }
      case REVOKE ->
          execute(Command.newBuilder().setRevokeLease(RevokeLease.newBuilder().setId(lease)));
      case EXPIRY -> node.awaitThat("the lease's end", () -> state().getState().getKeys() < keys);
    }
    assertEmptyAfter(full.getRevision());
    ReadEvents.Builder events = ReadEvents.newBuilder().setRevision(full.getRevision() + 1);
    assertThat(query(Query.newBuilder().setEvents(events)).getEvents().getEventsList())
        .isNotEmpty();
    RangeRequest.Builder past = allKeys().setRevision(full.getRevision()).setLimit(1);
    assertThat(query(Query.newBuilder().setRange(past)).getRange().getResponse().getKvsList())
        .hasSize(1);
  }

  void assertEmptyAfter(long revision) {
    QueryResult state = state();
    assertThat(state.getState().getKeys()).isZero();
    assertThat(state.getRevision()).isEqualTo(revision + 1);
  }

  /** Nested transactions rewrite large values, and many clients then return some at once. */
  void rewriteAndReturnLargeValues() {
    int values = DATA_BYTES / LARGEST_BYTES;
    TxnRequest.Builder rewrite = TxnRequest.newBuilder();
    for (int i = 0; i < values; i++) {
      ByteString key = ByteString.copyFromUtf8("large/" + i);
      execute(txn(put(key, PutRequest.newBuilder().setValue(bytes(LARGEST_BYTES)))));
      if (i % 10 == 0) {
        rewrite.addSuccessBuilder();
      }
      rewrite
          .getSuccessBuilder(i / 10)
          .getRequestTxnBuilder()
          .addSuccess(put(key, PutRequest.newBuilder().setIgnoreValue(true)));
    }
    execute(Command.newBuilder().setTxn(rewrite));

    RangeRequest.Builder firstTwo = allKeys().setRangeEnd(ByteString.copyFromUtf8("large/10"));
    RequestOp read = RequestOp.newBuilder().setRequestRange(firstTwo).build();
    RequestOp write = put(ByteString.copyFromUtf8("small"), PutRequest.newBuilder());
    long before = state().getRevision();
    List<Command> commands =
        IntStream.range(0, random.nextInt(50, 70))
            .mapToObj(_ -> numbered(txn(read, write)))
            .toList();
    List<CompletableFuture<Reply>> replies =
        commands.stream().map(command -> node.send(KEYSPACE, command)).toList();
    replies.forEach(CompletableFuture::join);
    for (Command retry : commands) {
      assertThat(result(retry).getTxn().getResponses(0).getResponseRange().getKvsCount())
          .isEqualTo(2);
    }
    assertThat(state().getRevision()).isEqualTo(before + commands.size());
    execute(deleteAll(/* returnsKeys= */ false));
  }

  /** Removes all history, and the values whose deletes were deferred. */
  void compact() {
    execute(txn(put(ALL, PutRequest.newBuilder())));
    long revision = execute(deleteAll(/* returnsKeys= */ false)).getRevision();
    execute(Command.newBuilder().setCompact(Compact.newBuilder().setRevision(revision)));
    node.awaitThat("the removal of the history", () -> !state().getState().getRemoving());
  }

  QueryResult state() {
    return query(Query.newBuilder().setState(GetState.getDefaultInstance()));
  }

  static Command.Builder deleteAll(boolean returnsKeys) {
    DeleteRangeRequest.Builder delete =
        DeleteRangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setPrevKv(returnsKeys);
    return txn(RequestOp.newBuilder().setRequestDeleteRange(delete).build());
  }

  private static RangeRequest.Builder allKeys() {
    return RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL);
  }

  private static RequestOp put(ByteString key, PutRequest.Builder put) {
    return RequestOp.newBuilder().setRequestPut(put.setKey(key)).build();
  }

  private static Command.Builder txn(RequestOp... operations) {
    return Command.newBuilder().setTxn(TxnRequest.newBuilder().addAllSuccess(List.of(operations)));
  }

  private ByteString bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /** Gives the command a session of its own. */
  Command numbered(Command.Builder command) {
    return command.setLevel(level).setClientIdLow(random.nextLong() | 1).setSeq(1).build();
  }

  private CommandResult execute(Command.Builder command) {
    CommandResult result = result(command);
    assertThat(result.getStatus()).as(result.getMessage()).isEqualTo(Status.STATUS_OK);
    return result;
  }

  private CommandResult result(Command.Builder command) {
    return result(numbered(command));
  }

  private CommandResult result(Command command) {
    byte[] result = node.execute(KEYSPACE, command).toByteArray();
    return Objects.requireNonNull(Messages.parse(CommandResult.parser(), result));
  }

  private QueryResult query(Query.Builder query) {
    byte[] result = node.query(KEYSPACE, query.build()).toByteArray();
    return Objects.requireNonNull(Messages.parse(QueryResult.parser(), result));
  }
}
