package dev.flotilla.bench;

import dev.flotilla.bench.etcd.FanOut;
import dev.flotilla.bench.etcd.KeepAlives;
import dev.flotilla.bench.etcd.Measurement;
import dev.flotilla.bench.protocol.EtcdClient;
import io.grpc.ManagedChannel;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code flotilla bench etcd}: measures watch fan-out and lease renewals through etcd's API. */
@Command(
    name = "etcd",
    description = {
      "Measures watches and leases through etcd's API, on Flotilla or etcd.",
      "",
      "fan-out    one change at a time; latency until the last watcher receives it",
      "renewals   keep-alives of many leases, 64 in flight",
      "",
      "For reads, writes, transactions and ranges: flotilla bench run --protocol etcd"
    },
    abbreviateSynopsis = true,
    sortOptions = false,
    showDefaultValues = true)
final class EtcdCommand implements Callable<Integer> {
  private static final int MAX_OPTION_VALUE = 100_000;

  @Option(names = "--url", description = "URL of the etcd endpoint.")
  private BalancerAddress server = new BalancerAddress("127.0.0.1", 2379);

  @Option(names = "--watchers", description = "Number of watchers, all on one prefix.")
  private int watchers = 1_000;

  @Option(names = "--leases", description = "Number of leases to renew.")
  private int leases = 10_000;

  @Option(
      names = "--connections",
      description = "Number of connections, which the watchers and leases share.")
  private int connections = 10;

  @Option(names = "--warmup", description = "Warm-up seconds per benchmark.")
  private int warmup = 10;

  @Option(names = "--seconds", description = "Measured seconds per benchmark.")
  private int seconds = 10;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws Exception {
    if (Stream.of(watchers, leases, connections, seconds)
            .anyMatch(n -> n < 1 || n > MAX_OPTION_VALUE)
        || warmup < 0
        || warmup > MAX_OPTION_VALUE) {
      throw new ParameterException(spec.commandLine(), "numbers are from 1 to " + MAX_OPTION_VALUE);
    }
    List<ManagedChannel> channels =
        EtcdClient.channels(new InetSocketAddress(server.host(), server.port()), connections);
    PrintWriter out = spec.commandLine().getOut();
    out.printf("%-10s %8s %10s %9s %9s%n", "", "number", "per second", "p50 ms", "p99 ms");
    try {
      try (FanOut fanOut = new FanOut(channels, watchers)) {
        print(out, "fan-out", watchers, fanOut);
      }
      try (KeepAlives renewals = new KeepAlives(channels, leases)) {
        print(out, "renewals", leases, renewals);
      }
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
    return 0;
  }

  private void print(PrintWriter out, String name, int number, Measurement measurement)
      throws InterruptedException {
    measurement.run(TimeUnit.SECONDS.toNanos(warmup));
    Histogram latencies = measurement.run(TimeUnit.SECONDS.toNanos(seconds));
    out.printf(
        Locale.ROOT,
        "%-10s %,8d %,10.0f %9.2f %9.2f%n",
        name,
        number,
        (double) latencies.getTotalCount() / seconds,
        latencies.getValueAtPercentile(50) / 1e6,
        latencies.getValueAtPercentile(99) / 1e6);
    out.flush();
  }
}
