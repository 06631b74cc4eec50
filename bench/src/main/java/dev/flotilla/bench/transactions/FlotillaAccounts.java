package dev.flotilla.bench.transactions;

import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Stores the accounts of the bank transfer benchmark in Flotilla, as keys whose values are decimal
 * balances.
 */
record FlotillaAccounts(FlotillaClient client, Deployment cluster) implements AccountStore {

  @Override
  public void create(List<String> accounts, long balance) {
    client
        .executeAll(
            accounts.stream().map(name -> Request.put(name, Long.toString(balance))).toList())
        .forEach(Outcome::orElseThrow);
  }

  @Override
  public void transfer(String from, String to) {
    var unused =
        client.transact(tx -> {
          long source = balance(tx.get(from).orElseThrow());
          long target = balance(tx.get(to).orElseThrow());
          tx.put(from, Long.toString(source - 1));
          tx.put(to, Long.toString(target + 1));
          return source;
        });
  }

  @Override
  public List<Long> balances(List<String> accounts) {
    return client.transact(tx -> tx.getAll(accounts)).stream()
        .flatMap(Optional::stream)
        .map(FlotillaAccounts::balance)
        .toList();
  }

  private static long balance(StoredValue value) {
    return Long.parseLong(value.text());
  }

  /**
   * Resumes the servers, which are paused while another system is measured, and waits until they
   * are ready.
   */
  @Override
  public void awaitServers() throws IOException, InterruptedException {
    cluster.resume();
  }

  @Override
  public void close() {
    client.close();
  }
}
