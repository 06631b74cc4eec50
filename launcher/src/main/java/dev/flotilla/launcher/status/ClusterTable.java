package dev.flotilla.launcher.status;

import dev.flotilla.balancer.redis.RedisOptions;
import dev.flotilla.control.cluster.BackupTarget;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.ClusterView.State;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.Finding;
import dev.flotilla.control.cluster.GroupLocks;
import dev.flotilla.control.cluster.HotSlot;
import dev.flotilla.control.cluster.StatusDocument;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.operations.SiteRoundTrip;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Table.Cell;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.json.Json;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Formats the output of {@code flotilla status} as text or JSON: a table with one row per replica,
 * summary lines, and the findings (diagnosed problems) with advice.
 */
public final class ClusterTable {
  private final ClusterConfig config;
  private final ClusterView view;
  private final Diagnosis diagnosis;

  /** Whether to show the hash by which replicas' states are compared. */
  private final boolean withHash;

  public ClusterTable(
      ClusterConfig config, ClusterView view, Diagnosis diagnosis, boolean withHash) {
    this.config = config;
    this.view = view;
    this.diagnosis = diagnosis;
    this.withHash = withHash;
  }

  private record Row(Group group, Member member) {}

  /** Returns a row for each member of a group, and for each replica that is not a member. */
  private List<Row> rows() {
    return view.groups().stream()
        .flatMap(group ->
            Stream.concat(group.members().stream(), group.others().stream())
                .map(member -> new Row(group, member)))
        .sorted(Comparator.comparingInt(row -> row.member().node().id()))
        .toList();
  }

  public boolean isServing() {
    return diagnosis.isServing();
  }

  /** Formats a replica's state. */
  public static Cell role(Terminal terminal, State state) {
    String text = state.name().toLowerCase(Locale.ROOT);
    return switch (state) {
      case LEADER -> new Cell(text, terminal::green);
      case FOLLOWER, LEARNER -> new Cell(text, UnaryOperator.identity());
      case JOINING, REMOVED -> new Cell(text, terminal::dim);
      case CANDIDATE, FAILED, REPLACED, UNREACHABLE -> new Cell(text, terminal::red);
    };
  }

  /**
   * Returns the table, the summary lines and the findings, whose suggested commands get {@code
   * clusterArguments} appended.
   */
  public String text(Terminal terminal, String clusterArguments) {
    Table table =
        new Table(
            "NODE",
            "GROUP",
            "KIND",
            "ROLE",
            ">TERM",
            ">COMMIT",
            ">APPLIED",
            ">LAG",
            ">PID",
            withHash ? "STATE HASH" : "");
    for (Row row : rows()) {
      Member member = row.member();
      boolean isUnreachable = member.state() == State.UNREACHABLE;
      table.row(
          config.nodeName(member.node().id()),
          row.group().name(),
          row.group().kind().text(),
          isUnreachable
              ? new Cell(member.problem(), terminal::red)
              : role(terminal, member.state()),
          isUnreachable ? "" : member.replica().getTerm(),
          isUnreachable ? "" : member.replica().getCommitIndex(),
          isUnreachable ? "" : member.replica().getAppliedIndex(),
          isUnreachable ? "" : lag(row),
          isUnreachable ? "" : member.node().status().getPid(),
          withHash && !isUnreachable ? hash(member) : "");
    }
    List<String> lines = new ArrayList<>(List.of(table.text(terminal), ""));
    Overview overview = view.overview();
    if (overview != null) {
      lines.addAll(changeLines(view.spareNodes(), overview.progress()));
      lines.addAll(SiteLines.of(overview.sites()));
    }
    view.backup()
        .ifPresent(backup ->
            lines.addAll(
                backupLines(
                    BackupTarget.listFrom(backup),
                    backup.hasRestorableAgeMillis() ? backup.getRestorableAgeMillis() : null)));
    if (hasPortForStaleReads()) {
      lines.add(staleReadsLine(staleReadsMillis(view)));
    }
    lines.add(BalancerTable.summary(view.balancers()));
    lines.addAll(lockLines(GroupLocks.listFrom(view)));
    lines.addAll(QuotaTable.summary(view.quotas()));
    HotSlot.listFrom(view).forEach(hot -> lines.add(terminal.yellow(hot.text())));
    lines.add(formatFindings(terminal, diagnosis, clusterArguments));
    return String.join(System.lineSeparator(), lines);
  }

  private boolean hasPortForStaleReads() {
    return ConfiguredBalancers.all(config).stream().anyMatch(each -> each.redisStale() != null);
  }

  /**
   * Returns the staleness bound of the Redis port for stale reads. The bound grows with a
   * balancer's round trip to its farthest node, so this assumes the longest one between sites.
   */
  private static long staleReadsMillis(ClusterView view) {
    return RedisOptions.maxStalenessMillis(SiteRoundTrip.longestNanos(view.roundTrips()));
  }

  public static String staleReadsLine(long millis) {
    return "Reads at the port balancer.redis-stale may be " + millis + " ms old.";
  }

