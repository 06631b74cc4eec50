package dev.flotilla.launcher.cluster;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.text.TextFile;
import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.raft.env.AtomicFile;
import dev.flotilla.server.Version;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.json.Json;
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
 * The contents of {@code cluster.json}, in which the launcher (the {@code flotilla up} process)
 * lists the processes and addresses of a running local cluster. The file is written under another
 * name and renamed, so readers never see a partial file.
 *
 * @param launcherPid the id of the process that supervises or hosts the cluster
 * @param processes whether every node runs in a separate process
 * @param startedMillis the start time in epoch milliseconds
 * @param configuration the path of the cluster's YAML configuration file
 * @param groups the names of the groups that the keys are sharded across
 * @param nodeArguments the arguments of each node besides the configuration file, such as {@code
 *     --set x=y}
 * @param certificates the certificate directory, or null without TLS
 * @param settings the configuration overrides of this run that other processes need to connect to
 *     the nodes; null in files from before release 0.5
 * @param starting whether the launcher has yet to declare the cluster ready; null in files from
 *     before release 0.5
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
    requireNonNulls(cluster, version, configuration, groups, nodes, balancer, nodeArguments);
    requireNonNulls(nodes.toArray());
  }

  public static final String NAME = "cluster.json";

  /** The file in the certificate directory that holds the token of the user {@code root}. */
  public static final String ROOT_TOKEN = "root.token";

  /**
   * The process and addresses of a node.
   *
   * @param group the names of the node's groups, comma-separated
   * @param pid the process id, or 0 while the process is down
   * @param grpc the gRPC address as host:port
   * @param http the HTTP address as host:port
   */
  public record NodeEntry(
      int id, String name, String group, long pid, String grpc, String http, String directory) {
    public NodeEntry {
      requireNonNulls(name, group, grpc, http, directory);
    }
  }

  /**
   * The process and addresses of the balancer. Addresses have the form host:port.
   *
   * @param pid the process id, or 0 while the process is down
   * @param etcd the address of the etcd API, or null if there is none
   * @param etcdProblem why the etcd port could not be opened, or null if there was no error
   * @param redis the address of the Redis API, or null if there is none
   * @param redisProblem why the Redis port could not be opened, or null if there was no error
   * @param redisStale the address for Redis clients that accept stale reads, or null if there is
   *     none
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
      requireNonNulls(http);
    }
  }

  /** Why the etcd and Redis ports could not be opened, each null if there was no error. */
  public record PortProblems(@Nullable String etcd, @Nullable String redis) {
    public static final PortProblems NONE = new PortProblems(null, null);
  }

  /** Rejects missing fields, as in a file from another program or version. */
  private static void requireNonNulls(@Nullable Object... values) {
    if (Arrays.asList(values).contains(null)) {
      throw new IllegalArgumentException("a value is missing");
    }
  }

  /**
   * Describes the cluster that this process launched.
   *
   * @param pids maps the name of a node or of the balancer to its process id
   * @param childArguments the children's arguments, or null if the nodes run in this process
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

  /** Returns the launcher's overrides, or none once it has exited, as they apply to one run. */
  public Map<String, String> activeOverrides() {
    return settings != null && ProcessHandle.of(launcherPid).isPresent() ? settings : Map.of();
  }

  public Optional<NodeEntry> node(String name) {
    return nodes.stream().filter(node -> node.name.equals(name)).findFirst();
  }

  /** Returns the URL of one of the cluster's HTTP ports, given as host:port. */
  public String url(String address) {
    return (certificates == null ? "http://" : "https://") + address;
  }

  /** Returns the files of the admin client certificate, or empty without TLS. */
  public Optional<CertificateFiles> adminFiles() {
    return Optional.ofNullable(certificates)
        .map(directory ->
            ClusterConfig.Tls.inDirectory(Path.of(directory)).files(ProcessCredentials.ADMIN));
  }

  /** Returns the file with the token of the user {@code root}, or empty if there is none. */
  public Optional<Path> rootToken() {
    return Optional.ofNullable(certificates)
        .map(directory -> Path.of(directory).resolve(ROOT_TOKEN))
        .filter(Files::exists);
  }

  public void write(Path dataDirectory) throws IOException {
    String text = Json.MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(this);
    AtomicFile.write(dataDirectory.resolve(NAME), text + "\n", AtomicFile.PUBLIC);
  }

  /** Reads the file, if it exists. It may be stale, as a killed cluster leaves it behind. */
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
                  ? TextFile.describeFailure(io)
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
