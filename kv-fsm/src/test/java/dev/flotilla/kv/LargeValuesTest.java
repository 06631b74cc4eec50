package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.batch;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.check;
import static dev.flotilla.kv.TxnSteps.txn;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A large value is read from the engine only by operations that need its content. */
final class LargeValuesTest {
  private static final int KEYS = 20;
  private static final String LARGE = "v".repeat(100_000);
  private static final KvOptions OPTIONS = new KvOptions(1, List.of(KvReplica.ALL_SLOTS));

  private final KvEngine disk = new InMemoryEngine(new SimulatedDisk(), "state");
  private KvReplica replica = open(disk);
  private long bytesRead;

  private KvReplica open(KvEngine engine) {
    InvocationHandler counter =
        (_, method, arguments) -> {
          if (method.getName().equals("warm")) {
            count(engine.get((byte[]) arguments[0]));
          }
          return count(method.invoke(engine, arguments));
        };
    KvEngine counted =
        (KvEngine)
            Proxy.newProxyInstance(
                KvEngine.class.getClassLoader(), new Class<?>[] {KvEngine.class}, counter);
    return new KvReplica(
        new WriteBackEngine(
            counted, Runnable::run, SlowReads.readPool(), 16 << 10, KvStateMachine.SCANNED_PREFIX),
        OPTIONS);
  }

  private Object count(Object result) {
    bytesRead += result instanceof byte[] bytes ? bytes.length : 0;
    return result;
  }

  private void restart() {
    replica.machine.flush();
    replica = open(disk);
    bytesRead = 0;
  }

  private static Command[] forAll(Function<String, Command> command) {
    return IntStream.range(0, KEYS).mapToObj(i -> command.apply("k" + i)).toArray(Command[]::new);
  }

  /** Applies the commands without the usual state audit, which would read every value. */
  private List<CommandResult> apply(Command... commands) {
    List<byte[]> bytes = Arrays.stream(commands).map(Command::toByteArray).toList();
    long index = replica.machine.applied().index() + 1;
    return replica
        .machine
        .apply(List.of(new CommittedEntry(index, 1, replica.nowMillis, true, bytes)))
        .getFirst()
        .stream()
        .map(KvReplica::parseResult)
        .toList();
  }

  private void assertNoValueWasRead(int keysLeft) {
    assertThat(bytesRead).isLessThan(LARGE.length());
    assertThat(replica.machine.stats().keys()).isEqualTo(keysLeft);
    replica.apply(Commands.tick()); // audits the hash, the counts and the indexes
  }

  @BeforeEach
  void load() {
    replica.applyBytes(replica.machine.wake().orElseThrow().command());
    replica.applyEntry(forAll(key -> putFor(key, LARGE, 60_000)));
    restart();
  }

  @Test
  void readsOfPagesLoadAValueOnce() {
    Command.Builder read = TxnSteps.read("k1").toBuilder();
    read.getReadBuilder().setAnyType(true).setOmitValue(true).setStringPages(true).addParts(2);
    for (int i = 0; i < 10; i++) {
      assertThat(replica.query(TxnSteps.snapshot(read.build())).getEvaluated().getResults(0))
          .matches(result -> result.getParts(0).getContent().size() == 16 << 10);
    }
    assertThat(bytesRead).isLessThan(2L * LARGE.length());
  }

  @Test
  void aPatchReadsOnlyItsPageAfterTheFirst() {
    Command.Builder patch = Command.newBuilder();
    patch.getPutBuilder().setKey(Commands.utf8("k1")).setPatchedBytes(LARGE.length());
    patch.getPutBuilder().addPatchesBuilder().setContent(Commands.utf8("w"));
    apply(txn(patch.build()));
    restart();
    apply(txn(patch.build()), Commands.touch("k1", 1_000, Commands.ALWAYS, false));
    assertNoValueWasRead(KEYS);
    assertThat(replica.value("k1")).isEqualTo("w" + LARGE.substring(1));
  }

  @Test
  void aDeleteReadsNoValue() {
    apply(forAll(key -> delete("absent" + key))); // misses make the engine read ahead

    assertThat(apply(forAll(Commands::delete))).allMatch(CommandResult::getExisted);

    assertNoValueWasRead(0);
  }

  @Test
  void anOverwriteReadsNoValue() {
    apply(forAll(key -> put(key, LARGE + "w")));
    apply(batch(0, forAll(key -> put(key, "short"))));

    assertNoValueWasRead(KEYS);
    assertThat(replica.value("k1")).isEqualTo("short");
  }

