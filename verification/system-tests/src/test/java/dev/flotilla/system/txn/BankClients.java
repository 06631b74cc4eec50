package dev.flotilla.system.txn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.history.Bank;
import dev.flotilla.history.RecordedTransaction.TxnOutcome;
import dev.flotilla.system.txn.TxnSender.Add;
import dev.flotilla.system.txn.TxnSender.Result;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Moves money between accounts. Each transfer also increments its caller's counter, so the caller's
 * next transfer detects a lost or duplicated one. The operations return the keys that they wrote.
 */
final class BankClients {
  private static final int ACCOUNTS = 20;

  /** The opening balance, low enough that some transfers are rejected. */
  private static final long OPENING = 60;

  private static final int MAX_AMOUNT = 30;

  private final KeyChooser chooser;
  private final String prefix;
  private final List<String> accounts;
  private final Bank bank;
  private final Map<String, Long> counters = new ConcurrentHashMap<>();

  BankClients(FlotillaClient client, KeyChooser chooser, String prefix) {
    this.chooser = chooser;
    this.prefix = prefix;
    accounts = IntStream.range(0, ACCOUNTS).mapToObj(i -> prefix + "account/" + i).toList();
    bank = new Bank(accounts.stream().collect(Collectors.toMap(key -> key, _ -> OPENING)));
    accounts.forEach(account -> client.put(account, Long.toString(OPENING)));
  }

  List<String> accounts() {
    return accounts;
  }

  Bank bank() {
    return bank;
  }

  /** The callers' counters. Their sum is the number of transfers. */
  List<String> counters() {
    return List.copyOf(counters.keySet());
  }

  List<String> byRequest(String caller, TxnSender sender) {
    List<String> pair = chooser.pick(accounts, 2);
    long amount = ThreadLocalRandom.current().nextLong(1, MAX_AMOUNT);
    String counter = counterOf(caller);
    List<Add> both = List.of(new Add(pair.get(0), -amount), new Add(pair.get(1), amount));
    // Vary the order, so that the debit, which may fail, runs in either the Commit or a Prepare.
    int first = ThreadLocalRandom.current().nextInt(2);
    Optional<List<Result>> done =
        sender.send(List.of(both.get(first), both.get(1 - first), new Add(counter, 1)));
    if (done.isEmpty()) {
      return List.of();
    }
    record(pair, amount, counter, Long.parseLong(done.get().getLast().text()));
    return pair;
  }

  List<String> byTransact(String caller, FlotillaClient client) {
    List<String> pair = chooser.pick(accounts, 2);
    long amount = ThreadLocalRandom.current().nextLong(1, MAX_AMOUNT);
    String counter = counterOf(caller);
    Optional<Long> count =
        client.transact(tx -> {
          long left = Long.parseLong(tx.get(pair.get(0)).orElseThrow().text()) - amount;
          if (left < 0) {
            return Optional.empty();
          }
          List<Long> others =
              tx.getAll(pair.get(1), counter).stream()
                  .map(value -> value.map(it -> Long.parseLong(it.text())).orElse(0L))
                  .toList();
          tx.put(pair.get(0), Long.toString(left));
          tx.put(pair.get(1), Long.toString(others.get(0) + amount));
          tx.add(counter, 1);
          return Optional.of(others.get(1) + 1);
        });
    count.ifPresent(found -> record(pair, amount, counter, found));
    return count.isPresent() ? pair : List.of();
  }

  private String counterOf(String caller) {
    return prefix + "transfers/" + caller;
  }

  private void record(List<String> pair, long amount, String counter, long count) {
    bank.recordTransfer(pair.get(0), pair.get(1), amount, TxnOutcome.COMMITTED);
    assertThat(count).as(counter).isEqualTo(counters.merge(counter, 1L, Long::sum));
  }

  /** A plain write that changes no balance, but fails the conditions of others. */
  List<String> addNothing(FlotillaClient client) {
    String account = chooser.pick(accounts, 1).getFirst();
    assertThat(client.execute(Request.add(account, 0)).sum()).isBetween(0L, ACCOUNTS * OPENING);
    return List.of(account);
  }

  List<String> audit(TxnSender sender) {
    assertThat(bank.audit(numbers(sender, accounts))).as("a snapshot").isEmpty();
    return List.of();
  }

  /** Verifies the final balances and counters. All writers must have stopped. */
  void auditAtEnd(TxnSender sender) {
    assertThat(bank.auditAtEnd(numbers(sender, accounts))).as("the last balances").isEmpty();
    assertThat(numbers(sender, counters())).isEqualTo(counters);
  }

  static Map<String, Long> numbers(TxnSender sender, List<String> keys) {
    List<Result> found = sender.snapshot(keys);
    Map<String, Long> numbers = new HashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      if (!found.get(i).text().isEmpty()) {
        numbers.put(keys.get(i), Long.parseLong(found.get(i).text()));
      }
    }
    return numbers;
  }
}
