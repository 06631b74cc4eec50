package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.resolve;
import static dev.flotilla.kv.TxnSteps.slotOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.PrepareFlush;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Gives the same steps to a cluster whose Prepares store one record, and to one whose Prepares
 * store a record in each slot. Nothing but the stored form may differ.
 */
final class PreparedRecordTest {
  private static final KvOptions OPTIONS =
      new KvOptions(1, List.of(KvReplica.ALL_SLOTS), KvSettings.DEFAULT);

  /** Two groups, between which the slot of {@code {t}} moves. */
  private static final class Cluster {
    final KvReplica[] groups = {KvReplica.owningAll(), MoveSteps.withoutSlots(KvSettings.DEFAULT)};
    final boolean hasOneRecord;
    int moves;

    Cluster(boolean hasOneRecord) {
      this.hasOneRecord = hasOneRecord;
    }

    CommandResult apply(int group, Command command) {
      return groups[group].apply(hasOneRecord ? command : TxnSteps.withRecordPerSlot(command));
    }

    int ownerOf(int slot) {
      return slot == MoveSteps.SLOT ? moves % 2 : 0;
    }

    long move() {
      MoveSteps move = new MoveSteps(groups[moves % 2], groups[1 - moves % 2], 2 + moves++);
      move.copyPage();
      long digest = move.seal().getSeal().getDigest();
      move.commit();
      return digest;
    }

    KvStats restart(int group) {
      long nowMillis = groups[group].nowMillis;
      groups[group] = new KvReplica(groups[group].engine, OPTIONS);
      groups[group].nowMillis = nowMillis;
      return groups[group].machine.stats();
    }

    /** Restores the slots from {@code first} on, and returns the state hash. */
    long restore(int first) {
      List<KvCopy> copies = Stream.of(groups).map(group -> new KvCopy(group.engine)).toList();
      KvEngine engine = new InMemoryEngine(new SimulatedDisk(), "state");
      KvRestore restore = restoreOf(new SlotRange(first, KvReplica.ALL_SLOTS.to()), 7);
      restore.build(engine, slot -> Optional.of(copies.get(ownerOf(slot))), _ -> {});
      restore.endTransactions(
          engine, CutDecisions.of(slot -> Optional.of(copies.get(ownerOf(slot)))));
      return new KvStateMachine(engine, OPTIONS).stateHash();
    }
  }

  private final Cluster one = new Cluster(/* hasOneRecord= */ true);
  private final Cluster perSlot = new Cluster(/* hasOneRecord= */ false);

  /** The steps that are in flight, and may arrive at any time and more than once. */
  private final List<Command> sent = new ArrayList<>();

  private static KvRestore restoreOf(SlotRange slots, long ttlShiftMillis) {
    return new KvRestore(
        new AppliedPosition(9_000, 1), 50, KvSettings.DEFAULT, List.of(slots), ttlShiftMillis, 50);
  }

  private <T> T inBoth(Function<Cluster, T> step) {
    T result = step.apply(one);
    assertThat(result).isEqualTo(step.apply(perSlot));
    return result;
  }

