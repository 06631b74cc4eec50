package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.cache.CacheLoop;
import dev.flotilla.balancer.load.LimitMonitor;
import dev.flotilla.balancer.load.LimitUse;
import dev.flotilla.control.load.NearlyFullLimits;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.SharedBuffers;
import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.InputLimits;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry of a balancer's Redis connections across all ports and event loops, with their
 * shared limits and metrics. The first event loop is the engine loop. Thread-safe.
 */
final class RedisClients {
  private static final Logger log = LoggerFactory.getLogger(RedisClients.class);

  private static final byte[] TOO_MANY =
      "-ERR max number of clients reached\r\n".getBytes(StandardCharsets.US_ASCII);

  /**
   * Limits the logging of closed connections between two calls of {@link #checkTimeouts}, so that a
   * flood of them cannot rotate other lines out of the log.
   */
  private static final int MAX_LOG_LINES_PER_CHECK = 10;

  /** How long a shutdown waits for the rest of a partly received pipeline or MULTI. */
  private static final long STOP_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RedisOptions options;
  private final RedisHost host;
  private final List<ConnectionLoop> loops;
  private final RedisMetrics metrics;
  private final InputLimits inputLimits;

  final SharedBuffers<Broadcast> broadcasts;

  private final long startNanos;
  final ClientIds ids = new ClientIds();
  final OtherBalancers others;
  private final AtomicInteger closedSinceCheck = new AtomicInteger();
  private volatile boolean stopping;

  private static final int RESERVED_CONNECTIONS = 2_500;

  /** The number of open connections per IP address. Guarded by the map's own monitor. */
  private final Map<String, Integer> countByAddress = new HashMap<>();

  /**
   * The connections on a port without authentication. They may use only half of {@link
   * #maxConnections}, so that they cannot lock out others. Guarded by {@link #countByAddress}.
   */
  private int anonymousCount;

  RedisClients(RedisOptions options, RedisHost host, List<CacheLoop> caches, RedisMetrics metrics) {
    this.options = options;
    this.host = host;
    this.loops = caches.stream().map(cache -> new ConnectionLoop(cache, host::nanoTime)).toList();

    this.metrics = metrics;
    this.others = new OtherBalancers(host.environment());
    MemoryPool pool = host.admission().memory();
    this.inputLimits =
        InputLimits.forJobMemory(pool.plan().commandBytes())
            .withMaxValueBytes(host.admission().limits().maxRedisValueBytes());
    this.broadcasts = new SharedBuffers<>(pool, messages -> messages.heapBytes);
    this.startNanos = host.nanoTime();
    host.admission()
        .limitMonitor()
        .add(NearlyFullLimits.REDIS_CONNECTIONS, LimitMonitor.Kind.HELD, this::use);
  }

  private LimitUse use() {
    Map<String, Integer> counts;
    synchronized (countByAddress) {
      counts = new HashMap<>(countByAddress);
    }
    return LimitUse.ofConnections(
        counts, maxConnections(), maxPerAddress(), options.sharedPortOptions().proxies());
  }

  /**
   * One address must leave connections to the others, unless it is a configured proxy. It may have
   * most of a large limit, because an overloaded application opens many connections, and its other
   * clients share its address.
   */
  private int maxPerAddress() {
    int share = Math.max(1, maxConnections() / AdmissionLimits.CALLER_SHARE);
    return Math.max(share, maxConnections() - RESERVED_CONNECTIONS);
  }

  RedisHost host() {
    return host;
  }

  List<ConnectionLoop> loops() {
    return loops;
  }

  ConnectionLoop engineLoop() {
    return loops.getFirst();
  }

  RedisMetrics metrics() {
    return metrics;
  }

  InputLimits inputLimits() {
    return inputLimits;
  }

  long maxReplyBytes() {
    return host.admission().memory().plan().commandBytes();
  }

  int maxConnections() {
    return options.maxConnections();
  }

  boolean isAnonymous(PortKind port) {
    return port == PortKind.SENTINEL && options.anonymousSentinel();
  }

  long uptimeNanos() {
    return host.nanoTime() - startNanos;
  }

