package dev.flotilla.balancer.etcd;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.RawAnswer;
import dev.flotilla.client.routing.request.RawRequest;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** What etcd's services need of the cluster around their group. Only {@link #checkpoint} blocks. */
public interface HostCluster {
  /** See {@link dev.flotilla.proto.level.Levels}. */
  int level();

  /** Whether the group refuses writes because its leader's disk is full. */
  boolean isDiskFull();

  /** Where clients reach this group at the live balancers. May lack this balancer. */
  Collection<String> clientUrls();

  /** The name of the group. */
  String groupName();

  /** Pins a checkpoint of the group, with every write that was acknowledged before the call. */
  SourceCheckpoint checkpoint() throws SourceException;

  /** The ids of the groups with sharded keys. */
  List<Integer> shardedGroups();

  /** Sends a request in a sharded group's own format. */
  CompletableFuture<RawAnswer> execute(RawRequest request, CallOptions options);
}
