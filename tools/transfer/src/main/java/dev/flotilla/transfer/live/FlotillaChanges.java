package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ChangeFeed} for a live export from Flotilla to Redis. Uses Flotilla's own watch API on
 * the keys of the Redis databases, so keyspace notifications need not be enabled.
 */
public final class FlotillaChanges implements ChangeFeed {
  /** Finds the watch position that follows all of the cluster's changes so far. */
  public interface Positions {
    WatchPosition currentPosition(KeyInterval keys) throws IOException;
  }

  /** Opens watches on the cluster's keys. */
  public interface Watches {
    /**
     * Opens a watch, and returns an action that cancels it. The watch must report progress at
     * {@code awaited}, even if no key has changed; see {@link KeyWatch#reportAt}.
     */
    Runnable open(
        KeyInterval keys, WatchPosition from, WatchPosition awaited, KeyWatch.Listener listener);
  }

  private final Positions positions;
  private final Watches watches;
  private final RedisScope scope;
  private final KeyInterval keys;
  private @Nullable Subscription subscription;
  private ChangeBatch batch = new ChangeBatch(0);
  private long maxBytes;

  public FlotillaChanges(Positions positions, Watches watches, RedisScope scope) {
    this.positions = positions;
    this.watches = watches;
    this.scope = scope;
    Integer database = scope.database();
    this.keys =
        database == null
            ? RedisKeys.ALL_DATABASES
            : KeyInterval.ofPrefix(RedisKeys.of(database, ByteString.copyFromUtf8(scope.prefix())));
  }

  @Override
  public void subscribe(long maxBytes) {
    this.maxBytes = maxBytes;
    skipToNow();
  }

  /** Returns true: changes to a stream's consumer groups, such as by XACK, are reported too. */
  @Override
  public boolean reportsConsumerGroups() {
    return true;
  }

  private WatchPosition currentPosition() {
    try {
      return positions.currentPosition(keys);
    } catch (IOException e) {
      throw new OutageException(String.valueOf(e.getMessage()), e).with(Cause.NO_WATCH);
    }
  }

  private void subscribe() {
    close();
    WatchPosition now = currentPosition();
    open(now, now);
  }

  private Subscription open(WatchPosition from, WatchPosition awaited) {
    Subscription opened = new Subscription(from, awaited);
    opened.cancel = watches.open(keys, from, awaited, opened);
    subscription = opened;
    return opened;
  }

  @Override
  public void skipToNow() {
    close();
    synchronized (this) {
      batch = new ChangeBatch(maxBytes);
    }
    subscribe();
  }

  @Override
  public ChangeBatch take(boolean upToNow) throws InterruptedException {
    Subscription active = subscription;
    boolean isLost = active == null || ((upToNow || active.hasEnded) && !catchUp(active));
    if (isLost) {
      subscribe();
    }
    synchronized (this) {
      ChangeBatch taken = batch;
      batch = new ChangeBatch(maxBytes);
      taken.lossReason = isLost ? ChangeBatch.NOTIFICATIONS_LOST : taken.lossReason;
      return taken;
    }
  }

  /**
   * Waits until all changes so far have arrived, and returns whether they did. An idle watch rarely
   * reports its position, so it is replaced by a watch that reports on reaching the current one.
   */
  private boolean catchUp(Subscription old) throws InterruptedException {
    WatchPosition now = currentPosition();
    close();
    Subscription next = open(old.position, now);
    return next.caughtUpOrEnded.await(RedisLink.CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        && next.position.hasReached(now);
  }

  @Override
  public void close() {
    if (subscription != null) {
      subscription.onEnded();
      subscription.cancel.run();
      subscription = null;
    }
  }

  private final class Subscription implements KeyWatch.Listener {
    private final WatchPosition awaited;

    /** Released when the watch reaches the awaited position or ends. */
    private final CountDownLatch caughtUpOrEnded = new CountDownLatch(1);

    /** The position up to which all changes have been recorded. */
    private volatile WatchPosition position;

    private volatile boolean hasEnded;
    private Runnable cancel = () -> {};

    Subscription(WatchPosition from, WatchPosition awaited) {
      this.position = from;
      this.awaited = awaited;
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void onChanges(List<Event> changes, WatchPosition next) {
      synchronized (FlotillaChanges.this) {
        if (!hasEnded) {
          changes.forEach(this::recordChange);
          position = next;
          if (next.hasReached(awaited)) {
            caughtUpOrEnded.countDown();
          }
        }
      }
    }

    private void recordChange(Event change) {
      ByteString stored = change.getKv().getKey();
      int database = RedisKeys.databaseOf(stored);
      if (change.getFlushed() && change.getType() != Event.EventType.DELETE) {
        // The keys' own events may follow after the export has ended.
        batch.lossReason = "The source was flushed";
        batch.hasWrites = true;
      } else if (database >= 0) {
        // Copy the key, so that it does not keep the event's value in memory.
        ByteString key =
            ByteString.copyFrom(stored.substring(RedisKeys.prefix(database).size()).toByteArray());
        if (scope.includes(database, key)) {
          // If the key is a Redis stream, assume that its existing entries may have changed too.
          batch.add(
              new DatabaseKey(database, key),
              change.getExpired() || change.getFlushed(),
              /* keepsOldEntries= */ false);
        }
      }
    }

    @Override
    public void onProgress(WatchPosition next) {
      onChanges(List.of(), next);
    }

    @Override
    public void onChangesLost(String reason) {
      onEnded();
    }

    @Override
    public void onResumedAfterLoss(WatchPosition next) {
      onEnded();
    }

    @Override
    public void onEnded() {
      hasEnded = true;
      caughtUpOrEnded.countDown();
    }
  }
}
