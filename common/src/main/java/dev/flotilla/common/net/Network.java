package dev.flotilla.common.net;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.flotilla.common.tls.Credentials;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.NameResolverRegistry;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Owns the Netty event loops that all servers and channels of a process share, and creates gRPC
 * builders that use them. The transport is epoll where available, and NIO elsewhere. A few threads
 * suffice, because callbacks run directly on the event loops and only enqueue work, without
 * blocking.
 *
 * <p>Close this object after everything that uses it.
 */
public final class Network implements AutoCloseable {

  /** Largest message a server accepts, in bytes. Senders keep their batches well below it. */
  public static final int MAX_SERVER_INBOUND_BYTES = 8 << 20;

  /** Largest message a client accepts: a server's single reply may be larger than any request. */
  public static final int MAX_CLIENT_INBOUND_BYTES = 16 << 20;

  /** The maximum size of a batch of messages. A batch of a single message may be larger. */
  public static final int BATCH_BYTES = 2 << 20;

  private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

  // A dead host is detected in two ways: by bytes that it never acknowledges (TCP_USER_TIMEOUT)
  // and, on an idle connection, by an unanswered ping.
  private static final int USER_TIMEOUT_MILLIS = 5_000;
  private static final long CLIENT_PING_SECONDS = 10;
  private static final long SERVER_PING_SECONDS = 5;
  private static final int HANDSHAKE_SECONDS = 10;
  private static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;

  private static final int MIN_CONNECTIONS = 32;
  private static final int MAX_CONNECTIONS = 4_096;

  /** The maximum number of concurrent calls per connection. Clients and peers need only a few. */
  private static final int MAX_CONNECTION_CALLS = 16;

  /** Limit of cancelled calls per connection within {@link #RESET_WINDOW_SECONDS}. */
  private static final int MAX_RESETS = 200;

  private static final int RESET_WINDOW_SECONDS = 30;

  /** Unread replies and partially received messages may each use the heap divided by this. */
  private static final int BUFFER_HEAP_DIVISOR = 8;

  /** The minimum of each buffer limit, which fits a few messages of the maximum size. */
  private static final long MIN_BUFFER_BYTES = 16L << 20;

  static {
    NameResolverRegistry.getDefaultRegistry().register(new HostNameResolver.Provider());
  }

  private final EventLoopGroup loops;

  /** The event loop to which this view is pinned by {@link #pinnedTo}, or null. */
  private final @Nullable EventLoop pinnedLoop;

  private final Class<? extends Channel> channelType;
  private final ConnectionLimit connectionLimit;
  private final ReplyBudget replies;
  private final PartialMessages partialMessages;
  private final boolean epoll;

  /** The outbound connections, which are closed if their authentication no longer suffices. */
  private final ChannelGroup outboundChannels;

  /** What authenticates plain-text connections, or null. */
  private final @Nullable ClusterSecret secret;

  /** The TLS credentials, or null for plain text. */
  private final @Nullable Credentials credentials;

  /**
   * Creates a network with at least one event loop thread. Connections are limited to 4,096, and to
   * a quarter of the process's file descriptors, because files need descriptors too.
   */
  public Network(int threads) {
    this(
        threads,
        Math.max(MIN_BUFFER_BYTES, Runtime.getRuntime().maxMemory() / BUFFER_HEAP_DIVISOR));
  }

  /** Creates a network with the default limit on connections, and the given one on buffers. */
  public Network(int threads, long maxBufferBytes) {
    this(threads, defaultMaxConnections(), maxBufferBytes);
  }

  /**
   * Creates a network with at least one event loop thread. Both limits apply across all servers,
   * that on buffers separately to unread replies and to partially received messages.
   */
  public Network(int threads, int maxConnections, long maxBufferBytes) {
    if (threads < 1) {
      throw new IllegalArgumentException("event loop threads: " + threads);
    }
    epoll = hasEpoll();
    IoHandlerFactory io = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    loops = new MultiThreadIoEventLoopGroup(threads, new DefaultThreadFactory("net", true), io);
    channelType = epoll ? EpollSocketChannel.class : NioSocketChannel.class;
    connectionLimit = new ConnectionLimit(maxConnections);
    replies = new ReplyBudget(maxBufferBytes, System::nanoTime);
    partialMessages = new PartialMessages(maxBufferBytes, System::nanoTime, this::disconnect);
    outboundChannels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    secret = null;
    credentials = null;
    pinnedLoop = null;
  }

