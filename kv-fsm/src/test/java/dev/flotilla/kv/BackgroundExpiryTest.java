package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.raft.env.SimulatedDisk;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class BackgroundExpiryTest {
  private static final int KEYS = 600;

  @AutoClose private KvReplica replica = replica(SweepMode.BACKGROUND);

  private static KvReplica replica(SweepMode mode) {
    return new KvReplica(
        new InMemoryEngine(new SimulatedDisk(), "state"),
        new KvOptions(1, List.of(KvReplica.ALL_SLOTS), KvSettings.DEFAULT, mode));
  }

  private void wake() {
    replica.applyRaw(false, replica.machine.wake().orElseThrow().command());
  }

  private void expireManyKeys() {
    wake();
    replica.applyEntry(
        IntStream.range(0, KEYS)
            .mapToObj(i -> Commands.putFor("k" + i, "v", 5_000))
            .toArray(Command[]::new));
    wake();
    replica.waitMillis(5_000);
  }

  private long removedBy(Command newKey) {
    long before = replica.machine.stats().keys();
    replica.apply(newKey);
    return before + 1 - replica.machine.stats().keys();
  }

  @Test
  void aClientsEntryRemovesFewRecordsAndTicksRemoveTheRest() {
    expireManyKeys();

    assertThat(removedBy(Commands.put("lasting", "v"))).isEqualTo(8);
    assertThat(removedBy(Commands.putFor("expiring", "v", 9_000))).isEqualTo(10);
    for (int tick = 0; tick < 10; tick++) {
      wake();
    }
    assertThat(replica.machine.stats().keys()).isEqualTo(2);
  }

  @Test
  void atLevel8AClientsEntryRemovesRecordsOnlyIfItAddsSome() {
    replica = replica(SweepMode.PACED);
    expireManyKeys();

    assertThat(removedBy(Commands.put("lasting", "v"))).isZero();
    assertThat(removedBy(Commands.putFor("expiring", "v", 9_000))).isEqualTo(2);
    for (int tick = 0; tick < 10; tick++) {
      wake();
    }
    assertThat(replica.machine.stats().keys()).isEqualTo(2);
  }

  @Test
  void atLevel8ADeletedCollectionIsLeftToShortTicks() {
    replica = replica(SweepMode.PACED);
    wake();
    PartEdit[] parts = TypedSteps.contents(200, "x".repeat(4_096));
    replica.apply(TxnSteps.txn(TypedSteps.create("large", "root", parts)));
    wake();

    replica.apply(Commands.delete("large"));
    int afterDeletion = TypedSteps.storedParts(replica);
    replica.apply(Commands.put("other", "v"));

    assertThat(TypedSteps.storedParts(replica)).isEqualTo(afterDeletion).isGreaterThan(190);
    wake();
    assertThat(afterDeletion - TypedSteps.storedParts(replica)).isBetween(1, 32);
    for (int tick = 0; tick < 6 && replica.machine.wake().isPresent(); tick++) {
      wake();
    }
    assertThat(TypedSteps.storedParts(replica)).isZero();
  }

  @Test
  void atLevel8AClientThatReplacesCollectionsCannotOutpaceTheSweep() {
    replica = replica(SweepMode.PACED);
    wake();
    int partsEach = 200;
    PartEdit[] parts = TypedSteps.contents(partsEach, "x".repeat(4_096));
    replica.apply(TxnSteps.txn(TypedSteps.create("large", "root", parts)));
    wake();

    for (int round = 0; round < 10; round++) {
      replica.apply(Commands.delete("large"));
      replica.apply(TxnSteps.txn(TypedSteps.create("large", "root", parts)));
    }

    assertThat(TypedSteps.storedParts(replica)).isEqualTo(partsEach);
  }

  @Test
  void aClientCannotEnablePacingAndLevel7DoesNot() {
    expireManyKeys();
    replica.apply(Command.newBuilder().setTick(Tick.newBuilder().setPacedSweep(true)).build());

    assertThat(removedBy(Commands.put("lasting", "v"))).isEqualTo(8);
  }

  @Test
  void belowLevel7EveryEntrySweepsAsInEarlierReleasesWhateverAClientAsks() {
    replica = replica(SweepMode.IN_EVERY_ENTRY);
    expireManyKeys();
    replica.apply(
        Command.newBuilder().setTick(Tick.newBuilder().setBackgroundExpiry(true)).build());

    assertThat(removedBy(Commands.put("lasting", "v"))).isEqualTo(256);
  }

  @Test
  void aLargeEntryRemovesAsManyRecordsAsItAdds() {
    expireManyKeys();
    replica.applyEntry(
        IntStream.range(0, 500)
            .mapToObj(i -> Commands.putFor("new" + i, "v", 9_000))
            .toArray(Command[]::new));

    assertThat(replica.machine.stats().keys()).isLessThanOrEqualTo(KEYS);
  }
}
