package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.cache.CacheLoop;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.common.net.Listeners;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.common.tls.TlsDetector;
import dev.flotilla.control.balancers.BalancerCalls;
import dev.flotilla.control.balancers.BalancerMembership;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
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
 * The server that listens for Redis clients, on a port of each {@link PortKind}. The command engine
 * is loaded when the first client connects, or at startup if there is a Sentinel port.
 */
public final class RedisPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RedisPort.class);

  /** The maximum size of a read buffer. A connection whose reading is paused retains one. */
  private static final int MAX_READ_BYTES = 16 << 10;

  /** A new connection's first pipeline would take two commits if it took two reads. */
  private static final int FIRST_READ_BYTES = 4 << 10;

  /** The socket reads before other connections are served. One may hold a thousand commands. */
  private static final int READS_PER_ITERATION = 1;

  /** The idle time before TCP keepalive probes. By default, finding a dead peer takes two hours. */
  private static final int KEEP_ALIVE_SECONDS = 60;

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final RedisOptions options;

  private final RedisHost host;

  private final EventLoop loop;

  private final RedisClients clients;

  private final @Nullable SslContext tls;
  private final WorkerThreads workers = WorkerThreads.start();
  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final PeriodicTask timeoutCheckTask = Tasks.PROCESS.named("redis-connections");
  private final List<Channel> listeners = new CopyOnWriteArrayList<>();

  private final ScheduledFuture<?> checkSchedule;

  /** The command engine, which executes Redis commands, or null until it has been loaded. */
  private volatile @Nullable CommandService service;

  /** The Sentinel port's service, or null without that port. Set before {@link #service}. */
  private volatile @Nullable CommandService sentinelService;

  /** The registry of balancers, or null if there is no Sentinel port. */
  private final @Nullable BalancerMembership membership;

  /** Whether this balancer was on the minority side of a network partition at the last check. */
  private volatile boolean isolated;

  /** The load of the command service, or null before it starts. Guarded by this. */
  private @Nullable CompletableFuture<CommandService> loading;

  private RedisPort(
      RedisOptions options, RedisHost host, List<CacheLoop> loops, MeterRegistry registry)
      throws IOException {
    this.options = options;
    this.host = host;
    this.membership = options.sentinel() == null ? null : Objects.requireNonNull(host.membership());
    this.loop = loops.getFirst().loop();
    this.clients = new RedisClients(options, host, loops, new RedisMetrics(registry, host));
    if (host.membership() != null) {
      clients.ids.startAtRandom(host.environment().random());
      joinOtherBalancers(host.membership().calls());
    }
    // All ports share the settings of the main port, or else of the stale-read port.
    Credentials credentials = options.sharedPortOptions().credentials();
    // On a public server, client certificates are optional.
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
      // Periodically close the connections whose certificates have expired or been revoked.
      credentials.addCheckListener(() -> channels.forEach(credentials::closeIfInvalid));
    }
    long intervalNanos = CHECK_INTERVAL.toNanos();
    this.checkSchedule =
        loop.scheduleWithFixedDelay(
            () -> timeoutCheckTask.start(this::startCheck),
            intervalNanos,
            intervalNanos,
            TimeUnit.NANOSECONDS);
  }

  /**
   * Binds the ports and starts serving.
   *
   * @param loops the event loops over which connections are distributed, each with its read cache;
   *     the first also runs the engine
   * @throws IOException if an address cannot be bound; the message includes the address
   */
  public static RedisPort start(
      RedisOptions options, RedisHost host, List<CacheLoop> loops, MeterRegistry registry)
      throws IOException {
    RedisPort port = new RedisPort(options, host, loops, registry);
    if (options.sentinel() != null) {
      // Load the engine now. Sentinel clients all use one balancer as their master, so the other
      // balancers get their first clients during a failover, which lazy loading would prolong.
      var _ = port.loadCommandService().join();
    }
    return port;
  }

  private Channel bind(HttpOptions listen, PortKind kind) throws IOException {
    ServerBootstrap server =
        new ServerBootstrap()
            .handler(new LazyLoadHandler())
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            // A client may half-close after its commands, as nc does, and still read the replies.
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            // A failed reply must not drop the commands that have not been read yet.
            .childOption(ChannelOption.AUTO_CLOSE, false)
            .childOption(
                ChannelOption.RECVBUF_ALLOCATOR,
                new AdaptiveRecvByteBufAllocator(64, FIRST_READ_BYTES, MAX_READ_BYTES)
                    .maxMessagesPerRead(READS_PER_ITERATION))
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accept(channel, kind);
                  }
                });
    return Listeners.bind(
        server,
        clients.loops().size() == 1 ? loop : loop.parent(),
        new InetSocketAddress(listen.host(), listen.port()),
        host.admission().queue());
  }

  /** Delays the first connections until the command service is loaded. */
  private final class LazyLoadHandler extends ChannelInboundHandlerAdapter {
    /** The connections that wait for the service. They are not registered with an event loop. */
    private final List<Channel> held = new ArrayList<>();

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      if (service != null && held.isEmpty()) {
        context.fireChannelRead(accepted);
        return;
      }
      held.add((Channel) accepted);
      if (held.size() == 1) {
        context.channel().config().setAutoRead(false);
        var _ =
            loadCommandService()
                .whenCompleteAsync(
                    (loaded, failure) -> {
                      if (failure != null) {
                        log.error("event=redis-failed the commands cannot be loaded", failure);
                      }
                      service = loaded;
                      passOn(context);
                    },
                    context.executor());
      }
    }

    private void passOn(ChannelHandlerContext context) {
      if (context.channel().isOpen()) {
        held.forEach(context::fireChannelRead);
        held.clear();
        context.channel().config().setAutoRead(true);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      held.forEach(connection -> connection.unsafe().closeForcibly());
      held.clear();
      context.fireChannelInactive();
    }
  }

  private synchronized CompletableFuture<CommandService> loadCommandService() {
    if (loading == null) {
      loading = CompletableFuture.supplyAsync(this::createServices, workers.shortTasks());
    }
    return loading;
  }

  private CommandService createServices() {
    int port =
        options.sharedPortOptions().port() != 0 ? options.sharedPortOptions().port() : port();
    CommandService main = new CommandService(host, clients, workers, port);
    if (membership != null) {
      sentinelService = new CommandService(main, SentinelCommands.start(clients, membership));
    }
    return main;
  }

  /**
   * Returns whether to close a new connection without a reply, because this balancer is
   * partitioned, or lacks the roster, feature level or access rules that a Sentinel needs. Client
   * libraries try the next Sentinel after a closed connection, but many pass on an error reply.
   */
  private boolean shouldReject(PortKind kind) {
    return membership != null
        && (membership.isIsolated()
            || (kind == PortKind.SENTINEL
                && !(membership.hasRoster()
                    && host.hasReachedCluster()
                    && clients.hasAccessRules())));
  }

  private void reject(Channel channel, PortKind kind) {
    if (tls == null || kind != PortKind.SENTINEL) {
      channel.close();
    } else if (clients.admit(channel, kind)) {
      channels.add(channel);
      channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
      channel.pipeline().addLast(new TlsDetector(tls), new CloseOnFirstRequest());
    }
  }

  private void accept(Channel channel, PortKind kind) {
    CommandService loaded = kind == PortKind.SENTINEL ? sentinelService : service;
    if (loaded == null || clients.isStopping()) {
      channel.close();
    } else if (shouldReject(kind)) {
      reject(channel, kind);
    } else if (clients.admit(channel, kind)) {
      channels.add(channel);
      channel.config().setOption(EpollChannelOption.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
      channel.config().setOption(EpollChannelOption.TCP_KEEPINTVL, KEEP_ALIVE_SECONDS / 6);
      if (tls != null) {
        channel.pipeline().addLast(new TlsDetector(tls));
      }
      ConnectionLoop ownerLoop =
          clients.loops().stream()
              .filter(each -> each.eventLoop.inEventLoop())
              .findFirst()
              .orElseThrow();
      channel
          .pipeline()
          .addLast(new RedisConnection(channel, clients, ownerLoop, loaded, tls != null, kind));
    }
  }

  public int port() {
    return ((InetSocketAddress) listeners.getFirst().localAddress()).getPort();
  }

  /** Returns the number of the open port that comes last in the order of {@link PortKind}. */
  int lastPort() {
    return ((InetSocketAddress) listeners.getLast().localAddress()).getPort();
  }

  RedisClients clients() {
    return clients;
  }

  /** Applies the connections' timeouts now, and waits until that is done. */
  void checkTimeouts() {
    startCheck().join();
  }

  private CompletableFuture<Void> startCheck() {
    CommandService loaded = service;
    if (loaded != null) {
      clients.engineLoop().execute(loaded::runPeriodicTasks);
    }
    if (host.membership() != null && host.hasLevel9()) {
      clients.ids.refill(host.membership()::uniqueNumber);
    }
    if (membership != null && membership.isIsolated() != isolated) {
      isolated = membership.isIsolated();
      log.warn(
          "event=balancer-isolation isolated={} Redis connections are closed while no group's majority answers",
          isolated);
    }
    return isolated ? clients.closeAll() : clients.checkTimeouts();
  }

  /** Makes INFO and CLIENT cover the other balancers too, which they do from level 9 on. */
  private void joinOtherBalancers(BalancerCalls calls) {
    calls.serve(this::answer);
    clients.others.connect((caller, request) -> {
      if (!host.hasReachedCluster()) {
        return CompletableFuture.failedFuture(
            new IllegalStateException("the balancer has not reached the cluster yet"));
      }
      return host.hasLevel9()
          ? calls.callOthers(caller, request)
          : CompletableFuture.completedFuture(List.of());
    });
  }

  /** Answers another balancer's request. */
  CompletableFuture<ByteString> answer(ByteString message) {
    return OtherBalancers.serve(
        message,
        (request, fields) ->
            switch (request) {
              case LIST, KILL, UNBLOCK -> new ClientDirectory(clients).answer(request, fields);
              case STATISTICS -> ServerInfo.answer(clients, service == null ? null : service.info);
              case RESET_STATISTICS ->
                  loadCommandService()
                      .thenCompose(loaded -> loaded.info.resetOwn())
                      .thenApply(_ -> List.of());
            });
  }

  /** Stops accepting commands, answers the accepted ones, and closes the connections. */
  @Override
  public void close() {
    listeners.forEach(listener -> listener.close().awaitUninterruptibly());
    var _ = Network.execute(loop, clients::stop);
    // Rejected connections have no commands to finish.
    channels.close(channel -> channel.pipeline().get(CloseOnFirstRequest.class) != null);
    channels
        .newCloseFuture()
        .awaitUninterruptibly(options.sharedPortOptions().drain().toNanos(), TimeUnit.NANOSECONDS);
    // A connection may outlive its channel, to finish a disconnected client's commands.
    clients.closeAll().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
    channels.close();
    checkSchedule.cancel(false);
    timeoutCheckTask.close();
    workers.close();
  }
}
