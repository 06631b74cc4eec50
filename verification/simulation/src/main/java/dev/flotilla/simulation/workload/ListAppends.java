package dev.flotilla.simulation.workload;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.history.RecordedTransaction.Access;
import dev.flotilla.history.RecordedTransaction.Append;
import dev.flotilla.history.RecordedTransaction.Read;
import dev.flotilla.history.RecordedTransaction.TxnOutcome;
import dev.flotilla.history.SerializabilityChecker;
import dev.flotilla.history.TransactionRecorder;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The list-append workload, as in Jepsen's Elle. Reads lists and appends unique elements to them,
 * in transactions and single-key requests, and checks that the history is strictly serializable.
 */
final class ListAppends {
  private static final int MAX_ELEMENTS = 40;
  private static final int MAX_KEYS = 3;

  private final TransactionRecorder recorder;
  private final List<String> active;
  private final List<String> all;
  private int elementCount;

  ListAppends(World world, int lists) {
    recorder = new TransactionRecorder(() -> world.timeline().nowNanos());
    active = TxnOps.keys(world.topology(), "list", lists);
    all = new ArrayList<>(active);
  }

  /** Returns the keys of the lists currently in use. */
  List<String> keys() {
    return List.copyOf(active);
  }

  void begin(TxnCaller caller, Runnable done) {
    List<String> keys = TxnOps.sample(active, 1 + caller.random.nextInt(MAX_KEYS), caller.random);
    read(
        caller,
        keys,
        found -> {
          if (found.isEmpty() || caller.random.nextInt(4) == 0) {
            done.run();
          } else {
            append(caller, keys, found, done);
          }
        });
  }

  /** Reads every list that was ever used, and passes to the callback whether the read succeeded. */
  void readAll(TxnCaller caller, Consumer<Boolean> done) {
    read(caller, List.copyOf(all), found -> done.accept(!found.isEmpty()));
  }

  private void read(TxnCaller caller, List<String> keys, Consumer<List<KvAnswer>> done) {
    TransactionRecorder.PendingTransaction pending = recorder.begin(List.of());
    Consumer<List<KvAnswer>> record =
        found -> {
          if (!found.isEmpty()) {
            pending.committed(
                IntStream.range(0, keys.size())
                    .mapToObj(i -> asRead(keys.get(i), found.get(i)))
                    .toList());
          }
          done.accept(found);
        };
    if (keys.size() > 1) {
      // Read the keys atomically. The result is empty if the read failed.
      TxnOps.snapshot(caller, keys, record);
    } else {
      caller.send(
          TxnOps.singleKeyRead(keys.getFirst()),
          result -> record.accept(result.answer() == null ? List.of() : List.of(result.answer())));
    }
  }

  private static Read asRead(String key, KvAnswer response) {
    String text = TxnOps.text(response);
    return new Read(key, text.isEmpty() ? List.of() : List.of(text.split(" ")));
  }

  /**
   * Sends a transaction that appends to some of the lists just read, verifies that none of them has
   * changed, and may then read one more list.
   */
  private void append(TxnCaller caller, List<String> keys, List<KvAnswer> found, Runnable done) {
    List<Command> ops = new ArrayList<>();
    List<Access> steps = new ArrayList<>();
    int alwaysAppendIndex = caller.random.nextInt(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      String key = keys.get(i);
      Read read = asRead(key, found.get(i));
      // A key's change revision is that of the last change to its value or expiry, or 0 if it is
      // absent.
      Condition unchanged =
          Conditions.changeRevisionIs(
              found.get(i) instanceof KvAnswer.Found list ? list.changeRevision() : 0);
      steps.add(read);
      if (i == alwaysAppendIndex || caller.random.nextBoolean()) {
        String element = "e" + ++elementCount;
        steps.add(new Append(key, element));
        ops.add(TxnOps.put(key, (TxnOps.text(found.get(i)) + " " + element).strip(), unchanged, 0));
      } else {
        ops.add(TxnOps.check(key, unchanged));
      }
      if (read.elements().size() >= MAX_ELEMENTS && active.contains(key)) {
        active.set(active.indexOf(key), key + "+");
        all.add(key + "+");
      }
    }
    List<String> extraReads = TxnOps.sample(active, caller.random.nextInt(2), caller.random);
    extraReads.forEach(key -> ops.add(TxnOps.get(key)));
    TransactionRecorder.PendingTransaction pending = recorder.begin(steps);
    caller.send(
        ops.size() == 1 ? new KvRequest.Write(ops.getFirst()) : new KvRequest.Txn(ops),
        result -> {
          if (result.answer() instanceof KvAnswer.Committed committed) {
            extraReads.forEach(
                key -> steps.add(asRead(key, committed.answer(keys.size(), ops.getLast()))));
          }
          if (result.outcome() == TxnOutcome.COMMITTED) {
            pending.committed(steps);
          } else if (result.outcome() == TxnOutcome.REFUSED) {
            pending.refused();
          }
          done.run();
        });
  }

  /** Returns the number of transactions that took effect. */
  int checkHistory() {
    SerializabilityChecker.Report report = SerializabilityChecker.check(recorder.history());
    if (!report.passed()) {
      throw new Violation("transactions are strictly serializable", report.toString());
    }
    return report.effective();
  }
}
