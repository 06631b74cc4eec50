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

/**
 * The CLIENT TRACKING state of one connection: the keys that its client may have cached, and its
 * unsent invalidations. A tracker is confined to the engine loop, the event loop that owns the
 * balancer's {@link TrackedKeys}.
 */
public final class Tracker {

  /** The target of REDIRECT: another connection that receives the invalidations. */
  public record Redirect(long id, InvalidationInbox inbox) {}

  /**
   * The keys (with their database prefix) that the client may have cached, each with the revision
   * of its oldest cached copy. Unused in broadcast mode.
   */
  final Map<ByteString, Long> keys = new LinkedHashMap<>();

  private long origin;

  private final TrackedKeys all;
  private final InvalidationInbox own;
  private TrackingMode mode;
  private @Nullable Redirect redirect;

  /**
   * The invalidated key names that have not been sent yet, grouped by broadcast prefix, or by name
   * in the other modes.
   */
  private Map<ByteString, Set<ByteString>> unsent = new LinkedHashMap<>();

  private boolean mustForgetAll;

  /**
   * Creates a tracker, which has no effect before {@link #start}. May be called from any thread.
   */
  public Tracker(TrackedKeys all, InvalidationInbox own, TrackingMode mode) {
    this.all = all;
    this.own = own;

    this.mode = mode;
  }

  public TrackingMode mode() {
    return mode;
  }

  /** Starts tracking, or changes the mode. The mode must not change to or from broadcast. */
  public void start(TrackingMode next, @Nullable Redirect to) {
    mode = next;
    redirect = to;
    origin = origin == 0 ? all.add(this) : origin;
  }

  /**
   * Returns the origin ID with which this connection must tag its writes for NOLOOP, or 0 if NOLOOP
   * is off.
   */
  public long mark() {
    return mode.noLoop() ? origin : 0;
  }

  boolean listensToPrefixes() {
    return mode.choice() == TrackingMode.Choice.BROADCAST;
  }

  /**
   * Registers the keys of a reply that is being sent to the client.
   *
   * @param since the value of {@link TrackedKeys#clock} when the command started
   * @param read the keys that the client may cache, with the revisions that it has seen
   * @param changed the keys that the command has written, with their new revisions. These keys are
   *     invalidated immediately, so that the client reads its own writes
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
      // Track the key even if it was just invalidated, because Lettuce may process an invalidation
      // before it caches the value.
      if (!listensToPrefixes()) {
        all.remember(key, revision, this);
      }
    });
    all.flush();
  }

  /**
   * Makes the client flush its whole cache. The tracked keys are first invalidated by name, because
   * Lettuce ignores the flush message.
   */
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
      // The client may have cached the key, but the receiver is not permitted to see its name.
      mustForgetAll = true;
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
