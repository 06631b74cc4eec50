package dev.flotilla.client.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests transactions over a WAN. Each step takes a 150 ms round trip to the leader, plus 150 ms for
 * replication to a majority.
 */
class DistantTxnTest extends TxnScene {
  private static final int STEP_MILLIS = 300;

  @BeforeEach
  void placeNodes() {
    roundTripMillis = 150;
  }

  private void answerLate(String name, int group, MessageLite.Builder result) {
    Step step = take(name, group);
    pass(STEP_MILLIS);
    step.answer(result);
  }

  @Test
  void anAttemptKeepsItsTurnUntilItsLocksAreGone() {
    var unused = List.of(txn(add(X), add(Y)), txn(add(X), add(Y)));
    answerLate("prepare", 2, ok(1).addLocks(lock(Y, 5)));
    answerLate("commit", 1, ok(1, 1).addLocks(lock(Y, 5)));
    Step resolve = take("resolve", 2);
    pass(STEP_MILLIS);
    assertThat(sent()).isEmpty();

    resolve.answer(ok());
    assertThat(sent()).contains("prepare 2");
  }

  @Test
  void anOlderAttemptKeepsItsLocksWhileAYoungerOneEnds() {
    var unused = txn(add(X), add(Y));
    answerLate("prepare", 2, ok(1).addLocks(lock(Y, 5)));
    for (int step = 0; step < 3; step++) {
      answerLate("commit", 1, lockedBy(X, YOUNGER));
    }
    take("commit", 1);

    assertThat(events).containsOnlyOnce("attempt");
  }

  @Test
  void aYoungerAttemptReleasesItsLocksAndBacksOffBeforeRetrying() {
    var unused = txn(add(X), add(Y));
    answerLate("prepare", 2, ok(1).addLocks(lock(Y, 5)));
    answerLate("commit", 1, lockedBy(X, OLDER));
    answerLate("resolve", 2, ok());
    pass(100);
    assertThat(sent()).isEmpty();

    take("prepare", 2);
  }

  @Test
  void aSnapshotWaitsForALockBeforeItTakesItsOwn() {
    var unused = txn(get(X));
    answerLate(
        "query",
        1,
        QueryResult.newBuilder()
            .setStatus(Status.STATUS_SLOT_MOVING)
            .setLocked(lockedKey(X, OLDER, 1)));
    pass(50);

    assertThat(sent()).containsExactly("query 1");
  }

  @Test
  void noCommitBeginsSoLateThatItsOutcomeStaysUnknown() {
    CompletableFuture<KvAnswer> answer =
        router.execute(new KvRequest.Txn(List.of(add(X))), new CallOptions(800_000_000, null));
    answerLate("commit", 1, lockedBy(X, OLDER));
    answerLate("commit", 1, lockedBy(X, OLDER));
    pass(200);

    assertThat(failure(answer)).isEqualTo("KEY_LOCKED not_applied");
  }
}
