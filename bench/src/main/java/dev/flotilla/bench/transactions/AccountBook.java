package dev.flotilla.bench.transactions;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.bench.driver.LoadOperation;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/** The accounts of a bank transfer workload, which all start with the same balance. */
record AccountBook(List<String> names) {
  /**
   * The number of accounts per request, which is below etcd's limit of 128 operations per
   * transaction.
   */
  static final int BATCH_SIZE = 125;

  /** The initial balance, which is high enough that no run can empty an account. */
  static final long INITIAL_BALANCE = 1_000_000_000;

  static AccountBook of(String prefix, int count) {
    return new AccountBook(IntStream.range(0, count).mapToObj(i -> prefix + i).toList());
  }

  void createIn(AccountStore store) {
    batches().forEach(batch -> store.create(batch, INITIAL_BALANCE));
  }

  /** Returns a transfer between two different random accounts. */
  LoadOperation.AccountTransfer randomTransfer(SplittableRandom random) {
    int from = random.nextInt(names.size());
    int to = (from + random.nextInt(1, names.size())) % names.size();
    return new LoadOperation.AccountTransfer(
        names.get(from).getBytes(UTF_8), names.get(to).getBytes(UTF_8));
  }

  /**
   * Verifies the balances. No transfer may be in flight.
   *
   * @throws IOException if an account is missing, the total has changed, or no balance has changed
   */
  void audit(AccountStore store) throws IOException {
    List<Long> balances =
        batches().stream().flatMap(batch -> store.balances(batch).stream()).toList();
    long total = balances.stream().mapToLong(Long::longValue).sum();
    long expected = INITIAL_BALANCE * names.size();
    if (balances.size() != names.size() || total != expected) {
      throw new IOException(
          "%s accounts hold %s, but %s should hold %s"
              .formatted(balances.size(), total, names.size(), expected));
    }
    if (balances.stream().allMatch(balance -> balance == INITIAL_BALANCE)) {
      throw new IOException("no transfer has changed an account");
    }
  }

  private List<List<String>> batches() {
    return names.stream().gather(Gatherers.windowFixed(BATCH_SIZE)).toList();
  }
}
