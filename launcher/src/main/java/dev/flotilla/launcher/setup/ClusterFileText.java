package dev.flotilla.launcher.setup;

import dev.flotilla.client.routing.GroupKind;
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

/** Generates and edits a cluster file as text, to keep the operator's comments and settings. */
final class ClusterFileText {
  static final int VOTERS_PER_GROUP = 3;

  private static final Map<String, Integer> NODE_PORTS = Map.of("grpc", 7001, "http", 8081);
  private static final Map<String, Integer> BALANCER_PORTS =
      Map.of("http", 8080, "etcd", 2379, "redis", 6379, "redis-sentinel", 26379);

  private ClusterFileText() {}

  /**
   * Returns the file of a new cluster, with the given slot-owning groups and one for etcd's keys.
   */
  static String create(String name, List<MachineAddress> addresses, int groups) {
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
    List<String> names =
        IntStream.rangeClosed(1, addresses.size()).mapToObj(id -> "n" + id).toList();
    text.append(groupEntries(names, groups).indent(2));
    text.append(
        "  - {name: etcd, id: 100, kind: mvcc, nodes: %s}\n"
            .formatted(names.subList(names.size() - VOTERS_PER_GROUP, names.size())));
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

  /** Gives each group the next three nodes, and starts over after the last node. */
  private static String groupEntries(List<String> nodes, int groups) {
    StringBuilder entries = new StringBuilder();
    for (int group = 0; group < groups; group++) {
      List<String> voters =
          IntStream.range(group * VOTERS_PER_GROUP, (group + 1) * VOTERS_PER_GROUP)
              .map(place -> place % nodes.size())
              .sorted()
              .mapToObj(nodes::get)
              .toList();
      entries.append("- {name: g%s, nodes: %s}\n".formatted(group + 1, voters));
    }
    return entries.toString();
  }

  /** Replaces the slot-owning groups by the given number of new ones. */
  static String withGroups(String text, ClusterConfig config, int groups) {
    List<String> nodes = config.nodes().stream().map(ClusterConfig.Node::name).toList();
    MatchResult first = entries(text, "groups").getFirst();
    String rest = text;
    for (ClusterConfig.Group old : config.groups(GroupKind.KV)) {
      rest = remove(rest, "groups", old.name());
    }
    String added = groupEntries(nodes, groups).indent(first.group(1).length()).stripTrailing();
    return rest.substring(0, first.start()) + "\n" + added + rest.substring(first.start());
  }

  /**
   * Deletes a node. In each group that lists it, the last of the other nodes that the group lacks
   * takes its place, so that the file can still found a cluster, as for a restore.
   */
  static String removeNode(String text, String node, List<String> others) {
    StringBuilder edited = new StringBuilder(remove(text, "nodes", node));
    for (MatchResult group : entries(edited.toString(), "groups").reversed()) {
      String entry = group.group();
      String replaced =
          others.reversed().stream()
              .filter(other -> !Pattern.compile(word(other)).matcher(entry).find())
              .findFirst()
              .map(successor -> entry.replaceAll(word(node), successor))
              .orElseGet(() ->
                  entry.replaceFirst(
                      "%1$s *, *|, *%1$s|\\R *- *%1$s".formatted("[\"']?" + word(node) + "[\"']?"),
                      ""));
      edited.replace(group.start(), group.end(), replaced);
    }
    return edited.toString();
  }

  private static String word(String name) {
    return "(?<![\\w.-])" + Pattern.quote(name) + "(?![\\w.-])";
  }

  private static String entry(String name, MachineAddress address, Map<String, Integer> ports) {
    StringBuilder entry = new StringBuilder("- name: " + name + "\n");
    new TreeMap<>(ports)
        .forEach((key, port) -> entry.append("  " + key + ": " + address.endpoint(port) + "\n"));
    return entry.toString();
  }

  /** Appends an entry to a top-level list, reusing the ports of {@code template}. */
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
        // Namespaces are in a nested list, which the operator has to add manually.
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
