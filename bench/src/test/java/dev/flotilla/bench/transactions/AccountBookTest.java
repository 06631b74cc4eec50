package dev.flotilla.bench.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.testbed.RunLog;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class AccountBookTest {
  private final AccountBook book = AccountBook.of("a", 2 * AccountBook.BATCH_SIZE + 1);
  private final MapStore store = new MapStore();

  @BeforeEach
  void createAccounts() {
    book.createIn(store);
  }

  @Test
  void aTransferHasTwoDifferentAccounts() {
    SplittableRandom random = new SplittableRandom(1);
    assertThat(Stream.generate(() -> AccountBook.of("a", 2).randomTransfer(random)).limit(50))
        .allSatisfy(transfer -> assertThat(transfer.key()).isNotEqualTo(transfer.to()));
  }

  @Test
  void halfATransferFailsTheAudit() throws IOException {
    store.transfer("a0", "a250");
    book.audit(store);

    store.balances.merge("a250", 1L, Long::sum);
    assertThatIOException()
        .isThrownBy(() -> book.audit(store))
        .withMessage("251 accounts hold 251000000001, but 251 should hold 251000000000");
  }

  @Test
  void aMissingAccountFailsTheAuditAlthoughTheTotalIsRight() {
    store.balances.remove("a1");
    store.balances.merge("a2", AccountBook.INITIAL_BALANCE, Long::sum);

    assertThatIOException().isThrownBy(() -> book.audit(store)).withMessageStartingWith("250 ");
  }

  @Test
  void accountsThatNeverChangedFailTheAudit() {
    assertThatIOException()
        .isThrownBy(() -> book.audit(store))
        .withMessageContaining("no transfer");
  }

  @Test
  void aLoadCountsTheFailuresBeforeItsMeasuredTime() throws IOException, InterruptedException {
    store.refusals.set(3);
    StringWriter told = new StringWriter();
    RunLog log = new RunLog(new PrintWriter(told), 0, "");

    Reading reading = ClosedLoopLoad.ofTransfers(store, book, 4, log).run(0.1, 0.01);

    assertThat(reading.failures()).isEqualTo(3);
    assertThat(told.toString()).contains("3 failed with IllegalStateException");
    book.audit(store);
  }

  private static final class MapStore implements AccountStore {
    final Map<String, Long> balances = new ConcurrentHashMap<>();
    final AtomicInteger refusals = new AtomicInteger();

    @Override
    public void create(List<String> accounts, long balance) {
      assertThat(accounts).hasSizeLessThanOrEqualTo(AccountBook.BATCH_SIZE);
      accounts.forEach(name -> balances.put(name, balance));
    }

    @Override
    public void transfer(String from, String to) {
      if (refusals.getAndDecrement() > 0) {
        throw new IllegalStateException("refused");
      }
      balances.merge(from, -1L, Long::sum);
      balances.merge(to, 1L, Long::sum);
    }

    @Override
    public List<Long> balances(List<String> accounts) {
      return accounts.stream().filter(balances::containsKey).map(balances::get).toList();
    }

    @Override
    public void awaitServers() {}

    @Override
    public void close() {}
  }
}
