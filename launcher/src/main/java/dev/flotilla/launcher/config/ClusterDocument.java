package dev.flotilla.launcher.config;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.flotilla.balancer.gate.AuditTrail;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.launcher.config.ClusterConfig.Endpoint;
import dev.flotilla.launcher.config.ClusterConfig.Group;
import dev.flotilla.launcher.config.ClusterConfig.Namespace;
import dev.flotilla.launcher.config.ClusterConfig.Node;
import dev.flotilla.launcher.config.Tuning.Limits;
import dev.flotilla.launcher.config.Tuning.Reads;
import dev.flotilla.launcher.config.Tuning.Timings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The schema of the cluster file; {@code docs/configuration.md} describes the keys. Optional keys
 * are {@link Nullable} or have a {@link Setting} with a default.
 */
public record ClusterDocument(
    String cluster,
    @Nullable String dataDir,
    @Setting("false") @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean bootstrap,
    List<GroupEntry> groups,
    List<NodeEntry> nodes,
    Balancer balancer,
    @Setting("loopback") ClusterConfig.Admin admin,
    @Setting("false") @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean insecure,
    @Nullable TlsFiles tls,
    Timings timings,
    Limits limits,
    Reads reads) {
  public static final int MAX_ID = 65_535;

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");
  private static final Pattern TRAILING_NUMBER = Pattern.compile("\\d{1,5}$");

  /**
   * @param kind null = kv
   * @param weight null = 1; allowed only for kv groups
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

  public record NodeEntry(
      String name,
      @Nullable Integer id,
      Endpoint grpc,
      @Nullable Endpoint http,
      @Nullable String directory,
      @Setting List<String> join) {}

  public record Balancer(
      @Setting("127.0.0.1:8080") Endpoint http,
      @Nullable Endpoint etcd,
      @Setting List<Namespace> namespaces,
      @Setting List<String> hostNames,
      @Setting List<String> proxies,
      @Nullable String access,
      @Nullable JwtSection jwt,
      AuditTrail.@Nullable Operations audit,
      @Setting("false") @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean auditRequired) {

    public static Balancer of(ClusterConfig.Balancer config, Path base) {
      return new Balancer(
          config.http(),
          config.etcd(),
          config.namespaces(),
          config.hostNames(),
          config.proxies(),
          config.access() == null ? null : relative(base, config.access()),
          config.jwt() == null ? null : JwtSection.of(config.jwt(), base),
          config.audit().operations() == AuditTrail.Operations.NONE
              ? null
              : config.audit().operations(),
          config.audit().required());
    }

    ClusterConfig.Balancer toConfig(Path base, SettingOrigins origins) {
      return new ClusterConfig.Balancer(
          reachable(http, "balancer.http", origins),
          etcd,
          namespaces,
          hostNames.stream().map(name -> name.toLowerCase(Locale.ROOT)).toList(),
          proxies,
          access == null ? null : base.resolve(access).normalize(),
          jwt == null ? null : jwt.toOptions(base, origins),
          new AuditTrail.Options(
              audit == null ? AuditTrail.Operations.NONE : audit, auditRequired));
    }
  }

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
                    relative(config.directory(), node.directory()),
                    node.joins().stream().map(config::groupName).toList()))
            .toList(),
        Balancer.of(config.balancer(), config.directory()),
        config.security().admin(),
        config.security().insecure(),
        TlsFiles.of(config),
        config.tuning().timings(),
        config.tuning().limits(),
        config.tuning().reads());
  }

  static String relative(Path base, Path folder) {
    return (folder.startsWith(base) ? base.relativize(folder) : folder).toString();
  }

  /**
   * Validates what spans several records: names and ids are unique, groups name existing nodes, and
   * no two sockets share an address.
   *
   * @param base the folder that relative paths refer to
   */
  ClusterConfig toConfig(Path base, SettingOrigins origins) {
    checkName(cluster, "cluster", origins);
    Path directory = dataDir == null ? base : base.resolve(dataDir).normalize();
    Map<String, Integer> nodeIds = new LinkedHashMap<>();
    for (NodeEntry node : nodes) {
      addId(nodeIds, node.name, node.id, "nodes", origins);
    }
    Map<String, Integer> groupIds = new LinkedHashMap<>();
    List<Group> allGroups = new ArrayList<>();
    for (GroupEntry group : groups) {
      String path = "groups." + group.name;
      int id = addId(groupIds, group.name, group.id, "groups", origins);
      List<Integer> members = ids(group.nodes, nodeIds, "node", path + ".nodes", origins);
      if (members.isEmpty()) {
        throw origins.error(path + ".nodes", "expected at least one node");
      }
      GroupKind kind = group.kind == null ? GroupKind.KV : group.kind;
      if (kind != GroupKind.KV && group.weight != null) {
        throw origins.error(
            path + ".weight", "only groups of the kind kv share the hash ring; remove it");
      }
      int weight = kind != GroupKind.KV ? 0 : group.weight == null ? 1 : group.weight;
      allGroups.add(new Group(id, group.name, kind, weight, members));
    }
    if (allGroups.stream().noneMatch(group -> group.kind() == GroupKind.KV)) {
      throw origins.error("groups", "expected at least one group of the kind kv");
    }
    if (allGroups.stream().noneMatch(Group::isMeta)) {
      allGroups.add(meta(allGroups, groupIds, origins));
      groupIds.put(GroupView.META, LocalLayout.META_ID); // later nodes may join it
    }
    List<Node> allNodes = new ArrayList<>();
    for (NodeEntry node : nodes) {
      String path = "nodes." + node.name;
      int id = nodeIds.getOrDefault(node.name, 0);
      List<Integer> joins = ids(node.join, groupIds, "group", path + ".join", origins);
      for (Group group : allGroups) {
        if (joins.contains(group.id()) && group.nodes().contains(id)) {
          throw origins.error(
              path + ".join",
              group.name() + " began with " + node.name + "; join is for nodes that come later");
        }
      }
      allNodes.add(
          new Node(
              id,
              node.name,
              reachable(node.grpc, path + ".grpc", origins),
              reachable(http(node, origins), path + ".http", origins),
              directory.resolve(node.directory == null ? node.name : node.directory).normalize(),
              joins));
    }
    ClusterConfig config =
        new ClusterConfig(
            cluster,
            directory,
            bootstrap,
            allGroups,
            allNodes,
            balancer.toConfig(base, origins),
            new ClusterConfig.Security(admin, insecure, tls == null ? null : tls.toConfig(base)),
            new Tuning(timings, limits, reads));
    checkEtcdPorts(config, origins);
    rejectSharedAddresses(config, origins);
    return config;
  }

  private static void checkEtcdPorts(ClusterConfig config, SettingOrigins origins) {
    if (config.balancer().etcd() != null && config.etcdGroup().isEmpty()) {
      throw origins.error("balancer.etcd", "there is no group of the kind mvcc to serve");
    }
    Set<String> named = new HashSet<>();
    for (Namespace namespace : config.balancer().namespaces()) {
      String name = namespace.group();
      String path = "balancer.namespaces." + name + ".group";
      if (config
          .group(name)
          .filter(group -> group.kind() == GroupKind.MVCC && !group.isMeta())
          .isEmpty()) {
        throw origins.error(
            path, "expected a group of the kind mvcc other than meta, found " + name);
      }
      if (!named.add(name)) {
        throw origins.error(path, name + " is named twice");
      }
    }
    config.etcdPorts().forEach((path, port) -> reachable(port.etcd(), path, origins));
  }

  /**
   * The default {@code meta} group, on the nodes of the group with the lowest id. The choice
   * depends on ids, so that reordering the file does not move {@code meta} away from its data.
   */
  private static Group meta(
      List<Group> groups, Map<String, Integer> groupIds, SettingOrigins origins) {
    for (Map.Entry<String, Integer> group : groupIds.entrySet()) {
      if (group.getKey().equals(GroupView.META)) {
        throw origins.error(
            "groups.meta.kind", "the group meta is the control plane's and has the kind mvcc");
      }
      if (group.getValue() == LocalLayout.META_ID) {
        throw origins.error(
            "groups." + group.getKey() + ".id",
            LocalLayout.META_ID + " is the id of the group meta, unless the file gives it another");
      }
    }
    Group first = Collections.min(groups, Comparator.comparingInt(Group::id));
    return new Group(LocalLayout.META_ID, GroupView.META, GroupKind.MVCC, 0, first.nodes());
  }

  /** The number at the end of a name; 0 = none. */
  public static int idOf(String name) {
    Matcher number = TRAILING_NUMBER.matcher(name);
    return number.find() ? Integer.parseInt(number.group()) : 0;
  }

  private static void checkName(String name, String path, SettingOrigins origins) {
    if (!NAME.matcher(name).matches()) {
      throw origins.error(
          path, "expected a name of letters, digits, dots and dashes, found \"" + name + "\"");
    }
  }

  /**
   * Registers the given id, or else the number at the end of the name. The position in the list
   * cannot serve as id: logs and votes contain ids, which must survive a reordered file.
   */
  private static int addId(
      Map<String, Integer> ids,
      String name,
      @Nullable Integer given,
      String list,
      SettingOrigins origins) {
    String path = list + "." + name;
    checkName(name, path + ".name", origins);
    int id = given != null ? given : idOf(name);
    if (id < 1 || id > MAX_ID) {
      throw origins.error(
          path + ".id",
          given != null
              ? "expected a whole number from 1 to " + MAX_ID + ", found " + given
              : "missing, and the name ends with no number from 1 to " + MAX_ID);
    }
    if (ids.containsKey(name)) {
      throw origins.error(path + ".name", name + " is used twice");
    }
    Optional<String> other =
        ids.entrySet().stream().filter(e -> e.getValue() == id).map(Map.Entry::getKey).findFirst();
    if (other.isPresent()) {
      throw origins.error(path + ".id", id + " is also the id of " + other.get());
    }
    ids.put(name, id);
    return id;
  }

  private static List<Integer> ids(
      List<String> names,
      Map<String, Integer> known,
      String what,
      String path,
      SettingOrigins origins) {
    List<Integer> ids = new ArrayList<>();
    for (String name : names) {
      Integer id = known.get(name);
      if (id == null) {
        throw origins.error(
            path, "there is no " + what + " " + name + DidYouMean.hint(name, known.keySet()));
      }
      if (ids.contains(id)) {
        throw origins.error(path, name + " is named twice");
      }
      ids.add(id);
    }
    return List.copyOf(ids);
  }

  private static Endpoint http(NodeEntry node, SettingOrigins origins) {
    if (node.http != null) {
      return node.http;
    }
    HostPort grpc = node.grpc.listen();
    int port = grpc.port() + LocalLayout.HTTP_PORT - LocalLayout.GRPC_PORT;
    if (port > 65_535) {
      throw origins.error(
          "nodes." + node.name + ".grpc",
          "port " + grpc.port() + " leaves no room for the HTTP port; name http as well");
    }
    return Endpoint.of(new HostPort(grpc.host(), port));
  }

  private static Endpoint reachable(Endpoint endpoint, String path, SettingOrigins origins) {
    if (endpoint.advertise().isWildcard()) {
      throw origins.error(
          path,
          "others cannot dial "
              + endpoint.advertise()
              + "; name under advertise the address they should use");
    }
    return endpoint;
  }

  private static void rejectSharedAddresses(ClusterConfig config, SettingOrigins origins) {
    Map<String, HostPort> sockets = new LinkedHashMap<>();
    for (Node node : config.nodes()) {
      sockets.put("nodes." + node.name() + ".grpc", node.grpc().advertise());
      sockets.put("nodes." + node.name() + ".http", node.http().advertise());
    }
    sockets.put("balancer.http", config.balancer().advertise());
    config.etcdPorts().forEach((path, port) -> sockets.put(path, port.etcd().advertise()));
    Map<HostPort, String> owners = new LinkedHashMap<>();
    sockets.forEach((path, address) -> {
      String other = owners.putIfAbsent(address, path);
      if (other != null) {
        throw origins.error(path, address + " is also the address of " + other);
      }
    });
  }
}
