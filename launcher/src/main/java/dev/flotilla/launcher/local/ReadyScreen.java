package dev.flotilla.launcher.local;

import dev.flotilla.balancer.redis.RedisOptions;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.status.ClusterTable;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.json.Json;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints the summary that {@code flotilla up} and {@code flotilla start} show when the cluster is
 * ready: the nodes, the addresses and example commands, from the {@link ProcessFile}.
 */
final class ReadyScreen {
  /** A node with more groups than this shows counts instead of a list. */
  private static final int MAX_LISTED_GROUPS = 4;

  private final ProcessFile file;
  private final Path directory;

  ReadyScreen(ProcessFile file, Path directory) {
    this.file = file;
    this.directory = directory;
  }

  String balancerUrl() {
    return file.url(file.balancer().http());
  }

  /** Prints the summary under a headline, with the nodes' roles unless {@code view} is null. */
  void print(Terminal terminal, String headline, @Nullable ClusterView view) {
    terminal.line(table(terminal, view).text(terminal));
    terminal.line();
    terminal.line(
        "%s   balancer %s (pid %d)   data %s"
            .formatted(headline, terminal.bold(balancerUrl()), file.balancer().pid(), directory));
    terminal.line();
    terminal.line("Dashboard: " + balancerUrl() + "/");
    file.rootToken()
        .ifPresent(token -> terminal.line("  its token: cat " + ShellWords.quote(token)));
    String etcd = file.balancer().etcd();
    String etcdText = etcd == null ? file.balancer().etcdProblem() : etcdExample(etcd);
    if (etcdText != null) {
      terminal.line("etcd:      " + etcdText);
    }
    String redis = file.balancer().redis();
    String redisText =
        redis == null ? file.balancer().redisProblem() : redisCli(redis) + " set greeting hello";
    if (redisText != null) {
      terminal.line("Redis:     " + redisText);
    }
    // The address of a second Redis port, for clients that accept stale reads.
    String stale = file.balancer().redisStale();
    if (stale != null) {
      terminal.line(
          "Stale:     %s get greeting   (%s)"
              .formatted(redisCli(stale), RedisOptions.STALE_READS_NOTICE));
    }
  }

  private String redisCli(String address) {
    HostPort port = HostPort.parse(address).orElseThrow();
    return "redis-cli"
        + (port.host().equals("127.0.0.1") ? "" : " -h " + port.host())
        + " -p "
        + port.port()
        + (file.adminFiles().isPresent() ? " --tls" + tlsArguments() : "");
  }

  /** Returns an example command for the etcd API, which uses curl if etcdctl is not installed. */
  private String etcdExample(String address) {
    return StartScript.isOnPath("etcdctl")
        ? "etcdctl"
            + tlsArguments()
            + " --endpoints "
            + (file.adminFiles().isPresent() ? file.url(address) : address)
            + " put greeting hello"
        : curl()
            + " -d '{\"key\":\"Z3JlZXRpbmc=\",\"value\":\"aGVsbG8=\"}' "
            + file.url(address)
            + "/v3/kv/put";
  }

  /** Returns the {@code curl} command, with the admin certificate if the cluster uses TLS. */
  String curl() {
    return "curl" + tlsArguments();
  }

  /** Returns the TLS options, which are the same for curl, etcdctl and redis-cli. */
  private String tlsArguments() {
    return file.adminFiles()
        .map(files ->
            " --cacert %s --cert %s --key %s"
                .formatted(
                    ShellWords.quote(files.authorities()),
                    ShellWords.quote(files.certificate()),
                    ShellWords.quote(files.key())))
        .orElse("");
  }

  private Table table(Terminal terminal, @Nullable ClusterView view) {
    Table table =
        new Table("NODE", "GROUP", "GRPC", "HTTP", ">PID", "DIRECTORY", view == null ? "" : "ROLE");
    for (ProcessFile.NodeEntry node : file.nodes()) {
      List<String> groups = view == null ? groups(node) : groups(view, node.id());
      table.row(
          node.name(),
          groups.size() > MAX_LISTED_GROUPS ? groups.size() + " groups" : String.join(",", groups),
          node.grpc(),
          node.http(),
          node.pid(),
          node.directory(),
          view == null ? "" : roles(terminal, view, node.id()));
    }
    return table;
  }

  private static List<String> groups(ProcessFile.NodeEntry node) {
    return node.group().isEmpty() ? List.of() : List.of(node.group().split(","));
  }

  /**
   * Returns a node's groups from the live view, which is more current than {@code cluster.json}
   * because groups can be added and removed at runtime.
   */
  private static List<String> groups(ClusterView view, int node) {
    return view.groups().stream()
        .filter(group ->
            Stream.concat(group.members().stream(), group.others().stream())
                .anyMatch(member -> member.node().id() == node))
        .map(ClusterView.Group::name)
        .toList();
  }

  /** Returns the node's Raft roles as a table cell. */
  private static Object roles(Terminal terminal, ClusterView view, int node) {
    List<ClusterView.State> states =
        view.groups().stream()
            .flatMap(group -> Stream.concat(group.members().stream(), group.others().stream()))
            .filter(member -> member.node().id() == node)
            .map(ClusterView.Member::state)
            .toList();
    if (states.size() == 1) {
      return ClusterTable.role(terminal, states.getFirst());
    }
    Stream<String> names = states.stream().map(state -> state.name().toLowerCase(Locale.ROOT));
    if (states.size() <= MAX_LISTED_GROUPS) {
      return names.collect(Collectors.joining(","));
    }
    Map<String, Long> counts =
        names.collect(Collectors.groupingBy(role -> role, TreeMap::new, Collectors.counting()));
    return counts.entrySet().stream()
        .map(count -> count.getValue() + " " + count.getKey())
        .collect(Collectors.joining(", "));
  }

  /** Returns the JSON summary. {@code readyMillis} counts from the start of the command. */
  Map<String, @Nullable Object> document(long readyMillis) {
    return Json.object(
        "ready", true,
        "readyMillis", readyMillis,
        "cluster", file.cluster(),
        "pid", file.launcherPid(),
        "balancer", balancerUrl(),
        "etcd", file.balancer().etcd(),
        "redis", file.balancer().redis(),
        "redisProblem", file.balancer().redisProblem(),
        "redisStale", file.balancer().redisStale(),
        "rootToken", file.rootToken().map(Path::toString).orElse(null),
        "dataDirectory", directory.toString(),
        "nodes", file.nodes().stream().map(ReadyScreen::document).toList());
  }

  private static Map<String, @Nullable Object> document(ProcessFile.NodeEntry node) {
    return Json.object(
        "name", node.name(),
        "groups", groups(node),
        "grpc", node.grpc(),
        "http", node.http(),
        "pid", node.pid(),
        "directory", node.directory());
  }
}
