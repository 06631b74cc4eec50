package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.IF_ABSENT;
import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.assign;
import static dev.flotilla.kv.Commands.batch;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.from;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.take;
import static dev.flotilla.kv.Commands.tick;
import static dev.flotilla.kv.Commands.touch;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Format1Commands;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Writes that share a command and a session. */
class BatchTest {
  private static final long CLIENT = 7;
  private static final int SLOT_OF_A = Slots.of("a".getBytes(StandardCharsets.UTF_8));

  private final KvReplica replica = KvReplica.owningAll();

  @Test
  void batchedWritesHaveTheSameResultsAndEffectsAsUnbatchedOnes() {
    Command[] writes = {
      put("a", "1"),
      put("a", "2", IF_ABSENT),
      add("a", 4),
      putFor("b", "x", 1_000),
      add("b", 1),
      touch("b", 5_000, Commands.ALWAYS, false),
      put("c", "3"),
      delete("c"),
      delete("d")
    };
    KvReplica alone = KvReplica.owningAll();

    assertThat(replica.apply(batch(0, writes)).getResultsList())
        .isEqualTo(alone.applyEntry(writes));
    assertThat(replica.machine.stateHash()).isEqualTo(alone.machine.stateHash());
    assertThat(replica.value("a")).isEqualTo("5");
  }

  /** The keys of a round are new, stored, expired or repeated, in changing shares. */
  @Test
  void largeBatchesHaveTheResultsAndEffectsOfTheirWrites() {
    KvReplica alone = KvReplica.owningAll();
    Random random = new Random(1);
    for (int round = 0; round < 40; round++) {
      int from = 10_000 + random.nextInt(6_000);
      int next = from;
      Command[] writes = new Command[2 * NewKeys.MIN_PUTS];
      for (int i = 0; i < writes.length; i++) {
        next += random.nextInt(3);
        String key = "k" + next;
        writes[i] =
            switch (random.nextInt(10)) {
              case 0 -> delete(key);
              case 1 -> add(key, 1);
              case 2 -> putFor(key, "3", 500);
              case 3 -> put(key, "4", IF_ABSENT);
              default -> put(key, "5");
            };
      }
      Command staged = put("k" + (from + 100), "6");
      replica.waitMillis(300);
      alone.waitMillis(300);
      alone.apply(staged);

      assertThat(replica.applyEntry(staged, batch(0, writes)).getLast().getResultsList())
          .isEqualTo(alone.applyEntry(writes));
    }
    assertThat(replica.machine.stateHash()).isEqualTo(alone.machine.stateHash());
  }

  @Test
  void newKeysThatAscendAreNotLookedUp() {
    KvEngine engine =
        new WriteBackEngine(
            new InMemoryEngine(new SimulatedDisk(), "state"),
            Runnable::run,
            1 << 20,
            KvStateMachine.SCANNED_PREFIX);
    KvStateMachine machine = new KvStateMachine(engine, KvOptions.unassigned());
    Command[] puts =
        IntStream.range(100, 300).mapToObj(i -> put("{a}" + i, "v")).toArray(Command[]::new);
    List<byte[]> entry =
        List.of(assign(1, KvReplica.ALL_SLOTS).toByteArray(), batch(0, puts).toByteArray());

    machine.apply(List.of(new CommittedEntry(1, 1, 1_000, false, entry)));

    assertThat(machine.stats().keys()).isEqualTo(200);
    assertThat(engine.usage().readSteps()).isLessThan(20);
  }

  @Test
  void aRetryGetsTheSameResultsAndHasNoEffect() {
    Command batch = from(CLIENT, 1, batch(0, add("a", 1), add("b", 2)));
    CommandResult first = replica.apply(batch);
    replica.apply(add("a", 10));

    assertThat(first.getResultsList()).extracting(CommandResult::getNumber).containsExactly(1L, 2L);
    assertThat(replica.apply(batch)).isEqualTo(first);
    assertThat(replica.value("a") + " " + replica.value("b")).isEqualTo("11 2");
  }

  @Test
  void aSkippedWriteStaysSkippedWhenItsSlotArrives() {
    replica.apply(assign(2, new SlotRange(0, SLOT_OF_A)));
    Command batch = from(CLIENT, 1, batch(0, put("a", "1"), put("b", "2")));
    CommandResult first = replica.apply(batch);
    replica.apply(assign(3, KvReplica.ALL_SLOTS));

    assertThat(first.getResultsList())
        .extracting(CommandResult::getStatus)
        .containsExactly(Status.STATUS_SKIPPED, Status.STATUS_OK);
    assertThat(replica.apply(batch)).isEqualTo(first);
    assertThat(replica.get("a").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
  }

  @Test
  void onlyTheGroupWithItsSessionExecutesABatch() {
    replica.apply(assign(2, new SlotRange(0, SLOT_OF_A)));

    assertThat(replica.apply(from(CLIENT, 1, batch(SLOT_OF_A, put("b", "2")))).getStatus())
        .isEqualTo(Status.STATUS_WRONG_SHARD);
    assertThat(replica.get("b").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
  }

  @Test
  void invalidOrUnbatchableCommandsAreSkipped() {
    replica.apply(put("a", "1"));
    Command[] invalid = {
      take("a"),
      touch("a", 1, Commands.ALWAYS, true),
      put("", "1"),
      put("k".repeat(5_000), "1"),
      putFor("a", "2", -1),
      assign(2),
      tick(),
      batch(0, delete("a")),
      Command.getDefaultInstance()
    };

    assertThat(replica.apply(from(CLIENT, 1, batch(0, invalid))).getResultsList())
        .hasSameSizeAs(invalid)
        .allMatch(result -> result.getStatus() == Status.STATUS_SKIPPED);
    replica.tickAfter(10);
    assertThat(replica.value("a")).isEqualTo("1");
  }

  @Test
  void aBatchOutOfRangeIsRefused() {
    Command[] tooMany = Collections.nCopies(1_025, put("a", "1")).toArray(Command[]::new);

    assertThat(
            replica.applyEntry(
                batch(-1, put("a", "1")), batch(Slots.COUNT, put("a", "1")), batch(0, tooMany)))
        .allMatch(result -> result.getStatus() == Status.STATUS_INVALID);
    assertThat(replica.machine.stats().keys()).isZero();
  }

  @Test
  void reusingASequenceNumberForAnotherCommandIsInvalid() {
    replica.apply(from(CLIENT, 1, batch(SLOT_OF_A, put("a", "1"))));
    // A format 1 command stores no fingerprint in its session, so any retry appears to match it.
    replica.applyRaw(
        false,
        Format1Commands.newBuilder()
            .addCommands(from(CLIENT, 2, put("a", "2")))
            .build()
            .toByteArray());

    assertThat(
            replica.applyEntry(
                from(CLIENT, 1, batch(SLOT_OF_A, put("a", "3"))),
                from(CLIENT, 1, put("a", "1")),
                from(CLIENT, 2, batch(SLOT_OF_A, put("a", "2")))))
        .allMatch(result -> result.getStatus() == Status.STATUS_INVALID);
    assertThat(replica.value("a")).isEqualTo("2");
  }
}
