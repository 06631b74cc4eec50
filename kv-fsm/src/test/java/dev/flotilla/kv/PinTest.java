package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.proto.kv.v1.Pin;
import dev.flotilla.proto.kv.v1.PrepareFlush;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.RaiseRevisions;
import dev.flotilla.proto.kv.v1.RangeStep;
import dev.flotilla.proto.kv.v1.ReadPin;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PinTest {
  private static final String PREFIX = "redis/0/";

  private KvReplica group = KvReplica.owningAll();

  private static Command rangeStep(RangeStep.Kind kind, long id, SlotLock lock) {
    return Command.newBuilder()
        .setRangeStep(
            RangeStep.newBuilder()
                .setKind(kind)
                .setAttempt(attempt(id))
                .setLock(lock)
                .setLeaseMillis(800)
                .addPatterns(KeyPattern.newBuilder().setPrefix(utf8(PREFIX))))
        .build();
  }

  private static Attempt attempt(long id) {
    return Attempt.newBuilder().setBallot(1).setRandom(id).build();
  }

  private static Command pin(Pin.Kind kind, long id, SlotLock lock) {
    return Command.newBuilder()
        .setPin(
            Pin.newBuilder()
                .setKind(kind)
                .setId(id)
                .setPrefix(utf8(PREFIX))
                .setAttempt(attempt(id))
                .setLock(lock))
        .build();
  }

  private Status send(Pin.Kind kind, long id) {
    return group.apply(pin(kind, id, SlotLock.getDefaultInstance())).getStatus();
  }

  private SlotLock lock(long id) {
    return group
        .apply(rangeStep(RangeStep.Kind.KIND_LOCK, id, SlotLock.getDefaultInstance()))
        .getLocks(0);
  }

  private Status take(long id) {
    SlotLock lock = lock(id);
    Status status = group.apply(pin(Pin.Kind.KIND_TAKE, id, lock)).getStatus();
    group.apply(rangeStep(RangeStep.Kind.KIND_RELEASE, id, lock));
    return status;
  }

  private static ReadPin.Builder read(ReadPin.Kind kind, long id) {
    return ReadPin.newBuilder().setKind(kind).setId(id).setPrefix(utf8(PREFIX)).setMaxBytes(300);
  }

  private QueryResult query(ReadPin.Builder read) {
    return group.query(Query.newBuilder().setReadPin(read).build());
  }

  @Test
  void aPinKeepsThePagesOfAString() {
    Command.Builder patch = Command.newBuilder();
    patch.getPutBuilder().setKey(utf8(PREFIX + "a")).setPatchedBytes(20_000);
    patch.getPutBuilder().addPatchesBuilder().setContent(utf8("old"));
    group.apply(TxnSteps.txn(patch.build()));
    assertThat(take(1)).isEqualTo(Status.STATUS_OK);
    patch.getPutBuilder().getPatchesBuilder(0).setContent(utf8("new"));
    group.apply(TxnSteps.txn(patch.build()));

    String value = "old" + "\0".repeat(19_997);
    assertThat(list(ReadPin.Kind.KIND_KEYS_BY_SLOT, 1)).containsExactly(PREFIX + "a=" + value);
    QueryResult one = query(read(ReadPin.Kind.KIND_KEY, 1).setKey(utf8(PREFIX + "a")));
    assertThat(one.getEvaluated().getValue()).isEqualTo(utf8(value));
  }

  private boolean hasPin(long id) {
    return query(read(ReadPin.Kind.KIND_KEYS_IN_ORDER, id)).getStatus() == Status.STATUS_OK;
  }

  private List<String> list(ReadPin.Kind kind, long id) {
    List<String> keys = new ArrayList<>();
    ByteString cursor = ByteString.EMPTY;
    do {
      QueryResult page = query(read(kind, id).setKey(cursor));
      assertThat(page.getStatus()).isEqualTo(Status.STATUS_OK);
      for (KeyInfo key : page.getKeysList()) {
        keys.add(key.getKey().toStringUtf8() + "=" + key.getValue().toStringUtf8());
      }
      cursor = page.getNextKey();
    } while (!cursor.isEmpty());
    return keys;
  }

  private static List<Command> randomWrites(Random random, Map<String, String> model) {
    List<Command> writes = new ArrayList<>();
    for (int i = 0; i < 80; i++) {
      String key = (random.nextInt(5) == 0 ? "redis/1/" : PREFIX) + random.nextInt(100, 200);
      String value = random.nextInt(3) == 0 ? null : "v" + random.nextInt();
      writes.add(value == null ? delete(key) : put(key, value));
      model.compute(key, (_, _) -> key.startsWith(PREFIX) ? value : null);
    }
    return writes;
  }

  /**
   * A follower that lags applies the writes before and after a pin in the same batch as the pin.
   */
  @Test
  void aPinHasTheKeysOfItsPositionInTheLogWhereverTheyAreStored(@TempDir Path root)
      throws IOException {
    KvReplica leader = group;
    try (RocksDbResources resources = new RocksDbResources();
        KvReplica follower =
            new KvReplica(
                new WriteBackEngine(
                    new RocksDbEngine(root, "state", resources),
                    _ -> {},
                    1 << 20,
                    KvStateMachine.SCANNED_PREFIX),
                new KvOptions(1, List.of(KvReplica.ALL_SLOTS), KvSettings.DEFAULT))) {
      follower.applyBytes(follower.machine.wake().orElseThrow().command());
      Random random = new Random(1);
      Map<String, String> model = new TreeMap<>();
      List<List<String>> instants = new ArrayList<>();
      for (int id = 0; id < 4; id++) {
        List<Command> log = new ArrayList<>(randomWrites(random, model));
        leader.applyEntry(log.toArray(Command[]::new));
        instants.add(model.entrySet().stream().map(Object::toString).toList());
        SlotLock lock = lock(id);
        log.add(rangeStep(RangeStep.Kind.KIND_LOCK, id, SlotLock.getDefaultInstance()));
        List<Command> rest =
            new ArrayList<>(
                List.of(
                    pin(Pin.Kind.KIND_TAKE, id, lock),
                    rangeStep(RangeStep.Kind.KIND_RELEASE, id, lock)));
        rest.addAll(randomWrites(random, model));
        leader.applyEntry(rest.toArray(Command[]::new));
        List<byte[]> commands =
            Stream.concat(log.stream(), rest.stream()).map(Command::toByteArray).toList();
        follower.machine.apply(
            List.of(
                new CommittedEntry(
                    follower.machine.applied().index() + 1, 1, leader.nowMillis, true, commands)));
      }

      for (KvReplica replica : List.of(leader, follower)) {
        group = replica;
        for (int id = 0; id < instants.size(); id++) {
          assertThat(list(ReadPin.Kind.KIND_KEYS_IN_ORDER, id)).isEqualTo(instants.get(id));
        }
        assertThat(list(ReadPin.Kind.KIND_KEYS_BY_SLOT, 1))
            .containsExactlyInAnyOrderElementsOf(instants.get(1));
      }
      Files.createDirectory(root.resolve("checkpoint"));
      follower.machine.checkpoint("checkpoint");
      follower.machine.install("checkpoint");
      assertThat(hasPin(0)).as("its database is closed").isFalse();
    }
  }

  @Test
  void aPinLacksWhatWasFlushedOrHadExpiredAndKeepsWhatGoesLater() {
    group.apply(put(PREFIX + "flushed", "1"));
    Attempt flush = TxnSteps.attempt(2, "primary");
    Command prepare =
        Command.newBuilder()
            .setPrepareFlush(PrepareFlush.newBuilder().setAttempt(flush).setDatabases(1))
            .build();
    group.apply(TxnSteps.resolve(flush, group.apply(prepare)));
    group.applyEntry(putFor(PREFIX + "expired", "2", 10), putFor(PREFIX + "expiring", "3", 1_000));
    group.waitMillis(10);
    take(1);
    group.tickAfter(2_000);

    assertThat(list(ReadPin.Kind.KIND_KEYS_IN_ORDER, 1)).containsExactly(PREFIX + "expiring=3");
  }

  @Test
  void aPinKeepsTheSlotsThatMoveAway() {
    KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT);
    group.apply(put(PREFIX + "{t}", "1"));
    take(1);
    MoveSteps move = new MoveSteps(group, target, 2);
    move.run();
    move.trimAll(group);
    take(2);

    assertThat(list(ReadPin.Kind.KIND_KEYS_BY_SLOT, 1)).containsExactly(PREFIX + "{t}=1");
    assertThat(list(ReadPin.Kind.KIND_KEYS_BY_SLOT, 2)).isEmpty();
  }

  @Test
  void aPinNeedsItsLockAndShowsOnlyItsPrefix() {
    SlotLock lock = lock(1);
    group.apply(rangeStep(RangeStep.Kind.KIND_RELEASE, 1, lock));
    assertThat(group.apply(pin(Pin.Kind.KIND_TAKE, 1, lock)).getStatus())
        .isEqualTo(Status.STATUS_FENCED);
    assertThat(hasPin(1)).isFalse();

    group.apply(put("secret", "1"));
    take(2);
    assertThat(query(read(ReadPin.Kind.KIND_KEY, 2).setKey(utf8("secret"))).getStatus())
        .isEqualTo(Status.STATUS_INVALID);
    assertThat(query(read(ReadPin.Kind.KIND_KEYS_IN_ORDER, 2).setPrefix(utf8("s"))).getStatus())
        .isEqualTo(Status.STATUS_NOT_FOUND);
  }

  @Test
  void pinsAreFewAndEndUnlessTheyAreRenewed() {
    IntStream.range(0, PinTable.MAX_PINS)
        .forEach(id -> assertThat(take(id)).isEqualTo(Status.STATUS_OK));
    assertThat(take(100)).isEqualTo(Status.STATUS_TOO_MANY_LOCKS);
    send(Pin.Kind.KIND_RELEASE, 0);
    assertThat(take(101)).isEqualTo(Status.STATUS_OK);

    long age = 0;
    while (hasPin(1)) {
      send(Pin.Kind.KIND_RENEW, 1);
      group.tickAfter(PinTable.LEASE_MILLIS - 1);
      age += PinTable.LEASE_MILLIS - 1;
      assertThat(hasPin(2)).isEqualTo(age < PinTable.LEASE_MILLIS);
      assertThat(hasPin(1)).isEqualTo(age < PinTable.MAX_AGE_MILLIS);
    }
  }

  @Test
  void raisedRevisionsExceedThoseOfDeletedKeys() {
    String key = PREFIX + "lock";
    group.applyEntry(put(key, "1"), delete(key), put(key, "2"), delete(key));
    take(1);
    int slot = Slots.of(utf8(key));
    long highest =
        query(read(ReadPin.Kind.KIND_REVISIONS, 1).setSlot(slot)).getEvaluated().getRevision();
    assertThat(highest).isGreaterThanOrEqualTo(4);

    KvReplica other = KvReplica.owningAll();
    RaiseRevisions.Builder raise =
        RaiseRevisions.newBuilder().setRevision(highest).setFrom(slot).setTo(slot + 1);
    other.applyEntry(
        Command.newBuilder().setRaiseRevisions(raise).build(),
        Command.newBuilder().setRaiseRevisions(raise).build());
    assertThat(other.apply(put(key, "3")).getRevision()).isEqualTo(highest + 1);
    assertThat(
            other
                .apply(Command.newBuilder().setRaiseRevisions(raise.setRevision(-1)).build())
                .getStatus())
        .isEqualTo(Status.STATUS_INVALID);
  }
}
