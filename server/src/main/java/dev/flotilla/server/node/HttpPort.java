package dev.flotilla.server.node;

import static java.time.format.DateTimeFormatter.RFC_1123_DATE_TIME;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.http.HostAndOriginCheck;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.server.json.Json;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * A node's small HTTP server, which also serves the {@link LineProtocol}. Each connection carries
 * one request. Other clients cannot starve health probes: incomplete requests time out, the oldest
 * waiting connection is closed at the connection limit, and running requests may use only half of
 * the connections.
 */
final class HttpPort implements AutoCloseable {
  static final int MAX_CONNECTIONS = 64;

  /** The maximum number of concurrent requests; {@link #isProbe probes} are exempt. */
  static final int MAX_ACTIVE_REQUESTS = 32;

  private static final int MAX_REQUEST_BYTES = 64 << 10;

  /** The maximum number of connections that hold a long line or a large value in memory. */
  static final int MAX_LARGE_BUFFERS = 4;

  /** The time after which any connection is closed, even if the client never reads the response. */
  private static final Duration MAX_CONNECTION_TIME = Duration.ofSeconds(60);

  /** An HTTP request. The path excludes the query, which has its commas decoded, or is empty. */
  record Request(
      String method,
      String path,
      String query,
      SocketAddress remote,
      NodeHttpAccess.Caller caller) {}

  /** An HTTP response, whose {@code headers} are sent in addition to the standard ones. */
  record Response(int status, String contentType, String body, Map<String, String> headers) {
    static Response text(int status, String line) {
      return new Response(status, "text/plain; charset=utf-8", line + "\n", Map.of());
    }

    static Response json(int status, Object document) {
      return new Response(status, "application/json", Json.text(document) + "\n", Map.of());
    }

    Response withHeader(String header, String value) {
      return new Response(status, contentType, body, Map.of(header, value));
    }
  }

  private final Function<Request, Response> handler;
  private final LineProtocol commands;
  private final Duration requestTimeout;
  private final NodeHttpAccess access;
  private final HostAndOriginCheck siteCheck;
  private final EventLoopGroup loop;
  private final ExecutorService workers;
  private final Channel server;

  /** The connections without a complete request, oldest first. Confined to the event loop. */
  private final Set<Channel> waiting = new LinkedHashSet<>();

  private final Semaphore largeBufferPermits = new Semaphore(MAX_LARGE_BUFFERS);

  /** The number of requests in progress. Confined to the event loop. */
  private int activeRequests;

