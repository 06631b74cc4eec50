package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** Threads that each repeat a step at one balancer, and connect again after it was killed. */
final class RedisCallers implements AutoCloseable {
  /** The number of successful steps that each caller needs in each phase of a test. */
  private static final int SUCCESSES = 5;

  interface Step {
    /** Returns whether it has succeeded. */
    boolean run(RespSocket socket) throws IOException;
  }

  private final RedisCluster cluster;
  private final List<Caller> callers = new ArrayList<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private volatile boolean stopping;

  RedisCallers(RedisCluster cluster) {
    this.cluster = cluster;
  }

  void start(String name, int balancer, Step step) {
    startAt(cluster.port(balancer), name + " at " + balancer, step);
  }

  void startAt(int port, String name, Step step) {
    Caller caller = new Caller(name, port, step);
    callers.add(caller);
    caller.thread.start();
  }

  /**
   * Sends a command and waits for its reply without a timeout.
   *
   * @throws Disconnected if the connection closes first
   */
  static String call(RespSocket socket, String... words) throws IOException {
    return next(socket.write(RespSocket.command(words)));
  }

  static String next(RespSocket socket) throws IOException {
    String reply = socket.read();
    if (reply.equals(RespSocket.CLOSED)) {
      throw new Disconnected();
    }
    return reply;
  }

  /**
   * Returns whether the reply is an error that a fault may cause. Any other error fails the test.
   */
  static boolean isFault(String reply) {
    assertThat(reply).matches("(?s)[^-].*|-(TRYAGAIN|LOADING|TIMEOUT) .*");
    return reply.startsWith("-");
  }

  /** The last number of a reply, or 0 if it ends with a null. */
  static long lastNumber(String reply) {
    String last = reply.substring(reply.lastIndexOf(' ') + 1);
    return last.equals("$-1") ? 0 : Long.parseLong(last.replace(":", ""));
  }

  /** Waits until each caller has succeeded some more times. */
  void awaitProgress() {
    Map<String, Long> before = successes();
    Awaitility.await("progress")
        .atMost(RedisCluster.PATIENCE)
        .failFast(this::assertNoFailure)
        .untilAsserted(() ->
            assertThat(successes().entrySet())
                .filteredOn(now -> now.getValue() < before.get(now.getKey()) + SUCCESSES)
                .as("callers that are stuck")
                .isEmpty());
  }

  Map<String, Long> successes() {
    Map<String, Long> all = new TreeMap<>();
    callers.forEach(caller -> all.put(caller.thread.getName(), caller.successes.get()));
    return all;
  }

  private void assertNoFailure() {
    Throwable first = failures.peek();
    if (first != null) {
      throw new AssertionError(first.getMessage(), first);
    }
  }

  /** Closes all connections, even blocked ones, and throws if any step has failed. */
  @Override
  public void close() throws IOException, InterruptedException {
    stopping = true;
    for (Caller caller : callers) {
      RespSocket socket = caller.socket;
      if (socket != null) {
        socket.close();
      }
    }
    for (Caller caller : callers) {
      caller.thread.join();
    }
    assertNoFailure();
  }

  private static final class Disconnected extends SocketException {
    private static final long serialVersionUID = 1;
  }

  private final class Caller {
    private final int port;
    private final Step step;
    private final Thread thread;
    private final AtomicLong successes = new AtomicLong();
    private volatile @Nullable RespSocket socket;

    Caller(String name, int port, Step step) {
      this.port = port;
      this.step = step;
      this.thread = Thread.ofPlatform().name(name).daemon().unstarted(this::run);
    }

    private void run() {
      try {
        Awaitility.await()
            .forever()
            .pollInSameThread()
            .dontCatchUncaughtExceptions()
            .pollInterval(Duration.ofMillis(50))
            .until(this::useOneConnection);
      } catch (RuntimeException | AssertionError e) {
        failures.add(new AssertionError(thread.getName() + ": " + e.getMessage(), e));
      }
    }

    /** Returns whether the test has ended. */
    private boolean useOneConnection() throws IOException {
      try (RespSocket open = new RespSocket(new Socket(), port)) {
        socket = open;
        open.socket().setSoTimeout(0);
        while (!stopping) {
          successes.addAndGet(step.run(open) ? 1 : 0);
        }
      } catch (SocketException _) {
        // Its balancer was killed, or the test has ended.
      }
      return stopping;
    }
  }
}
