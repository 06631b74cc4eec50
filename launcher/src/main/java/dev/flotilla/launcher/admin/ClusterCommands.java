package dev.flotilla.launcher.admin;

import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.control.cluster.BackupTarget;
import dev.flotilla.control.cluster.ClusterEvent;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.GroupLocks;
import dev.flotilla.control.cluster.HotSlot;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.operations.Site;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.options.TlsOptions;
import dev.flotilla.launcher.options.TokenOption;
import dev.flotilla.launcher.status.BalancerTable;
import dev.flotilla.launcher.status.ClusterTable;
import dev.flotilla.launcher.status.QuotaTable;
import dev.flotilla.launcher.status.SiteLines;
import dev.flotilla.launcher.status.StateComparison;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Table.Cell;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;

/**
 * The commands {@code status}, {@code watch-cluster}, {@code health} and {@code verify}. Each
 * annotated method is one command and returns its exit code.
 */
public interface ClusterCommands {
  Terminal terminal();

  @Command(
      name = "status",
      description = {
        "Shows every node and group, running migrations, and problems with their remedies.",
        "Exit code 5 when a group accepts no writes."
      },
      footer = {
        "  flotilla status                      the cluster in ./flotilla-data",
        "  flotilla status --hash               with each replica's state hash; see flotilla verify",
        "  flotilla status -c prod.yaml         a remote cluster",
        "  flotilla status -c http://host:8080  groups and leaders, as a balancer sees them"
      })
  default int status(
      @Mixin ClusterOptions options,
      @Mixin TlsOptions tls,
      @Mixin TokenOption token,
      @Option(
              names = "--hash",
              description =
                  "Adds each replica's state hash, which reads the whole state. Hashes are comparable only where APPLIED is equal.")
          boolean hash) {
    Duration timeout = Duration.ofSeconds(hash ? 35 : 3);
    Optional<URI> balancer = options.cluster().balancer();
    if (balancer.isPresent()) {
      JsonNode groups =
          new HttpApi(balancer.get(), timeout, tls.context(Optional.empty()), token.token())
              .get("/api/status");
      return printBalancerStatus(groups, options);
    }
    try (ClusterConnection cluster = options.observe(timeout, hash);
        ClusterViewFetcher views = new ClusterViewFetcher(cluster, Duration.ofSeconds(3))) {
      ClusterView view = views.fetch();
      Diagnosis diagnosis =
          Diagnosis.of(
              view, cluster.installation(), cluster.probeFailedBalancers(view.balancers()));
      ClusterTable table = new ClusterTable(cluster.config(), view, diagnosis, hash);
      options.print(
          terminal(), table.document(), table.text(terminal(), options.cluster().commandSuffix()));
      if (cluster.config().isInsecure()) {
        terminal()
            .printErr(
                "warning: insecure: nothing is encrypted, and without access control everybody is served");
      }
      return exitCode(table.isServing());
    }
  }

  private static int exitCode(boolean serving) {
    return serving ? ExitCode.DONE : ExitCode.NO_QUORUM;
  }

  private int printBalancerStatus(JsonNode status, ClusterOptions options) {
    Table table = new Table("GROUP", "KIND", "LEADER", "ADDRESS", ">TERM", ">SLOTS", "MEMBERS");
    List<String> leaderless = new ArrayList<>();
    for (JsonNode group : status.path("groups")) {
      String leader = group.path("leaderNode").asString("");
      // A "founding" group is still being bootstrapped, and is not expected to have a leader yet.
      if (leader.isEmpty() && !group.path("state").asString("").equals("founding")) {
        leaderless.add(group.path("name").asString("?"));
      }
      table.row(
          group.path("name").asString("?"),
          group.path("kind").asString(""),
          leader.isEmpty()
              ? new Cell("none", terminal()::red)
              : new Cell(leader, terminal()::green),
          group.path("leader").asString(""),
          group.path("term").asLong(0),
          group.path("slots").asLong(0),
          group
              .path("members")
              .valueStream()
              .map(member -> member.path("node").asString("?"))
              .collect(Collectors.joining(" ")));
    }
    List<String> lines = new ArrayList<>(List.of(table.text(terminal()), ""));
    if (status.has("progress")) {
      lines.addAll(
          ClusterTable.changeLines(
              status.path("spareNodes").valueStream().map(JsonNode::asString).toList(),
              Json.MAPPER
                  .readerFor(Overview.Progress.class)
                  .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                  .readValue(status.path("progress"))));
    }
    lines.addAll(SiteLines.of(readList(status, "sites", Site.class)));
    List<BackupTarget> targets = readList(status, "backupTargets", BackupTarget.class);
    if (!targets.isEmpty()) {
      JsonNode age = status.path("restorableAgeMillis");
      lines.addAll(ClusterTable.backupLines(targets, age.isNumber() ? age.asLong() : null));
    }
    if (status.has("staleReadsMillis")) {
      lines.add(ClusterTable.staleReadsLine(status.path("staleReadsMillis").asLong()));
    }
    if (!status.path("balancers").isEmpty()) {
      lines.add(BalancerTable.summary(readList(status, "balancers", BalancerSummary.class)));
    }
    lines.addAll(ClusterTable.lockLines(readList(status, "locks", GroupLocks.class)));
    lines.addAll(QuotaTable.summary(readList(status, "quotas", QuotaStatus.class)));
    readList(status, "hotSlots", HotSlot.class)
        .forEach(hot -> lines.add(terminal().yellow(hot.text())));
    for (JsonNode finding : status.path("findings")) {
      lines.add(finding.path("text").asString(""));
      finding.path("commands").forEach(command -> lines.add("  " + command.asString("")));
    }
    UnaryOperator<String> colour =
        status.path("findings").isEmpty() ? terminal()::green : terminal()::yellow;
    lines.add(
        leaderless.isEmpty()
            ? colour.apply("Every group has a leader.")
            : terminal().red("Without a leader: " + String.join(", ", leaderless)));
    options.print(terminal(), status, lines.toArray(String[]::new));
    return exitCode(leaderless.isEmpty());
  }

