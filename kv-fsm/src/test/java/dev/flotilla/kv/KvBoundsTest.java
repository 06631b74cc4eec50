package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.LockMemory;
import dev.flotilla.kv.engine.MeasuredEngine;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Commands and queries hold little of what they read or change at a time. The hashes were recorded
 * with release 0.7.0, which held all of it. Never re-record them.
 */
final class KvBoundsTest {
  private static final long BOUND = 3 << 20;
  private static final int LONG_KEYS = 1_000;

  private final MeasuredEngine engine = new MeasuredEngine(/* maxBatchBytes= */ 1 << 20);

  @AutoClose
  private final KvReplica replica =
      new KvReplica(engine, new KvOptions(1, List.of(KvReplica.ALL_SLOTS), KvSettings.DEFAULT));

  @BeforeEach
  void start() {
    replica.applyBytes(replica.machine.wake().orElseThrow().command());
    Command pace = Command.newBuilder().setTick(Tick.newBuilder().setPacedSweep(true)).build();
    replica.applyRaw(/* fromClients= */ false, pace.toByteArray());
  }

  /** Applies one entry without the audit, which scans everything. */
  private void apply(int commands, IntFunction<Command> command) {
    List<byte[]> all =
        IntStream.range(0, commands).mapToObj(i -> command.apply(i).toByteArray()).toList();
    long index = replica.machine.applied().index() + 1;
    engine.resetMeasurements();
    replica.machine.apply(List.of(new CommittedEntry(index, 1, replica.nowMillis, true, all)));
  }

  private static String longKey(int number) {
    return "redis/0/%04d".formatted(number) + "k".repeat(4_000);
  }

  private void assertHashAndBounds(String recorded) {
    assertThat(Long.toHexString(replica.machine.stateHash())).isEqualTo(recorded);
    assertThat(engine.largestScanBytes()).as("read at once").isLessThan(BOUND);
    assertThat(engine.largestWriteBytes()).as("staged at once").isLessThan(BOUND);
  }

  @Test
  void touchesThatRewriteLargeValuesSpill() {
    apply(30, i -> Commands.put("k" + i, "v".repeat(300_000)));

    apply(30, i -> Commands.touch("k" + i, 60_000, Commands.ALWAYS, false));

    assertHashAndBounds("b6e3761071d1725b");
  }

  /** The expiry of a collection adds an entry to the index, which the same sweep must not see. */
  @Test
  void smallWritesSweepLongKeysInSteps() {
    apply(
        LONG_KEYS,
        i ->
            TxnSteps.txn(
                TypedSteps.with(
                    TypedSteps.create(longKey(i), "root", TypedSteps.content(0, "part")),
                    put -> put.setTtlMillis(1_000))));
    replica.waitMillis(2_000);

    apply(LONG_KEYS, i -> Commands.putFor("k" + i, "v", 60_000));

    assertThat(replica.machine.stats().keys()).isEqualTo(LONG_KEYS);
    assertHashAndBounds("da00e862baf4268");
  }

  @Test
  void aListingOfNamesOmitsExpiredKeysBeyondThoseThatItHolds() {
    apply(LONG_KEYS, i -> Commands.putFor(longKey(i), "v", 1_000));
    apply(LONG_KEYS, i -> Commands.putFor("k" + i, "v", i < 500 ? 1_500 : 60_000));
    replica.groupMillis = replica.nowMillis + 2_000;
    Query.Builder names = Commands.list("k", LONG_KEYS).toBuilder().setKnowsTypes(true);
    names.getListBuilder().setNamesOnly(true);
    engine.resetMeasurements();

    assertThat(replica.query(names.build()).getKeysCount()).isEqualTo(500);
    assertThat(engine.largestScanBytes()).isLessThan(BOUND);
  }

  @Test
  void aLockKeepsNothingOfItsCommand() {
    Attempt attempt = TxnSteps.attempt(5, "other");
    byte[] prepare = TxnSteps.prepare(attempt, Commands.put("locked", "v")).toByteArray();
    CommandResult prepared = replica.applyBytes(prepare).getFirst();

    Arrays.fill(prepare, (byte) 0);

    assertThat(replica.get("locked").getStatus()).isEqualTo(Status.STATUS_SLOT_MOVING);
    replica.apply(TxnSteps.resolve(attempt, prepared));
    assertThat(replica.value("locked")).isEqualTo("v");
  }

  @Test
  void theLocksOfAllGroupsKeepALeaderFromProposingMore() {
    KvMemory.Shared shared =
        new KvMemory.Shared(new LargeValues(0), new LockMemory(4_000), _ -> true, _ -> {});
    Attempt attempt = TxnSteps.attempt(5, "other");
    Command prepare = TxnSteps.prepare(attempt, Commands.put(longKey(0), "v"));
    CommandResult prepared = replica.apply(prepare);
    KvOptions options = new KvOptions(1, List.of(KvReplica.ALL_SLOTS), KvSettings.DEFAULT);
    KvMemory memory = KvMemory.of(32 << 10);
    try (KvStateMachine other =
        new KvStateMachine(new MeasuredEngine(1 << 20), options, memory, shared)) {
      assertThat(other.screensCommands()).isFalse();

      // The restarted machine opens the replica's engine, which has the lock.
      KvStateMachine restarted = new KvStateMachine(engine, options, memory, shared);

      assertThat(other.screensCommands()).isTrue();
      assertThat(other.screen(prepare.toByteArray(), 0).map(KvReplica::parseResult))
          .map(CommandResult::getStatus)
          .contains(Status.STATUS_TOO_MANY_LOCKS);
      byte[] resolve = TxnSteps.resolve(attempt, prepared).toByteArray();
      assertThat(restarted.screen(resolve, 0)).isEmpty();
      long next = restarted.applied().index() + 1;
      restarted.apply(List.of(new CommittedEntry(next, 1, 1, true, List.of(resolve))));
      assertThat(other.screensCommands()).isFalse();
    }
  }

  @Test
  void oneResolveAppliesManyLargePrepares() {
    Attempt attempt = TxnSteps.attempt(5, "other");
    CommandResult.Builder prepared = CommandResult.newBuilder();
    for (int i = 0; i < 20; i++) {
      Command put = Commands.put("k" + i, "v".repeat(300_000));
      prepared.addAllLocks(replica.apply(TxnSteps.prepare(attempt, put)).getLocksList());
    }

    apply(1, _ -> TxnSteps.resolve(attempt, prepared.build()));

    assertThat(replica.machine.stats().keys()).isEqualTo(20);
    assertHashAndBounds("84ba72b5514cf3de");
  }
}
