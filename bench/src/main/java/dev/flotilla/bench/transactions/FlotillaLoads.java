package dev.flotilla.bench.transactions;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.OperationSource;
import dev.flotilla.bench.protocol.NativeDrivers;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;

/**
 * Creates the workloads that the transaction benchmark runs against a Flotilla cluster, and owns
 * their keys, accounts and client.
 */
final class FlotillaLoads implements AutoCloseable {
  /** A workload, and the label ({@code subject}) under which its results are reported. */
  record Load(Subject subject, ClosedLoopLoad loop) {}

  /** Ten bank accounts (keys that hold balances), so few that transfers between them conflict. */
  final AccountBook contendedAccounts = AccountBook.of("contended-", 10);

  /** Accesses bank accounts in the cluster, and owns the client. */
  final FlotillaAccounts store;

  private final Dataset data;
  private final KeyPairs pairs;
  private final RunLog log;

  /** Connects to the cluster and preloads all keys. */
  FlotillaLoads(Deployment cluster, int keys, RunLog log) throws IOException, InterruptedException {
    this.log = log;
    Dataset dataset = new Dataset("bench-", keys, Scale.VALUE_BYTES);
    this.data = dataset;
    List<String> addresses = cluster.servers.addresses();
    // The first address is the balancer's.
    List<String> nodes = addresses.subList(1, addresses.size());
    // Preload through drivers (the load generator's clients) that call the leaders directly, with
    // one thread, shared connections and a fixed seed.
    try (NativeDrivers drivers =
        new NativeDrivers(
            cluster.servers.cluster(), nodes, 1, /* separate= */ false, SystemDrivers.TIMEOUT)) {
      pairs = new KeyPairs(keys, number -> drivers.groupOf(dataset.key(number)));
      new LoadRun(_ -> {}, System::nanoTime).load(drivers, 1, OperationSource.everyKey(dataset, 1));
    }
    FlotillaClient client =
        FlotillaClient.builder(nodes.toArray(String[]::new))
            .timeout(SystemDrivers.TIMEOUT)
            .connect();
    store = new FlotillaAccounts(client, cluster);
  }

  List<Load> writes(int clients) {
    return List.of(
        load(Subject.SINGLE_KEY, clients, random -> data.set(randomKey(random), random)),
        load(Subject.ONE_GROUP, clients, random -> sets(pairs.inOneGroup(random), random)),
        load(Subject.TWO_GROUPS, clients, random -> sets(pairs.inTwoGroups(random), random)));
  }

  List<Load> reads() {
    return List.of(
        load(Subject.SINGLE_KEY, Scale.CLIENTS, random -> data.get(randomKey(random))),
        load(Subject.TWO_GROUPS, Scale.CLIENTS, random -> gets(pairs.inTwoGroups(random))));
  }

  /**
   * Returns loads of transfers, each a transaction that decrements one account and increments
   * another.
   */
  List<Load> contendedIncrements(Duration timeout) {
    FlotillaClient client = store.client().withTimeout(timeout);
    return List.of(
        load(Subject.ONE_CLIENT, client, 1, contendedAccounts::randomTransfer),
        load(Subject.MANY_CLIENTS, client, Scale.CLIENTS, contendedAccounts::randomTransfer));
  }

  private int randomKey(SplittableRandom random) {
    return random.nextInt(data.initialCount());
  }

  private LoadOperation sets(KeyPairs.Pair pair, SplittableRandom random) {
    return new LoadOperation.TwoKeyTransaction(
        data.set(pair.first(), random), data.set(pair.second(), random));
  }

  private LoadOperation gets(KeyPairs.Pair pair) {
    return new LoadOperation.TwoKeyTransaction(data.get(pair.first()), data.get(pair.second()));
  }

  private Load load(Subject subject, int clients, Function<SplittableRandom, LoadOperation> next) {
    return load(subject, store.client(), clients, next);
  }

  private Load load(
      Subject subject,
      FlotillaClient client,
      int clients,
      Function<SplittableRandom, LoadOperation> next) {
    return new Load(
        subject,
        new ClosedLoopLoad(new ClientSender(client), clients, next, new SplittableRandom(1), log));
  }

  @Override
  public void close() {
    store.close();
  }
}
