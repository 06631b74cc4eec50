package dev.flotilla.history;

import dev.flotilla.history.RecordedTransaction.Ending;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Judges the balances of accounts between which clients move money. Thread-safe. */
public final class Bank {
  /** What the transfers so far allow an account to have. */
  private record Range(long least, long most) {}

  private final SortedMap<String, Range> accounts = new TreeMap<>();
  private final long total;

  /**
   * @param opening each account's first balance
   */
  public Bank(Map<String, Long> opening) {
    opening.forEach((account, balance) -> accounts.put(account, new Range(balance, balance)));
    total = opening.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Records a transfer once, when its client has stopped retrying it. */
  public synchronized void transferred(String from, String to, long amount, Ending ending) {
    if (ending != Ending.REFUSED) {
      change(from, -amount, ending == Ending.COMMITTED);
      change(to, amount, ending == Ending.COMMITTED);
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
            range.least + (certain ? delta : Math.min(0, delta)),
            range.most + (certain ? delta : Math.max(0, delta))));
  }

  /**
   * Judges the balances of one instant, such as a snapshot or a restore.
   *
   * @return what is wrong; empty if all accounts are there, none is overdrawn, and the total holds
   */
  public synchronized List<String> audit(Map<String, Long> balances) {
    List<String> wrong = new ArrayList<>();
    long sum = 0;
    for (String account : accounts.keySet()) {
      Long balance = balances.get(account);
      if (balance == null) {
        wrong.add(account + " is missing");
      } else {
        sum += balance;
        if (balance < 0) {
          wrong.add(account + " is overdrawn: " + balance);
        }
      }
    }
    if (sum != total) {
      wrong.add("the total is %d instead of %d: %s".formatted(sum, total, new TreeMap<>(balances)));
    }
    return wrong;
  }

  /**
   * Judges the balances after every transfer has been recorded. A transfer that is lost or applied
   * twice keeps the total, but shows here, unless those with unknown outcomes can explain it.
   */
  public synchronized List<String> auditAtEnd(Map<String, Long> balances) {
    List<String> wrong = new ArrayList<>(audit(balances));
    accounts.forEach((account, range) -> {
      Long balance = balances.get(account);
      if (balance != null && (balance < range.least || balance > range.most)) {
        wrong.add(
            "%s has %d, but its transfers leave %d to %d"
                .formatted(account, balance, range.least, range.most));
      }
    });
    return wrong;
  }
}
