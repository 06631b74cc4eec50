package dev.flotilla.launcher.cluster;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.Version;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.json.Json;
import dev.flotilla.text.TextFile;
import dev.flotilla.tls.CertificateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * {@code cluster.json}: the processes and addresses of a running cluster. The file is written under
 * another name and renamed, so readers never see a partial file.
 *
 * @param launcherPid the process that supervises the cluster, or contains it
 * @param processes whether every node is a process of its own
 * @param startedMillis start time in epoch milliseconds
 * @param configuration path of the cluster file
 * @param groups names of the groups that the keys are spread over
 * @param nodeArguments arguments of each node besides the cluster file, as in {@code --set x=y}
 * @param certificates the certificate directory; null = no TLS
 * @param settings see {@code Overrides.ofNodes}; null before release 0.5
 * @param starting whether the launcher has yet to call the cluster ready; null before release 0.5
 */
public record ProcessFile(
    String cluster,
    String version,
    long launcherPid,
    boolean processes,
    long startedMillis,
    String configuration,
    List<String> groups,
    List<NodeEntry> nodes,
    BalancerEntry balancer,
    List<String> nodeArguments,
    @Nullable String certificates,
    @Nullable Map<String, String> settings,
    @Nullable Boolean starting) {

  public ProcessFile {
    requireAll(cluster, version, configuration, groups, nodes, balancer, nodeArguments);
    requireAll(nodes.toArray());
  }

  public static final String NAME = "cluster.json";

  /** Name of the root token's file in the certificate directory. */
  public static final String ROOT_TOKEN = "root.token";

  /**
   * @param group names of the node's groups, comma-separated
   * @param pid 0 while the process is down
   * @param grpc host:port
   * @param http host:port
   */
  public record NodeEntry(
      int id, String name, String group, long pid, String grpc, String http, String directory) {
    public NodeEntry {
      requireAll(name, group, grpc, http, directory);
    }
  }

  /**
   * @param pid 0 while the process is down
   * @param http host:port
   * @param etcd host:port of the etcd API; null = none
   * @param etcdProblem why the etcd port could not be opened; null = no problem
   * @param redis host:port for Redis's clients; null = none
   * @param redisProblem why that port could not be opened; null = no problem
   * @param redisStale host:port for Redis's clients that accept stale reads; null = none
   */
  public record BalancerEntry(
      long pid,
      String http,
      @Nullable String etcd,
      @Nullable String etcdProblem,
      @Nullable String redis,
      @Nullable String redisProblem,
      @Nullable String redisStale) {
    public BalancerEntry {
      requireAll(http);
    }
  }

  /** Why the ports for etcd's and Redis's clients could not be opened; null = no problem. */
  public record PortProblems(@Nullable String etcd, @Nullable String redis) {
    public static final PortProblems NONE = new PortProblems(null, null);
  }

  /** Rejects missing fields, as in a file from another program or version. */
  private static void requireAll(@Nullable Object... values) {
    if (Arrays.asList(values).contains(null)) {
      throw new IllegalArgumentException("a value is missing");
    }
  }

  /**
   * Describes the cluster that this process launched.
   *
   * @param pids by the name of a node or of the balancer
   * @param childArguments null when the nodes share this process
   */
  static ProcessFile of(
      ClusterConfig config,
      Path configFile,
      long startedMillis,
      ToLongFunction<String> pids,
      @Nullable List<String> childArguments,
      PortProblems problems,
      Map<String, String> settings,
      boolean starting) {
    ClusterConfig.Endpoint etcd = config.balancer().etcd();
    ClusterConfig.Endpoint redis = config.balancer().redis();
    ClusterConfig.Endpoint stale = config.balancer().redisStale();
    ClusterConfig.Tls tls = config.security().tls();
    return new ProcessFile(
        config.clusterId(),
        Version.text(),
        ProcessHandle.current().pid(),
        childArguments != null,
        startedMillis,
        configFile.toString(),
        config.groups(GroupKind.KV).stream().map(ClusterConfig.Group::name).toList(),
        config.nodes().stream().map(node -> entry(config, node, pids)).toList(),
        new BalancerEntry(
            pids.applyAsLong(Supervisor.BALANCER),
            config.balancer().advertise().toString(),
            etcd == null ? null : etcd.advertise().toString(),
            problems.etcd(),
            redis == null ? null : redis.advertise().toString(),
            problems.redis(),
            stale == null ? null : stale.advertise().toString()),
        childArguments == null ? List.of() : childArguments,
        tls == null ? null : tls.directory().toString(),
        settings,
        starting);
  }

  private static NodeEntry entry(
      ClusterConfig config, ClusterConfig.Node node, ToLongFunction<String> pids) {
    return new NodeEntry(
        node.id(),
        node.name(),
        ClusterConfig.Group.names(config.groupsOf(node), ","),
        pids.applyAsLong(node.name()),
        node.grpcAddress(),
        node.http().advertise().toString(),
        node.directory().toString());
  }

  public boolean hasStarted() {
    return !Boolean.TRUE.equals(starting);
  }

  /** Empty when the launcher has ended, because overrides hold for one run. */
  public Map<String, String> settingsInForce() {
    return settings != null && ProcessHandle.of(launcherPid).isPresent() ? settings : Map.of();
  }

  public Optional<NodeEntry> node(String name) {
    return nodes.stream().filter(node -> node.name.equals(name)).findFirst();
  }

  /** The URL of one of the cluster's HTTP ports, given as host:port. */
  public String url(String address) {
    return (certificates == null ? "http://" : "https://") + address;
  }

  /** The admin client certificate; empty without TLS. */
  public Optional<CertificateFiles> adminFiles() {
    return Optional.ofNullable(certificates)
        .map(folder -> ClusterConfig.Tls.in(Path.of(folder)).files(ProcessCredentials.ADMIN));
  }

  /** The file with the token of the user {@code root}; empty if there is none. */
  public Optional<Path> rootToken() {
    return Optional.ofNullable(certificates)
        .map(folder -> Path.of(folder).resolve(ROOT_TOKEN))
        .filter(Files::exists);
  }

  public void write(Path dataDirectory) throws IOException {
    String text = Json.MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(this);
    DataDirectory.replace(dataDirectory.resolve(NAME), text + "\n");
  }

  /** Reads the file; empty when there is none. A killed cluster leaves its file behind. */
  public static Optional<ProcessFile> read(Path dataDirectory) {
    Path file = dataDirectory.resolve(NAME);
    try {
      ProcessFile found = Json.MAPPER.readValue(TextFile.read(file), ProcessFile.class);
      if (found == null) {
        throw new IOException("it contains only null");
      }
      return Optional.of(found);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException | JacksonException e) {
      throw CommandFailure.failed(
          file
              + " cannot be read: "
              + (e instanceof IOException io
                  ? TextFile.why(io)
                  : "it is not the JSON that Flotilla writes")
              + ".",
          "It describes a running cluster and is rewritten at each start; delete it if none"
              + " runs.",
          e);
    }
  }

  public static void delete(Path dataDirectory) throws IOException {
    Files.deleteIfExists(dataDirectory.resolve(NAME));
  }
}
