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
 * Somebody who watches a range of the sharded store. A key's changes come once and in order,
 * because they all come from its group; those of different groups come as they are read.
 */
public final class KeyWatch {
  /** How often a quiet watch says how far it has come, so that it can go on from there. */
  private static final long PROGRESS_NANOS = 10_000_000_000L;

  /** Called on the loop. */
  public interface Listener {
    /** Whether it takes changes now. If not, it calls {@link #resume} later. */
    boolean isReady();

    /**
     * @param changes of one group, at least one; a version is the key's revision
     * @param position from which a later watch continues after these changes
     */
    void changed(List<Event> changes, WatchPosition position);

    /** Nothing else has happened up to this position. */
    void reached(WatchPosition position);

    /**
     * Changes before this position are no longer known. Who lists the keys now and goes on with
     * what follows has missed nothing.
     */
    void missed(WatchPosition position);

    /** Whether it may still see these keys. Asked before each change. */
    default boolean isPermitted() {
      return true;
    }

    /** Nothing more comes: the balancer is closing, has failed, or the right was lost. */
    void ended();
  }

  private final KeyFeeds feeds;
  private final KeyInterval range;
  private final Listener listener;
  private final Map<Integer, Long> positions = new TreeMap<>();
  private final Map<Integer, Part> watchers = new HashMap<>();
  private boolean closed;

  KeyWatch(KeyFeeds feeds, KeyInterval range, Optional<WatchPosition> from, Listener listener) {
    this.feeds = feeds;
    this.range = range;
    this.listener = listener;
    from.ifPresent(position -> positions.putAll(position.entries()));
  }

  private final class Part extends Watcher {
    private final int group;

    Part(int group, long next) {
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
      positions.remove(group);
      watchers.remove(group);
      join(group, true);
    }
  }

  /** Begins. May be called by any thread. */
  public void start() {
    feeds.loop.execute(() -> {
      if (!closed && feeds.add(this)) {
        joinAll();
      } else {
        fail();
      }
    });
  }

  private void joinAll() {
    // Groups that are gone have no part in the position.
    positions.keySet().retainAll(feeds.feeds.keySet());
    feeds.feeds.keySet().forEach(group -> join(group, false));
    feeds.loop.after(PROGRESS_NANOS, this::reportProgress);
  }

  /** Asks until the group answers: the other groups' changes come meanwhile. */
  private void join(int group, boolean missed) {
    feeds.loop.whenDone(
        feeds.state(group),
        (answer, _) -> {
          if (!closed && answer instanceof MvccAnswer.Read now) {
            join(group, now, missed);
          } else if (!closed) {
            feeds.loop.retry(() -> join(group, missed));
          }
        });
  }

  private void join(int group, MvccAnswer.Read now, boolean missed) {
    long next = positions.computeIfAbsent(group, _ -> now.result().getRevision() + 1);
    Part watcher = new Part(group, next);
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

  /** Goes on when the listener is ready again. May be called by any thread. */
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
    feeds.forget(this);
    watchers.forEach((group, watcher) -> feed(group).remove(watcher));
    watchers.clear();
  }
}
