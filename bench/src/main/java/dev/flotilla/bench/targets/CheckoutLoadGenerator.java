package dev.flotilla.bench.targets;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Generates load over Flotilla's native gRPC stream by running a checkout's own {@code flotilla
 * bench run}. This allows a comparison with an old commit, whose nodes the current client cannot
 * talk to.
 *
 * @param sources the environment that names the checkout
 * @param protocolOption the name of the option that selects the protocol in that checkout
 * @param scale the size of the run, which is reduced for a quick smoke test
 */
record CheckoutLoadGenerator(
    BenchEnvironment sources, String protocolOption, Deployment cluster, Scale scale) {
  /** The unmeasured time at the start of each trial, in which the new client JVM warms up. */
  private static final int LEAD_IN_SECONDS = 4;

  /** Returns a warm-up load, whose first run preloads all keys. */
  Reading.Generator warmUp(Mix mix) {
    AtomicBoolean loaded = new AtomicBoolean();
    return seconds -> run(mix, loaded.getAndSet(true) ? "--no-load" : "--load", 0, seconds);
  }

  Reading.Generator trial(Mix mix) {
    return seconds -> run(mix, "--no-load", scale.shortenIfQuick(LEAD_IN_SECONDS), seconds);
  }

  /**
   * Runs a workload (a mix of operation types), and returns its measured throughput and latencies.
   */
  private Reading run(Mix mix, String preloadOption, int leadInSeconds, int seconds)
      throws IOException, InterruptedException {
    List<String> command =
        sources.flotilla(
            "bench",
            "run",
            protocolOption + "=stream",
            "--data-dir=" + cluster.dataDirectory(),
            "--workload=" + mix.label(),
            preloadOption,
            "--clients=" + Scale.CLIENTS,
            "--threads=1",
            "--keys=" + scale.reduceIfQuick(Scale.KEYS),
            "--value-bytes=" + Scale.VALUE_BYTES,
            "--warmup=" + leadInSeconds,
            "--seconds=" + seconds,
            "--output=json");
    String output =
        cluster.processes.run("bench", command, Map.of(), Duration.ofSeconds(seconds + 120L));
    JsonNode row =
        JsonMapper.shared()
            .readTree(output.lines().filter(line -> line.startsWith("{")).findFirst().orElse("{}"))
            .requiredAt("/rows/0");
    return new Reading(
        row.required("operationsPerSecond").asDouble(),
        row.required("measuredSeconds").asDouble(),
        leadInSeconds,
        row.requiredAt("/latencyMicros/p50").asDouble() / 1e3,
        row.requiredAt("/latencyMicros/p99").asDouble() / 1e3,
        row.required("failed").asLong());
  }
}
