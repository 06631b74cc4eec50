package dev.flotilla.launcher.migration;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.view.RedisKeys;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Collects the keys of the Redis port that a watch names. That needs no notifications. */
final class OwnChanges implements ChangeFeed {
  private final RedisExport.Positions positions;
  private final RedisExport.Watches watches;
  private final RedisScope scope;
  private final KeyInterval keys;
  private @Nullable Subscription subscription;
  private Batch batch = new Batch();
  private boolean isComparing;

  OwnChanges(RedisExport.Positions positions, RedisExport.Watches watches, RedisScope scope) {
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
  public void subscribe() throws IOException {
    close();
    WatchPosition now = positions.now(keys);
    open(now, now);
  }

  private Subscription open(WatchPosition from, WatchPosition awaited) {
    Subscription opened = new Subscription(from, awaited);
    opened.end = watches.open(keys, from, awaited, opened);
    subscription = opened;
    return opened;
  }

  /** The changes that are still on their way are dropped. The comparison finds them. */
  @Override
  public void beginComparison() throws IOException {
    close();
    synchronized (this) {
      batch = new Batch();
    }
    subscribe();
    isComparing = true;
  }

  /** During the comparison, it has all changes that were made before this call. */
  @Override
  public Batch take() throws IOException, InterruptedException {
    Subscription open = subscription;
    boolean isLost = open == null || (isComparing ? !catchUp(open) : open.hasEnded);
    if (isLost) {
      subscribe();
    }
    synchronized (this) {
      Batch taken = batch;
      batch = new Batch();
      taken.isIncomplete |= isLost;
      return taken;
    }
  }

  /** A quiet watch seldom tells its position, so one that is asked to takes its place. */
  private boolean catchUp(Subscription old) throws IOException, InterruptedException {
    WatchPosition now = positions.now(keys);
    close();
    Subscription next = open(old.position, now);
    return next.outcome.await(RedisLink.CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        && next.position.hasReached(now);
  }

  @Override
  public void close() {
    if (subscription != null) {
      subscription.ended();
      subscription.end.run();
      subscription = null;
    }
  }

  private final class Subscription implements KeyWatch.Listener {
    private final WatchPosition awaited;

    /** Opens when it has reached the awaited position, or has ended. */
    private final CountDownLatch outcome = new CountDownLatch(1);

    /** All changes before it are noted. */
    private volatile WatchPosition position;

    private volatile boolean hasEnded;
    private Runnable end = () -> {};

    Subscription(WatchPosition from, WatchPosition awaited) {
      this.position = from;
      this.awaited = awaited;
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void changed(List<Event> changes, WatchPosition next) {
      synchronized (OwnChanges.this) {
        if (!hasEnded) {
          changes.forEach(this::note);
          position = next;
          if (next.hasReached(awaited)) {
            outcome.countDown();
          }
        }
      }
    }

    private void note(Event change) {
      ByteString stored = change.getKv().getKey();
      int database = RedisKeys.databaseOf(stored);
      if (database >= 0) {
        // A copy, so that the event's value is not held.
        ByteString key =
            ByteString.copyFrom(stored.substring(RedisKeys.prefix(database).size()).toByteArray());
        if (scope.has(database, key)) {
          batch.add(database, key, change.getExpired());
        }
      }
    }

    @Override
    public void reached(WatchPosition next) {
      changed(List.of(), next);
    }

    @Override
    public void lost(String reason) {
      ended();
    }

    @Override
    public void missed(WatchPosition next) {
      ended();
    }

    @Override
    public void ended() {
      hasEnded = true;
      outcome.countDown();
    }
  }
}
