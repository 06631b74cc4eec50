package dev.flotilla.bench.transactions;

import java.io.IOException;
import java.util.List;

/**
 * The operations of the bank transfer benchmark, implemented once per database. The methods are
 * blocking and thread-safe, and propagate the exceptions of the database's client library.
 */
public interface AccountStore extends AutoCloseable {
  /** Creates at most {@link AccountBook#BATCH_SIZE} accounts. */
  void create(List<String> accounts, long balance);

  /**
   * Transfers one unit optimistically: reads both accounts, and writes them if neither has changed.
   * Conflicts are retried until the client's timeout.
   */
  void transfer(String from, String to);

  /**
   * Returns the balances of the given accounts in any order, omitting missing accounts. At most
   * {@link AccountBook#BATCH_SIZE} accounts may be passed.
   */
  List<Long> balances(List<String> accounts);

  /** Waits until the servers are available again after their processes were paused. */
  void awaitServers() throws IOException, InterruptedException;

  @Override
  void close();
}
