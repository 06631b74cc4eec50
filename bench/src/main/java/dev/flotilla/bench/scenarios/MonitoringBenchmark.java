package dev.flotilla.bench.scenarios;

import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.LoadClient;
import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.server.Loopback;
import dev.flotilla.bench.server.Processes;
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
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run watching} command, which measures the overhead of monitoring. The command
 * compares writes without monitoring, with the dashboard's event stream (feed) and metrics scrapes,
 * and with a browser that also shows the dashboard. Writes are sent both as HTTP form posts and
 * over the Java client's native gRPC stream.
 *
 * <p>A {@link Candidate} is one of the compared setups, and a {@link Reading} is the result of
 * measuring it once. "Watched" means monitored. {@link Scale} holds the size of a run.
 */
@Command(
    name = "watching",
    description = {
      "Measures the overhead of the dashboard and of scraping metrics.",
      "Runs three groups on nine nodes in separate processes, and the balancer. Each protocol warms up for --warmup. Unlike in production, the browser renders on the cluster's cores, so only the event feed counts as the cluster's overhead."
    })
public final class MonitoringBenchmark extends Benchmark {
  /** How long the load runs before each measurement begins. */
  private static final double LEAD_IN_SECONDS = 3;

  // By default, 5 rounds of 15 seconds, after 60 seconds of warm-up.
  @Mixin private Timing timing = new Timing(/* rounds= */ 5, /* seconds= */ 15, /* warmup= */ 60);

  @Option(
      names = "--clients",
      description =
          "Concurrent clients, first for form posts to the balancer and then for the native stream.")
  private int clients = 64;

  @Option(
      names = "--scrape",
      paramLabel = "TIME",
      converter = Converters.PositiveSeconds.class,
      description = "Interval between scrapes of all metrics endpoints.")
  private double scrape = 5;

  @Option(
      names = "--browser",
      paramLabel = "COMMAND",
      description = "The Chromium executable. Without it, the browser runs are skipped.")
  private String browser = "chromium";

  public MonitoringBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 23_080);
  }

  @Override
  protected Scale validateOptions() {
    require(clients >= 1, "--clients: at least 1");
    return timing.scale();
  }

  /**
   * Runs the comparison for each build of Flotilla: this checkout, and any that it is compared
   * with.
   */
  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    return run(builds, this::compare);
  }

  private void compare(Testbed testbed, TrialRunner runner)
      throws IOException, InterruptedException {
    // Resolve the browser to an absolute path, because it is started in a different working
    // directory. If sh is missing, the error message suggests installing the Debian package "dash".
    String program =
        Loopback.firstOutputLine(
            "dash", "sh", "-c", "p=$(command -v \"$0\") && realpath -qes \"$p\"", browser);
    Deployment cluster = testbed.startFlotilla();
    LoadClient client = testbed.startWriteClient(cluster, Scale.VALUE_BYTES);
    // A load case is a driver (client implementation), a mix of operations and a number of clients.
    LoadCase httpWrites = new LoadCase(FlotillaDrivers.HTTP_FORM, Mix.SET, clients);
    LoadCase streamWrites = new LoadCase(FlotillaDrivers.NATIVE_GRPC, Mix.SET, clients);
    client.run(httpWrites, timing.warmup, 1);
    client.run(streamWrites, timing.warmup, 1);
    for (Experiment experiment : List.of(Experiment.WATCHED_FORMS, Experiment.WATCHED_STREAM)) {
      LoadCase loadCase = experiment == Experiment.WATCHED_FORMS ? httpWrites : streamWrites;
      Reading.Generator unmonitored = _ -> client.run(loadCase, LEAD_IN_SECONDS, timing.seconds);
      Reading.Generator monitored = seconds -> withFeedAndScrapes(cluster, unmonitored, seconds);
      List<Candidate> candidates = new ArrayList<>();
      candidates.add(new Candidate("nobody", cluster, unmonitored));
      candidates.add(new Candidate("feed and scrapes", cluster, monitored));
      if (!program.isEmpty()) {
        candidates.add(
            new Candidate(
                "a browser besides",
                cluster,
                seconds -> withBrowser(testbed, program, cluster, monitored, seconds)));
      }
      runner.measure(experiment, timing.wholeSeconds(), candidates);
    }
  }

  private Reading withFeedAndScrapes(Deployment cluster, Reading.Generator load, int seconds)
      throws IOException, InterruptedException {
    List<String> addresses = new ArrayList<>(cluster.nodeAddresses());
    addresses.add(cluster.address());
    AtomicLong scrapes = new AtomicLong();
    Future<?> feed = LocalHttp.drainStream(cluster.address(), "/api/events");
    try (BackgroundRepeater _ =
        new BackgroundRepeater(
            Timing.duration(scrape),
            () -> {
              for (String address : addresses) {
                scrapes.addAndGet(
                    LocalHttp.send("GET", address, "/metrics", "").statusCode() == 200 ? 1 : 0);
              }
            })) {
      Reading reading = load.run(seconds);
      if (feed.isDone()) {
        throw new IOException("the dashboard's feed has ended");
      }
      return reading.withDetail("scrapes", scrapes.doubleValue());
    } finally {
      feed.cancel(true);
    }
  }

  private static Reading withBrowser(
      Testbed testbed, String program, Deployment cluster, Reading.Generator load, int seconds)
      throws IOException, InterruptedException {
    Processes processes = testbed.newProcesses("browser");
    try {
      processes.start(
          "browser",
          List.of(
              program,
              "--headless=new",
              "--no-sandbox",
              "--disable-gpu",
              "--user-data-dir=" + processes.directory().resolve("profile"),
              "--remote-debugging-port=0",
              "--window-size=1400,1000",
              "http://" + cluster.address() + "/"),
          Map.of());
      return load.run(seconds);
    } finally {
      testbed.discard(processes);
    }
  }
}
