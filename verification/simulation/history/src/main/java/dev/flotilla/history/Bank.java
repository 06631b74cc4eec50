package dev.flotilla.history;

import dev.flotilla.history.RecordedTransaction.TxnOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The checker for a bank workload, in which clients transfer money between accounts and the total
 * must stay constant. This class is thread-safe.
 */
public final class Bank {
  /** The balances that an account may have, given that some transfers have an unknown outcome. */
  private record Range(long min, long max) {}

  private final SortedMap<String, Range> accounts = new TreeMap<>();
  private final long total;

  /** Creates a checker from each account's opening balance. */
  public Bank(Map<String, Long> opening) {
    opening.forEach((account, balance) -> accounts.put(account, new Range(balance, balance)));
    total = opening.values().stream().mapToLong(Long::longValue).sum();
  }

  /**
   * Records a transfer. Must be called once, after the client has stopped retrying the transfer.
   */
  public synchronized void recordTransfer(String from, String to, long amount, TxnOutcome outcome) {
    if (outcome != TxnOutcome.REFUSED) {
      change(from, -amount, outcome == TxnOutcome.COMMITTED);
      change(to, amount, outcome == TxnOutcome.COMMITTED);
    }
  }

  private void change(String account, long delta, boolean certain) {
    Range range = accounts.get(account);
    if (range == null) {
      throw new IllegalArgumentException("no such account: " + account);
    }
    accounts.put(
        account,
        new Range(
            range.min + (certain ? delta : Math.min(0, delta)),
            range.max + (certain ? delta : Math.max(0, delta))));
  }

  /**
   * Checks balances from a single point in time, such as a snapshot read or a restored backup. All
   * accounts must exist, none may be overdrawn, and the total must be unchanged.
   *
   * @return the violations, or an empty list if there are none
   */
  public synchronized List<String> audit(Map<String, Long> balances) {
    List<String> violations = new ArrayList<>();
    long sum = 0;
    for (String account : accounts.keySet()) {
      Long balance = balances.get(account);
      if (balance == null) {
        violations.add(account + " is missing");
      } else {
        sum += balance;
        if (balance < 0) {
          violations.add(account + " is overdrawn: " + balance);
        }
      }
    }
    if (sum != total) {
      violations.add(
          "the total is %d instead of %d: %s".formatted(sum, total, new TreeMap<>(balances)));
    }
    return violations;
  }

  /**
   * Checks the final balances, after every transfer has been recorded. Unlike {@link #audit}, this
   * detects a lost or duplicated transfer, unless transfers with unknown outcomes can explain the
   * difference.
   */
  public synchronized List<String> auditAtEnd(Map<String, Long> balances) {
    List<String> violations = new ArrayList<>(audit(balances));
    accounts.forEach((account, range) -> {
      Long balance = balances.get(account);
      if (balance != null && (balance < range.min || balance > range.max)) {
        violations.add(
            "%s has %d, but its transfers leave %d to %d"
                .formatted(account, balance, range.min, range.max));
      }
    });
    return violations;
  }
}
