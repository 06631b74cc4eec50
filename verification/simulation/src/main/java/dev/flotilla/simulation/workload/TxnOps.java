package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Check;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Factory methods for the keys and operations of simulated transactions. */
final class TxnOps {
  private static final int SHARES_SLOT_EVERY = 4;

  private TxnOps() {}

  /**
   * Returns keys under {@code CHECKED_PREFIX}, whose changes the simulator records to verify
   * listings and watches. Hash tags spread the keys round-robin over the groups of the initial
   * consistent-hash ring, except that every fourth shares the slot of the previous key.
   */
  static List<String> keys(Topology topology, String name, int count) {
    List<String> keys = new ArrayList<>();
    String tag = "";
    for (int i = 0; i < count; i++) {
      if (i % SHARES_SLOT_EVERY != SHARES_SLOT_EVERY - 1) {
        int group = topology.ringGroups().get(i % topology.ringGroups().size()).id();
        String tagPrefix = name + i + ".";
        tag =
            IntStream.iterate(0, n -> n + 1)
                .mapToObj(n -> "{" + tagPrefix + n + "}")
                .filter(text -> topology.slots().groupOf(Slots.of(Operations.bytes(text))) == group)
                .findFirst()
                .orElseThrow();
      }
      keys.add(KeyHistory.CHECKED_PREFIX.toStringUtf8() + tag + i);
    }
    return keys;
  }

  /** Returns up to {@code count} distinct items in random order. */
  static <T> List<T> sample(List<T> items, int count, SplittableRandom random) {
    List<T> remaining = new ArrayList<>(items);
    List<T> chosen = new ArrayList<>();
    while (chosen.size() < count && !remaining.isEmpty()) {
      chosen.add(remaining.remove(random.nextInt(remaining.size())));
    }
    return chosen;
  }

  static Command get(String key) {
    return Command.newBuilder()
        .setRead(Read.newBuilder().setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  /** Returns an operation that only tests a condition. */
  static Command check(String key, Condition condition) {
    return Command.newBuilder()
        .setCheck(Check.newBuilder().setKey(ByteString.copyFromUtf8(key)).setCondition(condition))
        .build();
  }

  static Command put(String key, String value, Condition condition, long ttlMillis) {
    return Writes.put(Operations.bytes(key), Operations.bytes(value), condition, ttlMillis)
        .message();
  }

  static Command delete(String key, Condition condition) {
    return Writes.delete(Operations.bytes(key), condition, /* returnValue= */ false).message();
  }

  static Command add(String key, long delta, long min) {
    return Writes.add(Operations.bytes(key), delta, min, Long.MAX_VALUE, 0).message();
  }

  /** Returns a read that is sent outside any transaction, unlike {@link #get}. */
  static KvRequest singleKeyRead(String key) {
    return Operations.read(key, KvRequest.Consistency.LINEARIZABLE).request();
  }

  /**
   * Reads the keys atomically.
   *
   * @param done receives a {@link KvAnswer.Found} or {@link KvAnswer.Absent} for each key, or an
   *     empty list if the read failed
   */
  static void snapshot(TxnCaller caller, List<String> keys, Consumer<List<KvAnswer>> done) {
    List<Command> gets = keys.stream().map(TxnOps::get).toList();
    caller.send(
        new KvRequest.Txn(gets),
        result ->
            done.accept(
                result.answer() instanceof KvAnswer.Committed read
                    ? IntStream.range(0, gets.size())
                        .mapToObj(i -> read.answer(i, gets.get(i)))
                        .toList()
                    : List.of()));
  }

  /** Returns the value that was read, or an empty string if the key is absent. */
  static String text(KvAnswer read) {
    return read instanceof KvAnswer.Found found ? found.value().toStringUtf8() : "";
  }
}
