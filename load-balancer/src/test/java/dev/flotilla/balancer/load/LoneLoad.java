package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.control.load.LoadAggregatorCalls;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The load statistics of a single balancer, with one-second intervals that the test advances
 * manually.
 */
public final class LoneLoad {
  public final ClusterLoad load;

  private final AtomicLong nanos;
  private volatile Runnable endOfSecond = () -> {};

  /** Creates an instance that reaches no aggregator. */
  public LoneLoad(KvService cluster) {
    this("here:8080", cluster, new MemoryBoards(), new AtomicLong());
  }

  LoneLoad(String name, KvService cluster, LoadAggregatorCalls boards, AtomicLong nanos) {
    this.nanos = nanos;
    RouterEnvironment environment =
        new RouterEnvironment(
            nanos::get,
            (_, task) -> {
              endOfSecond = task;
              return () -> {};
            },
            new Random(name.hashCode() + nanos.get()));
    InstantSource clock = () -> Instant.ofEpochSecond(1_800_000_000, nanos.get());
    load = new ClusterLoad(cluster, null, boards, environment, clock);
    load.start(name, "0.0.0.0");
  }

  public void passSecond() {
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
    endSecond();
  }

  void endSecond() {
    endOfSecond.run();
  }
}
