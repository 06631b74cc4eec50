package dev.flotilla.mvcc;

import static dev.flotilla.simulation.model.MvccRequests.ALL;
import static dev.flotilla.simulation.model.MvccRequests.allKeys;
import static dev.flotilla.simulation.model.MvccRequests.put;
import static dev.flotilla.simulation.model.MvccRequests.range;
import static dev.flotilla.simulation.model.MvccRequests.txn;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.Collections;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** From level 9 on, the keys that a transaction only passes do not make it too large. */
final class LargeReadsTest {
  private static final int KEYS = 1000;

  @AutoClose private final TestStore store = new TestStore();

  private void fill(String value) {
    for (int from = 0; from < KEYS; from += 100) {
      store.apply(
          txn(
              IntStream.range(from, from + 100)
                  .mapToObj(i -> put("k" + i, value))
                  .toArray(RequestOp[]::new)));
    }
  }

  /** Returns the first result, after it has checked that an older entry replays as it ran. */
  private RangeResponse firstRange(Command command) {
    assertThat(store.apply(command.toBuilder().setLevel(Levels.V0_8 - 1).build()).getStatus())
        .isEqualTo(Status.STATUS_TOO_LARGE);
    return store
        .apply(command.toBuilder().setLevel(Levels.V0_8).build())
        .getTxn()
        .getResponses(0)
        .getResponseRange();
  }

  @Test
  void keysAreComparedAndCounted() {
    fill("v");
    Compare exists =
        Compare.newBuilder()
            .setKey(ALL)
            .setRangeEnd(ALL)
            .setResult(Compare.CompareResult.GREATER)
            .build();

    RangeResponse first =
        firstRange(
            txn(
                TxnRequest.newBuilder()
                    .addAllCompare(Collections.nCopies(55, exists))
                    .addAllSuccess(Collections.nCopies(55, range(allKeys().setLimit(1))))));

    assertThat(first.getCount()).isEqualTo(KEYS);
    assertThat(first.getKvsCount()).isEqualTo(1);
  }

  @Test
  void theLastCreatedOfManyLargeValuesIsFound() {
    fill("v".repeat(5000));
    store.apply(txn(put("k5 newest", "v")));

    RangeResponse last =
        firstRange(
            txn(
                range(
                    allKeys()
                        .setLimit(1)
                        .setSortTarget(RangeRequest.SortTarget.CREATE)
                        .setSortOrder(RangeRequest.SortOrder.DESCEND))));

    assertThat(last.getKvs(0).getKey().toStringUtf8()).isEqualTo("k5 newest");
  }
}
