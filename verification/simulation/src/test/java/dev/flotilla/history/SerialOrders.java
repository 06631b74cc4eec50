package dev.flotilla.history;

import dev.flotilla.history.RecordedTransaction.Access;
import dev.flotilla.history.RecordedTransaction.Append;
import dev.flotilla.history.RecordedTransaction.Read;
import dev.flotilla.history.RecordedTransaction.TxnOutcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Executes transactions serially, to generate legal histories and to check any history by brute
 * force.
 */
final class SerialOrders {
  private SerialOrders() {}

  /** Tries every order, with and without each transaction whose outcome is unknown. */
  static boolean isLegal(List<RecordedTransaction> history) {
    return search(
        history.stream().filter(t -> t.outcome() != TxnOutcome.REFUSED).toList(), Map.of());
  }

  private static boolean search(List<RecordedTransaction> left, Map<String, List<String>> store) {
    if (left.stream().allMatch(t -> t.outcome() == TxnOutcome.UNKNOWN)) {
      return true;
    }
    for (RecordedTransaction next : left) {
      Map<String, List<String>> after = new HashMap<>(store);
      if (left.stream().noneMatch(other -> other.returnNanos() < next.callNanos())
          && run(next.steps(), after).equals(next.steps())
          && search(left.stream().filter(other -> other.id() != next.id()).toList(), after)) {
        return true;
      }
    }
    return false;
  }

  /** Executes the steps and returns them with the results of their reads. */
  private static List<Access> run(List<Access> steps, Map<String, List<String>> store) {
    List<Access> done = new ArrayList<>();
    for (Access step : steps) {
      List<String> list = store.getOrDefault(step.key(), List.of());
      if (step instanceof Append append) {
        store.put(step.key(), Stream.concat(list.stream(), Stream.of(append.element())).toList());
        done.add(step);
      } else {
        done.add(new Read(step.key(), list));
      }
    }
    return done;
  }

  /**
   * Generates a legal history in which transaction i takes effect at time 10 * i, if at all. The
   * set of keys shifts over time.
   */
  static List<RecordedTransaction> legal(SplittableRandom random, int size, int keys, int spread) {
    Map<String, List<String>> store = new HashMap<>();
    List<RecordedTransaction> history = new ArrayList<>();
    for (int id = 0; id < size; id++) {
      List<Access> steps = new ArrayList<>();
      for (int left = random.nextInt(1, 5); left > 0; left--) {
        String key = "k" + (id / 20 + random.nextInt(keys));
        steps.add(
            random.nextBoolean() ? new Read(key, List.of()) : new Append(key, id + "." + left));
      }
      TxnOutcome ending = random.nextInt(4) > 0 ? TxnOutcome.COMMITTED : anyEnding(random);
      if (ending == TxnOutcome.COMMITTED
          || (ending == TxnOutcome.UNKNOWN && random.nextBoolean())) {
        steps = run(steps, store);
      }
      long at = 10L * id;
      history.add(
          ended(id, steps, at - random.nextInt(spread), at + random.nextInt(spread), ending));
    }
    return history;
  }

  /** Changes one thing, which may or may not make the history illegal. */
  static void mutate(SplittableRandom random, List<RecordedTransaction> history) {
    int index = random.nextInt(history.size());
    RecordedTransaction old = history.get(index);
    List<Access> steps = new ArrayList<>(old.steps());
    long call = old.callNanos();
    long end = old.outcome() == TxnOutcome.UNKNOWN ? call + 20 : old.returnNanos();
    TxnOutcome ending = old.outcome();
    int position = random.nextInt(steps.size());
    switch (random.nextInt(6)) {
      case 0 -> ending = anyEnding(random);
      case 1 -> {
        call = random.nextInt(10 * history.size());
        end = call + random.nextInt(10);
      }
      case 2 -> steps.add(random.nextInt(steps.size()), steps.remove(position));
      default -> {
        if (steps.get(position) instanceof Read read) {
          steps.set(position, misread(random, read, history));
        }
      }
    }
    history.set(index, ended(old.id(), steps, call, end, ending));
  }

  private static Read misread(
      SplittableRandom random, Read read, List<RecordedTransaction> history) {
    List<String> list = new ArrayList<>(read.elements());
    List<String> appended = new ArrayList<>();
    for (RecordedTransaction transaction : history) {
      for (Access step : transaction.steps()) {
        if (step instanceof Append append && append.key().equals(read.key())) {
          appended.add(append.element());
        }
      }
    }
    int how = random.nextInt(4);
    if (list.isEmpty() || how == 0) {
      list.add(appended.isEmpty() ? "strange" : appended.get(random.nextInt(appended.size())));
    } else if (how == 1) {
      list.addFirst(list.remove(random.nextInt(list.size())));
    } else {
      list = list.subList(0, random.nextInt(list.size()));
    }
    return new Read(read.key(), list);
  }

  private static TxnOutcome anyEnding(SplittableRandom random) {
    return TxnOutcome.values()[random.nextInt(TxnOutcome.values().length)];
  }

  private static RecordedTransaction ended(
      int id, List<Access> steps, long call, long end, TxnOutcome ending) {
    return new RecordedTransaction(
        id, steps, call, ending == TxnOutcome.UNKNOWN ? RecordedOperation.NEVER : end, ending);
  }
}
