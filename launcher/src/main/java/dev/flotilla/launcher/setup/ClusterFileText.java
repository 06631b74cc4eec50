package dev.flotilla.launcher.setup;

import dev.flotilla.launcher.connect.BootstrapChecks;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Generates and edits a YAML cluster file as text, so that the operator's comments and settings are
 * preserved.
 */
final class ClusterFileText {
  static final int VOTERS_PER_GROUP = 3;

  private static final Map<String, Integer> NODE_PORTS = Map.of("grpc", 7001, "http", 8081);
  private static final Map<String, Integer> BALANCER_PORTS =
      Map.of("http", 8080, "etcd", 2379, "redis", 6379, "redis-sentinel", 26379);

  private ClusterFileText() {}

  /**
   * Returns the file of a new cluster, with one slot-owning group for every three machines, and one
   * group for etcd's keys.
   */
  static String create(String name, List<MachineAddress> addresses) {
    StringBuilder text =
        new StringBuilder(
            """
            # After a change of this file, run `flotilla setup create`, and install the bundles again.
            # docs/reference/configuration.md describes all keys.
            cluster: "%s"
            data-dir: /var/lib/flotilla
            tls: tls
            # These are the first members. Later ones are recorded in the cluster, not here.
            groups:
            """
                .formatted(name));
    for (int group = 1; group <= addresses.size() / VOTERS_PER_GROUP; group++) {
      text.append(
          "  - {name: g%s, nodes: %s}\n".formatted(group, votersUpTo(group * VOTERS_PER_GROUP)));
    }
    text.append(
        "  - {name: etcd, id: 100, kind: mvcc, nodes: %s}\n"
            .formatted(votersUpTo(addresses.size())));
    StringBuilder nodes = new StringBuilder("nodes:\n");
    StringBuilder balancers = new StringBuilder("balancers:\n");
    for (int number = 1; number <= addresses.size(); number++) {
      MachineAddress address = addresses.get(number - 1);
      nodes.append(entry("n" + number, address, NODE_PORTS).indent(2));
      balancers.append(
          entry(ClusterMachine.balancerName(number), address, BALANCER_PORTS).indent(2));
    }
    return text.append(nodes).append(balancers).toString();
  }

  private static List<String> votersUpTo(int last) {
    return IntStream.rangeClosed(last - VOTERS_PER_GROUP + 1, last)
        .mapToObj(id -> "n" + id)
        .toList();
  }

  private static String entry(String name, MachineAddress address, Map<String, Integer> ports) {
    StringBuilder entry = new StringBuilder("- name: " + name + "\n");
    new TreeMap<>(ports)
        .forEach((key, port) -> entry.append("  " + key + ": " + address.endpoint(port) + "\n"));
    return entry.toString();
  }

  /**
   * Appends an entry to a top-level list.
   *
   * @param template the addresses of an existing entry, whose ports the new entry reuses
   */
  static String add(
      String text,
      String list,
      String name,
      MachineAddress address,
      Map<String, ClusterConfig.Endpoint> template) {
    MatchResult last = entries(text, list).getLast();
    Map<String, Integer> ports = new TreeMap<>();
    template.forEach((key, endpoint) -> ports.put(key, endpoint.advertise().port()));
    ports
        .keySet()
        // Namespaces are additional etcd ports, which serve other groups. They are in a nested
        // list, which the operator has to add manually.
        .removeIf(key -> key.startsWith("namespaces."));
    String entry = entry(name, address, ports).indent(last.group(1).length()).stripTrailing();
    return text.substring(0, last.end()) + "\n" + entry + text.substring(last.end());
  }

  /** Deletes an entry of a top-level list. */
  static String remove(String text, String list, String name) {
    Pattern namePattern =
        Pattern.compile("(?m)^[^#\\n]*\\bname: *[\"']?" + Pattern.quote(name) + "(?![\\w.-])");
    MatchResult entry =
        entries(text, list).stream()
            .filter(each -> namePattern.matcher(each.group()).find())
            .findFirst()
            .orElseThrow(() -> notEditable(list));
    return text.substring(0, entry.start()) + text.substring(entry.end());
  }

  /**
   * Finds the entries of a top-level list. Each match starts with the line break before its entry,
   * and captures the indentation.
   */
  private static List<MatchResult> entries(String text, String list) {
    Matcher section = Pattern.compile("(?ms)^" + list + ":.*?(?=^\\w|\\z)").matcher(text);
    Matcher entry =
        Pattern.compile("\\R( *)- .*(?:(?:\\R *(?:#.*)?)*\\R\\1 +[^\\s#].*)*").matcher(text);
    List<MatchResult> entries =
        section.find()
            ? entry.region(section.start(), section.end()).results().toList()
            : List.of();
    if (entries.isEmpty()) {
      throw notEditable(list);
    }
    return entries;
  }

  private static CommandFailure notEditable(String list) {
    return BootstrapChecks.preconditionFailed(
        "this command cannot edit the list " + list + " of the cluster file.",
        "Write each of its entries on a line that starts with a dash.");
  }
}
