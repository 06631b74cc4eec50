package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.observability.LiveScrape;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * docs/reference/metrics.md lists exactly the metrics that a node and a balancer serve. {@code
 * -Dflotilla.docs=write} writes the page.
 */
final class MetricsPageTest {
  private static final Pattern LABEL = Pattern.compile("([a-z_]+)=\"");

  /** The labels that Prometheus histograms and summaries add. */
  private static final Set<String> BUILT_IN_LABELS = Set.of("le", "quantile");

  @TempDir Path temp;

  private record Metric(String name, String type, Set<String> labels, String help) {}

  @Test
  void thePageNamesEveryMetricAndNoOther() throws Exception {
    MarkdownPage.assertGenerated("reference/metrics.md", page());
  }

  private String page() throws Exception {
    try (InJvmCluster cluster =
        ClusterBuilder.in(temp.resolve("data"))
            .nodes(3, "east", "central", "west")
            .redisPort()
            .upInThisJvm(1, 3)) {
      ClusterConfig config = cluster.config();
      LiveScrape.addBackupTarget(config);
      LiveScrape.addQuota(config);
      LiveScrape.addSites(config);
      // Retry, because only leaders export some metrics, and a scrape may miss the leader.
      LiveScrape scrape =
          Awaitility.await("metrics of a leader")
              .atMost(Duration.ofSeconds(60))
              .ignoreExceptionsInstanceOf(IOException.class) // a busy node does not answer in time
              .until(
                  () -> LiveScrape.of(config),
                  seen ->
                      seen.names()
                          .containsAll(
                              Set.of(
                                  "flotilla_raft_peer_lag_entries",
                                  "flotilla_backup_target_failing_tasks")));
      List<String> texts = scrape.targets().stream().map(LiveScrape.Target::text).toList();
      return document(String.join("", texts.subList(0, texts.size() - 1)), texts.getLast());
    }
  }

  private static String document(String nodes, String balancer) {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "# Metrics",
                "",
                "Nodes and balancers serve these metrics at `/metrics` on their HTTP ports. A node's metrics"
                    + " also have the label `node`.",
                "No label contains a key, and a group's series end when it is removed. Alert rules"
                    + " and dashboards are in `share/` of a package, or in `deploy/`.",
                "The [Java client](../develop/java.md#metrics-and-log) has its own metrics.",
                "",
                "## Nodes",
                ""));
    table(lines, nodes, Set.of("node"));
    lines.addAll(List.of("", "## Balancers", ""));
    table(lines, balancer, Set.of());
    lines.addAll(
        List.of(
            "",
            "## Both",
            "",
            "Every process also has Micrometer's `jvm_*` and `process_*` metrics. With TLS, the gauges",
            "`flotilla_certificate_expiry_timestamp_seconds` and"
                + " `flotilla_authority_expiry_timestamp_seconds` say when its",
            "certificate and its certificate authority expire, as Unix time in seconds.",
            "Nodes that share a process report the same values for these metrics.",
            ""));
    return String.join("\n", lines);
  }

  private static void table(List<String> lines, String scrape, Set<String> everywhere) {
    lines.add("| metric | type | labels | meaning |");
    lines.add("| --- | --- | --- | --- |");
    for (Metric metric : metrics(scrape).values()) {
      List<String> labels =
          metric.labels().stream().filter(name -> !everywhere.contains(name)).toList();
      lines.add(
          "| `%s` | %s | %s | %s |"
              .formatted(metric.name(), metric.type(), quoted(labels), metric.help().strip()));
    }
  }

  private static String quoted(Collection<String> names) {
    return names.stream().map(name -> "`" + name + "`").collect(Collectors.joining(", "));
  }

  private static Map<String, Metric> metrics(String scrape) {
    Map<String, String> helps = new TreeMap<>();
    Map<String, String> types = new TreeMap<>();
    Map<String, Set<String>> labels = new TreeMap<>();
    for (String line : scrape.split("\n")) {
      String[] words = line.split(" ", 4);
      if (line.startsWith("# HELP ")) {
        helps.put(words[2], words[3]);
      } else if (line.startsWith("# TYPE ")) {
        types.put(words[2], words[3]);
      } else if (!line.isBlank()) {
        int end = line.indexOf('{') < 0 ? line.indexOf(' ') : line.indexOf('{');
        Set<String> seen =
            labels.computeIfAbsent(family(line.substring(0, end), types), n -> new TreeSet<>());
        Matcher label = LABEL.matcher(line);
        while (label.find()) {
          if (!BUILT_IN_LABELS.contains(label.group(1))) {
            seen.add(label.group(1));
          }
        }
      }
    }
    Map<String, Metric> metrics = new TreeMap<>();
    types.forEach((name, type) -> {
      if (name.startsWith("flotilla_")) {
        assertThat(helps.get(name)).as("the meaning of " + name).isNotBlank();
        metrics.put(
            name,
            new Metric(name, type, labels.getOrDefault(name, new TreeSet<>()), helps.get(name)));
      }
    });
    return metrics;
  }

  /** The metric that a line of a histogram belongs to. */
  private static String family(String name, Map<String, String> types) {
    for (String part : List.of("_bucket", "_sum", "_count", "_max")) {
      if (name.endsWith(part)) {
        String family = name.substring(0, name.length() - part.length());
        if (types.containsKey(family)) {
          return family;
        }
      }
    }
    return name;
  }
}
