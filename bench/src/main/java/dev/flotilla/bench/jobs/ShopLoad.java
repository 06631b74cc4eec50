package dev.flotilla.bench.jobs;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;

/** The loads on one {@link ShopBackend}. Each run has its own worker, and leaves no job behind. */
final class ShopLoad {
  private static final int MAX_UNFINISHED = 1_000;
  private static final long PAUSE_MILLIS = 20;
  private static final long TIMEOUT_SECONDS = 60;

  private final ShopBackend shop;
  private final AtomicLong orders = new AtomicLong();

  ShopLoad(ShopBackend shop) {
    this.shop = shop;
  }

  /** Orders for the given time. The result also includes the time to finish the last jobs. */
  Reading throughput(double seconds) throws IOException, InterruptedException {
    Semaphore room = new Semaphore(MAX_UNFINISHED);
    long before = orders.get();
    try (ShopBackend.Shipping _ = shop.ship(Scale.CLIENTS, () -> {}, room::release);
        ExecutorService clients = Executors.newFixedThreadPool(Scale.CLIENTS)) {
      long startNanos = System.nanoTime();
      Callable<Boolean> client =
          () -> {
            while (System.nanoTime() - startNanos < seconds * 1e9) {
              acquire(room, 1);
              order();
            }
            return true;
          };
      for (Future<Boolean> end : clients.invokeAll(Collections.nCopies(Scale.CLIENTS, client))) {
        end.get();
      }
      acquire(room, MAX_UNFINISHED);
      return Reading.of(orders.get() - before, startNanos, 0);
    } catch (ExecutionException e) {
      throw new IOException("an order has failed: " + e.getCause(), e);
    }
  }

  /** Orders one job at a time, and measures how long it takes to start. */
  Reading starts(double seconds) throws IOException, InterruptedException {
    Semaphore completed = new Semaphore(0);
    AtomicLong handlerNanos = new AtomicLong();
    Histogram nanos = new Histogram(3);
    try (ShopBackend.Shipping _ =
        shop.ship(Scale.CLIENTS, () -> handlerNanos.set(System.nanoTime()), completed::release)) {
      long startNanos = System.nanoTime();
      while (System.nanoTime() - startNanos < seconds * 1e9) {
        Thread.sleep(PAUSE_MILLIS);
        long orderNanos = System.nanoTime();
        order();
        acquire(completed, 1);
        nanos.recordValue(handlerNanos.get() - orderNanos);
      }
      Reading rate = Reading.of(nanos.getTotalCount(), startNanos, 0);
      return new Reading(
          rate.perSecond(),
          rate.seconds(),
          0,
          nanos.getValueAtPercentile(50) / 1e6,
          nanos.getValueAtPercentile(99) / 1e6,
          0);
    }
  }

  private void order() {
    shop.order(Long.toString(orders.incrementAndGet()));
  }

  static void acquire(Semaphore finished, int jobs) throws IOException, InterruptedException {
    if (!finished.tryAcquire(jobs, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IOException("jobs were not finished within " + TIMEOUT_SECONDS + " s");
    }
  }

  /** Throws unless each order has its label. */
  void audit() throws IOException {
    long labels = shop.countLabels();
    if (labels != orders.get()) {
      throw new IOException(orders + " orders have " + labels + " labels");
    }
  }
}
