package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.batch;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.list;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.PrepareFlush;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.proto.kv.v1.Survey;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Records that the cache lacks are prefetched, and every result stays the same. */
final class ColdReadsTest {
  private static final int KEYS = 1_000;
  private static final KvOptions OPTIONS = new KvOptions(1, List.of(KvReplica.ALL_SLOTS));

  private final Set<ByteBuffer> prefetched = new HashSet<>();
  private final Set<Integer> prefetchedSlots = new HashSet<>();
  private final KvReplica cold =
      new KvReplica(
          new WriteBackEngine(
              counted(),
              Runnable::run,
              SlowReads.readPool(),
              16 << 10,
              KvStateMachine.SCANNED_PREFIX),
          OPTIONS);
  private final KvReplica plain = new KvReplica(engine(), OPTIONS);
  private int readAlone;
  private int readTogether;

  private static KvEngine engine() {
    return new InMemoryEngine(new SimulatedDisk(), "state");
  }

  private KvEngine counted() {
    KvEngine engine = engine();
    InvocationHandler counter =
        (_, method, arguments) -> {
          if (method.getName().equals("get")) {
            readAlone += prefetched.contains(ByteBuffer.wrap((byte[]) arguments[0])) ? 0 : 1;
          } else if (method.getName().equals("warm")) {
            prefetched.add(ByteBuffer.wrap((byte[]) arguments[0]));
            readTogether++;
          } else if (method.getName().equals("warmRange")) {
            prefetchedSlots.add(KeyCodec.slotOf(((KvEngine.Range) arguments[0]).from()));
          }
          return method.invoke(engine, arguments);
        };
    return (KvEngine)
        Proxy.newProxyInstance(
            KvEngine.class.getClassLoader(), new Class<?>[] {KvEngine.class}, counter);
  }

  private static String key(int number) {
    return "k" + (KEYS + number);
  }

  @BeforeEach
  void load() {
    for (KvReplica replica : List.of(cold, plain)) {
      replica.applyBytes(replica.machine.wake().orElseThrow().command());
      replica.applyEntry(
          IntStream.range(0, KEYS).mapToObj(i -> put(key(i), "1")).toArray(Command[]::new));
    }
    resetCounts();
  }

  private void resetCounts() {
    prefetched.clear();
    readAlone = 0;
    readTogether = 0;
  }

  /** Prefetches for an entry, as a node does when it appends one. */
  private Command[] announced(Command... commands) {
    List<byte[]> bytes = Stream.of(commands).map(Command::toByteArray).toList();
    cold.machine.prefetch(List.of(new CommittedEntry(1, 1, 1, bytes)));
    return commands;
  }

  /** Applies a command without the audit of {@link KvReplica}, which reads records too. */
  private CommandResult applyWithoutAudit(Command command) {
    long index = cold.machine.applied().index() + 1;
    CommittedEntry entry =
        new CommittedEntry(index, 1, cold.nowMillis, List.of(command.toByteArray()));
    return KvReplica.parseResult(cold.machine.apply(List.of(entry)).getFirst().getFirst());
  }

  private static Command[] additions() {
    return IntStream.range(0, 100).mapToObj(i -> add(key(7 * i), 1)).toArray(Command[]::new);
  }

  @Test
  void theWritesOfAnEntryPrefetchTheirRecords() {
    assertThat(cold.applyEntry(announced(additions())))
        .extracting(CommandResult::getNumber)
        .containsOnly(2L);

    assertThat(readTogether).isEqualTo(100);
    assertThat(readAlone).isLessThan(5);
  }

  @Test
  void theWritesOfABatchPrefetchTheirRecords() {
    Command[] puts =
        IntStream.range(0, 200)
            .mapToObj(i -> put(key(3 * i), "x".repeat(50)))
            .toArray(Command[]::new);
    Command batch = batch(0, puts);
    cold.apply(batch);
    plain.apply(batch);
    resetCounts();
    announced(batch);

    assertThat(cold.apply(batch)).isEqualTo(plain.apply(batch));

    assertThat(readTogether).isGreaterThan(190);
    assertThat(readAlone).isLessThan(5);
  }