  private CommandResult apply(int group, Command command) {
    CommandResult result = inBoth(cluster -> cluster.apply(group, command));
    inBoth(cluster -> TxnSteps.events(cluster.groups[group]));
    inBoth(cluster -> cluster.groups[group].machine.stats());
    inBoth(cluster ->
        TxnSteps.unfinished(cluster.groups[group], ListUnfinished.newBuilder().setLimit(1_000)));
    return result;
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void bothFormsGiveTheSameResultsThroughRestartsFlushesMovesAndRestores(long seed) {
    Random random = new Random(seed);
    for (int step = 1; step <= 250; step++) {
      int millis = random.nextInt(30);
      int group = random.nextInt(4) == 0 ? one.moves % 2 : 0;
      inBoth(cluster -> Stream.of(cluster.groups).mapToLong(it -> it.nowMillis += millis).sum());
      int choice = random.nextInt(40);
      if (choice < 18 && !sent.isEmpty()) {
        apply(group, sent.get(sent.size() - 1 - random.nextInt(Math.min(sent.size(), 8))));
      } else if (choice < 31) {
        // Two Prepares may belong to one attempt.
        Attempt attempt = attempt(1 + step / 3, "anchor");
        sendPrepare(group, prepare(attempt, write(random), write(random), read(random)), step);
      } else if (choice < 36) {
        apply(group, write(random));
      } else if (choice == 36) {
        flush(attempt(1_000 + step, "anchor"));
      } else if (choice == 37) {
        inBoth(Cluster::move);
      } else {
        inBoth(cluster -> cluster.restart(group));
      }
      String key = key(random);
      inBoth(cluster -> cluster.groups[group].get(key));
      inBoth(cluster -> new KvCopy(cluster.groups[group].engine).revisionOf(slotOf(key)));
    }
    inBoth(cluster -> cluster.restore(MoveSteps.SLOT));
    for (int group : new int[] {0, 1}) {
      TxnSteps.unfinished(one.groups[group], ListUnfinished.newBuilder().setLimit(1_000))
          .getLocksList()
          .forEach(it -> apply(group, resolveOf(it.getAttempt(), it.getLocksList())));
      inBoth(cluster -> cluster.groups[group].machine.stateHash());
    }
  }

  private void sendPrepare(int group, Command prepare, int seq) {
    CommandResult result = apply(group, prepare);
    Attempt attempt = prepare.getPrepare().getAttempt();
    if (result.getStatus() == Status.STATUS_OK) {
      sent.add(prepare);
      sent.add(TxnSteps.commit(seq, attempt, result, put("anchor", "v")));
      sent.add(resolve(attempt, result));
      sent.add(resolveOf(attempt, result.getLocksList().subList(0, 1)));
    } else if (result.hasLocked()) {
      sent.add(
          TxnSteps.drop(
              result.getLocked().getAttempt(), result.getLocked().getKey().toStringUtf8()));
    }
  }

  private static Command resolveOf(Attempt attempt, List<SlotLock> locks) {
    return resolve(attempt, CommandResult.newBuilder().addAllLocks(locks).build());
  }

  /** Flushes database 1, whose keys no transaction locks, but which shares their slots. */
  private void flush(Attempt attempt) {
    PrepareFlush.Builder step = PrepareFlush.newBuilder().setAttempt(attempt).setDatabases(2);
    CommandResult locked = apply(0, Command.newBuilder().setPrepareFlush(step).build());
    assertThat(locked.getStatus()).isEqualTo(Status.STATUS_OK);
    apply(0, resolve(attempt, locked));
  }

  private static Command write(Random random) {
    String key = key(random);
    return switch (random.nextInt(6)) {
      case 0 -> Commands.delete(key);
      case 1 -> Commands.touch(key, random.nextInt(300), Commands.ALWAYS, false);
      case 2 -> TypedSteps.create(key, "r", TypedSteps.contents(2, "p"));
      default -> Commands.putFor(key, "v" + random.nextInt(100), random.nextInt(2) * 200L);
    };
  }

  private static Command read(Random random) {
    return TxnSteps.check(key(random), Commands.ALWAYS);
  }

  private static String key(Random random) {
    return "redis/0/{" + "tuvw".charAt(random.nextInt(4)) + "}" + random.nextInt(12);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestoreAppliesOnlyTheDecidedRecord(boolean reusesFiles) {
    Attempt decided = attempt(1, "anchor");
    CommandResult prepared = apply(0, prepare(decided, put("a", "new"), put("b", "new")));
    apply(0, TxnSteps.commit(1, decided, prepared, put("anchor", "new")));
    apply(0, prepare(attempt(2, "anchor"), put("c", "new")));
    KvEngine engine = one.groups[0].engine;
    KvCopy old = new KvCopy(engine);
    CutDecisions cut = CutDecisions.of(_ -> Optional.of(old));
    KvRestore restore = restoreOf(KvReplica.ALL_SLOTS, 0);
    if (reusesFiles) {
      restore.reuse(engine);
    } else {
      engine = new InMemoryEngine(new SimulatedDisk(), "state");
      restore.build(engine, _ -> Optional.of(old), _ -> {});
    }

    assertThat(restore.endTransactions(engine, cut)).isEqualTo(new KvRestore.ResolvedLocks(2, 1));

    KvReplica restored = new KvReplica(engine, OPTIONS);
    assertThat(Stream.of("a", "b", "c").map(restored::value)).containsExactly("new", "new", "");
  }

  @Test
  void hundredsOfPreparesInOneSlotGetAscendingNumbersAcrossRestarts() {
    for (int i = 1; i <= 140; i++) {
      CommandResult result = one.apply(0, prepare(attempt(i, "anchor"), put("{t}" + i, "v")));
      assertThat(result.getLocks(0).getNumber()).isEqualTo(i);
      if (i % 50 == 0) {
        one.restart(0);
      }
    }
  }

  @Test
  void theRecordsEncodingIsPinnedAndNeedsLevel9() {
    Attempt attempt = attempt(1, "t");
    Command prepare = prepare(attempt, put("t", "v"), TxnSteps.read("b"));
    one.apply(0, prepare);
    byte[] key = KeyCodec.prepared(attempt);

    assertThat(HexFormat.of().formatHex(key))
        .isEqualTo("fff930" + "0000000000000001" + "ffffffffffffffff" + "3e13");
    assertThat(HexFormat.of().formatHex(one.groups[0].engine.get(key)))
        .isEqualTo("02c0843d" + "e4190101" + "01620000" + "937c0101" + "0174000106020101000076");
    assertThat(CommandOperation.levelOf(prepare.toByteString())).isEqualTo(Levels.V0_8);
    assertThat(CommandOperation.levelOf(TxnSteps.withRecordPerSlot(prepare).toByteString()))
        .isEqualTo(Levels.MINIMUM);
  }

  /** Never record the hash again from a later release. */
  @Test
  void aLogOfLevel8GivesTheResultsAndStateHashesOfRelease070() {
    List<CommittedEntry> log = new RandomTxnLog(7, OPTIONS).entries(400, /* isLevel8= */ true);
    KvEngine engine = new InMemoryEngine(new SimulatedDisk(), "state");
    HashStream64 hash = Hashing.xxh3_64().hashStream();
    for (CommittedEntry entry : log) {
      // Each entry finds the locks of the earlier ones in the stored records.
      KvStateMachine machine = new KvStateMachine(engine, OPTIONS);
      hash.putByteArray(machine.apply(List.of(entry)).getFirst().getFirst());
      hash.putLong(machine.stateHash());
    }
    assertThat(Long.toHexString(hash.getAsLong())).isEqualTo("d44e58ea6e9a874");
  }
}
