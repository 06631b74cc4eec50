package dev.flotilla.simulation.workload;

import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.history.Bank;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The bank workload, as in Jepsen: transactions transfer money between accounts, and snapshots read
 * all accounts. Each account is a counter that stores the difference from the opening balance, so
 * the accounts need no initialization. Each add has the lower bound {@code -OPENING_BALANCE}, which
 * forbids overdrafts.
 */
public final class BankTransfers {
  private static final long OPENING_BALANCE = 12;
  private static final int MAX_AMOUNT = 9;

  private final List<String> accounts;

  /** Checks observed balances against the constant total and the recorded transfers. */
  private final Bank bank;

  BankTransfers(World world, int count) {
    accounts = TxnOps.keys(world.topology(), "bank", count);
    bank = new Bank(balances(_ -> ""));
  }

  List<String> accounts() {
    return accounts;
  }

  void begin(TxnCaller caller, Runnable done) {
    SplittableRandom random = caller.random;
    List<String> pair = TxnOps.sample(accounts, 2, random);
    switch (random.nextInt(8)) {
      case 0 -> read(caller, bank::audit, _ -> done.run());
      case 1 ->
          caller.send(
              new KvRequest.Write(TxnOps.add(pair.getFirst(), 0, -OPENING_BALANCE)),
              _ -> done.run());
      default -> {
        long amount = 1 + random.nextInt(MAX_AMOUNT);
        List<Command> ops =
            List.of(
                TxnOps.add(pair.getFirst(), -amount, -OPENING_BALANCE),
                TxnOps.add(pair.getLast(), amount, -OPENING_BALANCE));
        // Whether only the outcome, not each operation's result, is stored for deduplicating
        // retries.
        boolean outcomeOnly = random.nextInt(4) == 0;
        caller.send(
            new KvRequest.Txn(TxnOps.sample(ops, 2, random), TxnLimits.MAX_BYTES, outcomeOnly),
            result -> {
              bank.recordTransfer(pair.getFirst(), pair.getLast(), amount, result.outcome());
              done.run();
            });
      }
    }
  }

  /**
   * Checks each balance after the last transfer, and passes to the callback whether the read
   * succeeded.
   */
  void readAtEnd(TxnCaller caller, Consumer<Boolean> done) {
    read(caller, bank::auditAtEnd, done);
  }

  private void read(
      TxnCaller caller, Function<Map<String, Long>, List<String>> audit, Consumer<Boolean> done) {
    TxnOps.snapshot(
        caller,
        accounts,
        found -> {
          // The list is empty if the read failed.
          if (!found.isEmpty()) {
            List<String> problems =
                audit.apply(balances(key -> TxnOps.text(found.get(accounts.indexOf(key)))));
            if (!problems.isEmpty()) {
              throw new Violation("a bank's balances are right", String.join("; ", problems));
            }
          }
          done.accept(!found.isEmpty());
        });
  }

  /**
   * Returns the problems with the balances in a copy of the cluster, such as a restored backup.
   *
   * @param values returns a key's value, or an empty string if the key is absent
   */
  public List<String> audit(Function<String, String> values) {
    return bank.audit(balances(values));
  }

  private Map<String, Long> balances(Function<String, String> values) {
    Map<String, Long> balances = new TreeMap<>();
    for (String account : accounts) {
      String text = values.apply(account);
      balances.put(account, OPENING_BALANCE + (text.isEmpty() ? 0 : Long.parseLong(text)));
    }
    return balances;
  }
}
