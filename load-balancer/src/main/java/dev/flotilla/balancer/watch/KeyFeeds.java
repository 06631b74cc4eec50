package dev.flotilla.balancer.watch;

import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.Feeds;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LiveLayout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Serves watches on sharded keys. Each group has one {@link EventFeed}, which all watches of the
 * balancer share. A group's history of key changes is read only while it has watchers.
 */
public final class KeyFeeds implements AutoCloseable {
  private final MvccService service;
  private final LiveLayout layouts;
  private final MemoryPool memory;
  private final TaskLoop loop;
  private final KeyWatches watches;
  private final RouterEnvironment.Cancellable layoutSubscription;

  /** The feeds by group id. Accessed only on the event loop. */
  private final Map<Integer, EventFeed> feeds = new HashMap<>();

  /** {@code loop} must be a serial executor. */
  public KeyFeeds(
      MvccService service,
      LiveLayout layouts,
      RouterEnvironment environment,
      Executor loop,
      MemoryPool memory) {
    this.layouts = layouts;
    this.memory = memory;
    this.service = service;
    this.loop = new TaskLoop(loop, environment);
    this.watches =
        new KeyWatches(service, layouts, this::subscribe, this.loop, CallOptions.DEFAULT);
    this.layoutSubscription = layouts.onChange(_ -> loop.execute(this::dropRemovedGroups));
  }

  private void dropRemovedGroups() {
    List<Integer> groups = layouts.layout().kvGroups();
    feeds.forEach((group, feed) -> {
      if (!groups.contains(group)) {
        feed.close();
      }
    });
    feeds.keySet().retainAll(groups);
  }

  public int groupCount() {
    return layouts.layout().kvGroups().size();
  }

  /** Returns the service through which the feeds read the groups' histories. */
  public MvccService service() {
    return service;
  }

  /** Creates a watch on the shared feeds. See {@link KeyWatches#watch}. */
  public KeyWatch watch(
      KeyInterval range, Optional<WatchPosition> from, KeyWatch.Listener listener) {
    return watches.watch(range, from, listener);
  }

  /**
   * Creates a watch whose events the groups filter before sending them. Unlike other watches, it
   * does not widen the key range in which a feed reads all events.
   */
  public KeyWatch watch(
      KeyInterval range,
      Optional<WatchPosition> from,
      EventFilter filter,
      KeyWatch.Listener listener) {
    return watches.watch(range, from, filter, listener);
  }

  /** See {@link KeyWatches#positionAfterLocks}. */
  public CompletableFuture<Optional<WatchPosition>> positionAfterLocks(long timeoutNanos) {
    return watches.positionAfterLocks(timeoutNanos);
  }

  /** Adds a subscriber to the group's feed. See {@link EventFeed#add}. */
  private Feeds.Subscription subscribe(
      int group, KeyInterval keys, long from, MvccAnswer.Read state, Feeds.Subscriber subscriber) {
    EventFeed feed =
        feeds.computeIfAbsent(group, _ -> EventFeed.ofShard(service, group, loop, memory));
    SubscriberAdapter watcher = new SubscriberAdapter(keys, from, subscriber);
    feed.add(watcher, state);
    return new Feeds.Subscription() {
      @Override
      public long next() {
        return watcher.isCaughtUp()
            ? Math.max(watcher.nextRevision(), feed.nextRevision())
            : watcher.nextRevision();
      }

      /** Continues the delivery, which pauses when the subscriber is not ready for more events. */
      @Override
      public void resume() {
        feed.resume(watcher);
      }

      @Override
      public void close() {
        feed.remove(watcher);
      }
    };
  }

  private static final class SubscriberAdapter extends Watcher {
    private final Feeds.Subscriber subscriber;

    SubscriberAdapter(KeyInterval keys, long from, Feeds.Subscriber subscriber) {
      super(keys, /* wantsPrevValues= */ false, from);
      this.subscriber = subscriber;
    }

    @Override
    protected boolean isReady() {
      return subscriber.isReady();
    }

    @Override
    protected boolean onEvents(List<Event> events, long upTo) {
      subscriber.onEvents(events, upTo + 1);
      return true;
    }

    @Override
    protected void onFailure() {
      subscriber.onFailure();
    }

    @Override
    protected void onCompacted(long compactRevision) {
      subscriber.onCompacted();
    }
  }

  /** Ends all watches. */
  @Override
  public void close() {
    layoutSubscription.cancel();
    watches.close();
  }
}
