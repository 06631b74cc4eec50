package dev.flotilla.redis.waiting;

import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A watch on a key range, which reports writes to blocked commands and to subscribers. It opens on
 * demand, reopens after failures, and stays open for some seconds after its last use, because the
 * workers of a busy task queue soon block again. Confined to the engine loop.
 */
public final class OnDemandWatch {
  private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_IDLE_TICKS = 10;

  /** The number of event batches queued for the engine loop at which the watch pauses. */
  private static final int MAX_QUEUED = 8;

  /** Receives the watch's events and state changes, on the engine loop. */
  public interface Listener {
    boolean needsWatch();

    /** Called when the watch becomes live. Every later change is delivered. */
    void onLive();

    /** Delivers the events of one or more complete log entries of one Raft group. */
    void onEvents(List<Event> events);

    /** Called when the watch is interrupted. Changes may be lost until the next {@link #onLive}. */
    default void onInterrupted() {}

    /** Called once per second while the watch is needed but not live. */
    default void onTickWhileInterrupted() {}

    /** Called once per second while the watch is needed and live. */
    default void onTickWhileLive() {}
  }

  private final Watches watches;
  private final TaskLoop loop;
  private final KeyInterval range;

  private final Listener listener;

  private final PeriodicTask tickTask;

  private @Nullable Reader reader;
  private EventFilter filter;
  private boolean live;
  private boolean ticking;
  private int idleTicks;

  public OnDemandWatch(
      Watches watches, TaskLoop loop, KeyInterval range, EventFilter filter, Listener listener) {
    this.watches = watches;
    this.loop = loop;
    this.range = range;
    this.filter = filter;
    this.listener = listener;
    this.tickTask = loop.environment().task("redis-watch");
  }

  /** Returns whether the watch is established in all groups, and has lost no event since. */
  public boolean isLive() {
    return live;
  }

  /** Opens the watch if necessary, and resets its idle timer. */
  public void ensureOpen() {
    idleTicks = 0;
    if (reader == null) {
      open(Optional.empty());
    }
    if (!ticking) {
      ticking = true;
      loop.after(TICK_NANOS, this::tick);
    }
  }

  private void open(Optional<WatchPosition> from) {
    reader = new Reader(from);
    reader.watch.start();
  }

  /**
   * Changes the event filter. An open watch is closed, and a new one continues after the last event
   * that it has read.
   */
  public void setFilter(EventFilter next) {
    Reader old = next.equals(filter) ? null : reader;
    filter = next;
    if (old != null) {
      old.watch.handOver(position -> old.onLoop(() -> open(live ? position : Optional.empty())));
    }
  }

  /**
   * Reports after {@code nanos} whether all changes made before this call have been delivered. The
   * callback runs on the engine loop, unless the watch has ended.
   */
  public void checkProgress(long nanos, Consumer<Boolean> callback) {
    Reader current = reader;
    if (current != null) {
      current.watch.checkProgress(
          nanos, upToDate -> current.onLoop(() -> callback.accept(upToDate)));
    }
  }

  /** Calls back on the engine loop, as {@link KeyWatch#catchUp} describes. */
  public void catchUp(long timeoutNanos, Consumer<Boolean> callback) {
    if (reader == null) {
      callback.accept(false);
    } else {
      reader.watch.catchUp(timeoutNanos, done -> loop.execute(() -> callback.accept(done)));
    }
  }

  private void tick() {
    tickTask.run(this::checkDemand);
    ticking = reader != null;
    if (ticking) {
      loop.after(TICK_NANOS, this::tick);
    }
  }

  private void checkDemand() {
    if (listener.needsWatch()) {
      ensureOpen();
      if (live) {
        listener.onTickWhileLive();
      } else {
        listener.onTickWhileInterrupted();
      }
    } else if (++idleTicks >= MAX_IDLE_TICKS && reader != null) {
      reader.watch.close();
      reader = null;
      live = false;
    }
  }

  private void markLive() {
    if (!live) {
      live = true;
      listener.onLive();
    }
  }

  private void interrupt() {
    live = false;
    listener.onInterrupted();
  }

  /** Forwards the callbacks of one underlying watch to the engine loop, in order. */
  private final class Reader implements KeyWatch.Listener {
    private final AtomicInteger queued = new AtomicInteger();
    final KeyWatch watch;

    Reader(Optional<WatchPosition> from) {
      watch = watches.watch(range, from, filter, this);
    }

    @Override
    public boolean isReady() {
      return queued.get() < MAX_QUEUED;
    }

    @Override
    public void onChanges(List<Event> changes, WatchPosition position) {
      queued.incrementAndGet();
      onLoop(() -> {
        if (queued.getAndDecrement() == MAX_QUEUED) {
          watch.resume();
        }
        deliver(changes);
      });
    }

    /**
     * Delivers events to the listener. If the listener throws, the remaining events are lost, so
     * the watch is closed and reported as interrupted.
     */
    private void deliver(List<Event> changes) {
      if (!tickTask.run(() -> listener.onEvents(changes))) {
        watch.close();
        end();
      }
    }

    @Override
    public void onProgress(WatchPosition position) {
      onLoop(OnDemandWatch.this::markLive);
    }

    @Override
    public void onChangesLost(String reason) {
      onLoop(OnDemandWatch.this::interrupt);
    }

    @Override
    public void onResumedAfterLoss(WatchPosition position) {
      onLoop(OnDemandWatch.this::markLive);
    }

    @Override
    public void onEnded() {
      onLoop(this::end);
    }

    /** Reports an interruption. The next tick opens a new watch. */
    private void end() {
      reader = null;
      interrupt();
    }

    private void onLoop(Runnable task) {
      loop.execute(() -> {
        if (reader == this) {
          task.run();
        }
      });
    }
  }
}
