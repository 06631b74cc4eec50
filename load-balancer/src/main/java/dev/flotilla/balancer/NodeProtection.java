package dev.flotilla.balancer;

import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.access.ClusterAccess;
import dev.flotilla.balancer.access.NodeGuard;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.cluster.ClusterAdmin;
import dev.flotilla.control.secret.SecretRequirement;
import dev.flotilla.control.secret.SecretServers;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.health.v1.BalancerInfo;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Opens a balancer's source of users and roles, and runs a {@link NodeGuard} around it. */
final class NodeProtection implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMillis(250);

  private final BalancerOptions options;
  private final Network network;
  private final PeriodicTask task;
  private final PeriodicTask refreshTask;

  /** The users that the cluster stores, or null if they come from a file. */
  private final @Nullable ClusterAccess stored;

  /** Null in a cluster without a metadata group. */
  private final @Nullable NodeGuard guard;

  NodeProtection(
      BalancerOptions options,
      Router router,
      RouterEnvironment environment,
      Network network,
      ClusterAdmin admin) {
    this.options = options;
    this.network = network;
    this.task = environment.task("cluster-secret");
    this.refreshTask = environment.task("access-rules");
    MetaStore meta = MetaStore.of(options.cluster().groups(), router, environment).orElse(null);
    AccessSource file = options.access();
    ClusterSecret secret = network.secret();
    stored = meta == null || file != null ? null : new ClusterAccess(meta);
    guard =
        meta == null
            ? null
            : new NodeGuard(
                file == null ? Objects.requireNonNull(stored) : file,
                new SecretRequirement(
                    meta, secret == null ? null : new SecretServers(secret, admin)),
                /* fromFile= */ file != null);
    if (guard != null) {
      task.repeat(INTERVAL, guard::reconcile);
    }
    if (stored instanceof ClusterAccess access) {
      refreshTask.repeat(
          Duration.ofSeconds(1), () -> access.refresh(environment.ticker().nanoTime()));
    }
  }

  AccessSource access() {
    return guard == null ? Objects.requireNonNullElse(options.access(), AccessSource.OPEN) : guard;
  }

  void onLayout(ClusterLayout layout) {
    if (guard != null) {
      guard.onLayout(layout);
    }
  }

  void updateMetadata(MetaCopy copy) {
    ClusterState state = ClusterState.of(copy).orElse(null);
    if (guard != null && state != null) {
      network.requireSecret(state.requiresSecret());
      guard.onState(state);
    }
  }

  /** Returns what the nodes relay about this balancer. */
  BalancerInfo describeBalancer() {
    String address = options.self().getHttp();
    BalancerInfo.Builder info =
        BalancerInfo.newBuilder()
            .setName(options.self().getName())
            .setHasAccessFile(options.access() != null);
    if (!address.isEmpty()) {
      info.setUrl((options.http().credentials() == null ? "http://" : "https://") + address);
    }
    ClusterSecret secret = network.secret();
    ClusterSecret.Key key = secret == null ? null : secret.current();
    if (key != null) {
      info.setSecretId(key.id());
    }
    return info.build();
  }

  @Override
  public void close() {
    task.close();
    refreshTask.close();
    if (stored != null) {
      stored.close();
    }
  }
}