  @Test
  void aFlushDoesNotReadTheRevisionOfEachSlot() {
    String prefix = "redis/0/";
    cold.applyEntry(
        IntStream.range(0, 2 * KEYS).mapToObj(i -> put(prefix + i, "1")).toArray(Command[]::new));
    resetCounts();
    PrepareFlush step =
        PrepareFlush.newBuilder()
            .setAttempt(TxnSteps.attempt(2, "primary"))
            .setDatabases(1)
            .build();

    CommandResult locked = applyWithoutAudit(Command.newBuilder().setPrepareFlush(step).build());
    applyWithoutAudit(TxnSteps.resolve(step.getAttempt(), locked));

    assertThat(readAlone + readTogether).isLessThan(Slots.COUNT / 100);
    assertThat(cold.query(list(prefix, KEYS)).getKeysList()).isEmpty();
  }

  @Test
  void aRollCallPrefetchesTheKeysThatItFetches() {
    ReadJournal.Builder request = ReadJournal.newBuilder();
    IntStream.range(0, 50).forEach(i -> request.addKeys(utf8(key(i))));

    assertThat(cold.machine.prefetchQuery(request.build().toByteArray(), true)).isDone();
    cold.machine.rollCall(request.build().toByteArray());

    assertThat(readTogether).isEqualTo(50);
    assertThat(readAlone).isZero();
  }

  @Test
  void aListPrefetchesItsRecords() {
    assertThat(cold.query(list("k", KEYS)).getKeysList())
        .isEqualTo(plain.query(list("k", KEYS)).getKeysList());

    assertThat(readTogether).isGreaterThan(KEYS - 10);
    assertThat(readAlone).isLessThan(10);
  }

  @Test
  void aListReadsLittleBeyondItsPage() {
    for (int i = 0; i < 200; i++) {
      cold.apply(put(key(i), "v".repeat(1_000)));
    }
    readTogether = 0;

    assertThat(cold.query(list(KeyInterval.ofPrefix(utf8("k")), KEYS, 30_000, 1_000)).getKeysList())
        .hasSize(29);

    assertThat(readTogether).isBetween(15, 29);
  }

  @Test
  void aListOfLargeValuesReadsThemOneByOne() {
    for (int i = 0; i < 20; i++) {
      cold.apply(put(key(i), "v".repeat(10_000)));
    }
    readTogether = 0;

    assertThat(cold.query(list("k", KEYS)).getKeysList()).hasSize(KEYS);

    assertThat(readTogether).isZero();
  }

  @Test
  void keysThatRepeatOrVanishGiveTheSameResults() {
    SplittableRandom random = new SplittableRandom(3);
    for (int round = 0; round < 300; round++) {
      Command[] entry =
          random
              .ints(random.nextInt(1, 60), 0, KEYS / 4)
              .mapToObj(i -> random.nextInt(5) == 0 ? delete(key(i)) : add(key(i), 1))
              .toArray(Command[]::new);
      assertThat(cold.applyEntry(announced(entry))).isEqualTo(plain.applyEntry(entry));
    }

    assertThat(cold.machine.stateHash()).isEqualTo(plain.machine.stateHash());
    assertThat(readTogether).isGreaterThan(1_000);
  }

  @Test
  void theFirstSurveyOfAMoveLoadsItsSlots() {
    Survey survey = Survey.newBuilder().addSlots(3).addSlots(300).addSlots(Slots.COUNT - 1).build();
    byte[] query = MoveQuery.newBuilder().setSurvey(survey).build().toByteArray();

    assertThat(cold.machine.prefetchQuery(query, /* isRollCall= */ false)).isDone();

    assertThat(prefetchedSlots).containsExactlyInAnyOrderElementsOf(survey.getSlotsList());
  }

  @Test
  void aFollowerLoadsTheSlotsOfAMoveBeforeItTrimsThem() {
    MoveSteps move = new MoveSteps(cold, plain, /* id= */ 5);
    MoveSteps.ok(MoveSteps.send(cold, move.freeze()));
    MoveSteps.ok(MoveSteps.send(cold, move.release()));

    assertThat(prefetchedSlots).containsExactly(MoveSteps.SLOT);
  }
}