  @Test
  void anExpiryReadsNoValue() {
    replica.waitMillis(60_000);
    apply(Commands.tick());

    assertNoValueWasRead(0);
  }

  @Test
  void aTransactionReadsNoValueThatItChecksOrDeletes() {
    apply(txn(forAll(key -> check(key, Commands.IF_PRESENT))));
    Attempt attempt = attempt(1, "anchor");
    CommandResult prepared = apply(TxnSteps.prepare(attempt, forAll(Commands::delete))).getFirst();
    apply(TxnSteps.resolve(attempt, prepared));

    assertNoValueWasRead(0);
  }

  @Test
  void aRefusalReadsNoValue() {
    assertThat(apply(add("k1", 1), Commands.take("k2"), put("k3", "", Commands.IF_ABSENT)))
        .extracting(CommandResult::getStatus)
        .containsExactly(
            Status.STATUS_NOT_A_NUMBER,
            Status.STATUS_VALUE_TOO_LARGE,
            Status.STATUS_CONDITION_FAILED);

    assertNoValueWasRead(KEYS);
  }

  @Test
  void aQueryForSizesReadsNoValue() {
    Read.Builder read = Read.newBuilder().setKey(utf8("k1")).setAnyType(true).setMaxStringBytes(9);

    assertThat(replica.query(Commands.head("k1")).getValueBytes()).isEqualTo(LARGE.length());
    assertThat(replica.query(Commands.list("k", 100)).getKeysList())
        .hasSize(KEYS)
        .extracting(KeyInfo::getSizeBytes)
        .containsOnly((long) LARGE.length());
    assertThat(
            replica
                .query(TypedSteps.loose(Command.newBuilder().setRead(read).build()))
                .getEvaluated()
                .getResults(0)
                .getValueBytes())
        .isEqualTo(LARGE.length());

    assertNoValueWasRead(KEYS);
  }

  @Test
  void aRestoredGroupReadsNoValueEither() {
    KvEngine restored = new InMemoryEngine(new SimulatedDisk(), "state");
    KvCopy old = new KvCopy(disk);
    new KvRestore(
            new AppliedPosition(100, 1), 2, KvSettings.DEFAULT, OPTIONS.initialSlots(), 1_000, 0)
        .build(restored, _ -> Optional.of(old), _ -> {});
    replica = open(restored);
    bytesRead = 0;

    apply(forAll(Commands::delete));

    assertNoValueWasRead(0);
  }

  /** Simulates an earlier release, which changes records without updating their summaries. */
  @Test
  void staleSummariesAreIgnoredAfterAnEarlierReleaseHasWritten() {
    Map<byte[], byte[]> summaries = new TreeMap<>(Arrays::compareUnsigned);
    disk.scan(new byte[] {-1, -1, 3}, (key, value) -> summaries.put(key, value) == null);
    assertThat(summaries).hasSize(KEYS + 1);
    replica.applyEntry(delete("k1"), put("k2", "short"), put("k3", LARGE + "w"));
    replica.machine.flush();
    disk.write(
        new KvEngine.KvWrites() {
          @Override
          public boolean isEmpty() {
            return false;
          }

          @Override
          public void replay(BiConsumer<byte[], byte[]> sink) {
            summaries.forEach(sink);
          }
        });

    for (int start = 0; start < 2; start++) {
      restart();
      assertThat(replica.get("k1").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
      assertThat(replica.value("k2")).isEqualTo("short");
      assertThat(replica.value("k3")).isEqualTo(LARGE + "w");
      replica.apply(put("other", LARGE));
    }
    replica.applyEntry(forAll(Commands::delete));
  }

  /** The expected hash was computed by release 0.4.0 for the same log. */
  @Test
  void theStateHashIsThatOfReadingEveryValue() {
    SplittableRandom random = new SplittableRandom(5);
    for (int entry = 0; entry < 150; entry++) {
      replica.waitMillis(random.nextInt(20));
      replica.applyEntry(
          IntStream.range(0, 4).mapToObj(_ -> anyWrite(random)).toArray(Command[]::new));
    }

    assertThat(replica.machine.stateHash()).isEqualTo(-5506138351851308512L);
  }

  private static Command anyWrite(SplittableRandom random) {
    String key = "k" + random.nextInt(5);
    return switch (random.nextInt(6)) {
      case 0 -> delete(key);
      case 1 -> add(key, 1);
      case 2 -> Commands.touch(key, random.nextInt(50), Commands.ALWAYS, false);
      case 3 -> txn(anyWrite(random), anyWrite(random));
      default -> putFor(key, LARGE.substring(random.nextInt(LARGE.length())), random.nextInt(50));
    };
  }
}
