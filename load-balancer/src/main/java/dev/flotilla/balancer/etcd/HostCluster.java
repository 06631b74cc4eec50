package dev.flotilla.balancer.etcd;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.RawAnswer;
import dev.flotilla.client.routing.request.RawRequest;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The view that the etcd services have of the surrounding Flotilla cluster. "The group" is the Raft
 * group that stores etcd's keys. Only {@link #checkpoint} blocks.
 */
public interface HostCluster {
  int featureLevel();

  /** Whether the group refuses writes because its leader's disk is full. */
  boolean isDiskFull();

  /** Returns the live balancers' URLs for the group. This balancer's URL may be missing. */
  Collection<String> clientUrls();

  String groupName();

  /**
   * Opens a storage checkpoint of the group for reading, as a backup does, with every write that
   * was acknowledged before the call.
   */
  SourceCheckpoint checkpoint() throws SourceException;

  /** Returns the ids of the groups of the sharded keyspace. */
  List<Integer> shardedGroups();

  /** Sends an already serialized request to one of the {@link #shardedGroups}. */
  CompletableFuture<RawAnswer> execute(RawRequest request, CallOptions options);
}