  /**
   * Binds the address and starts serving.
   *
   * @param name the prefix of the thread names
   * @param requestTimeout the time limit for receiving an HTTP request; does not apply to line
   *     commands, which may be typed by hand
   * @param handler handles HTTP requests, each on a separate thread
   */
  HttpPort(
      String name,
      InetSocketAddress listen,
      Duration requestTimeout,
      Function<Request, Response> handler,
      LineProtocol commands,
      NodeHttpAccess access,
      HostAndOriginCheck siteCheck)
      throws IOException {
    this.handler = handler;
    this.commands = commands;
    this.requestTimeout = requestTimeout;
    this.access = access;
    this.siteCheck = siteCheck;
    workers =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name(name + "-http-", 0).factory());
    // A dedicated event loop keeps probes working while the Raft transport's loops are busy.
    loop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory(name + "-http", true), NioIoHandler.newFactory());
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            // Netcat half-closes the connection after the command and still reads the response.
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel connection) {
                    accept(connection);
                  }
                })
            .bind(listen)
            .awaitUninterruptibly();
    server = bound.channel();
    if (!bound.isSuccess()) {
      close();
      throw new IOException(String.valueOf(bound.cause().getMessage()), bound.cause());
    }
  }

  int port() {
    return ((InetSocketAddress) server.localAddress()).getPort();
  }

  private void accept(Channel connection) {
    if (waiting.size() + activeRequests >= MAX_CONNECTIONS) {
      (waiting.isEmpty() ? connection : waiting.iterator().next()).close();
    }
    waiting.add(connection);
    connection.closeFuture().addListener(closed -> waiting.remove(connection));
    closeAfter(connection, MAX_CONNECTION_TIME, () -> true);
    access.addTlsHandler(connection);
    connection
        .pipeline()
        .addLast(new FirstLineDecoder(commands.maxLineBytes(), new ProtocolListener()));
  }

  private static void closeAfter(Channel connection, Duration delay, BooleanSupplier condition) {
    Runnable close =
        () -> {
          if (condition.getAsBoolean()) {
            connection.close();
          }
        };
    Future<?> timer = connection.eventLoop().schedule(close, delay.toNanos(), TimeUnit.NANOSECONDS);
    connection.closeFuture().addListener(closed -> timer.cancel(false));
  }

  private final class ProtocolListener implements FirstLineDecoder.Listener {
    @Override
    public void onHttp(Channel connection) {
      closeAfter(connection, requestTimeout, () -> waiting.contains(connection));
      connection
          .pipeline()
          .addLast(
              new HttpServerCodec(),
              new HttpObjectAggregator(MAX_REQUEST_BYTES),
              new HttpRequestHandler());
    }

    @Override
    public void onCommand(Channel connection, ByteString line) {
      NodeHttpAccess.Caller caller = access.caller(connection, null);
      if (!caller.mayUseLineProtocol()) {
        write(connection, LineProtocol.denied(caller));
      } else if (activeRequests >= MAX_ACTIVE_REQUESTS) {
        write(connection, LineProtocol.tooManyRequests());
      } else if (waiting.remove(connection)) {
        beginRequest(connection);
        // Encode on this port's loop, so that a large value does not block the Raft node's thread.
        commands
            .execute(line, () -> tryAcquireLargeBuffer(connection))
            .thenAcceptAsync(response -> write(connection, response), connection.eventLoop());
      }
    }

    @Override
    public void onRejected(Channel connection, Map<String, ?> reason) {
      write(connection, reason);
    }

    @Override
    public boolean reserveLargeBuffer(Channel connection) {
      return access.caller(connection, null).mayUseLineProtocol()
          && tryAcquireLargeBuffer(connection);
    }

    private boolean tryAcquireLargeBuffer(Channel connection) {
      boolean acquired = largeBufferPermits.tryAcquire();
      if (acquired) {
        connection.closeFuture().addListener(closed -> largeBufferPermits.release());
      }
      return acquired;
    }

    private void write(Channel connection, Map<String, ?> response) {
      String line = Json.text(response) + "\n";
      connection
          .writeAndFlush(Unpooled.copiedBuffer(line, StandardCharsets.UTF_8))
          .addListener(ChannelFutureListener.CLOSE);
    }
  }

  private void beginRequest(Channel connection) {
    activeRequests++;
    connection.closeFuture().addListener(closed -> activeRequests--);
  }

  /** Returns whether the path is a health probe, which is served even under overload. */
  static boolean isProbe(String path) {
    return path.equals("/livez") || path.equals("/readyz");
  }

  @Override
  public void close() {
    server.close().awaitUninterruptibly();
    workers.shutdownNow();
    try {
      // Interrupted requests still send a response, so the event loop must outlive the workers.
      var _ = workers.awaitTermination(1, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  private final class HttpRequestHandler extends SimpleChannelInboundHandler<FullHttpRequest> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, FullHttpRequest message) {
      Channel connection = context.channel();
      if (!waiting.remove(connection)) {
        return; // This is a second request, or the connection was evicted at the connection limit.
      }
      if (message.decoderResult().isFailure()) {
        write(connection, Response.text(400, "this is not an HTTP request"));
        return;
      }
      try {
        siteCheck.check(message);
      } catch (HttpProblem e) {
        write(connection, Response.text(e.status(), e.detail()));
        return;
      }
      String[] target = message.uri().split("\\?", 2);
      if (activeRequests >= MAX_ACTIVE_REQUESTS && !isProbe(target[0])) {
        write(connection, Response.text(503, "too many requests").withHeader("Retry-After", "1"));
        return;
      }
      Request request =
          new Request(
              message.method().name(),
              target[0],
              target.length == 1 ? "" : target[1].replace("%2C", ","),
              connection.remoteAddress(),
              access.caller(connection, message.headers().get(HttpHeaderNames.AUTHORIZATION)));
      beginRequest(connection);
      workers.execute(() -> write(connection, handler.apply(request)));
    }

    private void write(Channel connection, Response response) {
      DefaultFullHttpResponse message =
          new DefaultFullHttpResponse(
              HttpVersion.HTTP_1_1,
              HttpResponseStatus.valueOf(response.status()),
              Unpooled.copiedBuffer(response.body(), StandardCharsets.UTF_8));
      message
          .headers()
          .set(HttpHeaderNames.DATE, RFC_1123_DATE_TIME.format(ZonedDateTime.now(ZoneOffset.UTC)))
          .set(HttpHeaderNames.CONTENT_TYPE, response.contentType())
          .set(HttpHeaderNames.CONTENT_LENGTH, message.content().readableBytes())
          .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
          .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
          // Prevent content sniffing in browsers.
          .set("X-Content-Type-Options", "nosniff");
      response.headers().forEach(message.headers()::set);
      connection.writeAndFlush(message).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close(); // the client disconnected or sent invalid HTTP
    }
  }
}
