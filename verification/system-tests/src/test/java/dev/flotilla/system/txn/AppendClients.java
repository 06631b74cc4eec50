package dev.flotilla.system.txn;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.history.RecordedTransaction.Access;
import dev.flotilla.history.RecordedTransaction.Append;
import dev.flotilla.history.RecordedTransaction.Read;
import dev.flotilla.history.SerializabilityChecker;
import dev.flotilla.history.TransactionRecorder;
import dev.flotilla.history.TransactionRecorder.PendingTransaction;
import dev.flotilla.system.txn.TxnSender.Check;
import dev.flotilla.system.txn.TxnSender.Op;
import dev.flotilla.system.txn.TxnSender.Put;
import dev.flotilla.system.txn.TxnSender.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Appends unique elements to lists, and records what was seen. A transaction reads three lists and
 * appends to two, so that a check without effect would show as write skew. Methods return the keys
 * that they wrote.
 */
final class AppendClients {
  private static final int LISTS = 16;
  private static final int ELEMENTS_PER_GENERATION = 400;

  private final TransactionRecorder recorder = new TransactionRecorder(System::nanoTime);
  private final AtomicInteger elements = new AtomicInteger();
  private final KeyChooser chooser;
  private final String prefix;

  AppendClients(KeyChooser chooser, String prefix) {
    this.chooser = chooser;
    this.prefix = prefix;
  }

  private int generation() {
    return elements.get() / ELEMENTS_PER_GENERATION;
  }

  private List<String> lists(int generation) {
    return IntStream.range(0, LISTS)
        .mapToObj(i -> prefix + "list/" + generation + "/" + i)
        .toList();
  }

  List<String> byRequest(TxnSender sender) {
    List<String> keys = chooser.pick(lists(generation()), 3);
    List<Result> seen = read(keys, () -> sender.snapshot(keys));
    String element = newElement();
    List<Op> ops = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      ops.add(new Put(keys.get(i), longer(seen.get(i), element), seen.get(i).changeRevision()));
    }
    ops.add(new Check(keys.getLast(), seen.getLast().changeRevision()));
    PendingTransaction begun = begin(keys, seen, element);
    return end(begun, sender.send(ops).isPresent(), keys);
  }

  List<String> byTransact(FlotillaClient client) {
    List<String> keys = chooser.pick(lists(generation()), 3);
    List<PendingTransaction> runs = new ArrayList<>();
    client.transact(tx -> {
      List<Result> seen = new ArrayList<>();
      keys.forEach(
          key -> seen.addAll(read(List.of(key), () -> List.of(JavaSender.found(tx.get(key))))));
      String element = newElement();
      for (int i = 0; i < 2; i++) {
        tx.put(keys.get(i), longer(seen.get(i), element));
      }
      return runs.add(begin(keys, seen, element));
    });
    PendingTransaction last = runs.removeLast();
    runs.forEach(PendingTransaction::refused);
    return end(last, true, keys);
  }

  /** A plain get, and a plain put on the condition that the key has not changed. */
  List<String> plainly(FlotillaClient client) {
    List<String> keys = chooser.pick(lists(generation()), 1);
    String key = keys.getFirst();
    List<Result> seen = read(keys, () -> List.of(JavaSender.found(client.get(key))));
    String element = newElement();
    Request.Put put = Request.put(key, longer(seen.getFirst(), element));
    PendingTransaction begun = begin(keys, seen, element);
    return end(
        begun,
        client.execute(put.ifChangeRevision(seen.getFirst().changeRevision())).isPresent(),
        keys);
  }

  /** Reads all lists, since only a read shows a lost append, and judges the history. */
  SerializabilityChecker.Report check(TxnSender sender) {
    for (int generation = 0; generation <= generation(); generation++) {
      List<String> keys = lists(generation);
      read(keys, () -> sender.snapshot(keys));
    }
    return SerializabilityChecker.check(recorder.history());
  }

  private List<Result> read(List<String> keys, Supplier<List<Result>> request) {
    PendingTransaction begun = recorder.begin(List.of());
    List<Result> seen = request.get();
    begun.committed(reads(keys, seen));
    return seen;
  }

  private static List<Access> reads(List<String> keys, List<Result> seen) {
    List<Access> reads = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      String text = seen.get(i).text();
      reads.add(new Read(keys.get(i), text.isEmpty() ? List.of() : List.of(text.split(" "))));
    }
    return reads;
  }

  private String newElement() {
    return Integer.toString(elements.incrementAndGet());
  }

  private static String longer(Result list, String element) {
    return (list.text() + " " + element).strip();
  }

  private static List<String> written(List<String> keys) {
    return keys.stream().limit(2).toList();
  }

  private PendingTransaction begin(List<String> keys, List<Result> seen, String element) {
    List<Access> steps = reads(keys, seen);
    written(keys).forEach(key -> steps.add(new Append(key, element)));
    return recorder.begin(steps);
  }

  private static List<String> end(PendingTransaction begun, boolean committed, List<String> keys) {
    if (!committed) {
      begun.refused();
      return List.of();
    }
    begun.committed();
    return written(keys);
  }
}
