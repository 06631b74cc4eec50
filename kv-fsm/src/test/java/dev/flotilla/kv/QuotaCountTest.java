package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.QuotaOrders.counting;
import static dev.flotilla.kv.QuotaOrders.set;
import static dev.flotilla.kv.QuotaOrders.use;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.SetQuotas;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** After each entry, the test replica also verifies every quota count against a full scan. */
class QuotaCountTest {
  private final KvReplica replica = KvReplica.owningAll();

  @AfterEach
  void close() {
    replica.close();
  }

  @Test
  void namesAndValuesUnderThePrefixCount() {
    replica.applyEntry(put("a/old", "123"), put("a", "before"), put("a0", "after"));
    set(replica, counting("a/"));
    assertThat(use(replica).getBytes()).isEqualTo(8);

    replica.applyEntry(put("a/new", "1"), put("a/old", "12345"), put("b", "other"));
    assertThat(use(replica).getBytes()).isEqualTo(16);
    assertThat(use(replica).getKeys()).isEqualTo(2);

    replica.applyEntry(delete("a/old"), Commands.putFor("a/new", "1", 100));
    replica.tickAfter(100);
    assertThat(use(replica).getBytes()).isZero();
  }

  @Test
  void writesDuringTheInitialCountAreCountedOnce() {
    replica.applyEntry(
        IntStream.range(100, 700).mapToObj(i -> put("a/" + i, "v")).toArray(Command[]::new));
    QuotaOrders.begin(replica, 1, counting("a/"));
    QuotaOrders.walkStep(replica);
    assertThat(use(replica).getCounting()).isTrue();

    replica.applyEntry(
        delete("a/100"), delete("a/699"), put("a/101", "vv"), put("a/356", "vv"), put("a/9", "v"));
    QuotaOrders.finishWalks(replica);

    assertThat(use(replica).getKeys()).isEqualTo(599);
    assertThat(use(replica).getBytes()).isEqualTo(598 * 6 + 2 + 4);
    assertThat(replica.machine.wake()).isEmpty();
  }

  @Test
  void aRestartKeepsRulesCountsAndTheHash() {
    replica.apply(put("a/1", "123"));
    set(replica, QuotaOrders.full("a/"), QuotaOrders.evicting("b/"));
    replica.applyEntry(put("a/2", "refused"), put("b/1", "x"));

    KvReplica again = new KvReplica(replica.engine, KvOptions.unassigned());

    assertThat(QuotaOrders.uses(again)).isEqualTo(QuotaOrders.uses(replica));
    assertThat(again.machine.stateHash()).isEqualTo(replica.machine.stateHash());
  }

  @Test
  void aSlotCountsInOneGroupAtATime() {
    try (KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT)) {
      set(replica, counting("a/"));
      set(target, counting("a/"));
      replica.applyEntry(put("a/{t}", "12345"), put("a/{u}", ""));
      MoveSteps move = new MoveSteps(replica, target, 2);

      move.copyPage();
      assertThat(List.of(use(replica).getBytes(), use(target).getBytes())).containsExactly(15L, 0L);
      move.seal();
      MoveSteps.send(target, move.activate());
      assertThat(List.of(use(replica).getBytes(), use(target).getBytes())).containsExactly(5L, 10L);
      MoveSteps.send(replica, move.release());
      move.trimAll(replica);
      assertThat(List.of(use(replica).getBytes(), use(target).getBytes())).containsExactly(5L, 10L);
    }
  }

  @Test
  void aRemovedQuotaLeavesNothingToTheNext() {
    replica.applyEntry(put("a/1", "123"), put("b/1", "1"));
    set(replica, counting("a/"));
    set(replica, counting("b/"));

    assertThat(use(replica).getBytes()).isEqualTo(4);
  }

  @Test
  void rulesThatAreLateOrNestedHaveNoEffect() {
    QuotaOrders.begin(replica, 5, counting("a/"));
    QuotaOrders.begin(replica, 4, counting("b/"));
    QuotaOrders.begin(replica, 6, counting("c/"), counting("c/d"));

    assertThat(use(replica).getRule()).isEqualTo(counting("a/"));
  }

  @Test
  void keysMatchTheRightQuotaAtTheMaximumNumberOfQuotas() {
    set(
        replica,
        IntStream.range(100, 100 + QuotaLimits.MAX_QUOTAS)
            .mapToObj(i -> counting("t" + i + ":"))
            .toArray(QuotaRule[]::new));
    replica.applyEntry(put("t100:", ""), put("t355:k", ""), put("t200", ""), put("t356:", ""));

    assertThat(QuotaOrders.uses(replica))
        .filteredOn(use -> use.getKeys() > 0)
        .extracting(use -> use.getRule().getPrefix().toStringUtf8())
        .containsExactly("t100:", "t355:");
  }

  @Test
  void aClientCannotSetRules() {
    SetQuotas.Builder rules = SetQuotas.newBuilder().addRules(counting("a/"));
    byte[] command = QuotaCommand.newBuilder().setSet(rules).build().toByteArray();

    assertThat(replica.applyBytes(command).getFirst().getStatus()).isEqualTo(Status.STATUS_INVALID);
    assertThat(QuotaOrders.uses(replica)).isEmpty();
    assertThat(replica.machine.freesSpace(command)).isTrue();
  }

  @Test
  void aRecountKeepsTheOldCountInForceAndSurvivesWritesAndARestart() {
    replica.applyEntry(
        IntStream.range(100, 700).mapToObj(i -> put("a/" + i, "v")).toArray(Command[]::new));
    set(replica, counting("a/"));
    QuotaOrders.begin(replica, 100, counting("a/").toBuilder().setRecounts(true).build());
    QuotaOrders.walkStep(replica);
    replica.applyEntry(delete("a/100"), delete("a/699"));
    assertThat(use(replica).getBytes()).isEqualTo(598 * 6);
    assertThat(use(replica).getCounting()).isFalse();
    assertThat(use(replica).hasExactBytes()).isFalse();

    KvReplica restarted = new KvReplica(replica.engine, KvOptions.unassigned());
    QuotaOrders.walkStep(restarted);
    QuotaOrders.walkStep(restarted);
    assertThat(use(restarted).getExactBytes()).isEqualTo(598 * 6);

    QuotaOrders.begin(restarted, 101, QuotaOrders.exact(counting("a/")));
    assertThat(use(restarted).getBytes()).isEqualTo(598 * 6);
    assertThat(restarted.machine.wake()).isEmpty();
  }

  @Test
  void theCountOfVolatileKeysFollowsTheirTtls() {
    replica.applyEntry(put("a/1", "1"), Commands.putFor("a/2", "12", 100));
    set(replica, QuotaOrders.evictingVolatile("a/"));
    assertThat(use(replica).getVolatileBytes()).isEqualTo(5);

    replica.applyEntry(Commands.touch("a/1", 100, Commands.ALWAYS, false), put("a/2", "12"));
    assertThat(use(replica).getVolatileBytes()).isEqualTo(4);

    replica.tickAfter(100);
    assertThat(use(replica).getVolatileBytes()).isZero();
    assertThat(use(replica).getBytes()).isEqualTo(5);
  }
}
