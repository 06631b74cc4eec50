package dev.flotilla.balancer.redis;

import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.session.RedisSession;
import dev.flotilla.redis.session.SessionContext;
import io.netty.channel.Channel;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The server-side state of a Redis client, which commands such as CLIENT and HELLO read and change.
 * The state is confined to {@link #loop}.
 */
final class RedisClient {
  final long id;
  final ClientConnection connection;
  final ConnectionLoop loop;
  final Channel channel;
  final ClientIdentity identity;

  /** The command queue, and the state of MULTI, subscriptions and CLIENT TRACKING. */
  final RedisSession session;

  final PortKind port;

  final long connectedNanos;

  // Set by CLIENT SETNAME and CLIENT SETINFO, and empty until then.
  String name = "";
  String library = "";
  String libraryVersion = "";

  /** The CLIENT NO-EVICT flag, which any event loop may read to select a connection to close. */
  volatile boolean noEvict;

  RespVersion version = RespVersion.RESP2;

  boolean noTouch;

  boolean quitsAfterReply;
  long lastActiveNanos;
  @Nullable CommandSpec lastCommand;

  /** The action that ends MONITOR mode, or null if the client is not in that mode. */
  @Nullable Runnable endMonitor;

  private @Nullable SentinelSubscriptions sentinelSubscriptions;
  private boolean repliesOff;
  private int repliesToSkip;

  RedisClient(
      long id,
      ClientConnection connection,
      ConnectionLoop loop,
      Channel channel,
      ClientIdentity identity,
      SessionContext sessionContext,
      PortKind port) {
    this.id = id;
    this.connection = connection;
    this.loop = loop;
    this.channel = channel;
    this.identity = identity;
    this.session =
        new RedisSession(
            sessionContext, connection, identity::keyPermissions, port == PortKind.STALE_READS);
    this.port = port;

    this.connectedNanos = sessionContext.environment().nanoTime();
    this.lastActiveNanos = connectedNanos;
  }

  /** The remote address, as in {@code 127.0.0.1:50312}. */
  String address() {
    return formatAddress(channel.remoteAddress());
  }

  String localAddress() {
    return formatAddress(channel.localAddress());
  }

  private static String formatAddress(@Nullable SocketAddress address) {
    return address instanceof InetSocketAddress ip ? NetUtil.toSocketAddressString(ip) : "?";
  }

  void setReplies(boolean on) {
    repliesOff = !on;
    repliesToSkip = 0;
  }

  /** Suppresses the replies to the current command and the next. */
  void skipNextReply() {
    repliesToSkip = 2;
  }

  /** Counts a reply, and returns false if CLIENT REPLY suppresses it. */
  boolean shouldSend(Reply reply) {
    boolean send = (!repliesOff && repliesToSkip == 0) || reply instanceof Reply.Push;
    repliesToSkip = Math.max(0, repliesToSkip - 1);
    return send;
  }

  SentinelSubscriptions sentinelSubscriptions() {
    if (sentinelSubscriptions == null) {
      sentinelSubscriptions = new SentinelSubscriptions();
    }
    return sentinelSubscriptions;
  }

  Subscriber.Counts subscriptions() {
    return sentinelSubscriptions == null ? session.subscriptions() : sentinelSubscriptions.counts();
  }

  boolean isSubscriber() {
    return subscriptions().hasAny();
  }

  void stopMonitoring() {
    if (endMonitor != null) {
      endMonitor.run();
      endMonitor = null;
    }
  }

  /** Runs what ends the subscriptions. The future completes when no balancer counts them. */
  CompletableFuture<?> endSubscriptionsBy(Runnable action) {
    boolean wasSubscriber = session.subscriptions().hasAny();
    action.run();
    return wasSubscriber ? session.whenSubscribersAreCounted() : CompletableFuture.allOf();
  }

  void reset() {
    session.reset();
    sentinelSubscriptions = null;
    stopMonitoring();
    identity.logOut();
    version = RespVersion.RESP2;
    name = "";
    noEvict = false;
    noTouch = false;
    setReplies(true);
  }
}
