package dev.flotilla.redis.waiting;

import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.task.PeriodicTask;
import dev.flotilla.range.KeyInterval;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A watch on a key range that opens on demand, reopens after failures, and stays open for some
 * seconds after its last use, because the workers of a busy task queue soon block again. This class
 * is confined to the engine loop (the one event loop that owns blocked commands and subscriptions).
 */
public final class StandingWatch {
  private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int IDLE_TICKS = 10;

  /** The number of event batches queued for the engine loop at which the watch pauses. */
  private static final int MAX_QUEUED = 8;

  /** Receives the watch's events and state changes, on the engine loop. */
  public interface User {
    boolean needsWatch();

    /** Called when the watch becomes live. Every later change is delivered. */
    void begun();

    /** Delivers the events of one or more complete log entries of one Raft group. */
    void changed(List<Event> events);

    /**
     * Called when the watch is interrupted. Changes may be lost until the next call of {@link
     * #begun}.
     */
    default void interrupted() {}

    /** Called once per second while the watch is needed but not live. */
    default void stillInterrupted() {}

    /** Called once per second while the watch is needed and live. */
    default void stillLive() {}
  }

  private final Watches watches;
  private final TaskLoop loop;
  private final KeyInterval range;

  private final User user;
  private final PeriodicTask ticks;

  private @Nullable Reader reader;
  private EventFilter filter;
  private boolean live;
  private boolean ticking;
  private int idleTicks;

  public StandingWatch(
      Watches watches, TaskLoop loop, KeyInterval range, EventFilter filter, User user) {
    this.watches = watches;
    this.loop = loop;
    this.range = range;
    this.filter = filter;
    this.user = user;
    this.ticks = loop.environment().task("redis-watch");
  }

  /** Returns whether the watch is established in all groups, and has lost no event since. */
  public boolean isLive() {
    return live;
  }

  /** Opens the watch if necessary, and resets its idle timer. */
  public void need() {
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

  /** Changes the event filter. An open watch continues from its current position. */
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
  public void checkProgress(long nanos, Consumer<Boolean> then) {
    Reader asked = reader;
    if (asked != null) {
      asked.watch.checkProgress(nanos, passed -> asked.onLoop(() -> then.accept(passed)));
    }
  }

  private void tick() {
    ticks.run(this::look);
    ticking = reader != null;
    if (ticking) {
      loop.after(TICK_NANOS, this::tick);
    }
  }

  private void look() {
    if (user.needsWatch()) {
      need();
      if (live) {
        user.stillLive();
      } else {
        user.stillInterrupted();
      }
    } else if (++idleTicks >= IDLE_TICKS && reader != null) {
      reader.watch.close();
      reader = null;
      live = false;
    }
  }

  private void begin() {
    if (!live) {
      live = true;
      user.begun();
    }
  }

  private void interrupt() {
    live = false;
    user.interrupted();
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
    public void changed(List<Event> changes, WatchPosition position) {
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
      if (!ticks.run(() -> user.changed(changes))) {
        watch.close();
        end();
      }
    }

    @Override
    public void reached(WatchPosition position) {
      onLoop(StandingWatch.this::begin);
    }

    @Override
    public void lost(String reason) {
      onLoop(StandingWatch.this::interrupt);
    }

    @Override
    public void missed(WatchPosition position) {
      onLoop(StandingWatch.this::begin);
    }

    @Override
    public void ended() {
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
