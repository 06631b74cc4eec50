package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.LocalLoadClient;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.load.ArrivalSchedule;
import dev.flotilla.bench.load.LoadPlan;
import dev.flotilla.bench.load.LoadResult;
import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.OperationSource;
import dev.flotilla.bench.protocol.Protocol;
import dev.flotilla.bench.protocol.RespProtocol;
import dev.flotilla.bench.testbed.RunLog;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * A closed-loop load whose connections are divided among local ports, with one thread per port.
 *
 * @param operations generates the next operation, and is called from all threads
 */
public record CommandLoop(
    List<Integer> ports,
    int connections,
    Protocol<?> protocol,
    Function<SplittableRandom, LoadOperation> operations,
    RunLog log)
    implements RedisLoad.Generator {

  /**
   * Runs the load unmeasured for {@code leadIn} seconds, and then measures it. Failures outside the
   * measured interval are counted too, because timeouts tend to occur after the interval ends.
   */
  @Override
  public Reading run(double leadIn, double seconds) throws IOException, InterruptedException {
    AtomicLong failures = new AtomicLong();
    LoadResult result =
        run(ports, connections, protocol, (_, _) -> source(failures), leadIn, seconds);
    // Log the count of each error code, with the text (sample) of its first failure.
    result
        .stats()
        .failures()
        .forEach((code, all) ->
            log.print("%d failed with %s: %s", all.count(), code, all.first().sample()));
    Reading reading = LocalLoadClient.toReading(result, leadIn);
    return new Reading(
        reading.perSecond() * depth(),
        reading.seconds(),
        leadIn,
        reading.p50Millis(),
        reading.p99Millis(),
        failures.get(),
        reading.details());
  }

  /** Returns how many operations a request counts as: one for each command of a pipeline. */
  int depth() {
    return protocol instanceof RespProtocol resp ? resp.depth() : 1;
  }

  CommandLoop withOneConnection() {
    return through(ports, 1);
  }

  CommandLoop through(List<Integer> newPorts, int newConnections) {
    return new CommandLoop(newPorts, newConnections, protocol, operations, log);
  }

  /** Returns a copy that counts each request that it sends. */
  CommandLoop counting(AtomicLong sent) {
    Function<SplittableRandom, LoadOperation> counted =
        random -> {
          sent.incrementAndGet();
          return operations.apply(random);
        };
    return new CommandLoop(ports, connections, protocol, counted, log);
  }

  private OperationSource source(AtomicLong failures) {
    // Use a new seed, or this run would find the previous run's keys in the caches.
    SplittableRandom random = new SplittableRandom();
    return new OperationSource() {
      @Override
      public LoadOperation next(int connection) {
        return operations.apply(random);
      }

      @Override
      public void onFailure(int connection, LoadOperation operation) {
        failures.incrementAndGet();
      }
    };
  }

  static LoadResult run(
      List<Integer> ports,
      int clients,
      Protocol<?> protocol,
      OperationSource.Factory source,
      double leadIn,
      double seconds)
      throws IOException, InterruptedException {
    AtomicInteger opened = new AtomicInteger();
    // Each thread opens one driver, a client with that thread's connections.
    Driver.Factory drivers =
        count -> {
          int port = ports.get(opened.getAndIncrement());
          InetSocketAddress server = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
          return protocol.drivers(server, SystemDrivers.TIMEOUT).open(count);
        };
    // The 0 is the seed for random arrival times, which a closed loop does not use.
    LoadPlan plan =
        new LoadPlan(
            drivers,
            clients,
            ports.size(),
            source,
            ArrivalSchedule.CLOSED_LOOP,
            0,
            (long) (leadIn * 1e9),
            Math.max(1, (long) (seconds * 1e9)));
    return new LoadRun(_ -> {}, System::nanoTime).run(plan);
  }
}
