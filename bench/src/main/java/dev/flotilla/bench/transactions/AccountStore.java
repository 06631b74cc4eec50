package dev.flotilla.bench.transactions;

import java.io.IOException;
import java.util.List;

/**
 * A database's client that keeps accounts. Its methods block, throw the client's own exceptions,
 * and may be called by many threads.
 */
public interface AccountStore extends AutoCloseable {
  /** Creates at most {@link AccountBook#BATCH} accounts. */
  void create(List<String> accounts, long balance);

  /**
   * Reads both accounts, and moves one unit if neither has changed since. Otherwise it starts
   * again, until its timeout.
   */
  void transfer(String from, String to);

  /** Of those that exist among at most {@link AccountBook#BATCH} accounts, in any order. */
  List<Long> balances(List<String> accounts);

  /** Waits until servers that were paused serve again. */
  void awaitServers() throws IOException, InterruptedException;

  @Override
  void close();
}
