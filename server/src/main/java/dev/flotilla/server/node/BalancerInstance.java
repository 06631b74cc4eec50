package dev.flotilla.server.node;

import dev.flotilla.balancer.BalancerOptions;
import dev.flotilla.balancer.BalancerServer;
import dev.flotilla.balancer.EtcdOptions;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.cache.CacheLoops;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.balancer.operator.LocalNodes;
import dev.flotilla.balancer.redis.RedisOptions;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.common.net.LocalHost;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.server.Version;
import dev.flotilla.server.config.AccessFile;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.Installations;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.config.Tuning;
import dev.flotilla.server.layout.FileLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A balancer in this JVM, configured by the cluster file. */
public final class BalancerInstance implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BalancerInstance.class);

  /**
   * The time that in-flight requests get at shutdown. Nodes in the same process need most of the
   * process's shutdown timeout, so this is only a small part of it.
   */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

  /**
   * The limit on requests in flight exceeds a group's admission windows together, so that excess
   * requests wait in the admission queue instead of being rejected by the router.
   */
  static final RouterOptions ROUTING = RouterOptions.defaults().withMaxInFlightPerGroup(65_536);

  private final BalancerServer server;

  /** The file with the users and roles, or null if the cluster stores them. */
  private final @Nullable AccessFile access;

  /**
   * The nodes into which the dashboard can inject faults, its Grafana URL, and the file or
   * directory by which commands find the cluster; each may be null.
   */
  public record DashboardOptions(
      @Nullable LocalNodes localNodes, @Nullable String grafana, @Nullable Path cluster) {
    public static final DashboardOptions NONE = new DashboardOptions(null, null, null);
  }

  private BalancerInstance(BalancerServer server, @Nullable AccessFile access) {
    this.server = server;
    this.access = access;
  }

  /**
   * Binds the ports and starts serving, without waiting for nodes. The {@code network} is shared
   * with nodes in this process, or null. A balancer with several event loops does not share it.
   */
  public static BalancerInstance start(
      ClusterConfig config, DashboardOptions dashboard, @Nullable Network network)
      throws IOException {
    ProcessSize size = ProcessSize.current();
    if (size.memoryBytes() > 0) {
      int loops = eventLoops(config);
      LOG.info(
          "event=process-sized {} balancer-event-loops={}",
          size.describe(),
          network != null && loops == 1 ? "shared" : loops);
    }
    Path file = config.balancer().access();
    AccessFile access = file == null ? null : AccessFile.open(file);
    try {
      return new BalancerInstance(
          BalancerServer.start(options(config, access, dashboard, network)), access);
    } catch (IOException | RuntimeException e) {
      if (access != null) {
        access.close();
      }
      throw e;
    }
  }

  private static BalancerOptions options(
      ClusterConfig config,
      @Nullable AccessFile access,
      DashboardOptions dashboard,
      @Nullable Network network)
      throws IOException {
    Credentials credentials = ProcessCredentials.loadBalancer(config);
    Installation installation = Installations.of(config);
    Tuning.Limits limits = config.tuning().limits();
    AdmissionLimits admission =
        AdmissionLimits.of(
            (int) limits.keyBytes(),
            limits.valueBytes() == null ? null : limits.valueBytes().intValue(),
            config.tuning().timings().requestTimeout());
    return new BalancerOptions(
        FileLayout.of(config),
        List.copyOf(config.grpcAddresses().values()),
        registrationRecord(config.balancer()),
        http(config, config.balancer().listen(), credentials),
        etcd(config, credentials),
        redis(config, credentials),
        Version.text(),
        network == null ? admission : admission.inSharedHeap(),
        ROUTING,
        access,
        ProcessCredentials.secret(config),
        config.balancer().jwtOptions(),
        config.balancer().auditOptions(),
        LogFiles::writeAudit,
        dashboard.localNodes(),
        dashboard.grafana(),
        registry -> {
          new ProcessMeters().bindTo(registry);
          new SecurityMeters(config, credentials).bindTo(registry);
        },
        network,
        eventLoops(config),
        dashboard.cluster() == null ? installation : installation.foundAt(dashboard.cluster()));
  }

  private static int eventLoops(ClusterConfig config) {
    Integer configured = config.balancer().eventLoops();
    return configured == null ? CacheLoops.defaultCount(ProcessSize.current().cores()) : configured;
  }

  /**
   * Returns this balancer's registration. The default name comes from the listen address, because
   * several balancers may advertise the same address, such as that of a Kubernetes Service.
   */
  private static BalancerRecord registrationRecord(ClusterConfig.Balancer self) {
    HostPort listen = self.listen();
    String machine = LocalHost.name().orElse(listen.host());
    boolean isWildcardOrLoopback =
        listen.isWildcard() || Set.of("127.0.0.1", "::1", "localhost").contains(listen.host());
    String defaultName = isWildcardOrLoopback ? machine + ":" + listen.port() : listen.toString();
    byte[] runId = new byte[20];
    new SecureRandom().nextBytes(runId);
    return BalancerRecord.newBuilder()
        .setName(Objects.requireNonNullElse(self.name(), defaultName))
        .setNamed(self.name() != null)
        .setRunId(HexFormat.of().formatHex(runId))
        .setVersion(Version.text())
        .setMachine(machine)
        .setHttp(ConfiguredBalancers.advertised(self.http()))
        .setEtcd(ConfiguredBalancers.advertised(self.etcd()))
        .setRedis(ConfiguredBalancers.advertised(self.redis()))
        .setRedisSentinel(ConfiguredBalancers.advertised(self.redisSentinel()))
        .addAllMasters(self.masterNames())
        .build();
  }

  private static HttpOptions http(
      ClusterConfig config, HostPort listen, @Nullable Credentials credentials) {
    return new HttpOptions(
        listen.host(),
        listen.port(),
        config.hostNames(),
        Set.copyOf(config.balancer().proxies()),
        DRAIN_TIMEOUT,
        credentials);
  }

  private static List<EtcdOptions> etcd(ClusterConfig config, @Nullable Credentials credentials) {
    return config.etcdPorts().values().stream()
        .map(port ->
            new EtcdOptions(
                http(config, port.etcd().listen(), credentials),
                config.groupNamed(port.group()).id(),
                config.scheme() + port.etcd().advertise()))
        .toList();
  }

  /** Returns the options of the Redis ports, or null if there are none. */
  private static @Nullable RedisOptions redis(
      ClusterConfig config, @Nullable Credentials credentials) {
    ClusterConfig.Endpoint address = config.balancer().redis();
    ClusterConfig.Endpoint staleReadPort = config.balancer().redisStale();
    ClusterConfig.Endpoint sentinelPort = config.balancer().redisSentinel();
    Integer connections = config.tuning().limits().redisConnections();
    return config.redisPorts().isEmpty()
        ? null
        : new RedisOptions(
            address == null ? null : http(config, address.listen(), credentials),
            staleReadPort == null ? null : http(config, staleReadPort.listen(), credentials),
            sentinelPort == null ? null : http(config, sentinelPort.listen(), credentials),
            config.balancer().sentinelAnonymous(),
            connections == null ? RedisOptions.DEFAULT_CONNECTIONS : connections);
  }

  @Override
  public void close() {
    server.close();
    if (access != null) {
      access.close();
    }
  }
}
