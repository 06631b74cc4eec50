package dev.flotilla.balancer.http;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.load.LimitMonitor;
import dev.flotilla.balancer.load.LimitUse;
import dev.flotilla.control.load.NearlyFullLimits;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Manages the HTTP/1.1 connections of one port and enforces their limits. The listening socket
 * belongs to another class, which hands accepted channels to this one.
 */
public final class HttpConnections implements AutoCloseable {
  static final int MAX_LINE_BYTES = 16 << 10;
  static final int MAX_HEADER_BYTES = 32 << 10;
  public static final int MAX_CONNECTIONS = 10_000;

  /** The maximum number of connections from one address, which is a fixed fraction of the total. */
  static final int MAX_CALLER_CONNECTIONS = MAX_CONNECTIONS / AdmissionLimits.CALLER_SHARE;

  private static final int KEEP_ALIVE_SECONDS = 60;

  /** A body that waits for memory holds one read, so this size decides how many can wait. */
  private static final int MAX_READ_BYTES = 32 << 10;

  private static final int[] REJECTION_STATUSES = {
    400, 401, 403, 405, 408, 411, 413, 414, 415, 417, 421, 429, 431
  };

  final Routes routes;

  /** The application that serves the requests not taken by {@link #routes}, or null. */
  final @Nullable WebApplication application;

  final HostAndOriginCheck hostAndOriginCheck;
  final AdmissionControl admission;
  private final RequestAuthenticator.Identifier identifier;

  final ExecutorService blockingExecutor;

  /** The IP addresses of trusted reverse proxies, which are exempt from the per-address limit. */
  private final Set<String> proxies;

  private final Map<Integer, Counter> refusals = new HashMap<>();
  private volatile boolean closing;
  private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final Duration drainTimeout;

  private final Map<String, Integer> countByAddress = new ConcurrentHashMap<>();

  /** Creates the connections of an etcd port, which also accept a login with a password. */
  public static HttpConnections atEtcdPort(
      HttpOptions options, Routes routes, AdmissionControl admission, MeterRegistry registry) {
    return new HttpConnections(
        options,
        routes,
        null,
        admission,
        admission.access()::identifyAtEtcdPort,
        registry,
        newBlockingExecutor());
  }

  HttpConnections(
      HttpOptions options, Routes routes, AdmissionControl admission, MeterRegistry registry) {
    this(options, routes, null, admission, registry, newBlockingExecutor());
  }

  static ExecutorService newBlockingExecutor() {
    return Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http").factory());
  }

  HttpConnections(
      HttpOptions options,
      Routes routes,
      @Nullable WebApplication application,
      AdmissionControl admission,
      MeterRegistry registry,
      ExecutorService blockingExecutor) {
    this(
        options,
        routes,
        application,
        admission,
        admission.access()::identify,
        registry,
        blockingExecutor);
  }

  private HttpConnections(
      HttpOptions options,
      Routes routes,
      @Nullable WebApplication application,
      AdmissionControl admission,
      RequestAuthenticator.Identifier identifier,
      MeterRegistry registry,
      ExecutorService blockingExecutor) {
    this.identifier = identifier;
    this.routes = routes;
    this.application = application;
    this.hostAndOriginCheck = new HostAndOriginCheck(options.hostNames());
    this.admission = admission;
    this.blockingExecutor = blockingExecutor;
    this.proxies = options.proxies();
    this.drainTimeout = options.drain();
    for (int status : REJECTION_STATUSES) {
      refusals.put(
          status,
          Counter.builder("flotilla_balancer_refused")
              .description(
                  "Requests refused by the balancer itself: malformed, too large, too slow, too"
                      + " many.")
              .tag("status", Integer.toString(status))
              .register(registry));
    }

    // Periodically close the connections whose TLS certificates have expired or been revoked.
    Optional.ofNullable(options.credentials())
        .ifPresent(credentials ->
            credentials.addCheckListener(() -> connections.forEach(credentials::closeIfInvalid)));
    admission
        .limitMonitor()
        .add(NearlyFullLimits.HTTP_CONNECTIONS, LimitMonitor.Kind.HELD, this::use);
  }

  private LimitUse use() {
    return LimitUse.ofConnections(
        new HashMap<>(countByAddress), MAX_CONNECTIONS, MAX_CALLER_CONNECTIONS, proxies);
  }

  void countIfRefusal(int status) {
    Counter counter = status < 400 ? null : refusals.get(status);
    if (counter != null) {
      counter.increment();
    }
  }

  /** Whether connections close after their response. */
  boolean isClosing() {
    return closing;
  }

  /** Sets up a new connection to serve HTTP requests, or closes it if a limit is exceeded. */
  void serve(Channel channel, int maxLineBytes) {
    channel.config().setAutoRead(false);
    channel
        .config()
        .setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(64, 2 << 10, MAX_READ_BYTES));
    // A caller may half-close after the request, as nc does, and still read the response.
    channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    String address = remoteIp(channel);
    if (connections.size() >= MAX_CONNECTIONS || closing || !admitAddress(channel, address)) {
      channel.close();
      return;
    }
    connections.add(channel);
    detectDeadPeer(channel);
    HttpConnection connection =
        new HttpConnection(
            this,
            new RequestAuthenticator(admission, identifier, proxies, address, channel),
            channel);
    HttpDecoderConfig limits =
        new HttpDecoderConfig()
            .setMaxInitialLineLength(maxLineBytes)
            .setMaxHeaderSize(MAX_HEADER_BYTES);
    channel.pipeline().addLast(connection.memory, new HttpServerCodec(limits), connection);
  }

  /**
   * Ends the connection when the client's machine falls silent. With the system's defaults that
   * takes two hours, or a quarter of an hour while a watch sends its position.
   */
  private static void detectDeadPeer(Channel channel) {
    channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    channel.config().setOption(EpollChannelOption.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
    channel.config().setOption(EpollChannelOption.TCP_USER_TIMEOUT, 2_000 * KEEP_ALIVE_SECONDS);
  }

  /** Enforces the per-address limit, so that one caller cannot use up all connections. */
  private boolean admitAddress(Channel channel, String address) {
    int count = countByAddress.merge(address, 1, Integer::sum);
    channel
        .closeFuture()
        .addListener(closed ->
            countByAddress.computeIfPresent(address, (_, open) -> open == 1 ? null : open - 1));
    return count <= MAX_CALLER_CONNECTIONS || proxies.contains(address);
  }

  /** Takes over an active connection. Call it on the event loop, before any byte is forwarded. */
  public void adopt(Channel channel) {
    serve(channel, MAX_LINE_BYTES);
    HttpConnection connection = channel.pipeline().get(HttpConnection.class);
    if (connection != null) {
      connection.begin();
    }
  }

  private static String remoteIp(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress()
        : "unknown";
  }

  /** Accepts no more requests, waits for those in flight, and closes. */
  @Override
  public void close() {
    closing = true;
    connections.forEach(HttpConnections::closeWhenIdle);

    connections.newCloseFuture().awaitUninterruptibly(drainTimeout.toNanos(), TimeUnit.NANOSECONDS);
    connections.close();
    blockingExecutor.shutdownNow(); // interrupts requests that still wait
  }

  private static void closeWhenIdle(Channel channel) {
    HttpConnection connection = channel.pipeline().get(HttpConnection.class);
    if (connection != null) {
      connection.closeWhenIdle();
    } else {
      // The event loop is building or tearing down the pipeline, so no request is in flight.
      channel.close();
    }
  }
}
