package dev.flotilla.balancer.watch;

import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.KeyInterval;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A watch on a key range of the sharded store. Each key's changes arrive once and in order. There
 * is no order across groups.
 */
public final class KeyWatch {
  /** Interval at which a watch reports its position, so that an idle client can resume there. */
  private static final long PROGRESS_NANOS = 10_000_000_000L;

  /** Called on the loop. */
  public interface Listener {
    /** Whether the listener accepts changes now. If not, it must call {@link #resume} later. */
    boolean isReady();

    /**
     * @param changes of one group, at least one; an event's version field holds the key's revision
     * @param position from which a later watch continues after these changes
     */
    void changed(List<Event> changes, WatchPosition position);

    /** All changes up to this position have been delivered. */
    void reached(WatchPosition position);

    /**
     * Changes before this position were compacted. To recover, the client lists the keys again and
     * applies the changes that follow.
     */
    void missed(WatchPosition position);

    /** Whether the caller may still read the keys. Checked before each delivery, and when idle. */
    default boolean isPermitted() {
      return true;
    }

    /** The watch has ended because of shutdown, a failure or a revoked permission. */
    void ended();
  }

  private final KeyFeeds feeds;
  private final KeyInterval range;
  private final Listener listener;
  private final Map<Integer, Long> positions = new TreeMap<>();
  private final Map<Integer, GroupWatcher> watchers = new HashMap<>();
  private boolean closed;

  KeyWatch(KeyFeeds feeds, KeyInterval range, Optional<WatchPosition> from, Listener listener) {
    this.feeds = feeds;
    this.range = range;
    this.listener = listener;
    from.ifPresent(position -> positions.putAll(position.entries()));
  }

  private final class GroupWatcher extends Watcher {
    private final int group;

    GroupWatcher(int group, long next) {
      super(range, false, next);
      this.group = group;
    }

    @Override
    protected boolean isReady() {
      return listener.isReady();
    }

    @Override
    protected boolean take(List<Event> events, long upTo) {
      if (!listener.isPermitted()) {
        fail();
        return true;
      }
      positions.put(group, upTo + 1);
      listener.changed(events, position());
      return true;
    }

    @Override
    protected void failed() {
      fail();
    }

    @Override
    protected void compacted(long compactRevision) {
      // The old position stays until the client is told, so that a resumed watch tells it too.
      watchers.remove(group);
      join(group, true);
    }
  }

  /** Starts the watch. May be called by any thread. */
  public void start() {
    feeds.loop.execute(() -> {
      if (!closed && feeds.register(this)) {
        joinAll();
      } else {
        fail();
      }
    });
  }

  private void joinAll() {
    // Drops the positions of groups that no longer exist.
    positions.keySet().retainAll(feeds.feeds.keySet());
    feeds.feeds.keySet().forEach(group -> join(group, false));
    feeds.loop.after(PROGRESS_NANOS, this::reportProgress);
  }

  /** Retries until the group answers. Other groups deliver changes meanwhile. */
  private void join(int group, boolean missed) {
    feeds.loop.whenDone(
        feeds.readRevision(group),
        (answer, _) -> {
          if (!closed && answer instanceof MvccAnswer.Read now) {
            join(group, now, missed);
          } else if (!closed) {
            feeds.loop.retry(() -> join(group, missed));
          }
        });
  }

  private void join(int group, MvccAnswer.Read now, boolean missed) {
    long next =
        positions.compute(
            group, (_, known) -> known == null || missed ? now.result().getRevision() + 1 : known);
    GroupWatcher watcher = new GroupWatcher(group, next);
    watchers.put(group, watcher);
    if (missed) {
      listener.missed(position());
    } else if (watchers.size() == feeds.feeds.size()) {
      listener.reached(position());
    }
    feed(group).add(watcher, now);
  }

  private EventFeed feed(int group) {
    return Objects.requireNonNull(feeds.feeds.get(group));
  }

  private void reportProgress() {
    if (closed) {
      return;
    }
    if (!listener.isPermitted()) {
      fail();
      return;
    }
    watchers.forEach((group, watcher) -> {
      if (watcher.isLive()) {
        positions.merge(group, feed(group).nextRevision(), Math::max);
      }
    });
    if (watchers.size() == feeds.feeds.size() && listener.isReady()) {
      listener.reached(position());
    }
    feeds.loop.after(PROGRESS_NANOS, this::reportProgress);
  }

  private WatchPosition position() {
    return new WatchPosition(new TreeMap<>(positions));
  }

  /** Resumes when the listener is ready again. May be called by any thread. */
  public void resume() {
    feeds.loop.execute(() -> watchers.forEach((group, watcher) -> feed(group).resume(watcher)));
  }

  /** Ends the watch. May be called by any thread. */
  public void close() {
    feeds.loop.execute(this::end);
  }

  void fail() {
    if (!closed) {
      end();
      listener.ended();
    }
  }

  private void end() {
    closed = true;
    feeds.unregister(this);
    watchers.forEach((group, watcher) -> feed(group).remove(watcher));
    watchers.clear();
  }
}
