package dev.flotilla.launcher.local;

import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The background load of {@code flotilla demo}. Client threads increment counters continuously, so
 * that a lost or duplicated write shows in the counters' sum.
 */
final class DemoLoad implements AutoCloseable {
  private static final int CLIENTS = 4;
  private static final int COUNTERS = 100;

  private final HttpApi balancer;
  private final List<Thread> clients = new ArrayList<>();
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private volatile boolean running = true;

  /** The totals of a run. The counters' sum is read after the clients have stopped. */
  record Result(long requests, long failed, long counterSum) {}

  DemoLoad(HttpApi balancer) {
    this.balancer = balancer;
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          Thread.ofPlatform().daemon().name("demo-client-" + i).start(this::incrementUntilStopped));
    }
  }

  private void incrementUntilStopped() {
    while (running) {
      try {
        add(sent.getAndIncrement() % COUNTERS, 1);
      } catch (CommandFailure e) {
        failed.incrementAndGet();
      }
    }
  }

  private void add(long counter, int delta) {
    balancer.send("POST", HttpApi.keyPath(key(counter), "add", delta)).orFail(key(counter));
  }

  private static String key(long counter) {
    return "count/" + counter;
  }

  Result finish() throws InterruptedException {
    close();
    for (Thread client : clients) {
      client.join();
    }
    long counterSum = 0;
    for (long counter = 0; counter < Math.min(COUNTERS, sent.get()); counter++) {
      counterSum +=
          Long.parseLong(new String(balancer.read(key(counter)).body(), StandardCharsets.UTF_8));
    }
    return new Result(sent.get(), failed.get(), counterSum);
  }

  @Override
  public void close() {
    running = false;
  }
}
