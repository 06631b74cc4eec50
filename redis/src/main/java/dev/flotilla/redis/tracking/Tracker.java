package dev.flotilla.redis.tracking;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.view.RedisKeys;
import java.util.Collection;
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

  private static final Reply INVALIDATE = Reply.bulk("invalidate");
  private static final Reply MESSAGE = Reply.bulk("message");
  private static final Reply CHANNEL = Reply.bulk("__redis__:invalidate");

  /**
   * The stored keys that its client may have copies of, unless it listens to prefixes. Each has the
   * change revision of the oldest copy.
   */
  final Map<ByteString, Long> keys = new LinkedHashMap<>();

  final long origin;

  private final TrackedKeys all;
  private final InvalidationInbox own;
  private TrackingMode mode;
  private @Nullable Redirect redirect;

  /** The names that are not sent yet, by their prefix. */
  private Map<ByteString, Set<ByteString>> unsent = new LinkedHashMap<>();

  private boolean mustForgetAll;

  Tracker(TrackedKeys all, InvalidationInbox own, long origin, TrackingMode mode) {
    this.all = all;
    this.own = own;
    this.origin = origin;
    this.mode = mode;
  }

  public TrackingMode mode() {
    return mode;
  }

  public @Nullable Redirect redirect() {
    return redirect;
  }

  /** The choice must stay a broadcast, or none. */
  public void change(TrackingMode next, @Nullable Redirect to) {
    mode = next;
    redirect = to;
  }

  /** What its writes must carry; 0 = nothing. */
  public long mark() {
    return mode.noLoop() ? origin : 0;
  }

  /** Call it before a read begins, and give the result to {@link #replied}. */
  public long now() {
    return all.now();
  }

  boolean listensToPrefixes() {
    return mode.choice() == TrackingMode.Choice.BROADCAST;
  }

  /**
   * A reply has just left.
   *
   * @param read the stored keys of which its client may now keep copies, each with the change
   *     revision that it has seen, or 0
   * @param changed those that its command has changed. The client is told at once, so that it reads
   *     its own writes
   */
  public void replied(long since, Map<ByteString, Long> read, Collection<ByteString> changed) {
    read.forEach((key, revision) -> {
      if (all.mayHaveChanged(key, revision, since)) {
        all.forget(key, this);
        invalidate(key);
      }
      // Also after that invalidation: Lettuce may handle it before it stores the copy.
      if (!listensToPrefixes()) {
        all.remember(key, revision, this);
      }
    });
    for (ByteString key : changed) {
      if (!mode.noLoop() && all.forget(key, this)) {
        invalidate(key);
      }
    }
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
    boolean mayRead = own.connection().mayRead(only);
    if (mayRead
        && (redirect == null
            || redirect.inbox.isClosed()
            || redirect.inbox.connection().mayRead(only))) {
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
    Redirect to = redirect;
    InvalidationInbox inbox = to == null ? own : to.inbox;
    if (to != null && inbox.isClosed()) {
      if (own.version() == RespVersion.RESP3) {
        push(own, List.of(Reply.bulk("tracking-redir-broken"), Reply.integer(to.id)));
      }
    } else if (inbox.version() == RespVersion.RESP3) {
      push(inbox, List.of(INVALIDATE, names));
    } else if (to != null && inbox.isSubscriber()) {
      push(inbox, List.of(MESSAGE, CHANNEL, names));
    }
  }

  private static void push(InvalidationInbox inbox, List<Reply> items) {
    if (inbox.isClosed()) {
      return;
    }
    Subscriber.Connection connection = inbox.connection();
    connection.push(new Reply.Push(items));
    connection.flush();
    if (connection.unreadBytes() > Subscriber.MAX_UNREAD_BYTES) {
      connection.disconnect(Subscriber.Fault.TOO_MUCH_UNREAD);
    }
  }

  public void close() {
    all.remove(this);
  }
}