  /** Returns whether the balancer has just started, and lacks the cluster or its access rules. */
  boolean isStarting() {
    return !(host.hasReachedCluster() && hasAccessRules()) && isWithinStartupGrace();
  }

  boolean isWithinStartupGrace() {
    return uptimeNanos() < host.admission().limits().maxTimeout().toNanos();
  }

  boolean hasAccessRules() {
    return host.admission().access().rules().isLoaded();
  }

  static String hostOf(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress()
        : "unknown";
  }

  /** Counts a new connection until it closes, or refuses it if there are too many. */
  boolean admit(Channel channel, PortKind port) {
    String address = hostOf(channel);
    int anonymous = isAnonymous(port) ? 1 : 0;
    if (!tryRegister(address, anonymous)) {
      recordClosed(CloseReason.TOO_MANY_CONNECTIONS, address);
      channel
          .writeAndFlush(Unpooled.wrappedBuffer(TOO_MANY))
          .addListener(ChannelFutureListener.CLOSE);
      return false;
    }
    metrics.accepted.increment();
    channel.closeFuture().addListener(_ -> unregister(address, anonymous));
    return true;
  }

  private boolean tryRegister(String address, int anonymous) {
    synchronized (countByAddress) {
      boolean exceedsAddressLimit =
          countByAddress.getOrDefault(address, 0) >= maxPerAddress()
              && !options.sharedPortOptions().proxies().contains(address);
      if (exceedsAddressLimit
          || anonymousCount + anonymous > maxConnections() / 2
          || metrics.connections.get() >= maxConnections()) {
        return false;
      }
      metrics.connections.incrementAndGet();
      anonymousCount += anonymous;
      countByAddress.merge(address, 1, Integer::sum);
      return true;
    }
  }

  private void unregister(String address, int anonymous) {
    synchronized (countByAddress) {
      metrics.connections.decrementAndGet();
      anonymousCount -= anonymous;
      countByAddress.computeIfPresent(address, (_, open) -> open == 1 ? null : open - 1);
    }
  }

  /** Counts and logs a connection that the port closes. */
  void recordClosed(CloseReason reason, String remote) {
    metrics.dropped(reason.kind).increment();
    if (closedSinceCheck.incrementAndGet() <= MAX_LOG_LINES_PER_CHECK) {
      log.warn(
          "event=redis-connection-closed reason={} remote={} {}",
          reason.kind.name().toLowerCase(Locale.ROOT),
          remote,
          reason.text);
    }
  }

  /** Applies a function to each client on its loop. Returns the non-null results by client id. */
  <T> CompletableFuture<List<T>> collect(Function<RedisClient, @Nullable T> function) {
    Map<Long, T> results = new ConcurrentSkipListMap<>();
    return forEach(
            connection -> {
              T result = function.apply(connection.client());
              if (result != null) {
                results.put(connection.client().id, result);
              }
            })
        .thenApply(_ -> List.copyOf(results.values()));
  }

  CompletableFuture<Void> forEach(Consumer<ClientConnection> action) {
    return CompletableFuture.allOf(
        loops.stream().map(loop -> loop.forEach(action)).toArray(CompletableFuture[]::new));
  }

  /** Enforces the timeouts of all connections. */
  CompletableFuture<Void> checkTimeouts() {
    int unlogged = closedSinceCheck.getAndSet(0) - MAX_LOG_LINES_PER_CHECK;
    if (unlogged > 0) {
      log.warn("event=redis-connection-closed more={}", unlogged);
    }
    return forEach(ClientConnection::checkTimeouts);
  }

  boolean isStopping() {
    return stopping;
  }

  /** Begins a graceful shutdown. Call it on the engine loop. */
  void stop() {
    stopping = true;
    // Wakes each connection, so that it submits its waiting commands and closes if it can.
    var _ = forEach(ClientConnection::retryAdmission);
    Runnable finishAll = () -> forEach(connection -> connection.drainAndClose(null));
    var _ = engineLoop().eventLoop.schedule(finishAll, STOP_GRACE_NANOS, TimeUnit.NANOSECONDS);
  }

  CompletableFuture<Void> closeAll() {
    return forEach(connection -> connection.close(null));
  }
}
