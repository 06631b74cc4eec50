package dev.flotilla.system.distance;

import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.history.RecordedTransaction.Append;
import dev.flotilla.history.RecordedTransaction.Read;
import dev.flotilla.history.SerializabilityChecker;
import dev.flotilla.history.TransactionRecorder;
import dev.flotilla.system.cluster.SiteCluster;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * A workload of Redis clients in every site, each connected to its local balancer. The clients
 * transfer money, audit the accounts, and enqueue and dequeue jobs. A transfer also appends its
 * number to the statements of both accounts, which yields a history for the serializability
 * checker.
 */
final class SiteLoad implements AutoCloseable {
  private static final int ACCOUNTS = 32;
  private static final int TRANSFERS_PER_STATEMENT = 400;

  /** The number of successful steps required of each caller in each phase of a test. */
  private static final int SUCCESSES = 5;

  private interface Step {
    /** Runs the step and returns whether it succeeded. */
    boolean run(RespSocket socket) throws IOException;
  }

  private record Caller(String site, Thread thread, RespSocket socket, AtomicInteger successes) {}

  private final SiteCluster cluster;
  private final TransactionRecorder history = new TransactionRecorder(System::nanoTime);
  private final AtomicInteger transfers = new AtomicInteger();
  private final AtomicInteger jobs = new AtomicInteger();
  private final Set<String> put = ConcurrentHashMap.newKeySet();
  private final Set<String> taken = ConcurrentHashMap.newKeySet();
  private final List<Caller> callers = new ArrayList<>();
  private final Queue<String> faults = new ConcurrentLinkedQueue<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private volatile boolean stopping;

  SiteLoad(SiteCluster cluster) throws IOException {
    this.cluster = cluster;
    for (String site : cluster.sites().names()) {
      start(site, "transfers", socket -> transfer(socket) && readStatements(socket, pick(2)));
      start(site, "jobs", socket -> putJob(socket) && takeJob(socket));
    }
    start(cluster.sites().names().get(1), "audits", this::audit);
  }

  private void start(String site, String name, Step step) throws IOException {
    RespSocket socket = cluster.redis(site);
    socket.socket().setSoTimeout(0);
    AtomicInteger successes = new AtomicInteger();
    Runnable repeat =
        () -> {
          try {
            while (!stopping) {
              successes.addAndGet(step.run(socket) ? 1 : 0);
            }
          } catch (SocketException _) {
            // Expected if the site was destroyed or the test has ended. Otherwise awaitProgress
            // fails.
          } catch (IOException | RuntimeException | AssertionError e) {
            failures.add(e);
          }
        };
    Thread thread = Thread.ofPlatform().daemon().name(name + " in " + site).start(repeat);
    callers.add(new Caller(site, thread, socket, successes));
  }

  private static String next(RespSocket socket) throws IOException {
    String reply = socket.read();
    if (reply.equals(RespSocket.CLOSED)) {
      throw new SocketException("closed");
    }
    return reply;
  }

  private static String call(RespSocket socket, String line) throws IOException {
    return next(socket.write(command(line.split(" "))));
  }

  /**
   * Returns whether the reply is an error that an injected fault may cause, and records it if so.
   * Any other error fails the test.
   */
  private boolean isFault(String reply) {
    assertThat(reply).matches("(?s)[^-].*|-(TRYAGAIN|LOADING|TIMEOUT) .*");
    return reply.startsWith("-") && faults.add(Thread.currentThread().getName() + ": " + reply);
  }

  /** Parses an array reply into strings, with an empty string for each null. */
  private static List<String> values(String reply) {
    return Stream.of(reply.split(" "))
        .skip(1)
        .filter(word -> word.equals("$-1") || !word.startsWith("$"))
        .map(word -> word.equals("$-1") ? "" : word)
        .toList();
  }

  private static List<String> statements(int generation) {
    return IntStream.range(0, ACCOUNTS).mapToObj(i -> generation + ":statement:" + i).toList();
  }

  private List<String> pick(int count) {
    List<String> keys = new ArrayList<>(statements(transfers.get() / TRANSFERS_PER_STATEMENT));
    Collections.shuffle(keys);
    return keys.subList(0, count);
  }

  private static String balanceOf(String statement) {
    return "balance" + statement.substring(statement.lastIndexOf(':'));
  }

