package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.QueryTime;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A query judges expiry by one time, and reports another. */
final class QueryTimeTest {
  private static final long AHEAD = 500_000;

  private final KvReplica replica = KvReplica.owningAll();
  private final long start = replica.nowMillis;

  private QueryResult query(Query query, QueryTime time) {
    return Objects.requireNonNull(
        Messages.parse(QueryResult.parser(), replica.machine.query(query.toByteArray(), time)));
  }

  private CommandResult read(String key, QueryTime time) {
    Command read =
        Command.newBuilder().setRead(Read.newBuilder().setKey(utf8(key)).setAnyType(true)).build();
    return query(TxnSteps.snapshot(read), time).getEvaluated().getResults(0);
  }

  /** A time to live that counted from the earlier time would end too soon. */
  @Test
  void anUncommittedCommandHoldsBackExpiryButNotTheReportedTime() {
    replica.applyEntry(putFor("brief", "v", 100), putFor("long", "v", 10_000));
    QueryTime time = new QueryTime(start + 1_000, start + 50, 0);

    assertThat(query(Commands.get("brief"), time).getStatus()).isEqualTo(Status.STATUS_OK);
    assertThat(query(Commands.get("brief"), time).getClockMillis()).isEqualTo(start + 99);
    assertThat(query(Commands.list("", 10), time).getKeysCount()).isEqualTo(2);
    assertThat(read("brief", time).getExpiresInMillis()).isEqualTo(1);
    assertThat(query(Commands.get("long"), time).getClockMillis()).isEqualTo(start + 1_000);
    assertThat(read("long", time).getClockMillis()).isEqualTo(start + 1_000);
    assertThat(read("long", time).getExpiresInMillis()).isEqualTo(9_000);
  }

  @Test
  void aStaleReadShowsAKeyThatAPreparedTransactionMayRenew() {
    replica.apply(putFor("k", "v", 100));
    replica.apply(
        TxnSteps.prepare(TxnSteps.attempt(1, "a"), Commands.touch("k", 0, Commands.ALWAYS, false)));
    replica.tickAfter(200);

    assertThat(replica.query(stale(Commands.get("k"))).getStatus()).isEqualTo(Status.STATUS_OK);
    assertThat(replica.query(stale(Commands.get("k"))).getClockMillis()).isEqualTo(start + 99);
    assertThat(replica.query(stale(Commands.list("", 10))).getKeysCount()).isEqualTo(1);
  }

  private static Query stale(Query query) {
    return query.toBuilder().setIgnoresLocks(true).build();
  }

  static List<Command> putsUntilTheEpochsFirstMinutes() {
    Put.Builder put =
        Put.newBuilder().setKey(utf8("k")).setExpiresAtMillis(600_000).setUnixTime(true);
    Command plain = Command.newBuilder().setPut(put).build();
    return List.of(plain, Commands.batch(0, plain), TxnSteps.txn(plain));
  }

  @ParameterizedTest
  @MethodSource("putsUntilTheEpochsFirstMinutes")
  void timesOfTheWallClockAreTranslatedInBothDirections(Command put) {
    var numbered = Commands.from(1, 1, put).toByteString();
    var first = replica.applyBytes(replica.machine.withTimeAhead(numbered, AHEAD).toByteArray());
    var retry =
        replica.applyBytes(replica.machine.withTimeAhead(numbered, AHEAD - 1).toByteArray());
    QueryTime time = new QueryTime(start, start, AHEAD);

    assertThat(retry).isEqualTo(first);
    QueryResult found = query(Commands.get("k"), time);
    assertThat(found.getExpiresAtMillis()).isEqualTo(600_000);
    assertThat(found.getClockMillis()).isEqualTo(start - AHEAD);
    assertThat(query(Commands.list("", 10), time).getKeys(0).getExpiresAtMillis())
        .isEqualTo(600_000);
    assertThat(read("k", time).getExpiresAtMillis()).isEqualTo(600_000 + AHEAD);
    assertThat(read("k", time).getAheadMillis()).isEqualTo(AHEAD);
  }
}
