package dev.flotilla.redis.tracking;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.RedisKeys;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The CLIENT TRACKING state of one connection: the keys that its client may have cached, and its
 * unsent invalidations. Confined to the engine loop.
 */
public final class Tracker {

  /** The target of REDIRECT: another connection that receives the invalidations. */
  public record Redirect(long id, InvalidationInbox inbox) {}

  /** Stands for the revision of a key that {@link #invalidateAgain} has invalidated once. */
  private static final Long INVALIDATED = -1L;

  /**
   * The keys (with their database prefix) that the client may have cached, each with the revision
   * of its oldest cached copy. Broadcast mode needs them only when changes may be missing.
   */
  final Map<ByteString, Long> keys = new LinkedHashMap<>();

  /** The random ID that {@link #originTag} returns, or 0 before {@link #start}. */
  private long origin;

  private final TrackedKeys table;

  private final InvalidationInbox ownInbox;
  private TrackingMode mode;
  private @Nullable Redirect redirect;

  /** The invalidated names not sent yet, by broadcast prefix, or by name in the other modes. */
  private Map<ByteString, Set<ByteString>> unsent = new LinkedHashMap<>();

  private boolean mustInvalidateAll;

  /** Creates a tracker, on any thread. It has no effect before {@link #start}. */
  public Tracker(TrackedKeys table, InvalidationInbox ownInbox, TrackingMode mode) {
    this.table = table;
    this.ownInbox = ownInbox;

    this.mode = mode;
  }

  public TrackingMode mode() {
    return mode;
  }

  /** Starts tracking, or changes the mode. The mode must not change to or from broadcast. */
  public void start(TrackingMode newMode, @Nullable Redirect newRedirect) {
    mode = newMode;
    redirect = newRedirect;
    origin = origin == 0 ? table.add(this) : origin;
  }

  /**
   * Returns the random ID that this connection attaches to its writes, or 0 if NOLOOP is off.
   * Change events carry the ID, so that the connection gets no invalidations for its own writes.
   */
  public long originTag() {
    return mode.noLoop() ? origin : 0;
  }

  boolean sendsTo(InvalidationInbox inbox) {
    return inbox.equals(redirect == null ? ownInbox : redirect.inbox);
  }

  boolean isBroadcast() {
    return mode.scope() == TrackingMode.Scope.BROADCAST;
  }

  /**
   * Registers the keys of a reply that is being sent to the client.
   *
   * @param since the {@link TrackedKeys#clock} when the command started
   * @param read the keys that the client may cache, with the revisions that it has seen
   * @param changed the keys that the command has written, with their new revisions. They are
   *     invalidated immediately, so that the client reads its own writes
   */
  public void onReply(long since, Map<ByteString, Long> read, Map<ByteString, Long> changed) {
    for (ByteString key : changed.keySet()) {
      if (!mode.noLoop() && !isBroadcast() && table.untrack(key, this)) {
        invalidate(key);
      }
    }
    read.forEach((key, revision) -> {
      if (!mode.noLoop() && !isBroadcast() && changed.getOrDefault(key, 0L) > revision) {
        invalidate(key); // the command has overwritten what it read
        return;
      }
      if (table.mayHaveChanged(key, revision, since)) {
        table.untrack(key, this);
        invalidate(key);
      }
      // Track the key even if it was just invalidated. The Lettuce client may process the
      // invalidation first and cache the reply's value afterwards, and would then never learn of
      // the key's next change.
      if (!isBroadcast() || mode.prefixOf(nameOf(key)) != null) {
        table.track(key, revision, this);
      }
    });
    table.flush();
  }

  /**
   * Makes the client flush its whole cache. The tracked keys are first invalidated by name, because
   * Lettuce ignores the flush message.
   */
  public void invalidateAll() {
    keys.keySet().forEach(this::invalidate);
    mustInvalidateAll = true;
    table.untrackAll(this);
    send();
  }

  /**
   * Invalidates what the client may have cached since the last call, while changes go unreported.
   * Each key is invalidated twice, because Lettuce may not have cached the latest reply yet.
   */
  void invalidateAgain() {
    for (ByteString key : List.copyOf(keys.keySet())) {
      invalidate(key);
      if (Objects.equals(keys.put(key, INVALIDATED), INVALIDATED)) {
        table.untrack(key, this);
      }
    }
    // In broadcast mode, the client may have read its values through other connections.
    mustInvalidateAll |= isBroadcast();
    send();
  }

  private static ByteString nameOf(ByteString key) {
    return key.substring(RedisKeys.prefix(RedisKeys.databaseOf(key)).size());
  }

  void invalidate(ByteString key) {
    ByteString name = nameOf(key);
    ByteString prefix = isBroadcast() ? mode.prefixOf(name) : name;
    if (prefix == null) {
      return;
    }
    KeyInterval keyRange = KeyInterval.ofKey(key);
    boolean mayRead = ownInbox.mayRead(keyRange);
    if (mayRead
        && (redirect == null || redirect.inbox.isClosed() || redirect.inbox.mayRead(keyRange))) {
      unsent.computeIfAbsent(prefix, _ -> new LinkedHashSet<>()).add(name);
    } else if (mayRead || !isBroadcast()) {
      // The connection that receives the invalidations is not permitted to see the key's name.
      mustInvalidateAll = true;
    }
    table.markForFlush(this);
  }

  void send() {
    Map<ByteString, Set<ByteString>> names = unsent;
    unsent = new LinkedHashMap<>();
    names.values().forEach(batch -> send(table.share(List.copyOf(batch), isBroadcast())));
    if (mustInvalidateAll) {
      mustInvalidateAll = false;
      send(new Broadcast(List.of(Reply.NULL)));
    }
  }

  private void send(Broadcast names) {
    if (redirect == null) {
      ownInbox.invalidate(names, /* redirected= */ false);
    } else if (redirect.inbox.isClosed()) {
      ownInbox.redirectBroken(redirect.id);
    } else {
      redirect.inbox.invalidate(names, /* redirected= */ true);
    }
  }

  public void close() {
    table.remove(this);
  }
}