  private Network(
      Network shared,
      @Nullable Credentials credentials,
      @Nullable ClusterSecret secret,
      @Nullable EventLoop pinnedLoop) {
    this.pinnedLoop = pinnedLoop;
    this.loops = shared.loops;
    this.channelType = shared.channelType;
    this.connectionLimit = shared.connectionLimit;
    this.replies = shared.replies;
    this.partialMessages = shared.partialMessages;
    this.epoll = shared.epoll;
    this.outboundChannels =
        Objects.equals(secret, shared.secret)
            ? shared.outboundChannels
            : new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    this.secret = secret;
    this.credentials = credentials;
  }

  /**
   * Returns a view of this network that uses mutual TLS, or this network if the identity is null.
   * Connections are closed soon after their certificate ceases to be valid. Close either the view
   * or the original; the caller owns the credentials.
   */
  public Network with(@Nullable Credentials identity) {
    if (identity == null) {
      return this;
    }
    identity.addCheckListener(() -> {
      connectionLimit.closeInvalid(identity);
      outboundChannels.forEach(identity::closeIfInvalid);
    });
    return new Network(this, identity, secret, pinnedLoop);
  }

  /**
   * Returns a view whose channels prove the cluster's secret to nodes, or this network if the
   * secret is null. With TLS, the certificate counts instead.
   */
  public Network withSecret(@Nullable ClusterSecret shared) {
    return shared == null || credentials != null
        ? this
        : new Network(this, null, shared, pinnedLoop);
  }

  /** Returns the secret of {@link #withSecret}, or null. */
  public @Nullable ClusterSecret secret() {
    return secret;
  }

  /**
   * Sets whether this view calls only nodes that have its secret. Switching that on closes the open
   * connections if a node on one of them has proved nothing.
   */
  public void requireSecret(boolean required) {
    if (secret != null && secret.setRequired(required)) {
      outboundChannels.forEach(ConnectionLimit::abort);
    }
  }

  /** Returns a view whose {@link #nextLoop} always returns this loop of the network. */
  public Network pinnedTo(EventLoop loop) {
    return new Network(this, credentials, secret, loop);
  }

  private static boolean hasEpoll() {
    try {
      return Epoll.isAvailable();
    } catch (NoClassDefFoundError absent) {
      return false; // the client library's jar has no native transport
    }
  }

  private static int defaultMaxConnections() {
    return Math.clamp(maxDescriptors() / 4, MIN_CONNECTIONS, MAX_CONNECTIONS);
  }