  private boolean transfer(RespSocket socket) throws IOException {
    List<String> pair = pick(2);
    String number = Integer.toString(transfers.incrementAndGet());
    var begun = history.begin(pair.stream().map(key -> new Append(key, number)).toList());
    socket.write(
        command("MULTI")
            + command("DECRBY", balanceOf(pair.getFirst()), number)
            + command("INCRBY", balanceOf(pair.getLast()), number)
            + command("APPEND", pair.getFirst(), number + ",")
            + command("APPEND", pair.getLast(), number + ","));
    for (int i = 0; i < 5; i++) {
      assertThat(next(socket)).isEqualTo(i == 0 ? "+OK" : "+QUEUED");
    }
    String reply = call(socket, "EXEC");
    if (!isFault(reply)) {
      assertThat(reply).startsWith("*4 :");
      begun.committed();
    } else if (!reply.startsWith("-TIMEOUT")) {
      begun.refused();
    }
    return !reply.startsWith("-");
  }

  private boolean readStatements(RespSocket socket, List<String> keys) throws IOException {
    var begun = history.begin(List.of());
    String reply = call(socket, "MGET " + String.join(" ", keys));
    if (isFault(reply)) {
      begun.refused();
      return false;
    }
    List<String> values = values(reply);
    begun.committed(
        IntStream.range(0, keys.size()).mapToObj(i -> read(keys.get(i), values.get(i))).toList());
    return true;
  }

  private static Read read(String key, String statement) {
    return new Read(key, statement.isEmpty() ? List.of() : List.of(statement.split(",")));
  }

  private boolean audit(RespSocket socket) throws IOException {
    List<String> balances = statements(0).stream().map(SiteLoad::balanceOf).toList();
    String reply = call(socket, "MGET " + String.join(" ", balances));
    if (isFault(reply)) {
      return false;
    }
    assertThat(values(reply).stream().filter(it -> !it.isEmpty()).mapToLong(Long::parseLong).sum())
        .as("the total of %s", reply)
        .isZero();
    return true;
  }

  private boolean putJob(RespSocket socket) throws IOException {
    String job = "job-" + jobs.incrementAndGet();
    return !isFault(call(socket, "LPUSH waiting " + job)) && put.add(job);
  }

  private boolean takeJob(RespSocket socket) throws IOException {
    String reply = call(socket, "BLMOVE waiting done RIGHT LEFT 1");
    if (isFault(reply) || !reply.contains("job")) {
      return false;
    }
    String job = reply.substring(reply.indexOf(' ') + 1);
    assertThat(taken.add(job)).as("nobody else has taken %s", job).isTrue();
    return true;
  }

  /** The errors that callers have got so far. */
  List<String> faults() {
    return List.copyOf(faults);
  }

  /** Waits until each caller in these sites has succeeded some more times. */
  void awaitProgress(String... sites) {
    Map<String, Integer> before = successes(List.of(sites));
    Awaitility.await("progress")
        .atMost(SiteWatch.PATIENCE)
        .failFast(() -> assertThat(failures).isEmpty())
        .untilAsserted(() ->
            assertThat(successes(List.of(sites)))
                .allSatisfy((name, now) ->
                    assertThat(now).as(name).isGreaterThanOrEqualTo(before.get(name) + SUCCESSES)));
  }

  private Map<String, Integer> successes(List<String> sites) {
    Map<String, Integer> all = new TreeMap<>();
    callers.stream()
        .filter(caller -> sites.contains(caller.site))
        .forEach(caller -> all.put(caller.thread.getName(), caller.successes.get()));
    return all;
  }

  /**
   * Stops the load, verifies the data as read from the given site, and returns a one-line summary.
   */
  String finish(String site) throws IOException, InterruptedException {
    stopping = true;
    for (Caller caller : callers) {
      assertThat(caller.thread.join(SiteWatch.PATIENCE)).as(caller.thread.getName()).isTrue();
    }
    assertThat(failures).isEmpty();
    try (RespSocket socket = cluster.redis(site)) {
      assertThat(audit(socket)).isTrue();
      // The checker detects a lost transfer only if its statements are read.
      for (int i = 0; i <= transfers.get() / TRANSFERS_PER_STATEMENT; i++) {
        assertThat(readStatements(socket, statements(i))).isTrue();
      }
      List<String> done = values(call(socket, "LRANGE done 0 -1"));
      List<String> waiting = values(call(socket, "LRANGE waiting 0 -1"));
      assertThat(done).containsAll(taken);
      assertThat(Stream.concat(done.stream(), waiting.stream()))
          .containsAll(put)
          .doesNotHaveDuplicates();
    }
    SerializabilityChecker.Report report = SerializabilityChecker.check(history.history());
    assertThat(report.passed()).as(report.toString()).isTrue();
    return "%s; %s transfers, %d jobs, %d errors"
        .formatted(report, transfers, put.size(), faults.size());
  }

  @Override
  public void close() throws IOException {
    stopping = true;
    for (Caller caller : callers) {
      caller.socket.close();
    }
  }
}
