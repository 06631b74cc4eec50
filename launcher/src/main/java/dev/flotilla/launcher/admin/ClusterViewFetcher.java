package dev.flotilla.launcher.admin;

import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.balancers.BalancerRoster;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.load.GrpcLoadAggregatorCalls;
import dev.flotilla.control.load.NearlyFullLimits;
import dev.flotilla.control.load.RecentRefusals;
import dev.flotilla.control.quota.QuotaUsageCollector;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.KnownBalancers;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadQuery;
import dev.flotilla.server.layout.FileLayout;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Fetches cluster views that combine the nodes' status with the records of the metadata group.
 * While that group is unavailable, a view contains only what the nodes report.
 */
final class ClusterViewFetcher implements AutoCloseable {
  private final ClusterConnection cluster;
  private final Duration timeout;
  private final GrpcLoadAggregatorCalls aggregators;
  private @Nullable MetaConnection connection;

  ClusterViewFetcher(ClusterConnection cluster, Duration timeout) {
    this.cluster = cluster;
    this.timeout = timeout;
    this.aggregators = new GrpcLoadAggregatorCalls(cluster.network());
  }

  ClusterView fetch() {
    ClusterView view = cluster.fetchView();
    // The metadata group's nodes keep the balancers' refusals only in memory. Query all voters,
    // because one that has just restarted has lost its list.
    List<CompletableFuture<LoadOfBalancers>> reads =
        metaGroup(view)
            .flatMap(group -> group.voters().stream())
            .map(ClusterView.Member::node)
            .filter(ClusterView.Node::answers)
            .map(node -> readLimits(node.address(), view.cluster()))
            .toList();
    boolean metaHasQuorum = metaGroup(view).anyMatch(ClusterView.Group::acceptsWrites);
    ClusterView known =
        (metaHasQuorum ? withMetadata(view) : view)
            .withBalancers(
                // Add the balancers of the configuration file that have not registered.
                KnownBalancers.merge(readBalancerRoster(view), metaHasQuorum, cluster.config()));
    List<LoadOfBalancers> reports = reads.stream().map(CompletableFuture::join).toList();
    return known
        .withRefusals(
            RecentRefusals.merge(reports.stream().map(LoadOfBalancers::getRefusalsList).toList()))
        .withNearlyFull(
            NearlyFullLimits.merge(
                reports.stream().flatMap(each -> each.getNearlyFullList().stream())));
  }

  private CompletableFuture<LoadOfBalancers> readLimits(String address, String clusterId) {
    return aggregators
        .read(address, LoadQuery.newBuilder().setClusterId(clusterId).setOnlyRefusals(true).build())
        .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .exceptionally(_ -> LoadOfBalancers.getDefaultInstance());
  }

  private static Stream<ClusterView.Group> metaGroup(ClusterView view) {
    return view.groups().stream().filter(group -> GroupView.isMeta(group.name(), group.kind()));
  }

  private MetaConnection connectToMeta() {
    if (connection == null) {
      connection = new MetaConnection(FileLayout.of(cluster.config()), cluster.network());
    }
    return connection;
  }

  /** Reads the list of balancers that have registered in the metadata group. */
  private BalancerRoster readBalancerRoster(ClusterView view) {
    boolean isReadable =
        metaGroup(view)
            .flatMap(group -> group.members().stream())
            .anyMatch(
                member -> member.state().isActive() && member.replica().getAppliedIndex() > 0);
    return isReadable
        ? KnownBalancers.read(connectToMeta().store(), timeout)
        : BalancerRoster.EMPTY;
  }

  private ClusterView withMetadata(ClusterView view) {
    MetaConnection meta = connectToMeta();
    QuotaUsageCollector quotaCollector =
        new QuotaUsageCollector(new RouterGroupCalls(meta.router()), System::nanoTime);
    return StateStore.backedBy(meta.store())
        .read()
        .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .thenCompose(
            state -> quotaCollector.fetch(state).thenApply(view.withState(state)::withQuotas))
        .exceptionally(_ -> view)
        .join();
  }

  @Override
  public void close() {
    aggregators.close();
    if (connection != null) {
      connection.close();
    }
  }
}
