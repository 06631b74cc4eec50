package dev.flotilla.redis.tracking;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.RedisKeys;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The tracking of one connection. It is confined to the engine's loop. */
public final class Tracker {

  /** Another connection, which gets the invalidations. */
  public record Redirect(long id, InvalidationInbox inbox) {}

  /**
   * The stored keys that its client may have copies of, unless it listens to prefixes. Each has the
   * change revision of the oldest copy.
   */
  final Map<ByteString, Long> keys = new LinkedHashMap<>();

  private long origin;

  private final TrackedKeys all;
  private final InvalidationInbox own;
  private TrackingMode mode;
  private @Nullable Redirect redirect;

  /** The names that are not sent yet, by their prefix. */
  private Map<ByteString, Set<ByteString>> unsent = new LinkedHashMap<>();

  private boolean mustForgetAll;

  /** Any thread may create a tracker. It has no effect before {@link #start}. */
  public Tracker(TrackedKeys all, InvalidationInbox own, TrackingMode mode) {
    this.all = all;
    this.own = own;

    this.mode = mode;
  }

  public TrackingMode mode() {
    return mode;
  }

  /** Starts tracking, or changes the mode, though not to or from broadcasting. */
  public void start(TrackingMode next, @Nullable Redirect to) {
    mode = next;
    redirect = to;
    origin = origin == 0 ? all.add(this) : origin;
  }

  /** What its writes must carry; 0 = nothing. */
  public long mark() {
    return mode.noLoop() ? origin : 0;
  }

  boolean listensToPrefixes() {
    return mode.choice() == TrackingMode.Choice.BROADCAST;
  }

  /**
   * Registers the keys of a reply that is on its way to the client.
   *
   * @param since {@link TrackedKeys#clock} when the command started
   * @param read the keys that the client may now cache, with the change revisions that it has seen
   * @param changed the keys that the command has written, with their new change revisions. They are
   *     invalidated at once, so that the client reads its own writes
   */
  public void replied(long since, Map<ByteString, Long> read, Map<ByteString, Long> changed) {
    for (ByteString key : changed.keySet()) {
      if (!mode.noLoop() && all.forget(key, this)) {
        invalidate(key);
      }
    }
    read.forEach((key, revision) -> {
      if (!mode.noLoop() && !listensToPrefixes() && changed.getOrDefault(key, 0L) > revision) {
        invalidate(key); // the command has overwritten what it read
        return;
      }
      if (all.mayHaveChanged(key, revision, since)) {
        all.forget(key, this);
        invalidate(key);
      }
      // The key stays tracked, because Lettuce may handle an invalidation before it stores the
      // copy.
      if (!listensToPrefixes()) {
        all.remember(key, revision, this);
      }
    });
    all.flush();
  }

  /** Tells its client to drop all copies. Their names come first, as Lettuce heeds only those. */
  public void forgetAll() {
    keys.keySet().forEach(this::invalidate);
    mustForgetAll = true;
    all.forgetKeysOf(this);
    send();
  }

  void invalidate(ByteString key) {
    ByteString name = key.substring(RedisKeys.prefix(RedisKeys.databaseOf(key)).size());
    ByteString prefix = listensToPrefixes() ? mode.prefixOf(name) : name;
    if (prefix == null) {
      return;
    }
    KeyInterval only = KeyInterval.ofKey(key);
    boolean mayRead = own.mayRead(only);
    if (mayRead
        && (redirect == null || redirect.inbox.isClosed() || redirect.inbox.mayRead(only))) {
      unsent.computeIfAbsent(prefix, _ -> new LinkedHashSet<>()).add(name);
    } else if (mayRead || !listensToPrefixes()) {
      mustForgetAll = true; // it may have a copy, but the name must not be told
    }
    all.sendSoon(this);
  }

  void send() {
    Map<ByteString, Set<ByteString>> names = unsent;
    unsent = new LinkedHashMap<>();
    names.values().forEach(ofPrefix -> send(Reply.bulks(List.copyOf(ofPrefix))));
    if (mustForgetAll) {
      mustForgetAll = false;
      send(Reply.NULL);
    }
  }

  private void send(Reply names) {
    if (redirect == null) {
      own.invalidate(names, false);
    } else if (redirect.inbox.isClosed()) {
      own.redirectBroken(redirect.id);
    } else {
      redirect.inbox.invalidate(names, true);
    }
  }

  public void close() {
    all.remove(this);
  }
}