  /** Deserializes a list in a balancer's status, which is empty if an older release omits it. */
  static <T> List<T> readList(JsonNode status, String field, Class<T> type) {
    return Json.MAPPER
        .readerForListOf(type)
        .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .readValue(status.has(field) ? status.path(field) : Json.MAPPER.createArrayNode());
  }

  @Command(
      name = "health",
      description = {
        "Commits a no-op entry in every group and prints the latency.",
        "The request goes through the balancer, like a normal write. Exit code 5 if a group fails",
        "to commit."
      },
      footer = {
        "  flotilla health",
        "  flotilla health -o json",
        "  flotilla health -c http://host:8080 --timeout 2s"
      })
  default int health(@Mixin ClientOptions options) {
    HttpApi.Response response = options.client().post("/api/health", Map.of());
    if (!response.document().has("groups")) {
      throw CommandFailure.failed(response.detail(), "Is it a balancer of this version?");
    }
    List<String> unhealthy = new ArrayList<>();
    Table table = new Table("GROUP", "HEALTH", ">TOOK", "LEADER", ">TERM", "");
    for (JsonNode group : response.document().path("groups")) {
      boolean ok = group.path("ok").asBoolean(false);
      String name = group.path("group").asString("?");
      if (!ok) {
        unhealthy.add(name);
      }
      table.row(
          name,
          ok ? new Cell("ok", terminal()::green) : new Cell("no write", terminal()::red),
          String.format(Locale.ROOT, "%.1f ms", group.path("micros").asLong(0) / 1e3),
          group.path("leader").asString(""),
          group.path("term").asLong(0),
          group.path("message").asString(""));
    }
    String conclusion =
        unhealthy.isEmpty()
            ? terminal().green("Every group takes writes.")
            : terminal().red("Took no write: " + String.join(", ", unhealthy));
    options.print(terminal(), response.document(), table.text(terminal()), "", conclusion);
    return exitCode(unhealthy.isEmpty());
  }

  @Command(
      name = "verify",
      description = {
        "Compares the replicas of every group by the hash of their whole state.",
        "Replicas with the same applied index must have the same hash. Exit code 1 if they differ.",
        "",
        "Polls until each replica was seen at the same index as another one, or until --timeout.",
        "Under heavy writes this may fail: exit code 5, with a list of the unchecked replicas."
      },
      footer = {
        "  flotilla verify",
        "  flotilla verify --timeout 60s -o json",
        "  flotilla verify -c prod.yaml"
      })
  default int verify(
      @Mixin ClusterOptions options,
      @Option(
              names = "--timeout",
              paramLabel = "TIME",
              defaultValue = "20s",
              converter = OptionConverters.Timeout.class,
              description = "How long to poll, as in 20s. Default: 20s.")
          Duration timeout)
      throws InterruptedException {
    StateComparison comparison = new StateComparison();
    try (ClusterConnection cluster =
        options.observe(Duration.ofSeconds(35), /* stateHash= */ true)) {
      terminal().progress("looking for replicas at the same index");
      comparison.poll(cluster, timeout);
    }
    List<StateComparison.Verdict> verdicts = comparison.verdicts();
    boolean differ = verdicts.stream().anyMatch(verdict -> !verdict.differing().isEmpty());
    boolean unknown = verdicts.stream().anyMatch(verdict -> !verdict.notCompared().isEmpty());
    Table table = new Table("GROUP", "SAME", ">AT INDEX", "STATE HASH", "");
    for (StateComparison.Verdict verdict : verdicts) {
      table.row(
          verdict.group(),
          String.join(" ", verdict.same()),
          verdict.index(),
          verdict.stateHash(),
          outcome(verdict));
    }
    String conclusion =
        differ
            ? terminal()
                .red("Replicas differ. Stop writing, keep every disk, see docs/operate/runbook.md.")
            : unknown
                ? terminal().yellow("No difference was seen, but not every replica was compared.")
                : terminal().green("All replicas have the same state.");
    options.print(terminal(), Map.of("groups", verdicts), table.text(terminal()), "", conclusion);
    return differ ? ExitCode.FAILED : unknown ? ExitCode.NO_QUORUM : ExitCode.DONE;
  }

