package dev.flotilla.bench.transactions;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.bench.driver.LoadOperation;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/** The accounts of one workload, which begin with equal balances. */
record AccountBook(List<String> names) {
  /** etcd takes 128 operations in a transaction. */
  static final int BATCH = 125;

  /** So high that no run empties an account. */
  static final long FIRST_BALANCE = 1_000_000_000;

  static AccountBook of(String prefix, int count) {
    return new AccountBook(IntStream.range(0, count).mapToObj(i -> prefix + i).toList());
  }

  void createIn(AccountStore store) {
    batches().forEach(batch -> store.create(batch, FIRST_BALANCE));
  }

  /** Between two different accounts. */
  LoadOperation.Transfer transfer(SplittableRandom random) {
    int from = random.nextInt(names.size());
    int to = (from + random.nextInt(1, names.size())) % names.size();
    return new LoadOperation.Transfer(
        names.get(from).getBytes(UTF_8), names.get(to).getBytes(UTF_8));
  }

  /**
   * To be called when no transfer is in flight.
   *
   * @throws IOException when money has appeared or vanished, or none has moved
   */
  void audit(AccountStore store) throws IOException {
    List<Long> balances =
        batches().stream().flatMap(batch -> store.balances(batch).stream()).toList();
    long total = balances.stream().mapToLong(Long::longValue).sum();
    long expected = FIRST_BALANCE * names.size();
    if (balances.size() != names.size() || total != expected) {
      throw new IOException(
          "%s accounts hold %s, but %s should hold %s"
              .formatted(balances.size(), total, names.size(), expected));
    }
    if (balances.stream().allMatch(balance -> balance == FIRST_BALANCE)) {
      throw new IOException("no transfer has changed an account");
    }
  }

  private List<List<String>> batches() {
    return names.stream().gather(Gatherers.windowFixed(BATCH)).toList();
  }
}
