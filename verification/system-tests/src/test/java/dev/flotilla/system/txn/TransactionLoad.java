package dev.flotilla.system.txn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.common.net.Network;
import dev.flotilla.history.SerializabilityChecker;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/**
 * A workload of bank transfers and list appends, mixed with plain operations and snapshot reads.
 * Callers use HTTP, the Java client through the balancers, and the Java client directly. Each
 * request must get an outcome, so a majority of each group and one balancer must be up most of the
 * time.
 */
public final class TransactionLoad implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(2);

  /** One of the operations that a caller cycles through. {@code run} returns the keys written. */
  private record Task(String name, Supplier<List<String>> run) {}

  private final Network network = SuiteSecurity.adminNetwork();
  private final HttpClient http =
      SuiteSecurity.http(SuiteSecurity.Party.USER).version(HttpClient.Version.HTTP_1_1).build();
  private final MetaConnection meta;
  private final KeyChooser chooser;
  private final FlotillaClient direct;
  private final FlotillaClient throughBalancers;
  private final BankClients transfers;
  private final AppendClients lists;
  private final List<HttpSender> httpSenders = new ArrayList<>();
  private final List<String> overSeveralGroups = new ArrayList<>();
  private final List<Thread> callers = new ArrayList<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private volatile Map<String, Integer> phase = new ConcurrentSkipListMap<>();
  private volatile boolean stopped;

  /**
   * Starts the workload.
   *
   * @param balancers the balancers' addresses
   * @param prefix the prefix of the workload's keys, which nobody else may write
   */
  public TransactionLoad(ClusterConfig config, List<String> balancers, String prefix) {
    meta = new MetaConnection(FileLayout.of(config), network);
    chooser = new KeyChooser(meta::layout);
    direct = client(balancers).connect();
    throughBalancers = client(balancers).throughBalancers().connect();
    transfers = new BankClients(direct, chooser, prefix);
    lists = new AppendClients(chooser, prefix);
    for (int i = 0; i < 2; i++) {
      httpSenders.add(new HttpSender(http, balancers));
      start("http", "http-" + i, httpSenders.getLast(), List.of());
    }
    start("direct", direct);
    start("balancer", throughBalancers);
  }

  private static FlotillaClientBuilder client(List<String> balancers) {
    return SuiteSecurity.client(balancers.stream().map(SuiteSecurity::url).toArray(String[]::new))
        .connectTimeout(PATIENCE)
        .timeout(PATIENCE);
  }

  private void start(String way, FlotillaClient client) {
    overSeveralGroups.addAll(List.of(way + " transact transfer", way + " transact append"));
    for (int i = 0; i < 2; i++) {
      String caller = way + "-" + i;
      start(
          way,
          caller,
          new JavaSender(client),
          List.of(
              new Task("transact transfer", () -> transfers.byTransact(caller, client)),
              new Task("transact append", () -> lists.byTransact(client)),
              new Task("plain add", () -> transfers.addNothing(client)),
              new Task("plain append", () -> lists.plainly(client))));
    }
  }

  private void start(String way, String caller, TxnSender sender, List<Task> more) {
    overSeveralGroups.addAll(List.of(way + " transfer", way + " append"));
    List<Task> tasks = new ArrayList<>(more);
    tasks.add(new Task("transfer", () -> transfers.byRequest(caller, sender)));
    tasks.add(new Task("append", () -> lists.byRequest(sender)));
    // A snapshot of all accounts often takes locks, so more auditors would starve the other
    // callers.
    if (caller.endsWith("-0")) {
      tasks.add(new Task("audit", () -> transfers.audit(sender)));
    }
    callers.add(Thread.ofPlatform().daemon().name(caller).start(() -> run(way, tasks)));
  }

  private void run(String way, List<Task> tasks) {
    try {
      for (int turn = 0; !stopped; turn++) {
        Task task = tasks.get(turn % tasks.size());
        Map<String, Integer> begunIn = phase;
        if (task.run.get().stream().map(this::groupOf).distinct().count() > 1) {
          begunIn.merge(way + " " + task.name, 1, Integer::sum);
        }
      }
    } catch (RuntimeException | AssertionError e) {
      failures.add(e);
    }
  }

  int groupOf(String key) {
    return chooser.groupOf(key);
  }

  BankClients transfers() {
    return transfers;
  }

  /** The keys of the accounts. */
  public List<String> accounts() {
    return transfers.accounts();
  }

  /**
   * Waits until, for every transaction kind and client type, {@code each} new transactions have
   * written to several groups.
   *
   * @return the total number of such transactions
   */
  public int awaitCommits(int each) {
    Map<String, Integer> counts = new ConcurrentSkipListMap<>();
    phase = counts;
    Awaitility.await("commits over several groups")
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .failFast(this::assertNothingFailed)
        .untilAsserted(() ->
            assertThat(overSeveralGroups)
                .as("%s", counts)
                .allMatch(kind -> counts.getOrDefault(kind, 0) >= each));
    return sum(counts);
  }

  /**
   * Runs the change, and returns how many transactions started and wrote to several groups
   * meanwhile.
   */
  int commitsDuring(Runnable change) {
    Map<String, Integer> counts = new ConcurrentSkipListMap<>();
    phase = counts;
    change.run();
    assertNothingFailed();
    return sum(counts);
  }

  private static int sum(Map<String, Integer> counts) {
    return counts.values().stream().mapToInt(Integer::intValue).sum();
  }

  /**
   * Returns how many transactions with a sequence number got the same response from two balancers.
   */
  int answeredTwice() {
    return httpSenders.stream().mapToInt(HttpSender::answeredTwice).sum();
  }

  private void assertNothingFailed() {
    if (!failures.isEmpty()) {
      throw new AssertionError("callers have failed: " + failures, failures.peek());
    }
  }

  /** Stops the load, verifies the balances and lists, and returns a one-line report. */
  public String finish() throws InterruptedException {
    stopped = true;
    for (Thread caller : callers) {
      caller.join();
    }
    assertNothingFailed();
    transfers.auditAtEnd(new JavaSender(direct));
    SerializabilityChecker.Report report = lists.check(new JavaSender(direct));
    assertThat(report.passed()).as(report.toString()).isTrue();
    return report.toString();
  }

  @Override
  public void close() {
    stopped = true;
    callers.forEach(Thread::interrupt);
    http.shutdownNow();
    throughBalancers.close();
    direct.close();
    meta.close();
    network.close();
  }
}
