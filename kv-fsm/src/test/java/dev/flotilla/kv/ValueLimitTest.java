package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.proto.kv.v1.Status.STATUS_INVALID;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ValueLimitTest {
  private static final Command LARGEST = put("k", "x".repeat(ValueLimits.MAX_BYTES));

  private final KvReplica replica = KvReplica.owningAll();

  @AfterEach
  void close() {
    replica.close();
  }

  private static Status raise(KvReplica group, int bytes, boolean fromClient) {
    Command.Builder raise = Command.newBuilder();
    raise.getRaiseValueLimitBuilder().setMaxValueBytes(bytes);
    byte[] result = group.applyRaw(fromClient, raise.build().toByteArray()).getFirst();
    return KvReplica.parseResult(result).getStatus();
  }

  @Test
  void onlyANodeRaisesTheLimitAndNothingLowersIt() {
    assertThat(raise(replica, ValueLimits.MAX_BYTES, true)).isEqualTo(STATUS_INVALID);
    assertThat(raise(replica, ValueLimits.MAX_BYTES + 1, false)).isEqualTo(STATUS_INVALID);
    assertThat(raise(replica, -1, false)).isEqualTo(STATUS_INVALID);
    assertThat(replica.apply(LARGEST)).isEqualTo(ValueLimits.TOO_LONG);

    assertThat(raise(replica, ValueLimits.MAX_BYTES, false)).isEqualTo(STATUS_OK);
    assertThat(raise(replica, 1, false)).isEqualTo(STATUS_OK);

    assertThat(replica.apply(LARGEST).getStatus()).isEqualTo(STATUS_OK);
    assertThat(new KvCopy(replica.engine).settings().maxValueBytes())
        .isEqualTo(ValueLimits.MAX_BYTES);
  }

  @Test
  void anUnassignedGroupRejectsRaisingTheLimit() {
    try (KvReplica fresh =
        new KvReplica(new InMemoryEngine(new SimulatedDisk(), "state"), KvOptions.unassigned())) {
      assertThat(raise(fresh, ValueLimits.MAX_BYTES, false)).isEqualTo(STATUS_INVALID);
    }
  }

  /**
   * Release 0.4 allowed such a limit but rejected such a transaction step. Replaying its log must
   * reject the step again.
   */
  @Test
  void theLargestValueNeedsAStepFlaggedLarge() {
    raise(replica, ValueLimits.MAX_BYTES, false);
    Command.Builder step = txn(LARGEST).toBuilder();

    assertThat(replica.apply(step.build()).getStatus()).isEqualTo(STATUS_INVALID);
    step.getCommitBuilder().getPartBuilder().setLarge(true);
    assertThat(replica.apply(step.build()).getStatus()).isEqualTo(STATUS_OK);
  }
}
