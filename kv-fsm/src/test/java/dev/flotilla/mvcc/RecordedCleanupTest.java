package dev.flotilla.mvcc;

import static dev.flotilla.simulation.model.MvccRequests.compact;
import static dev.flotilla.simulation.model.MvccRequests.put;
import static dev.flotilla.simulation.model.MvccRequests.txn;
import static org.assertj.core.api.Assertions.assertThat;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Configure;
import dev.flotilla.proto.mvcc.v1.Settings;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.Tick;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.model.MvccRequests;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Below feature level 8, each log entry must do exactly as much cleanup as in release 0.6.0.
 * Otherwise, replicas of different releases diverge, and old logs replay to other hashes. The
 * hashes were recorded at commit a860969e. Never re-record them from a later release, and never
 * change the logs.
 */
final class RecordedCleanupTest {
  private final Random random = new Random(85);
  private final HashStream64 hash = Hashing.xxh3_64().hashStream();

  @AutoClose
  private final TestStore store =
      new TestStore(
          new InMemoryEngine(new SimulatedDisk(), "state"),
          MvccSettings.DEFAULT,
          /* work= */ false);

  @BeforeEach
  void start() {
    configure(Settings.newBuilder());
  }

  @Test
  void historyIsCompactedAsInRelease060() {
    write(7_000, _ -> txn(put("k" + random.nextInt(500), "v".repeat(random.nextInt(1_000)))));
    write(1, _ -> compact(3_500));
    // Clients keep writing while the history of two compactions awaits removal.
    write(1, _ -> compact(4_500));
    write(20, i -> txn(put("k" + i, "v")));
    run(6);
    configure(Settings.newBuilder().setKeepRevisions(100));
    run(6);

    assertThat(store.machine.stats().compactRevision()).isGreaterThan(6_900);
    assertHash("96d9dcb179692ac7");
  }

  @Test
  void deferredDeletesMoveAsInRelease060() {
    // Large values reach a batch's limit of bytes, and small ones its limit of records.
    write(30, i -> txn(put("big" + i, "v".repeat(300_000))));
    write(4_000, i -> txn(put("k" + i, "v".repeat(128 + random.nextInt(100)))));
    write(1, _ -> txn(MvccRequests.deleteAll()));
    long deleted = store.revision();
    run(4);
    write(1, _ -> compact(deleted + 1));
    run(12);

    assertHash("9aff40c8beed3abf");
  }

  @Test
  void leasesExpireAsInRelease060() {
    write(900, i -> MvccRequests.grant(i + 1, 5 + random.nextInt(2)));
    // Leases with many keys reach an entry's limit of keys, and the others its limit of leases.
    write(4_000, i -> txn(put("many" + i, "v", 1 + random.nextInt(20))));
    write(800, i -> txn(put("few" + i, "v", 1 + random.nextInt(900))));
    write(12, i -> txn(put("big" + i, "v".repeat(400_000), 21)));
    store.nowMillis += 3_000;
    write(50, _ -> MvccRequests.renew(1 + random.nextInt(900)));
    store.nowMillis += 4_000;
    run(3);
    assertThat(store.machine.stats().keys()).isBetween(500L, 4_000L);
    run(10);
    store.nowMillis += 4_000;
    run(5);

    assertThat(store.machine.stats().keys()).isLessThan(20);
    assertHash("a6f0ae15a28d1d03");
  }

  @Test
  void sessionsExpireAsInRelease060() {
    configure(Settings.newBuilder().setSessionTtlMillis(1_000).setSessionRetiredMillis(5_000));
    IntFunction<Command> firstOfClient =
        i -> txn(put("k" + i, "v")).toBuilder().setClientIdLow(i + 1).setSeq(1).build();
    write(900, firstOfClient);
    store.nowMillis += 1_000;
    run(6);
    assertThat(apply(true, List.of(firstOfClient.apply(0))))
        .containsExactly(Status.STATUS_SESSION_EXPIRED);
    store.nowMillis += 6_000;
    run(6);
    write(1, firstOfClient);

    assertHash("4ff41b8a6cf1b993");
  }

  private void configure(Settings.Builder settings) {
    applyOwn(Command.newBuilder().setConfigure(Configure.newBuilder().setSettings(settings)));
  }

  /** Applies a random mix of the leader's ticks and clients' writes. */
  private void run(int entries) {
    for (int entry = 0; entry < entries; entry++) {
      store.nowMillis += random.nextInt(5);
      if (random.nextBoolean()) {
        write(1, _ -> txn(put("k" + random.nextInt(4_000), "again")));
      } else {
        long index = store.machine.applied().index();
        applyOwn(Command.newBuilder().setTick(Tick.newBuilder().setAfterIndex(index)));
      }
    }
  }

  /** Applies one entry of client commands, all of which must succeed. */
  private void write(int count, IntFunction<Command> command) {
    List<Command> commands =
        IntStream.range(0, count)
            .mapToObj(i -> command.apply(i).toBuilder().setLevel(7).build())
            .toList();
    assertThat(apply(true, commands)).containsOnly(Status.STATUS_OK);
  }

  private void applyOwn(Command.Builder command) {
    assertThat(apply(false, List.of(command.build()))).containsExactly(Status.STATUS_OK);
  }

  private List<Status> apply(boolean fromClients, List<Command> commands) {
    long index = store.machine.applied().index() + 1;
    List<byte[]> bytes = commands.stream().map(Command::toByteArray).toList();
    CommittedEntry entry = new CommittedEntry(index, 1, store.nowMillis, fromClients, bytes);
    List<byte[]> results = store.machine.apply(List.of(entry)).getFirst();
    results.forEach(hash::putByteArray);
    hash.putLong(store.machine.stateHash());
    return results.stream()
        .map(result -> Messages.parse(CommandResult.parser(), result).getStatus())
        .toList();
  }

  private void assertHash(String recorded) {
    assertThat(Long.toHexString(hash.getAsLong())).isEqualTo(recorded);
  }
}