  /** Returns how many files and sockets this process may open. */
  public static long maxDescriptors() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
        ? system.getMaxFileDescriptorCount()
        : Integer.MAX_VALUE;
  }

  private ServerChannel newServerChannel() {
    ServerChannel channel = epoll ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    channel.pipeline().addLast(connectionLimit);
    return channel;
  }

  /** Returns the number of connections that servers closed because too many were open. */
  public long refusedConnections() {
    return connectionLimit.refused();
  }

  /** Returns the bytes of unread replies and partially received messages. */
  public long bufferedBytes() {
    return replies.heldBytes() + partialMessages.heldBytes();
  }

  /** Returns the memory budget for unread replies, which all of this network's servers share. */
  public ReplyBudget replies() {
    return replies;
  }

  /** Closes a server call's connection. Closing only the call would keep its unread replies. */
  public void disconnect(Attributes call) {
    connectionLimit.close(
        call.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), call.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }

  /** Returns all event loops, for servers that do not use {@link #serverBuilder}. */
  public EventLoopGroup loops() {
    return loops;
  }

  public boolean hasExpiredCertificate() {
    return credentials != null && credentials.hasExpired();
  }

  public EventLoop nextLoop() {
    return pinnedLoop == null ? loops.next() : pinnedLoop;
  }

  /** Returns the calling thread's event loop, or else any loop, even if this view is pinned. */
  public EventLoop currentLoop() {
    for (EventExecutor executor : loops) {
      if (executor.inEventLoop() && executor instanceof EventLoop loop) {
        return loop;
      }
    }
    return loops.next();
  }

  /** A server builder with the transport settings and no services. */
  public NettyServerBuilder serverBuilder(InetSocketAddress listen) {
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(listen)
            .bossEventLoopGroup(loops)
            .workerEventLoopGroup(loops)
            .channelFactory(this::newServerChannel)
            .directExecutor()
            .addStreamTracerFactory(partialMessages)
            .intercept(partialMessages)
            .maxInboundMessageSize(MAX_SERVER_INBOUND_BYTES)
            .maxConcurrentCallsPerConnection(MAX_CONNECTION_CALLS)
            .maxRstFramesPerWindow(MAX_RESETS, RESET_WINDOW_SECONDS)
            .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
            .withOption(ChannelOption.SO_BACKLOG, Listeners.BACKLOG)
            .withOption(
                ChannelOption.RECVBUF_ALLOCATOR,
                Listeners.acceptInBatches(Listeners.DIRECT_ACCEPTS))
            .permitKeepAliveWithoutCalls(true)
            .permitKeepAliveTime(1, TimeUnit.SECONDS)
            .keepAliveTime(SERVER_PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(USER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    if (epoll) {
      builder.withChildOption(EpollChannelOption.TCP_USER_TIMEOUT, USER_TIMEOUT_MILLIS);
    }
    if (credentials != null) {
      builder
          .sslContext(credentials.forServer())
          .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
    }
    return builder;
  }

  /**
   * A channel builder. Callbacks run on {@code loop} once connected; calls that fail earlier may
   * call back on any thread.
   */
  public NettyChannelBuilder channelBuilder(NodeAddress address, EventLoop loop) {
    NettyChannelBuilder builder = commonChannelBuilder(address, loop);
    if (secret != null) {
      builder
          .intercept(new SecretCredentials(secret, address))
          .channelFactory(this::newOutboundChannel);
    }
    return credentials == null
        ? builder.usePlaintext()
        : builder
            .sslContext(credentials.forClient())
            .overrideAuthority(address.toString())
            .channelFactory(this::newOutboundChannel);
  }

  /** A builder of a channel whose retransmissions are counted. */
  public NettyChannelBuilder channelBuilder(
      NodeAddress address, EventLoop loop, Retransmissions counter) {
    return channelBuilder(address, loop).channelFactory(() -> counter.attach(newOutboundChannel()));
  }

  private Channel newOutboundChannel() {
    Channel channel = epoll ? new EpollSocketChannel() : new NioSocketChannel();
    if (credentials != null || secret != null) {
      outboundChannels.add(channel);
    }
    return channel;
  }

  private NettyChannelBuilder commonChannelBuilder(NodeAddress address, EventLoop loop) {
    return address
        .literalAddress()
        .map(NettyChannelBuilder::forAddress)
        .orElseGet(() -> NettyChannelBuilder.forTarget(HostNameResolver.target(address)))
        .eventLoopGroup(loop)
        .channelType(channelType, InetSocketAddress.class)
        .directExecutor()
        // Ignore web proxies configured in the environment.
        .proxyDetector(target -> null)
        .disableServiceConfigLookUp()
        // gRPC's own retries would keep copies of streamed messages.
        .disableRetry()
        .maxInboundMessageSize(MAX_CLIENT_INBOUND_BYTES)
        .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .keepAliveWithoutCalls(true)
        .keepAliveTime(CLIENT_PING_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(USER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  /**
   * Runs an action on a loop, inline if already on it. Returns false if the loops have shut down,
   * which also closes all connections.
   */
  public static boolean execute(EventLoop loop, Runnable action) {
    if (loop.inEventLoop()) {
      action.run();
      return true;
    }
    try {
      loop.execute(action);
      return true;
    } catch (RejectedExecutionException shutDown) {
      return false;
    }
  }

  /** Ends the event loops; waits at most two seconds. */
  @Override
  public void close() {
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}
