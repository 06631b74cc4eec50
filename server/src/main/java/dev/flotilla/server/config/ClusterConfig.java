package dev.flotilla.server.config;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.flotilla.balancer.access.JwtOptions;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.ServerException.Reason;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The validated contents of the cluster file. Names and ids are unique, groups refer to existing
 * nodes, and no two sockets share an address. Groups and nodes are sorted by id.
 *
 * @param clusterId the cluster's id, which must be equal on all nodes, balancers and disks
 * @param directory the absolute path that contains the nodes' data directories and the logs
 * @param bootstrap whether the groups are new, so that initial members without data initialize
 *     them. Otherwise such nodes wait for members that have the data
 * @param balancer the settings of all balancers, and the addresses of a balancer that is not listed
 *     in {@code balancers}
 */
public record ClusterConfig(
    String clusterId,
    Path directory,
    boolean bootstrap,
    List<Group> groups,
    List<Node> nodes,
    Balancer balancer,
    List<NamedBalancer> balancers,
    Security security,
    Tuning tuning) {

  /**
   * The security settings.
   *
   * @param admin who may transfer leadership and change membership through the nodes' ports without
   *     a certificate
   * @param insecure whether non-loopback addresses are allowed without TLS
   * @param tls the TLS files, or null for plaintext
   * @param secretFile the file with the cluster's secret, or null for that in the data directory
   */
  public record Security(
      Admin admin, boolean insecure, @Nullable Tls tls, @Nullable Path secretFile) {
    public static final Security LOCAL =
        new Security(Admin.LOOPBACK, /* insecure= */ false, null, null);
  }

  /**
   * The locations of a process's TLS files. A null path means the default file in {@code
   * directory}, where {@code NAME} is the process's name.
   *
   * @param ca the certificate authorities to trust; default {@code ca.crt}
   * @param certificate this process's certificate; default {@code NAME.crt}
   * @param key the certificate's private key; default {@code NAME.key}
   * @param crl the certificate revocation list; default {@code ca.crl}
   * @param minVersion the oldest version that the public ports accept; default 1.3
   */
  public record Tls(
      @Setting(Tls.DIRECTORY) Path directory,
      @Nullable Path ca,
      @Nullable Path certificate,
      @Nullable Path key,
      @Nullable Path crl,
      @Nullable TlsVersion minVersion) {
    public static final String DIRECTORY = "tls";

    public static Tls inDirectory(Path directory) {
      return new Tls(directory, null, null, null, null, null);
    }

    public Path authorities() {
      return orDefault(ca, "ca.crt");
    }

    /** Returns the TLS files of the named process, such as {@code n1} or {@code balancer}. */
    public CertificateFiles files(String name) {
      return new CertificateFiles(
          authorities(),
          orDefault(certificate, name + ".crt"),
          orDefault(key, name + ".key"),
          orDefault(crl, "ca.crl"));
    }

    private Path orDefault(@Nullable Path file, String name) {
      return file == null ? directory.resolve(name) : file;
    }
  }

  public enum TlsVersion {
    @JsonProperty("1.2")
    TLS_1_2,
    @JsonProperty("1.3")
    TLS_1_3;

    /** Jackson's own parser would take a whole number for a constant's index. */
    @JsonCreator
    static TlsVersion parse(String text) {
      return valueOf("TLS_" + text.strip().replace('.', '_'));
    }
  }

  /** Where a node accepts administrative commands from. */
  public enum Admin {
    /** Only the node's own machine. */
    @JsonProperty("loopback")
    LOOPBACK,
    /** Any address; for trusted networks only. */
    @JsonProperty("any")
    ANY
  }

  /** The addresses to bind and to connect to. The file has a single string if they are equal. */
  public record Endpoint(HostPort listen, HostPort advertise) {
    public static Endpoint of(HostPort address) {
      return new Endpoint(address, address);
    }

    /** Returns the form in which this endpoint is written to the file. */
    @JsonValue
    Object written() {
      return listen.equals(advertise) ? listen : Map.of("listen", listen, "advertise", advertise);
    }
  }

  /** An etcd API port that serves a separate keyspace, stored in the named {@code MVCC} group. */
  public record Namespace(String group, Endpoint etcd) {}

  /**
   * The trusted issuer of JSON Web Tokens; see {@link JwtOptions}. {@code keys} is the file or
   * HTTPS URL of its JWK set.
   */
  public record JwtSection(
      String issuer,
      String audience,
      URI keys,
      @Setting("roles") String rolesClaim,
      @Setting(value = "0", min = "0", max = "9999999") int operationsPerSecond) {}

  /**
   * The {@code balancer} section. A port that is null is not opened.
   *
   * @param name the name under which this balancer registers, or null to derive it from the address
   * @param etcd the etcd API port, which serves the {@link #etcdGroup}
   * @param redisStale a second Redis port, whose reads may be slightly stale
   * @param sentinelMasters the Sentinel master names, or empty for {@code mymaster}
   * @param sentinelAnonymous whether the Sentinel port allows discovery without a token
   * @param eventLoops the number of event loops, or null to derive it from the core count
   * @param hostNames the public names that a request's Host header may contain; names in private
   *     domains such as {@code .internal} are always accepted
   * @param proxies IP addresses of reverse proxies that are trusted to report the client's address
   * @param access the file with users and roles, or null if the cluster stores them
   * @param jwt how to verify JSON Web Tokens, or null to reject them
   * @param audit what to log besides denials and administrative actions, or null for nothing
   * @param auditRequired whether an action is rejected if it cannot be logged
   */
  public record Balancer(
      @Setting(mayBeEmpty = true) @Nullable String name,
      @Setting(Balancer.DEFAULT_HTTP) Endpoint http,
      @Nullable Endpoint etcd,
      @Setting List<Namespace> namespaces,
      @Nullable Endpoint redis,
      @Nullable Endpoint redisStale,
      @Nullable Endpoint redisSentinel,
      @Setting List<String> sentinelMasters,
      @Setting("false") @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean sentinelAnonymous,
      @Setting(min = "1", max = "64") @Nullable Integer eventLoops,
      @Setting List<String> hostNames,
      @Setting List<String> proxies,
      @Nullable Path access,
      @Nullable JwtSection jwt,
      AuditTrail.@Nullable Operations audit,
      @Setting("false") @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean auditRequired) {
    static final String DEFAULT_HTTP = "127.0.0.1:8080";

    public Balancer {
      hostNames = hostNames.stream().map(host -> host.toLowerCase(Locale.ROOT)).toList();
    }

    public static Balancer of(Endpoint http) {
      return new Balancer(
          /* name= */ null,
          http,
          /* etcd= */ null,
          List.of(),
          /* redis= */ null,
          /* redisStale= */ null,
          /* redisSentinel= */ null,
          List.of(),
          /* sentinelAnonymous= */ false,

          /* eventLoops= */ null,
          List.of(),
          List.of(),
          /* access= */ null,
          /* jwt= */ null,
          /* audit= */ null,
          /* auditRequired= */ false);
    }

    public Balancer withEtcd(@Nullable Endpoint address) {
      return withAddresses(http, address);
    }

    public Balancer withRedis(@Nullable Endpoint address) {
      return withAddresses(http, etcd, address);
    }

    Balancer withAddresses(Endpoint newHttp, @Nullable Endpoint newEtcd) {
      return withAddresses(newHttp, newEtcd, redis);
    }

    private Balancer withAddresses(
        Endpoint newHttp, @Nullable Endpoint newEtcd, @Nullable Endpoint newRedis) {
      return withNameAndAddresses(
          name,
          new NamedBalancer("", newHttp, newEtcd, newRedis, redisStale, redisSentinel, namespaces));
    }

    /** Returns this section's name and addresses. The name is empty if none is set. */
    public NamedBalancer addresses() {
      return new NamedBalancer(
          name == null ? "" : name, http, etcd, redis, redisStale, redisSentinel, namespaces);
    }

    /** Returns the Sentinel master names, or an empty list if there is no Sentinel port. */
    public List<String> masterNames() {
      if (redisSentinel == null) {
        return List.of();
      }
      return sentinelMasters.isEmpty() ? List.of("mymaster") : sentinelMasters;
    }

    Balancer withNameAndAddresses(@Nullable String newName, NamedBalancer addresses) {
      return new Balancer(
          newName,
          addresses.http,
          addresses.etcd,
          addresses.namespaces,
          addresses.redis,
          addresses.redisStale,
          addresses.redisSentinel,
          sentinelMasters,
          sentinelAnonymous,
          eventLoops,
          hostNames,
          proxies,
          access,
          jwt,
          audit,
          auditRequired);
    }

    public @Nullable JwtOptions jwtOptions() {
      return jwt == null
          ? null
          : new JwtOptions(
              jwt.issuer, jwt.audience, jwt.keys, jwt.rolesClaim, jwt.operationsPerSecond);
    }

    public AuditTrail.Options auditOptions() {
      return new AuditTrail.Options(
          audit == null ? AuditTrail.Operations.NONE : audit, auditRequired);
    }

    public HostPort listen() {
      return http.listen();
    }

    public HostPort advertise() {
      return http.advertise();
    }
  }

  /** An item of {@code balancers}, with the addresses of one balancer; see {@link Balancer}. */
  public record NamedBalancer(
      String name,
      Endpoint http,
      @Nullable Endpoint etcd,
      @Nullable Endpoint redis,
      @Nullable Endpoint redisStale,
      @Nullable Endpoint redisSentinel,
      @Setting List<Namespace> namespaces) {
    /** Returns the configured ports by their configuration keys, such as {@code redis}. */
    public Map<String, Endpoint> ports() {
      Map<String, Endpoint> ports = new LinkedHashMap<>();
      ports.put("http", http);
      ports.computeIfAbsent("etcd", _ -> etcd);
      namespaces.forEach(each -> ports.put("namespaces." + each.group + ".etcd", each.etcd));
      ports.computeIfAbsent("redis", _ -> redis);
      ports.computeIfAbsent("redis-stale", _ -> redisStale);
      ports.computeIfAbsent("redis-sentinel", _ -> redisSentinel);
      return ports;
    }
  }

  /**
   * A Raft group, with the ids of its initial voters. Its {@code weight} is its relative share of
   * the consistent hash ring that assigns the slots, or 0 if it has no slots.
   */
  public record Group(int id, String name, GroupKind kind, int weight, List<Integer> nodes) {
    public boolean isMeta() {
      return GroupView.isMeta(name, kind);
    }

    public static String names(List<Group> groups, String separator) {
      return groups.stream().map(Group::name).collect(Collectors.joining(separator));
    }
  }

  /**
   * A node of the cluster.
   *
   * @param directory the absolute path of the node's data directory
   * @param joins the ids of groups of which the node hosts a replica without being an initial
   *     member. Only the group's Raft log decides whether the node is a member
   * @param zone the node's failure domain, or empty if none is set
   */
  public record Node(
      int id,
      String name,
      Endpoint grpc,
      Endpoint http,
      Path directory,
      List<Integer> joins,
      String zone) {

    /** Creates a node that has no zone and joins no additional groups. */
    public Node(int id, String name, Endpoint grpc, Endpoint http, Path directory) {
      this(id, name, grpc, http, directory, List.of(), "");
    }

    public Node {
      joins = joins.stream().sorted().distinct().toList();
    }

    /** Returns the advertised gRPC address, as {@code host:port}. */
    public String grpcAddress() {
      return grpc.advertise().toString();
    }

    public Node withJoins(List<Integer> groups) {
      return new Node(id, name, grpc, http, directory, groups, zone);
    }

    public Node withZone(String otherZone) {
      return new Node(id, name, grpc, http, directory, joins, otherZone);
    }
  }

  public ClusterConfig {
    groups = groups.stream().sorted(Comparator.comparingInt(Group::id)).toList();
    nodes = nodes.stream().sorted(Comparator.comparingInt(Node::id)).toList();
  }

  public Node node(int id) {
    return findNode(id).orElseThrow(() -> new IllegalArgumentException("no node " + id));
  }

  public Optional<Node> findNode(int id) {
    return nodes.stream().filter(node -> node.id() == id).findFirst();
  }

  /** Returns the node's configured name, or a name such as {@code n7} for an unknown id. */
  public String nodeName(int id) {
    return findNode(id).map(Node::name).orElse("n" + id);
  }

  /** Returns the group's configured name, or a name such as {@code g7} for an unknown id. */
  public String groupName(int id) {
    return groups.stream()
        .filter(group -> group.id() == id)
        .findFirst()
        .map(Group::name)
        .orElse("g" + id);
  }

  /** Returns the groups that the node is an initial member of or joins, sorted by id. */
  public List<Group> groupsOf(Node node) {
    return groups.stream()
        .filter(group -> group.nodes().contains(node.id()) || node.joins().contains(group.id()))
        .toList();
  }

  /** Returns the groups of the given kind, sorted by id. */
  public List<Group> groups(GroupKind kind) {
    return groups.stream().filter(group -> group.kind() == kind).toList();
  }

  /** Returns the main etcd port's group: the first {@code MVCC} group other than {@code meta}. */
  public Optional<Group> etcdGroup() {
    return groups(GroupKind.MVCC).stream().filter(group -> !group.isMeta()).findFirst();
  }

  /** Returns all etcd ports by their keys in the cluster file. */
  public Map<String, Namespace> etcdPorts() {
    Map<String, Namespace> ports = new LinkedHashMap<>();
    if (balancer.etcd != null) {
      ports.put("balancer.etcd", new Namespace(etcdGroup().orElseThrow().name(), balancer.etcd));
    }
    balancer.namespaces.forEach(
        each -> ports.put("balancer.namespaces." + each.group + ".etcd", each));
    return ports;
  }

  /** Returns all Redis and Sentinel ports by their keys in the cluster file. */
  public Map<String, Endpoint> redisPorts() {
    Map<String, Endpoint> ports = new LinkedHashMap<>();
    balancer
        .addresses()
        .ports()
        .forEach((key, port) -> {
          if (key.startsWith("redis")) {
            ports.put("balancer." + key, port);
          }
        });
    return ports;
  }

  /** Returns the nodes that host a replica of the group, sorted by id. */
  public List<Node> hostsOf(Group group) {
    return nodes.stream().filter(node -> groupsOf(node).contains(group)).toList();
  }

  /** Returns the group with the given name, or throws a {@link ServerException}. */
  public Group groupNamed(String name) {
    List<String> names = groups.stream().map(Group::name).toList();
    return group(name)
        .orElseThrow(() ->
            new ServerException(
                Reason.NOT_FOUND,
                "There is no group " + name + DidYouMean.hint(name, names) + ".",
                "The cluster has " + String.join(", ", names) + "."));
  }

  public Optional<Group> group(String name) {
    return groups.stream().filter(group -> group.name().equals(name)).findFirst();
  }

  public Optional<Node> node(String name) {
    return nodes.stream().filter(node -> node.name().equals(name)).findFirst();
  }

  /** Returns a copy with the given node, which replaces any node with the same id. */
  public ClusterConfig with(Node added) {
    List<Node> all = new ArrayList<>(nodes);
    all.removeIf(node -> node.id() == added.id());
    all.add(added);
    return new ClusterConfig(
        clusterId, directory, bootstrap, groups, all, balancer, balancers, security, tuning);
  }

  public ClusterConfig with(List<Group> otherGroups, List<Node> otherNodes) {
    return new ClusterConfig(
        clusterId,
        directory,
        bootstrap,
        otherGroups,
        otherNodes,
        balancer,
        balancers,
        security,
        tuning);
  }

  public Group meta() {
    return groups.stream().filter(Group::isMeta).findFirst().orElseThrow();
  }

  public ClusterConfig withBootstrap(boolean isNew) {
    return new ClusterConfig(
        clusterId, directory, isNew, groups, nodes, balancer, balancers, security, tuning);
  }

  public ClusterConfig with(Balancer changed) {
    return new ClusterConfig(
        clusterId, directory, bootstrap, groups, nodes, changed, balancers, security, tuning);
  }

  public ClusterConfig with(Tuning changed) {
    return new ClusterConfig(
        clusterId, directory, bootstrap, groups, nodes, balancer, balancers, security, changed);
  }

  public ClusterConfig with(Security changed) {
    return new ClusterConfig(
        clusterId, directory, bootstrap, groups, nodes, balancer, balancers, changed, tuning);
  }

  /** Returns the advertised gRPC addresses by node id. */
  public Map<Integer, String> grpcAddresses() {
    Map<Integer, String> addresses = new TreeMap<>();
    nodes.forEach(node -> addresses.put(node.id(), node.grpcAddress()));
    return addresses;
  }

  /** Returns whether non-loopback addresses may be served without TLS. */
  public boolean isInsecure() {
    return security.insecure && security.tls == null;
  }

  /** Returns the URL prefix for all HTTP ports of the cluster. */
  public String scheme() {
    return security.tls == null ? "http://" : "https://";
  }

  /** Returns the lower-case host names by which callers may address the cluster's HTTP ports. */
  public Set<String> hostNames() {
    Set<String> names = new HashSet<>(balancer.hostNames());
    Stream.concat(balancers.stream(), Stream.of(balancer.addresses()))
        .flatMap(each -> each.ports().values().stream())
        .forEach(port -> names.add(port.advertise().host().toLowerCase(Locale.ROOT)));
    nodes.forEach(node -> names.add(node.http().advertise().host().toLowerCase(Locale.ROOT)));
    return names;
  }

  public boolean adminFromAnywhere() {
    return security.admin == Admin.ANY;
  }

  public Path secretFile() {
    return security.secretFile == null
        ? directory.resolve(ClusterSecret.FILE_NAME)
        : security.secretFile;
  }

  public Path logDirectory() {
    return directory.resolve("logs");
  }
}
