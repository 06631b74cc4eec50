package dev.flotilla.launcher.connect;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.control.cluster.ClusterMonitor;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.control.cluster.LayoutRefresh;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.control.secret.SecretServers;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.Installations;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.layout.CurrentLayout;
import io.grpc.Deadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * A command's direct connections to the nodes of a cluster. The cluster file supplies the seed
 * addresses, from which the current layout is fetched.
 */
public final class ClusterConnection implements AutoCloseable {
  private static final long REFRESH_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How much longer to wait after a node has reported no feature level. That node has not read the
   * metadata group yet, and another may still supply a current layout.
   */
  private static final long GRACE_MILLIS = 250;

  private static final int PROBE_MILLIS = 1_000;

  private final ClusterConfig fileConfig;
  private final @Nullable Credentials credentials;
  private final Network network;
  private final GrpcClusterAdmin admin;
  private final ClusterMonitor monitor;
  private final Duration timeout;
  private final AtomicBoolean hasFetchedView = new AtomicBoolean();
  private final AtomicReference<@Nullable CurrentLayout> layout = new AtomicReference<>();
  private long lastRefreshNanos = System.nanoTime();
  private int refreshes;

  /**
   * Creates a connection that uses the admin certificate if the cluster has TLS.
   *
   * @param timeout the timeout of one {@link #fetchView}
   * @param stateHash whether replicas report a hash of their state, which requires a full scan
   * @throws CommandFailure if the cluster uses TLS and the admin certificate is missing
   */
  public ClusterConnection(ClusterConfig config, Duration timeout, boolean stateHash) {
    this(config, timeout, stateHash, ProcessCredentials.ADMIN);
  }

  /** Uses the named certificate, such as {@code admin} or {@code n1}, if the cluster has TLS. */
  public ClusterConnection(
      ClusterConfig config, Duration timeout, boolean stateHash, String certificate) {
    this.fileConfig = config;
    this.timeout = timeout;
    this.credentials = ProcessCredentials.load(config, certificate);
    this.network = new Network(1).with(credentials).withSecret(ProcessCredentials.secret(config));
    this.admin = new GrpcClusterAdmin(network);
    this.monitor =
        new ClusterMonitor(
            admin, System::currentTimeMillis, timeout, stateHash, id -> config().nodeName(id));
  }

  /** Sets the initial layout, so that it need not be fetched from the nodes first. */
  void setInitialLayout(CurrentLayout known) {
    layout.set(known);
  }

  private CurrentLayout layout() {
    if (layout.get() == null) {
      CompletableFuture<Void> doneWaiting = new CompletableFuture<>();
      CompletableFuture<?>[] responses =
          fileConfig.grpcAddresses().values().stream()
              .map(address ->
                  fetchLayout(address)
                      .thenAccept(level ->
                          doneWaiting.completeOnTimeout(
                              null, level == 0 ? GRACE_MILLIS : 0, TimeUnit.MILLISECONDS)))
              .toArray(CompletableFuture<?>[]::new);
      CompletableFuture.anyOf(doneWaiting, CompletableFuture.allOf(responses))
          .exceptionally(_ -> null)
          .join();
      if (layout.get() == null) {
        layout.compareAndSet(null, CurrentLayout.of(fileConfig));
      }
    }
    return Objects.requireNonNull(layout.get());
  }

  /**
   * Fetches a node's layout, and returns the feature level that the node reports. Adopts the layout
   * unless it is outdated, belongs to another cluster, or has no level.
   */
  private CompletableFuture<Integer> fetchLayout(String address) {
    return LayoutRefresh.fetchLayout(address, network, timeout)
        .thenApply(response -> {
          int level = response.getLevel().getLevel();
          if (level > 0 && response.getClusterId().equals(fileConfig.clusterId())) {
            CurrentLayout found = CurrentLayout.of(fileConfig, response);
            layout.updateAndGet(known ->
                known != null && known.message().getEpoch() > response.getEpoch() ? known : found);
          }
          return level;
        });
  }

  /** Refreshes the layout asynchronously, from at most one node per second, round-robin. */
  private synchronized void refresh() {
    if (System.nanoTime() - lastRefreshNanos >= REFRESH_INTERVAL_NANOS) {
      lastRefreshNanos = System.nanoTime();
      List<ClusterConfig.Node> nodes = config().nodes();
      var _ = fetchLayout(nodes.get(refreshes++ % nodes.size()).grpcAddress());
    }
  }

