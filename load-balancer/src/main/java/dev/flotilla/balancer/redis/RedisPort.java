package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.cache.CacheLoop;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.net.Network;
import dev.flotilla.proto.task.PeriodicTask;
import dev.flotilla.proto.task.Tasks;
import dev.flotilla.tls.Credentials;
import dev.flotilla.tls.TlsDetector;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens for Redis clients. The command engine is loaded when the first one connects, or at once
 * if there is a Sentinel port.
 */
public final class RedisPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RedisPort.class);

  /** A connection that has stopped reading keeps one such buffer. */
  private static final int MAX_READ_BYTES = 16 << 10;

  /** Socket reads before other connections are served. One may hold a thousand commands. */
  private static final int READS_PER_TURN = 1;

  /** With the system's default, finding a dead peer takes two hours. */
  private static final int KEEP_ALIVE_SECONDS = 60;

  private static final Duration CHECK_PAUSE = Duration.ofSeconds(1);

  private final RedisOptions options;
  private final RedisHost host;
  private final EventLoop loop;
  private final RedisClients clients;
  private final @Nullable SslContext tls;
  private final WorkerThreads workers = WorkerThreads.start();
  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final PeriodicTask checks = Tasks.PROCESS.named("redis-connections");
  private final List<Channel> listeners = new CopyOnWriteArrayList<>();

  private final ScheduledFuture<?> checking;

  /** Null until the first connection. */
  private volatile @Nullable CommandService service;

  /** Null without a Sentinel port. It is set before {@link #service}. */
  private volatile @Nullable CommandService sentinelService;

  /** Null without a Sentinel port. */
  private final @Nullable BalancerMembership membership;

  private volatile boolean isolated;

  /** Confined to the first loop. */
  private @Nullable CompletableFuture<CommandService> loading;

  private RedisPort(
      RedisOptions options, RedisHost host, List<CacheLoop> loops, MeterRegistry registry)
      throws IOException {
    this.options = options;
    this.host = host;
    this.membership = options.sentinel() == null ? null : Objects.requireNonNull(host.membership());
    this.loop = loops.getFirst().loop();
    this.clients =
        new RedisClients(
            options, host, loops, new RedisMetrics(registry, host.quotas(), host.load()));
    Credentials credentials = options.either().credentials();
    this.tls = credentials == null ? null : credentials.forPublicServer("redis");
    try {
      if (options.listen() != null) {
        listeners.add(bind(options.listen(), PortKind.MAIN));
      }
      if (options.stale() != null) {
        listeners.add(bind(options.stale(), PortKind.STALE_READS));
      }
      if (options.sentinel() != null) {
        listeners.add(bind(options.sentinel(), PortKind.SENTINEL));
      }
    } catch (IOException e) {
      listeners.forEach(Channel::close);
      workers.close();
      throw e;
    }
    if (credentials != null) {
      credentials.onCheck(() -> channels.forEach(credentials::closeIfInvalid));
    }
    long pause = CHECK_PAUSE.toNanos();
    this.checking =
        loop.scheduleWithFixedDelay(
            () -> checks.start(this::startCheck), pause, pause, TimeUnit.NANOSECONDS);
  }

  /**
   * Binds and serves.
   *
   * @param loops share the connections; the first also accepts them, and runs the engine
   * @throws IOException when the address cannot be bound; the message names it
   */
  public static RedisPort start(
      RedisOptions options, RedisHost host, List<CacheLoop> loops, MeterRegistry registry)
      throws IOException {
    RedisPort port = new RedisPort(options, host, loops, registry);
    if (options.sentinel() != null) {
      // A standby balancer gets its first clients in a failover, when they should not wait.
      var _ = CompletableFuture.supplyAsync(port::load, port.loop).join().join();
    }
    return port;
  }

  private Channel bind(HttpOptions listen, PortKind kind) throws IOException {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop, clients.loops().size() == 1 ? loop : loop.parent())
            .channel(
                Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.SO_BACKLOG, 1_024)
            .handler(new AwaitCommands())
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            // A client may end its side after its commands, as nc does, and still read the replies.
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childOption(
                ChannelOption.RECVBUF_ALLOCATOR,
                new AdaptiveRecvByteBufAllocator(64, 1_024, MAX_READ_BYTES)
                    .maxMessagesPerRead(READS_PER_TURN))
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accept(channel, kind);
                  }
                })
            .bind(new InetSocketAddress(listen.host(), listen.port()))
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException(
          "cannot listen on " + listen.host() + ":" + listen.port(), bound.cause());
    }
    return bound.channel();
  }

  /**
   * Holds back the first connections until the commands are loaded. That happens on another thread,
   * because other ports and nodes may share the loop.
   */
  private final class AwaitCommands extends ChannelInboundHandlerAdapter {

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      if (service != null) {
        context.fireChannelRead(accepted);
        return;
      }
      context.channel().config().setAutoRead(false);
      var _ =
          load()
              .whenCompleteAsync(
                  (loaded, failure) -> {
                    if (failure != null) {
                      log.error("event=redis-failed the commands cannot be loaded", failure);
                    }
                    service = loaded;
                    pass(context, (Channel) accepted);
                  },
                  loop);
    }

    private void pass(ChannelHandlerContext context, Channel accepted) {
      if (context.channel().isOpen()) {
        context.fireChannelRead(accepted);
        context.channel().config().setAutoRead(true);
      } else {
        accepted.unsafe().closeForcibly(); // it has no loop yet
      }
    }
  }

  private CompletableFuture<CommandService> load() {
    if (loading == null) {
      loading = CompletableFuture.supplyAsync(this::createServices, workers.brief());
    }
    return loading;
  }

  private CommandService createServices() {
    int port = options.either().port() != 0 ? options.either().port() : port();
    CommandService main = new CommandService(host, clients, workers, port);
    if (membership != null) {
      sentinelService = new CommandService(main, SentinelCommands.start(clients, membership));
    }
    return main;
  }

  /**
   * Libraries try the next Sentinel after a closed connection, but many pass an error on to the
   * application.
   */
  private boolean turnsAway(PortKind kind) {
    return membership != null
        && (membership.isIsolated()
            || (kind == PortKind.SENTINEL
                && !(membership.knowsRoster()
                    && host.router().knowsLevel()
                    && clients.hasRules())));
  }

  private void accept(Channel channel, PortKind kind) {
    CommandService loaded = kind == PortKind.SENTINEL ? sentinelService : service;
    if (loaded == null || clients.isStopping() || turnsAway(kind)) {
      channel.close();
    } else if (clients.admit(channel, kind)) {
      channels.add(channel);
      channel.config().setOption(EpollChannelOption.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
      if (tls != null) {
        channel.pipeline().addLast(new TlsDetector(tls));
      }
      ConnectionLoop home =
          clients.loops().stream()
              .filter(each -> each.eventLoop.inEventLoop())
              .findFirst()
              .orElseThrow();
      channel
          .pipeline()
          .addLast(new RedisConnection(channel, clients, home, loaded, tls != null, kind));
    }
  }

  public int port() {
    return ((InetSocketAddress) listeners.getFirst().localAddress()).getPort();
  }

  /** The open port that is last in the order of {@link PortKind}. */
  int lastPort() {
    return ((InetSocketAddress) listeners.getLast().localAddress()).getPort();
  }

  RedisClients clients() {
    return clients;
  }

  /** Applies the connections' timeouts now, and waits until that is done. */
  void check() {
    startCheck().join();
  }

  private CompletableFuture<Void> startCheck() {
    CommandService loaded = service;
    if (loaded != null) {
      clients.engineLoop().execute(loaded::refresh);
    }
    if (membership != null && membership.isIsolated() != isolated) {
      isolated = membership.isIsolated();
      log.warn(
          "event=balancer-isolation isolated={} Redis connections are closed while no group's majority answers",
          isolated);
    }
    return isolated ? clients.closeAll() : clients.check();
  }

  /**
   * Lets the ids of its connections begin at a random million. Behind a proxy, an id from another
   * balancer, as in a REDIRECT, then gets an error instead of naming the wrong connection.
   */
  public RedisPort withRandomIds() {
    clients.skipIds(1_000_000L * host.environment().random().nextInt(1_000));
    return this;
  }

  /** Takes no more commands, answers those that it has taken, and closes the connections. */
  @Override
  public void close() {
    listeners.forEach(listener -> listener.close().awaitUninterruptibly());
    var _ = Network.execute(loop, clients::stop);
    channels
        .newCloseFuture()
        .awaitUninterruptibly(options.either().drain().toNanos(), TimeUnit.NANOSECONDS);
    // A connection may outlive its channel, to run the commands of a client that has gone.
    clients.closeAll().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
    channels.close();
    checking.cancel(false);
    checks.close();
    workers.close();
  }
}
