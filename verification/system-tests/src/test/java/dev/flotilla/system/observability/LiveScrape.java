package dev.flotilla.system.observability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.net.Network;
import dev.flotilla.control.source.GrpcClusterSource;
import dev.flotilla.control.source.WriterLease;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.server.config.ClusterConfig;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.awaitility.Awaitility;

/**
 * The metrics that Prometheus would scrape from a running cluster, with each target's job and
 * address.
 */
public record LiveScrape(List<Target> targets) {

  /**
   * One answer to {@code GET /metrics}.
   *
   * @param instance host and port
   */
  public record Target(String job, String instance, String text) {
    /** The lines that are samples. */
    List<String> samples() {
      return text.lines().filter(line -> !line.isBlank() && !line.startsWith("#")).toList();
    }
  }

  /** Scrapes every node and the balancer. */
  public static LiveScrape of(ClusterConfig config) throws IOException, InterruptedException {
    List<Target> targets = new ArrayList<>();
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (ClusterConfig.Node node : config.nodes()) {
        targets.add(target(http, "flotilla-node", node.http().advertise().toString()));
      }
      targets.add(target(http, "flotilla-balancer", config.balancer().advertise().toString()));
    }
    return new LiveScrape(targets);
  }

  /** Registers a backup target, because some metrics exist only per target. */
  public static void addBackupTarget(ClusterConfig config) throws IOException {
    try (Network network = new Network(1);
        GrpcClusterSource source =
            new GrpcClusterSource(config.clusterId(), config.grpcAddresses().values(), network);
        WriterLease lease =
            source.acquireWriterLease("/backups", "a test", Duration.ofMinutes(1))) {
      lease.report(
          ArchiveProgress.newBuilder()
              .setBackupMillis(source.readBackupRecord().getMetaMillis())
              .build());
    }
  }

  /** Sets a quota and waits for the metrics that exist only per quota. */
  public static void addQuota(ClusterConfig config) {
    String balancer = "http://" + config.balancer().advertise();
    configure("quota", "set", "tenant/", "--bytes", "1GiB", "-c", balancer);
    Awaitility.await("the metrics of a quota")
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> of(config).names().contains("flotilla_quota_refused_writes_total"));
  }

  /**
   * Configures sites and waits for their metrics. The nodes must be in the zones east, central and
   * west.
   */
  public static void addSites(ClusterConfig config) {
    String balancer = "http://" + config.balancer().advertise();
    configure("placement", "set", "sites=east,central,west", "-c", balancer);
    Awaitility.await("the metrics of sites")
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() ->
            of(config)
                .names()
                .containsAll(List.of("flotilla_site_listed", "flotilla_site_round_trip_seconds")));
  }

  /** Repeats an idempotent command, because a cold cluster on a busy machine may answer late. */
  private static void configure(String... command) {
    Awaitility.await(String.join(" ", command))
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> {
          CommandRun run = new CommandRun();
          assertThat(run.run(command)).as(run::err).isZero();
        });
  }

  private static Target target(HttpClient http, String job, String instance)
      throws IOException, InterruptedException {
    HttpResponse<String> answer =
        http.send(
            HttpRequest.newBuilder(URI.create("http://" + instance + "/metrics")).build(),
            HttpResponse.BodyHandlers.ofString());
    if (answer.statusCode() != 200) {
      throw new IOException(instance + " answered " + answer.statusCode() + ": " + answer.body());
    }
    return new Target(job, instance, answer.body());
  }

  public Set<String> names() {
    Set<String> names = new TreeSet<>();
    targets.forEach(target -> names.addAll(MetricNames.ofScrape(target.text())));
    return names;
  }

  /**
   * Converts each sample to a constant input series for a promtool rule test, with the labels that
   * Prometheus adds, plus {@code up}. NaN and -Inf samples are omitted.
   *
   * @param steps how many times each value is repeated
   */
  List<Map<String, String>> series(int steps) {
    List<Map<String, String>> series = new ArrayList<>();
    for (Target target : targets) {
      String added = "job=\"" + target.job() + "\",instance=\"" + target.instance() + "\"";
      series.add(series("up{" + added + "}", "1", steps));
      for (String sample : target.samples()) {
        int space = sample.lastIndexOf(' ');
        // promtool's notation has no infinity, which is the age of a backup that was never taken.
        String value = sample.substring(space + 1).replace("+Inf", "1e12");
        if (!value.equals("NaN") && !value.endsWith("Inf")) {
          series.add(
              series(
                  labelled(sample.substring(0, space), added),
                  new BigDecimal(value).toPlainString(),
                  steps));
        }
      }
    }
    return series;
  }

  private static String labelled(String series, String added) {
    int brace = series.indexOf('{');
    if (brace < 0) {
      return series + "{" + added + "}";
    }
    String own = series.substring(brace + 1, series.lastIndexOf('}'));
    return series.substring(0, brace + 1) + added + (own.isEmpty() ? "" : "," + own) + "}";
  }

  private static Map<String, String> series(String name, String value, int steps) {
    Map<String, String> series = new LinkedHashMap<>();
    series.put("series", name);
    series.put("values", value + "+0x" + steps);
    return series;
  }
}
