package dev.flotilla.launcher.migration;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.view.RedisKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the keys of the Redis port that a watch names. That needs no notifications. */
final class OwnChanges implements ChangeFeed {
  /** A watch does not say when it has caught up, so the last answer waits for this long. */
  private static final Duration DELIVERY = Duration.ofMillis(250);

  private final RedisExport.Watches watches;
  private final RedisScope scope;
  private @Nullable Subscription subscription;
  private Batch batch = new Batch();
  private boolean isComparing;

  OwnChanges(RedisExport.Watches watches, RedisScope scope) {
    this.watches = watches;
    this.scope = scope;
  }

  @Override
  public void subscribe() throws IOException {
    close();
    Integer database = scope.database();
    KeyInterval keys =
        database == null
            ? RedisKeys.ALL_DATABASES
            : KeyInterval.ofPrefix(RedisKeys.of(database, ByteString.copyFromUtf8(scope.prefix())));
    Subscription opened = new Subscription();
    opened.end = watches.open(keys, opened);
    subscription = opened;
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

  @Override
  public Batch take() throws IOException, InterruptedException {
    if (isComparing) {
      Thread.sleep(DELIVERY);
    }
    boolean isLost = subscription == null || subscription.hasEnded;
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

  @Override
  public void close() {
    if (subscription != null) {
      subscription.hasEnded = true;
      subscription.end.run();
      subscription = null;
    }
  }

  private final class Subscription implements KeyWatch.Listener {
    private volatile boolean hasEnded;
    private Runnable end = () -> {};

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void changed(List<Event> changes, WatchPosition position) {
      synchronized (OwnChanges.this) {
        if (!hasEnded) {
          changes.forEach(this::note);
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
    public void reached(WatchPosition position) {}

    @Override
    public void lost(String reason) {
      hasEnded = true;
    }

    @Override
    public void missed(WatchPosition position) {
      hasEnded = true;
    }

    @Override
    public void ended() {
      hasEnded = true;
    }
  }
}
