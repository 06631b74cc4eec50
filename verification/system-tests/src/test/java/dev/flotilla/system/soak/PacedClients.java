package dev.flotilla.system.soak;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaException;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import org.awaitility.Awaitility;

/**
 * Runs each {@link SoakWorkload} in a thread at a fixed rate, and counts its operations and errors.
 * An error is a request that failed, after which the client connects again. A violation is a wrong
 * result, and fails the test.
 */
final class PacedClients implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** The back-off of a client, which would otherwise reconnect in a busy loop during an outage. */
  private static final Duration PAUSE_AFTER_ERROR = Duration.ofMillis(200);

  /** A busy machine can time a request out without any fault, so a few errors are allowed. */
  private static final int OPERATIONS_PER_ALLOWED_ERROR = 100;

  /**
   * How a client spreads its operations over time and over connections.
   *
   * @param interval zero for a receiver, whose steps wait for what another client sends
   */
  record Pace(Duration interval, long stepsPerConnection) {
    static final Pace RECEIVER = new Pace(Duration.ZERO, Long.MAX_VALUE);

    static Pace perSecond(int steps) {
      return new Pace(Duration.ofSeconds(1).dividedBy(steps), Long.MAX_VALUE);
    }

    Pace reconnectingAfter(int steps) {
      return new Pace(interval, steps);
    }
  }

  private final List<Client<?>> clients = new ArrayList<>();
  private final Queue<AssertionError> violations = new ConcurrentLinkedQueue<>();
  private final Queue<String> firstErrors = new ConcurrentLinkedQueue<>();
  private final ReadWriteLock pause = new ReentrantReadWriteLock(/* fair= */ true);
  private volatile boolean inOutage;

  /** Starts a client. A receiver must start after its sender, because it has to stop first. */
  <C extends AutoCloseable> void start(
      String protocol, String name, Pace pace, Callable<C> connector, SoakWorkload<C> workload) {
    Client<C> client = new Client<>(protocol, protocol + " " + name, pace, connector, workload);
    clients.add(client);
    client.thread.start();
  }

  /** Runs a measurement while no client sends anything. */
  void whilePaused(Runnable measurement) {
    pause.writeLock().lock();
    try {
      measurement.run();
    } finally {
      pause.writeLock().unlock();
    }
  }

  /** Allows any number of errors until {@link #endOutage}. */
  void beginOutage() {
    inOutage = true;
  }

  void endOutage() {
    awaitProgress();
    inOutage = false;
  }

  /** Waits until each client has completed an operation that started after this call. */
  void awaitProgress() {
    Map<Client<?>, Long> before = new LinkedHashMap<>();
    clients.forEach(client -> before.put(client, client.operations.get()));
    Awaitility.await()
        .atMost(TIMEOUT)
        .failFast(this::assertNoViolation)
        .untilAsserted(() ->
            assertThat(clients)
                .filteredOn(client -> client.operations.get() < before.get(client) + 2)
                .as("clients without progress")
                .isEmpty());
  }

  void assertHealthy() {
    assertNoViolation();
    assertThat(clients)
        .filteredOn(client -> System.nanoTime() - client.lastSuccessNanos > TIMEOUT.toNanos())
        .as("clients without a success for %s", TIMEOUT)
        .isEmpty();
  }

  private void assertNoViolation() {
    AssertionError first = violations.peek();
    if (first != null) {
      throw new AssertionError(violations.size() + " violations; " + first.getMessage(), first);
    }
  }

  /** Stops the clients, and verifies each workload and the number of errors. */
  void finish() throws Exception {
    for (Client<?> client : clients.reversed()) {
      client.stopped = true;
      assertThat(client.thread.join(TIMEOUT)).as("%s stops", client).isTrue();
    }
    assertNoViolation();
    for (Client<?> client : clients) {
      client.verify();
    }
    byProtocol()
        .forEach((protocol, group) ->
            assertThat(sum(group, client -> client.errors))
                .as("errors outside the outage, of %s", group)
                .isLessThanOrEqualTo(
                    sum(group, client -> client.operations) / OPERATIONS_PER_ALLOWED_ERROR));
  }

  String table() {
    String row = "%-10s %11s %12s %14s %13s%n";
    StringBuilder table =
        new StringBuilder(
            row.formatted(
                "protocol", "operations", "connections", "outage errors", "other errors"));
    byProtocol()
        .forEach((protocol, group) ->
            table.append(
                row.formatted(
                    protocol,
                    sum(group, client -> client.operations),
                    sum(group, client -> client.connections),
                    sum(group, client -> client.outageErrors),
                    sum(group, client -> client.errors))));
    firstErrors.forEach(error -> table.append(error).append('\n'));
    return table.toString();
  }

  private Map<String, List<Client<?>>> byProtocol() {
    return clients.stream()
        .collect(groupingBy(client -> client.protocol, LinkedHashMap::new, toList()));
  }

  private static long sum(List<Client<?>> group, Function<Client<?>, AtomicLong> count) {
    return group.stream().map(count).mapToLong(AtomicLong::get).sum();
  }

  /** Interrupting a virtual thread closes the socket that it waits for. */
  @Override
  public void close() {
    for (Client<?> client : clients) {
      client.stopped = true;
      client.thread.interrupt();
    }
  }

  @SuppressWarnings("try") // no connection throws InterruptedException when it is closed
  private final class Client<C extends AutoCloseable> {
    final String protocol;
    final Thread thread;
    final AtomicLong operations = new AtomicLong();
    final AtomicLong connections = new AtomicLong();
    final AtomicLong outageErrors = new AtomicLong();
    final AtomicLong errors = new AtomicLong();
    volatile long lastSuccessNanos = System.nanoTime();
    volatile boolean stopped;

    private final Pace pace;
    private final Callable<C> connector;
    private final SoakWorkload<C> workload;
    private volatile String lastError = "none";
    private long dueNanos = System.nanoTime();

    Client(
        String protocol, String name, Pace pace, Callable<C> connector, SoakWorkload<C> workload) {
      this.protocol = protocol;
      this.pace = pace;
      this.connector = connector;
      this.workload = workload;
      thread = Thread.ofVirtual().name(name).unstarted(this::run);
    }

    private void run() {
      try {
        while (!stopped) {
          if (!useOneConnection()) {
            Thread.sleep(PAUSE_AFTER_ERROR);
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    /** Returns whether every step on the connection has succeeded. */
    private boolean useOneConnection() throws InterruptedException {
      try (C connection = connector.call()) {
        for (long step = 0; step < pace.stepsPerConnection() && !stopped; step++) {
          stepWhenDue(connection);
          operations.incrementAndGet();
          // Some libraries connect lazily, so only a success shows that there is a connection.
          connections.addAndGet(step == 0 ? 1 : 0);
          lastSuccessNanos = System.nanoTime();
        }
        return true;
      } catch (InterruptedException e) {
        throw e;
      } catch (IOException
          | TimeoutException
          | FlotillaException
          | StatusException
          | StatusRuntimeException e) {
        countError(e);
      } catch (Exception | AssertionError e) {
        violations.add(new AssertionError(thread.getName() + ": " + e, e));
      }
      return false;
    }

    private void countError(Exception error) {
      lastError = error.toString();
      if (inOutage) {
        outageErrors.incrementAndGet();
      } else if (errors.incrementAndGet() == 1) {
        firstErrors.add(thread.getName() + " first failed with " + error);
      }
    }

    private void stepWhenDue(C connection) throws Exception {
      if (pace.interval().isZero()) {
        // A receiver takes no lock, because it would hold it while it waits for a paused sender.
        workload.step(connection);
        return;
      }
      // Missed steps are dropped, so that no burst follows a pause.
      long waitNanos = Math.max(0, dueNanos - System.nanoTime());
      dueNanos = System.nanoTime() + waitNanos + pace.interval().toNanos();
      TimeUnit.NANOSECONDS.sleep(waitNanos);
      pause.readLock().lockInterruptibly();
      try {
        workload.step(connection);
      } finally {
        pause.readLock().unlock();
      }
    }

    void verify() throws Exception {
      try (C connection = connector.call()) {
        workload.verify(connection);
      }
    }

    @Override
    public String toString() {
      return thread.getName() + " (last error: " + lastError + ")";
    }
  }
}