  /** Returns the groups to poll, whose leaders (null) and terms (0) are not known yet. */
  private static List<GroupView> groups(CurrentLayout current) {
    Layout known = current.layout();
    return current.config().groups().stream()
        .map(group ->
            new GroupView(
                group.id(),
                group.name(),
                group.kind(),
                null,
                0,
                known.slots().slotCount(group.id()),
                // A layout built from the cluster file also lists nodes that are configured to join
                // the group later. Omit those, because they may not be members.
                known.group(group.id()).stream()
                    .flatMap(view -> view.members().stream())
                    .filter(member -> group.nodes().contains(member.node()))
                    .toList()))
        .toList();
  }

  /**
   * Requests the status of all nodes in parallel, and merges the responses into one view of the
   * cluster. The first call retries once after a timeout: on a busy machine, loading classes and
   * connecting can take that long and would look like an outage.
   */
  public ClusterView fetchView() {
    boolean first = !hasFetchedView.getAndSet(true);
    if (first) {
      layout();
    } else {
      refresh();
    }
    long startNanos = System.nanoTime();
    ClusterView view = fetchViewOnce();
    return first && System.nanoTime() - startNanos >= timeout.toNanos() ? fetchViewOnce() : view;
  }

  private ClusterView fetchViewOnce() {
    CurrentLayout current = layout();
    return monitor.fetchView(groups(current), current.config().grpcAddresses().values()).join();
  }

  /** Requests the status of the node at a gRPC address. */
  public NodeAnswer status(String address) {
    Deadline deadline = Deadline.after(timeout.toMillis(), TimeUnit.MILLISECONDS);
    return admin.status(address, StatusRequest.getDefaultInstance(), deadline).join();
  }

  /** Returns the cluster file's settings, combined with the cluster's current groups and nodes. */
  public ClusterConfig config() {
    return layout().config();
  }

  /** Returns the layout received from a node, or else that of the cluster file. */
  public ClusterLayout layoutMessage() {
    return layout().message();
  }

  /**
   * Tries a TLS handshake with each balancer that counts as down. A running balancer with a bad
   * certificate cannot renew its lease, and so looks like one that has died.
   *
   * @return the failures by the balancers' names
   */
  public Map<String, ConnectFailure> probeFailedBalancers(List<BalancerSummary> balancers) {
    Map<String, ConnectFailure> failures = new ConcurrentHashMap<>();
    if (credentials != null) {
      SSLSocketFactory sockets = credentials.sslContext().getSocketFactory();
      try (ExecutorService probes = Executors.newVirtualThreadPerTaskExecutor()) {
        balancers.stream()
            .filter(BalancerSummary::hasFailed)
            .forEach(balancer ->
                probes.execute(() ->
                    HostPort.parse(balancer.http())
                        .flatMap(address -> handshake(sockets, address))
                        .ifPresent(failure -> failures.put(balancer.name(), failure))));
      }
    }
    return failures;
  }

  private static Optional<ConnectFailure> handshake(SSLSocketFactory sockets, HostPort address) {
    try (SSLSocket socket = (SSLSocket) sockets.createSocket()) {
      socket.connect(new InetSocketAddress(address.host(), address.port()), PROBE_MILLIS);
      socket.setSoTimeout(PROBE_MILLIS);
      socket.startHandshake();
      return Optional.empty();
    } catch (IOException e) {
      return ConnectFailure.of(e);
    }
  }

  /** Returns how the cluster was installed, according to the cluster file. */
  public Installation installation() {
    return Installations.of(fileConfig);
  }

  public GrpcClusterAdmin admin() {
    return admin;
  }

  /** Fails if the nodes require the cluster's secret, and this machine does not have it. */
  public void requireSecret() {
    if (layoutMessage().getSecretRequired()
        && fetchView().nodes().stream()
            .noneMatch(node -> node.answers() && node.status().getCallerHasSecret())) {
      throw CommandFailure.failed(
          "Access control is on, so this command needs the cluster's secret, which is not in %s."
              .formatted(fileConfig.secretFile()),
          "Run it on a server as the servers' user, or name a copy of their %s with FLOTILLA_SECRET_FILE."
              .formatted(ClusterSecret.FILE_NAME));
    }
  }

  /** Returns what asks the servers about the cluster's secret, or null with TLS. */
  public @Nullable SecretServers secretServers() {
    ClusterSecret secret = network.secret();
    return secret == null ? null : new SecretServers(secret, admin);
  }

  public Network network() {
    return network;
  }

  @Override
  public void close() {
    admin.close();
    network.close();
    if (credentials != null) {
      credentials.close();
    }
  }
}