  private Cell outcome(StateComparison.Verdict verdict) {
    if (!verdict.differing().isEmpty()) {
      return new Cell("DIFFERENT: " + String.join(" ", verdict.differing()), terminal()::red);
    }
    return verdict.notCompared().isEmpty()
        ? new Cell("equal", terminal()::green)
        : new Cell("not compared: " + String.join(" ", verdict.notCompared()), terminal()::yellow);
  }

  @Command(
      name = "watch-cluster",
      description = {
        "Shows every replica and what changes, until Ctrl-C.",
        "On a terminal, the table updates in place. Otherwise prints one line per change."
      },
      footer = {
        "  flotilla watch-cluster",
        "  flotilla watch-cluster --every 250ms",
        "  flotilla watch-cluster --count 10 > changes.txt",
        "  flotilla watch-cluster -o json          one document per poll"
      })
  default int watch(
      @Mixin ClusterOptions options,
      @Option(
              names = "--every",
              paramLabel = "TIME",
              defaultValue = "1s",
              converter = OptionConverters.Timeout.class,
              description = "Polling interval, as in 500ms. Default: 1s.")
          Duration every,
      @Option(
              names = "--count",
              paramLabel = "N",
              defaultValue = "0",
              description = "Exits after N polls. Default: runs until Ctrl-C.")
          long count)
      throws InterruptedException {
    if (every.toMillis() < 50) {
      throw CommandFailure.usage("--every: expected at least 50ms", "");
    }
    boolean serving = true;
    Deque<String> recentEvents = new ArrayDeque<>();
    try (ClusterConnection cluster =
            options.observe(Duration.ofMillis(900), /* stateHash= */ false);
        ClusterViewFetcher views = new ClusterViewFetcher(cluster, Duration.ofMillis(900))) {
      for (long polls = 1; count == 0 || polls <= count; polls++) {
        ClusterView view = views.fetch();
        ClusterTable table =
            new ClusterTable(
                cluster.config(),
                view,
                view.diagnosis(cluster.installation()),
                /* withHash= */ false);
        serving = table.isServing();
        // The first view contains all events from before the command started.
        List<ClusterEvent> events = polls == 1 ? List.of() : view.events();
        if (options.json()) {
          Map<String, @Nullable Object> document = table.document();
          document.put("changes", events.stream().map(ClusterEvent::text).toList());
          terminal().line(Json.text(document));
        } else {
          show(table.text(terminal(), options.cluster().commandSuffix()), events, recentEvents);
        }
        if (count == 0 || polls < count) {
          Thread.sleep(every);
        }
      }
    }
    return exitCode(serving);
  }

  private void show(String table, List<ClusterEvent> events, Deque<String> recentEvents) {
    List<String> eventLines =
        events.stream()
            .map(event -> ClusterTable.formatTime(event.atMillis()) + "  " + event.text())
            .toList();
    if (!terminal().isInteractive()) {
      eventLines.forEach(terminal()::line);
      return;
    }
    recentEvents.addAll(eventLines);
    while (recentEvents.size() > 12) {
      recentEvents.removeFirst();
    }
    List<String> page = new ArrayList<>();
    page.add(
        terminal().bold("flotilla") + "  " + ClusterTable.formatTime(System.currentTimeMillis()));
    page.add("");
    page.add(table);
    page.add("");
    page.addAll(recentEvents);
    page.add(terminal().dim("Ctrl-C ends"));
    terminal().page(String.join(System.lineSeparator(), page));
  }
}
