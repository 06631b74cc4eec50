package dev.flotilla.bench.scenarios;

import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.LoadClient;
import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Converters;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run transfer} command, which measures the latency of writes (HTTP form posts) at
 * a fixed rate, with and without leadership transfers.
 *
 * <p>Each of the two setups is a {@link Candidate}, and a {@link Reading} is the result of
 * measuring it once. {@link Scale} holds the size of a run, and {@link Builds} are the Flotilla
 * versions to measure.
 */
@Command(
    name = "transfer",
    description = {
      "Measures how planned leadership transfers affect requests.",
      "Runs three groups on nine nodes in separate processes, and the balancer. Latency is measured from each request's scheduled time."
    })
public final class TransferBenchmark extends Benchmark {
  private static final LoadCase WRITES =
      new LoadCase(FlotillaDrivers.HTTP_FORM, Mix.SET, Scale.CLIENTS);

  /** How long the load runs before each measurement begins. */
  private static final double LEAD_IN_SECONDS = 2;

  private static final Pattern DONE = Pattern.compile("\"done\" *: *true");

  @Mixin private Timing timing = new Timing(/* rounds= */ 3, /* seconds= */ 60, /* warmup= */ 60);

  @Option(names = "--rate", description = "SETs per second, sent as form posts.")
  private double rate = 500;

  @Option(
      names = "--every",
      paramLabel = "TIME",
      converter = Converters.PositiveSeconds.class,
      description = "Interval between transfers.")
  private double intervalSeconds = 2;

  public TransferBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 22_080);
  }

  @Override
  protected Scale validateOptions() {
    require(rate > 0, "--rate: more than 0");
    return timing.scale();
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    return run(builds, this::compare);
  }

  private void compare(Testbed testbed, TrialRunner runner)
      throws IOException, InterruptedException {
    Deployment cluster = testbed.startFlotilla();
    LoadClient client = testbed.startWriteClient(cluster, Scale.VALUE_BYTES);
    // Warm up. The last two arguments are the unmeasured and the measured seconds.
    client.runTrial(new LoadClient.TrialSpec(WRITES, rate, timing.warmup, 1));
    Reading.Generator load =
        _ ->
            client.runTrial(
                new LoadClient.TrialSpec(WRITES, rate, LEAD_IN_SECONDS, timing.seconds));
    runner.measure(
        Experiment.TRANSFERS,
        timing.wholeSeconds(),
        List.of(
            new Candidate("without transfers", cluster, load),
            new Candidate(
                "with transfers", cluster, seconds -> withTransfers(cluster, load, seconds))));
  }

  /**
   * Runs the load while the nodes are made to step down from all their groups, one node after
   * another.
   */
  private Reading withTransfers(Deployment cluster, Reading.Generator load, int seconds)
      throws IOException, InterruptedException {
    List<String> nodes = new ArrayList<>(cluster.nodeAddresses());
    AtomicLong transfers = new AtomicLong();
    Reading reading;
    try (BackgroundRepeater _ =
        new BackgroundRepeater(
            Timing.duration(intervalSeconds),
            () -> {
              String response = LocalHttp.send("POST", nodes.getFirst(), "/step-down", "").body();
              transfers.addAndGet(DONE.matcher(response).results().count());
              Collections.rotate(nodes, -1);
            })) {
      reading = load.run(seconds);
    }
    return reading.withDetail("transfers", transfers.doubleValue());
  }
}