  /** Returns a line about the keys that transactions have locked, if there are any. */
  public static List<String> lockLines(List<GroupLocks> oldestFirst) {
    long keys = oldestFirst.stream().mapToLong(GroupLocks::locks).sum();
    return oldestFirst.stream()
        .filter(group -> group.locks() > 0)
        .limit(1)
        .map(oldest ->
            "Transactions: %d %s locked. The oldest lock is in %s, and %s old."
                .formatted(
                    keys,
                    keys == 1 ? "key is" : "keys are",
                    oldest.group(),
                    oldest.oldestLockMillis() < 1_000
                        ? oldest.oldestLockMillis() + " ms"
                        : Amounts.seconds(oldest.oldestLockMillis() / 1_000)))
        .toList();
  }

  /** Returns a line with the highest backup age of all targets, and then a line for each. */
  public static List<String> backupLines(
      List<BackupTarget> targets, @Nullable Long worstAgeMillis) {
    if (targets.stream().anyMatch(target -> !target.ageKnown())) {
      return List.of("Backups: their age is not known while meta has no leader.");
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        "Backups: "
            + (targets.size() > 1 ? "in the worst target, " : "")
            + age(worstAgeMillis)
            + ".");
    for (BackupTarget target : targets) {
      String note = target.limitMillis() == null ? "; no further backup is expected" : "";
      lines.add(
          "  "
              + target.name()
              + ": "
              + age(target.restorableAgeMillis())
              + (target.late() ? "; late" : note));
    }
    return lines;
  }

  private static String age(@Nullable Long millis) {
    return millis == null
        ? "none is complete yet"
        : "the newest restorable point is " + Amounts.seconds(millis / 1_000) + " old";
  }

  /** Returns lines about any nodes without replicas and any topology change in progress. */
  public static List<String> changeLines(List<String> spareNodes, Overview.Progress progress) {
    List<String> lines = new ArrayList<>();
    if (!spareNodes.isEmpty()) {
      lines.add("Without replicas: " + String.join(", ", spareNodes));
    }
    lines.addAll(ChangeDisplay.lines(progress));
    return lines;
  }

  /** Formats a timestamp as the local time of day, to the second. */
  public static String formatTime(long millis) {
    return String.format(Locale.ROOT, "%tT", millis);
  }

  /** Formats each finding with its suggested commands, then the conclusion. */
  public static String formatFindings(
      Terminal terminal, Diagnosis diagnosis, String clusterArguments) {
    List<String> lines = new ArrayList<>();
    for (Finding finding : diagnosis.findings()) {
      boolean isBad = finding.severity() == Severity.BAD;
      lines.add(isBad ? terminal.red(finding.text()) : terminal.yellow(finding.text()));
      finding
          .commands()
          .forEach(command ->
              lines.add(
                  "  " + command + (command.startsWith("flotilla ") ? clusterArguments : "")));
      String since =
          finding.sinceMillis() == 0
              ? ""
              : String.format(Locale.ROOT, "since %tT %<tZ, ", finding.sinceMillis());
      lines.add(
          terminal.dim("  " + since + "docs/operate/runbook.md: " + finding.runbook().heading()));
    }
    UnaryOperator<String> serving =
        diagnosis.findings().isEmpty() ? terminal::green : terminal::yellow;
    lines.add(
        diagnosis.isServing()
            ? serving.apply(diagnosis.conclusion())
            : terminal.red(diagnosis.conclusion()));
    return String.join(System.lineSeparator(), lines);
  }

  /** Returns how far the replica's applied index is behind the highest known commit index. */
  private static long lag(Row row) {
    return Math.max(0, row.group().commitIndex() - row.member().replica().getAppliedIndex());
  }

  static String hash(Member member) {
    return HexFormat.of().toHexDigits(member.replica().getStateHash());
  }

  public Map<String, @Nullable Object> document() {
    Map<String, @Nullable Object> document =
        document("nodes", rows().stream().map(this::document).toList(), view, diagnosis);
    document.putAll(StatusDocument.of(view, view.quotas(), diagnosis));
    if (document.containsKey("restorableAgeMillis")) {
      document.put("restorableAge", document.remove("restorableAgeMillis"));
    }
    if (hasPortForStaleReads()) {
      document.put("staleReadsMillis", staleReadsMillis(view));
    }

    return document;
  }

  /** Returns a JSON document with the named list, the leaderless groups, and the findings. */
  public static Map<String, @Nullable Object> document(
      String name, List<?> list, ClusterView view, Diagnosis diagnosis) {
    List<String> leaderless =
        view.groups().stream()
            .filter(group -> group.leader() == null && !view.isBootstrapping(group))
            .map(Group::name)
            .toList();
    return Json.object(
        name,
        list,
        "groupsWithoutLeader",
        leaderless,
        "findings",
        StatusDocument.findings(diagnosis));
  }

  private Map<String, @Nullable Object> document(Row row) {
    Member member = row.member();
    String node = config.nodeName(member.node().id());
    if (member.state() == State.UNREACHABLE) {
      return Json.object("node", node, "group", row.group().name(), "problem", member.problem());
    }
    int leader = member.replica().getLeader();
    return Json.object(
        "node", node,
        "group", row.group().name(),
        "kind", row.group().kind().text(),
        "pid", member.node().status().getPid(),
        "role", member.state().name(),
        "term", member.replica().getTerm(),
        "leader", leader == 0 ? null : config.nodeName(leader),
        "commitIndex", member.replica().getCommitIndex(),
        "appliedIndex", member.replica().getAppliedIndex(),
        "lag", lag(row),
        "snapshotsInstalled", member.replica().getSnapshotsInstalled(),
        "compactions", member.replica().getCompactions(),
        "stateHash", withHash ? hash(member) : null);
  }
}
