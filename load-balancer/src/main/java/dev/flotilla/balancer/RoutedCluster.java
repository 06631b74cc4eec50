package dev.flotilla.balancer;

import dev.flotilla.balancer.etcd.BalancerList;
import dev.flotilla.balancer.etcd.HostCluster;
import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.request.RawAnswer;
import dev.flotilla.client.routing.request.RawRequest;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Gives the etcd API of one group access to the cluster that hosts the group, through this
 * balancer's status monitor and router.
 *
 * @param balancers the balancers that serve this group, for etcd's member list
 * @param checkpointSource fetches a copy of the group's state from a node, for etcd's snapshot API
 */
record RoutedCluster(
    Router router,
    ClusterWatch statusMonitor,
    int group,
    Optional<BalancerList> balancers,
    ClusterSource checkpointSource)
    implements HostCluster {
  @Override
  public int featureLevel() {
    return router.layout().level();
  }

  @Override
  public boolean isDiskFull() {
    return statusMonitor.isDiskFull(group);
  }

  @Override
  public Collection<String> clientUrls() {
    return balancers.map(BalancerList::clientUrls).orElse(List.of());
  }

  @Override
  public String groupName() {
    return router.layout().group(group).map(GroupView::name).orElse("");
  }

  @Override
  public SourceCheckpoint checkpoint() throws SourceException {
    // The 0 means that no particular node is preferred.
    return checkpointSource.checkpoint(group, 0);
  }

  /** Returns the groups of the sharded keyspace. */
  @Override
  public List<Integer> shardedGroups() {
    return router.groups().stream()
        .filter(view -> view.kind() == GroupKind.KV)
        .map(GroupView::id)
        .toList();
  }

  @Override
  public CompletableFuture<RawAnswer> execute(RawRequest request, CallOptions options) {
    return router.execute(request, options);
  }
}
