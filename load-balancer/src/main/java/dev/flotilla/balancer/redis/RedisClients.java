package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.gate.GateLimits;
import dev.flotilla.proto.level.Levels;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connections of a port, and whose turn it is. Confined to the loop. */
final class RedisClients {
  private static final Logger log = LoggerFactory.getLogger(RedisClients.class);

  /** Other protocols release the gate's room too, and tell nobody. */
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private static final byte[] TOO_MANY =
      "-ERR max number of clients reached\r\n".getBytes(StandardCharsets.US_ASCII);

  /** A flood of connections must not push other lines out of the log. */
  private static final int MAX_LOG_LINES_PER_CHECK = 10;

  /** How long a stop lets a pipeline or a MULTI that has begun go on arriving. */
  private static final long STOP_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RedisOptions options;
  private final RedisHost host;
  private final EventLoop loop;
  private final RedisMetrics metrics;
  private final SpareMemory spare;
  private final long startNanos;
  private final Set<RedisConnection> all = new LinkedHashSet<>();
  private final Map<String, Integer> countByAddress = new HashMap<>();

  /** Those that wait for room in the gate, the oldest first. */
  private final Set<RedisConnection> waiting = new LinkedHashSet<>();

  /**
   * Those with work for the end of this turn of the loop, so that one write carries many replies.
   */
  private List<RedisConnection> due = new ArrayList<>();

  private boolean polling;
  private boolean stopping;
  private long lastId;
  private int closedSinceCheck;

  RedisClients(RedisOptions options, RedisHost host, EventLoop loop, RedisMetrics metrics) {
    this.options = options;
    this.host = host;
    this.loop = loop;
    this.metrics = metrics;
    this.spare = new SpareMemory(host.gate().limits());
    this.startNanos = host.nanoTime();
  }

  RedisHost host() {
    return host;
  }

  RedisMetrics metrics() {
    return metrics;
  }

  SpareMemory spare() {
    return spare;
  }

  int maxConnections() {
    return options.maxConnections();
  }

  long uptimeNanos() {
    return host.nanoTime() - startNanos;
  }

  /** Whether the balancer is so new that it may yet learn the cluster's level and access rules. */
  boolean isStarting() {
    return !(host.hasLevel(Levels.V0_4) && hasRules())
        && uptimeNanos() < host.gate().limits().maxTimeout().toNanos();
  }

  boolean hasRules() {
    return host.gate().access().rules().isKnown();
  }

  static String hostOf(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress()
        : "unknown";
  }

  /** Counts a new connection until it closes, or refuses it if there are too many. */
  boolean admit(Channel channel) {
    String address = hostOf(channel);
    int share = Math.max(1, maxConnections() / GateLimits.CALLER_SHARE);
    boolean overShare =
        countByAddress.getOrDefault(address, 0) >= share
            && !options.listen().proxies().contains(address);
    if (overShare || metrics.connections.get() >= maxConnections()) {
      noteClosed(CloseReason.TOO_MANY_CONNECTIONS, address);
      channel
          .writeAndFlush(Unpooled.wrappedBuffer(TOO_MANY))
          .addListener(ChannelFutureListener.CLOSE);
      return false;
    }
    metrics.accepted.increment();
    metrics.connections.incrementAndGet();
    countByAddress.merge(address, 1, Integer::sum);
    channel
        .closeFuture()
        .addListener(_ -> {
          metrics.connections.decrementAndGet();
          countByAddress.computeIfPresent(address, (_, open) -> open == 1 ? null : open - 1);
        });
    return true;
  }

  /** Counts and logs a connection that the port closes. */
  void noteClosed(CloseReason reason, String remote) {
    metrics.dropped(reason.kind).increment();
    if (++closedSinceCheck <= MAX_LOG_LINES_PER_CHECK) {
      log.warn(
          "event=redis-connection-closed reason={} remote={} {}",
          reason.kind.name().toLowerCase(Locale.ROOT),
          remote,
          reason.text);
    }
  }

  /** Returns the connection's id. */
  long add(RedisConnection connection) {
    all.add(connection);
    return ++lastId;
  }

  void remove(RedisConnection connection) {
    all.remove(connection);
    waiting.remove(connection);
  }

  /** A copy, the oldest first. */
  List<RedisClient> list() {
    return all.stream().map(RedisConnection::client).toList();
  }

  /** Calls {@link RedisConnection#work} after the tasks that the loop has now. */
  void workSoon(RedisConnection connection) {
    if (due.isEmpty() && !loop.isShuttingDown()) {
      loop.execute(this::workDue);
    }
    due.add(connection);
  }

  private void workDue() {
    List<RedisConnection> now = due;
    due = new ArrayList<>();
    now.forEach(connection -> guarded(connection, RedisConnection::work));
  }

  void setWaiting(RedisConnection connection, boolean waits) {
    if (!waits) {
      waiting.remove(connection);
    } else if (waiting.add(connection)) {
      pollSoon();
    }
  }

  private void pollSoon() {
    if (!polling && !waiting.isEmpty() && !loop.isShuttingDown()) {
      polling = true;
      var _ = loop.schedule(this::poll, POLL_NANOS, TimeUnit.NANOSECONDS);
    }
  }

  private void poll() {
    List.copyOf(waiting).forEach(connection -> guarded(connection, RedisConnection::retry));
    polling = false;
    pollSoon();
  }

  /** Closes the connections that have taken too long. */
  void check() {
    if (closedSinceCheck > MAX_LOG_LINES_PER_CHECK) {
      log.warn("event=redis-connection-closed more={}", closedSinceCheck - MAX_LOG_LINES_PER_CHECK);
    }
    closedSinceCheck = 0;
    List.copyOf(all).forEach(connection -> guarded(connection, RedisConnection::check));
  }

  boolean isStopping() {
    return stopping;
  }

  void stop() {
    stopping = true;
    List.copyOf(all).forEach(connection -> guarded(connection, RedisConnection::retry));
    Runnable finishAll =
        () -> List.copyOf(all).forEach(connection -> guarded(connection, RedisConnection::finish));
    var _ = loop.schedule(finishAll, STOP_GRACE_NANOS, TimeUnit.NANOSECONDS);
  }

  void closeAll() {
    List.copyOf(all).forEach(connection -> guarded(connection, RedisConnection::close));
  }

  /** One connection's failure must not keep the others from their turn. */
  private static void guarded(RedisConnection connection, Consumer<RedisConnection> action) {
    try {
      action.accept(connection);
    } catch (RuntimeException e) {
      log.error("a Redis connection failed unexpectedly", e);
      connection.close();
    }
  }
}
