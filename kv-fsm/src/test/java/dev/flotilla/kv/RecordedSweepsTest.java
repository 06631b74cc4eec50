package dev.flotilla.kv;

import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.kv.TypedSteps.contents;
import static dev.flotilla.kv.TypedSteps.create;
import static dev.flotilla.kv.TypedSteps.storedParts;
import static org.assertj.core.api.Assertions.assertThat;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.MessageLite;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CountKeys;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaUse;
import dev.flotilla.proto.kv.v1.SetQuotas;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.raft.env.SimulatedDisk;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Below feature level 8, each log entry must do exactly as much sweeping and counting as in release
 * 0.6.0. Otherwise, replicas of different releases diverge, and old logs replay to other hashes.
 * The hashes were recorded at commit a860969e. Never re-record them from a later release, and never
 * change the logs.
 *
 * <p>Each log runs with and without background expiry, because a group at level 7 enables that only
 * shortly before its first record expires.
 */
final class RecordedSweepsTest {
  private final Random random = new Random(85);
  private final HashStream64 hash = Hashing.xxh3_64().hashStream();

  @AutoClose
  private final KvReplica replica =
      new KvReplica(new InMemoryEngine(new SimulatedDisk(), "state"), KvOptions.unassigned());

  @ParameterizedTest
  @CsvSource({"false, c641e69018d33c33", "true, 7d14fbe8d3b1aa35"})
  void keysExpireAsInRelease060(boolean backgroundExpiry, String recorded) {
    start(backgroundExpiry);
    write(2_500, i -> Commands.putFor("k" + i, "v", 1_000 + random.nextInt(500)));
    replica.waitMillis(2_000);
    run(4, "k");
    // An entry that adds this many expiry times reaches the limit of the additional sweep.
    write(300, i -> Commands.putFor("more" + i, "v", 20));
    assertThat(replica.machine.stats().keys()).isGreaterThan(500);
    run(80, "k");

    assertThat(replica.machine.stats().keys()).isLessThan(100);
    assertHash(recorded);
  }

  @ParameterizedTest
  @CsvSource({"false, e39d1bfb210f501b", "true, 8bdd74b0b5a5e9cd"})
  void collectionsAreSweptAsInRelease060(boolean backgroundExpiry, String recorded) {
    start(backgroundExpiry);
    // Small pages reach a sweep's limit of parts, and large pages its limit of bytes.
    write(3, i -> txn(create("small" + i, "root", contents(900, "s".repeat(200)))));
    write(1, _ -> txn(create("large", "root", contents(100, "l".repeat(30_000)))));
    write(1, _ -> txn(TypedSteps.change("large", "root", pages(100, 200))));
    write(1, _ -> Commands.touch("small0", 50, Commands.ALWAYS, false));
    write(1, _ -> Commands.delete("large"));
    run(3, "k");
    write(1, _ -> Commands.delete("small1"));
    write(1, _ -> txn(create("small2", "replaced", contents(40, "new"))));
    replica.waitMillis(50);
    run(3, "k");
    assertThat(storedParts(replica)).isGreaterThan(1_000);
    run(30, "k");

    assertThat(storedParts(replica)).isEqualTo(40);
    assertHash(recorded);
  }

  @ParameterizedTest
  @CsvSource({"false, 1f85e25d1418be11", "true, e5ed1a7f0443c6a4"})
  void quotasAreCountedAsInRelease060(boolean backgroundExpiry, String recorded) {
    start(backgroundExpiry);
    // The count meets keys that have expired but are not swept yet.
    write(1_500, i -> Commands.putFor("a/" + i, "v", random.nextInt(3) * 100L));
    write(5, i -> txn(create("a/hash" + i, "root", contents(3, "page"))));
    // These values reach a step's limit of bytes.
    write(8, i -> Commands.putFor("b/" + i, "v".repeat(900_000), i % 2 * 60_000L));
    replica.waitMillis(200);
    SetQuotas.Builder rules =
        SetQuotas.newBuilder()
            .setRevision(1)
            .addRules(QuotaOrders.counting("a/"))
            .addRules(QuotaOrders.evictingVolatile("b/"));
    applyOwn(QuotaCommand.newBuilder().setSet(rules));
    assertThat(QuotaOrders.uses(replica)).hasSize(2).allMatch(QuotaUse::getCounting);
    for (int step = 0; step < 16; step++) {
      applyOwn(QuotaCommand.newBuilder().setCount(CountKeys.newBuilder().setAfterIndex(index())));
      run(1, "a/");
    }

    assertThat(QuotaOrders.uses(replica)).noneMatch(QuotaUse::getCounting);
    assertHash(recorded);
  }

  private static PartEdit[] pages(int from, int to) {
    String text = "l".repeat(30_000);
    return IntStream.range(from, to)
        .mapToObj(i -> TypedSteps.content(i, text))
        .toArray(PartEdit[]::new);
  }

  private void start(boolean backgroundExpiry) {
    applyOwn(Commands.assign(1, KvReplica.ALL_SLOTS).toBuilder());
    applyOwn(Command.newBuilder().setTick(Tick.newBuilder().setBackgroundExpiry(backgroundExpiry)));
  }

  /** Applies a random mix of the leader's ticks and clients' writes to keys with the prefix. */
  private void run(int entries, String prefix) {
    for (int entry = 0; entry < entries; entry++) {
      replica.waitMillis(random.nextInt(5));
      String key = prefix + random.nextInt(1_500);
      switch (random.nextInt(5)) {
        case 0 -> write(1, _ -> Commands.put(key, "kept"));
        case 1 -> write(1 + random.nextInt(9), i -> Commands.putFor(key + i, "v", 10));
        case 2 -> apply(true, Commands.delete(key).toByteArray());
        default -> applyOwn(Command.newBuilder().setTick(Tick.newBuilder().setAfterIndex(index())));
      }
    }
  }

  /** Applies one entry of client commands, all of which must succeed. */
  private void write(int count, IntFunction<Command> command) {
    byte[][] commands =
        IntStream.range(0, count)
            .mapToObj(i -> command.apply(i).toByteArray())
            .toArray(byte[][]::new);
    assertThat(apply(true, commands))
        .extracting(result -> KvReplica.parseResult(result).getStatus())
        .containsOnly(Status.STATUS_OK);
  }

  private void applyOwn(MessageLite.Builder command) {
    apply(false, command.build().toByteArray());
  }

  private List<byte[]> apply(boolean fromClients, byte[]... commands) {
    List<byte[]> results = replica.applyRaw(fromClients, commands);
    results.forEach(hash::putByteArray);
    hash.putLong(replica.machine.stateHash());
    return results;
  }

  private long index() {
    return replica.machine.applied().index();
  }

  private void assertHash(String recorded) {
    assertThat(Long.toHexString(hash.getAsLong())).isEqualTo(recorded);
  }
}
