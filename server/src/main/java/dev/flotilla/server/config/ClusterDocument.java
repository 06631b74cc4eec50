package dev.flotilla.server.config;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.ClusterConfig.Group;
import dev.flotilla.server.config.ClusterConfig.Node;
import dev.flotilla.server.config.Tuning.Limits;
import dev.flotilla.server.config.Tuning.Reads;
import dev.flotilla.server.config.Tuning.Timings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The schema of the cluster file; {@code docs/reference/configuration.md} describes the keys.
 * Optional keys are {@link Nullable} or have a {@link Setting} with a default.
 */
public record ClusterDocument(
    String cluster,
    @Nullable Path dataDir,
    @Setting("false") @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean bootstrap,
    List<GroupEntry> groups,
    List<NodeEntry> nodes,
    ClusterConfig.Balancer balancer,
    @Setting List<ClusterConfig.NamedBalancer> balancers,
    @Setting("loopback") ClusterConfig.Admin admin,
    @Setting("false") @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean insecure,
    ClusterConfig.@Nullable Tls tls,
    @Nullable Path secretFile,
    Timings timings,
    Limits limits,
    Reads reads,
    @Nullable PlacementSection placement) {
  public static final int MAX_ID = 65_535;

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");
  private static final Pattern TRAILING_NUMBER = Pattern.compile("\\d{1,5}$");

  /**
   * An item of {@code groups}. A null {@code kind} means {@code kv}. The {@code weight} is allowed
   * only for that kind, and null means 1.
   */
  public record GroupEntry(
      String name,
      @Nullable Integer id,
      @Nullable GroupKind kind,
      @Setting(min = "1", max = "100") @Nullable Integer weight,
      List<String> nodes) {

    static GroupEntry of(Group group, ClusterConfig config) {
      boolean ownsSlots = group.kind() == GroupKind.KV;
      return new GroupEntry(
          group.name(),
          group.id(),
          ownsSlots ? null : group.kind(),
          ownsSlots ? group.weight() : null,
          group.nodes().stream().map(config::nodeName).toList());
    }
  }

  /** An item of {@code nodes}. The node is no initial member of the groups in {@code join}. */
  public record NodeEntry(
      String name,
      @Nullable Integer id,
      Endpoint grpc,
      @Nullable Endpoint http,
      @Nullable String directory,
      @Setting List<String> join,
      @Setting(mayBeEmpty = true) @Nullable String zone) {}

  static ClusterDocument of(ClusterConfig config) {
    return new ClusterDocument(
        config.clusterId(),
        null,
        config.bootstrap(),
        config.groups().stream().map(group -> GroupEntry.of(group, config)).toList(),
        config.nodes().stream()
            .map(node ->
                new NodeEntry(
                    node.name(),
                    node.id(),
                    node.grpc(),
                    node.http(),
                    ClusterYaml.relative(node.directory(), config.directory()),
                    node.joins().stream().map(config::groupName).toList(),
                    node.zone().isEmpty() ? null : node.zone()))
            .toList(),
        config.balancer(),
        config.balancers(),
        config.security().admin(),
        config.security().insecure(),
        config.security().tls(),
        config.security().secretFile(),
        config.tuning().timings(),
        config.tuning().limits(),
        config.tuning().reads(),
        config.tuning().placement());
  }

  /**
   * Converts this document to a configuration, and checks the constraints that span several
   * entries. {@code base} is the data directory to use if the file sets none.
   */
  ClusterConfig toConfig(Path base) {
    checkName(cluster, "cluster");
    Path directory = dataDir == null ? base : dataDir;
    Map<String, Integer> nodeIds = new LinkedHashMap<>();
    for (NodeEntry node : nodes) {
      addId(nodeIds, node.name, node.id, "nodes");
    }
    Map<String, Integer> groupIds = new LinkedHashMap<>();
    List<Group> allGroups = new ArrayList<>();
    for (GroupEntry group : groups) {
      String path = "groups." + group.name;
      int id = addId(groupIds, group.name, group.id, "groups");
      List<Integer> members = resolveIds(group.nodes, nodeIds, "node", path + ".nodes");
      if (members.isEmpty()) {
        throw new InvalidSetting(path + ".nodes", "expected at least one node");
      }
      GroupKind kind = group.kind == null ? GroupKind.KV : group.kind;
      if (kind != GroupKind.KV && group.weight != null) {
        throw new InvalidSetting(
            path + ".weight", "only groups of the kind kv share the hash ring; remove it");
      }
      int weight = kind != GroupKind.KV ? 0 : group.weight == null ? 1 : group.weight;
      allGroups.add(new Group(id, group.name, kind, weight, members));
    }
    if (allGroups.stream().noneMatch(group -> group.kind() == GroupKind.KV)) {
      throw new InvalidSetting("groups", "expected at least one group of the kind kv");
    }
    if (allGroups.stream().noneMatch(Group::isMeta)) {
      allGroups.add(defaultMetaGroup(allGroups, groupIds));
      // Nodes may list the metadata group under "join".
      groupIds.put(GroupView.META, LocalLayout.META_ID);
    }
    List<Node> allNodes = new ArrayList<>();
    for (NodeEntry node : nodes) {
      String path = "nodes." + node.name;
      int id = nodeIds.getOrDefault(node.name, 0);
      if (node.zone != null) {
        checkName(node.zone, path + ".zone");
      }
      List<Integer> joins = resolveIds(node.join, groupIds, "group", path + ".join");
      for (Group group : allGroups) {
        if (joins.contains(group.id()) && group.nodes().contains(id)) {
          throw new InvalidSetting(
              path + ".join",
              group.name() + " began with " + node.name + "; join is for nodes that come later");
        }
      }
      allNodes.add(
          new Node(
              id,
              node.name,
              node.grpc,
              http(node),
              directory.resolve(node.directory == null ? node.name : node.directory).normalize(),
              joins,
              node.zone == null ? "" : node.zone));
    }
    ClusterConfig config =
        new ClusterConfig(
            cluster,
            directory,
            bootstrap,
            allGroups,
            allNodes,
            balancer,
            balancers,
            new ClusterConfig.Security(admin, insecure, tls, secretFile),
            new Tuning(timings, limits, reads, placement));
    // Called only to validate the placement section.
    var _ = config.tuning().initialPlacement();
    PortChecks.check(config);
    return config;
  }

  /**
   * Returns the default metadata group, on the nodes of the group with the lowest id. The choice
   * depends on ids, so that reordering the file does not move the group away from its data.
   */
  private static Group defaultMetaGroup(List<Group> groups, Map<String, Integer> groupIds) {
    for (Map.Entry<String, Integer> group : groupIds.entrySet()) {
      if (group.getKey().equals(GroupView.META)) {
        throw new InvalidSetting(
            "groups.meta.kind", "the group meta is the control plane's and has the kind mvcc");
      }
      if (group.getValue() == LocalLayout.META_ID) {
        throw new InvalidSetting(
            "groups." + group.getKey() + ".id",
            LocalLayout.META_ID + " is the id of the group meta, unless the file gives it another");
      }
    }
    Group first = Collections.min(groups, Comparator.comparingInt(Group::id));
    return new Group(LocalLayout.META_ID, GroupView.META, GroupKind.MVCC, 0, first.nodes());
  }

  /** Returns the number at the end of a name, or 0 if there is none. */
  public static int idOf(String name) {
    Matcher number = TRAILING_NUMBER.matcher(name);
    return number.find() ? Integer.parseInt(number.group()) : 0;
  }

  public static boolean isValidName(String text) {
    return NAME.matcher(text).matches();
  }

  static void checkName(String name, String path) {
    if (!isValidName(name)) {
      throw new InvalidSetting(
          path, "expected a name of letters, digits, dots and dashes, found \"" + name + "\"");
    }
  }

  /**
   * Registers and returns an entry's id, which defaults to the number at the end of its name. The
   * position in the list cannot serve as the id, because Raft logs and votes contain ids, which
   * must survive a reordering of the file.
   */
  private static int addId(
      Map<String, Integer> ids, String name, @Nullable Integer explicitId, String list) {
    String path = list + "." + name;
    checkName(name, path + ".name");
    int id = explicitId != null ? explicitId : idOf(name);
    if (id < 1 || id > MAX_ID) {
      throw new InvalidSetting(
          path + ".id",
          explicitId != null
              ? "expected a whole number from 1 to " + MAX_ID + ", found " + explicitId
              : "missing, and the name ends with no number from 1 to " + MAX_ID);
    }
    if (ids.containsKey(name)) {
      throw new InvalidSetting(path + ".name", name + " is used twice");
    }
    for (Map.Entry<String, Integer> other : ids.entrySet()) {
      if (other.getValue() == id) {
        throw new InvalidSetting(path + ".id", id + " is also the id of " + other.getKey());
      }
    }
    ids.put(name, id);
    return id;
  }

  private static List<Integer> resolveIds(
      List<String> names, Map<String, Integer> known, String what, String path) {
    List<Integer> ids = new ArrayList<>();
    for (String name : names) {
      Integer id = known.get(name);
      if (id == null) {
        throw new InvalidSetting(
            path, "there is no " + what + " " + name + DidYouMean.hint(name, known.keySet()));
      }
      if (ids.contains(id)) {
        throw new InvalidSetting(path, name + " is named twice");
      }
      ids.add(id);
    }
    return List.copyOf(ids);
  }

  /**
   * Returns the node's HTTP endpoint. By default its port is as far from the gRPC port as in a
   * single-machine cluster ({@link LocalLayout}).
   */
  private static Endpoint http(NodeEntry node) {
    if (node.http != null) {
      return node.http;
    }
    HostPort grpc = node.grpc.listen();
    int port = grpc.port() + LocalLayout.HTTP_PORT - LocalLayout.GRPC_PORT;
    if (port > 65_535) {
      throw new InvalidSetting(
          "nodes." + node.name + ".grpc",
          "port " + grpc.port() + " leaves no room for the HTTP port; name http as well");
    }
    return Endpoint.of(new HostPort(grpc.host(), port));
  }
}
