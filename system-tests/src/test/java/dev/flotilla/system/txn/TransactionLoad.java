package dev.flotilla.system.txn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.history.SerializabilityChecker;
import dev.flotilla.net.Network;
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
 * Callers that transfer money and append to lists, among plain operations and snapshots: over HTTP,
 * with the Java client through the balancers, and with a direct one. Each request must get an
 * outcome, so a majority of each group and one balancer must be there most of the time.
 */
public final class TransactionLoad implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(2);

  /** What a caller does in turn. It returns the keys that it has written. */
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
   * @param balancers their addresses
   * @param prefix of its keys, which nobody else may write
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
    // A snapshot of all accounts often needs locks, so that more of them would starve the rest.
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
   * Waits until so many transactions of each kind and way have begun, and written to several
   * groups.
   *
   * @return how many did so in all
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

  /** How many transactions have begun and written to several groups while this ran. */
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

  /** How many numbered transactions two different balancers have answered alike. */
  int answeredTwice() {
    return httpSenders.stream().mapToInt(HttpSender::answeredTwice).sum();
  }

  private void assertNothingFailed() {
    if (!failures.isEmpty()) {
      throw new AssertionError("callers have failed: " + failures, failures.peek());
    }
  }

  /** Ends the load, judges balances and lists, and says what was seen, in a line. */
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
