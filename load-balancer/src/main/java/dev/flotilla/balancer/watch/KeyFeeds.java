package dev.flotilla.balancer.watch;

import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.client.routing.MvccService;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.proto.mvcc.v1.GetState;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.range.KeyInterval;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * One change feed per KV group, shared by all watches. A group is read only while it has watchers.
 */
public final class KeyFeeds implements AutoCloseable {
  private static final Query STATE =
      Query.newBuilder().setState(GetState.getDefaultInstance()).build();

  /** By group. */
  final Map<Integer, EventFeed> feeds = new LinkedHashMap<>();

  final TaskLoop loop;
  private final MvccService service;

  /** Accessed only on the event loop. */
  private final Set<KeyWatch> watches = new LinkedHashSet<>();

  private boolean closed;

  /**
   * @param loop a serial executor
   */
  public KeyFeeds(
      MvccService service, List<GroupView> groups, RouterEnvironment environment, Executor loop) {
    this.service = service;
    this.loop = new TaskLoop(loop, environment);
    for (GroupView group : groups) {
      if (group.kind() == GroupKind.KV) {
        feeds.put(group.id(), new EventFeed(service, group.id(), this.loop));
      }
    }
  }

  /**
   * Creates a watch; call {@link KeyWatch#start} next.
   *
   * @param from where an earlier watch ended; empty = start now
   */
  public KeyWatch watch(
      KeyInterval range, Optional<WatchPosition> from, KeyWatch.Listener listener) {
    return new KeyWatch(this, range, from, listener);
  }

  /** Reads a group's current revision, linearizably. */
  CompletableFuture<MvccAnswer> readRevision(int group) {
    return service.execute(
        new MvccRequest.Read(group, STATE, Consistency.LINEARIZABLE, 0, false),
        CallOptions.DEFAULT);
  }

  /** Returns false when the balancer is closing. */
  boolean register(KeyWatch watch) {
    return !closed && watches.add(watch);
  }

  void unregister(KeyWatch watch) {
    watches.remove(watch);
  }

  /** Ends all watches. */
  @Override
  public void close() {
    loop.execute(() -> {
      closed = true;
      new ArrayList<>(watches).forEach(KeyWatch::fail);
    });
  }
}
