package dev.flotilla.bench.protocol;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import dev.flotilla.common.net.Backoff;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ManualIoEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.DecoderException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A driver (the load generator's database client) over plain TCP connections, each of which has one
 * request in flight at a time. Netty's event loop runs on the thread that calls {@link #poll}.
 *
 * @param <M> the type of a decoded response
 */
public final class SocketDriver<M> implements Driver {

  private static final long TIMEOUT_SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long MIN_RECONNECT_MILLIS = 10;
  private static final long MAX_RECONNECT_MILLIS = 500;

  private final Protocol<M> protocol;
  private final long timeoutNanos;
  private final ManualIoEventLoop loop;
  private final Bootstrap bootstrap;
  private final List<Connection> connections;
  private final Deque<Completion> completions = new ArrayDeque<>();
  private long nextSweepNanos = System.nanoTime() + TIMEOUT_SWEEP_NANOS;

  private record Completion(int connection, LoadOperation operation, CheckedAnswer response) {}

  /**
   * Creates a driver that connects lazily.
   *
   * @param timeoutNanos the timeout of each operation, after which the outcome of a sent request is
   *     unknown
   */
  public SocketDriver(
      InetSocketAddress server, int connections, Protocol<M> protocol, long timeoutNanos) {
    this.protocol = protocol;
    this.timeoutNanos = timeoutNanos;
    boolean epoll = Epoll.isAvailable();
    this.loop =
        new ManualIoEventLoop(
            Thread.currentThread(),
            epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    this.bootstrap =
        new Bootstrap()
            .group(loop)
            .channel(epoll ? EpollSocketChannel.class : NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, 1_000)
            .remoteAddress(server);
    this.connections = IntStream.range(0, connections).mapToObj(Connection::new).toList();
  }

  @Override
  public void submit(int connection, LoadOperation operation) {
    connections.get(connection).submit(operation);
  }

  @Override
  public void poll(long maxWaitNanos, Listener listener) {
    if (completions.isEmpty() && maxWaitNanos > 0) {
      loop.run(Math.min(maxWaitNanos, TIMEOUT_SWEEP_NANOS));
    } else {
      loop.runNow();
    }
    long now = System.nanoTime();
    if (now - nextSweepNanos >= 0) {
      nextSweepNanos = now + TIMEOUT_SWEEP_NANOS;
      for (Connection connection : connections) {
        connection.checkDeadline(now);
      }
    }
    // Deliver only the results queued so far. A listener may submit an operation that fails
    // immediately and queues another result, so draining the queue might never end.
    for (int i = completions.size(); i > 0; i--) {
      Completion next = completions.remove();
      listener.onResponse(next.connection, next.operation, next.response);
    }
  }

  @Override
  public long reconnects() {
    return connections.stream().mapToLong(each -> Math.max(0, each.connects - 1)).sum();
  }

  @Override
  public void close() {
    connections.forEach(Connection::disconnect);
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    while (!loop.isTerminated()) {
      loop.runNow();
    }
  }

  /** One client: a lazily opened channel and its current request. */
  private final class Connection extends ChannelInboundHandlerAdapter {
    private final int number;
    private @Nullable Channel channel;
    private @Nullable LoadOperation operation;
    private long deadlineNanos;
    private int connects;

    // The consecutive connection attempts without a response. Each doubles the reconnect delay.
    private int failedAttempts;

    Connection(int number) {
      this.number = number;
    }

    /** Returns true, because this handler is reused for the new channel after a reconnect. */
    @Override
    public boolean isSharable() {
      return true;
    }

    void submit(LoadOperation next) {
      if (operation != null) {
        throw new IllegalStateException("connection " + number + " has an operation outstanding");
      }
      operation = next;
      deadlineNanos = System.nanoTime() + timeoutNanos;
      Channel open = channel;
      if (open != null) {
        send(open, next);
      } else if (failedAttempts == 0) {
        connect(next);
      } else {
        long backoffMillis =
            Backoff.doubled(MIN_RECONNECT_MILLIS, MAX_RECONNECT_MILLIS, failedAttempts - 1);
        loop.schedule(() -> connect(next), backoffMillis, TimeUnit.MILLISECONDS);
      }
    }

    private void send(Channel open, LoadOperation next) {
      ByteBuf request = open.alloc().ioBuffer();
      protocol.encode(next, request);
      open.writeAndFlush(request, open.voidPromise());
    }

    private void connect(LoadOperation expected) {
      if (operation != expected) {
        return; // The operation timed out during the reconnect delay.
      }
      failedAttempts++;
      bootstrap
          .clone()
          .handler(
              new ChannelInitializer<>() {
                @Override
                protected void initChannel(Channel opened) {
                  protocol.addDecoder(opened.pipeline());
                  opened.pipeline().addLast(Connection.this);
                }
              })
          .connect()
          .addListener(connected -> {
            if (!connected.isSuccess()) {
              fail("CONNECT", Effect.NOT_APPLIED, String.valueOf(connected.cause()));
            }
          });
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      LoadOperation waiting = operation;
      if (waiting == null) {
        context.close();
        return;
      }
      connects++;
      channel = context.channel();
      send(context.channel(), waiting);
    }

    @Override
    @SuppressWarnings("unchecked") // The protocol's own decoder produced the message.
    public void channelRead(ChannelHandlerContext context, Object message) {
      LoadOperation pending = operation;
      if (context.channel() != channel || pending == null) {
        context.close();
        return;
      }
      M response = (M) message;
      failedAttempts = 0;
      if (!protocol.keepsAlive(response)) {
        disconnect();
      }
      finish(protocol.check(pending, response));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      // WRONG means that the server sent an incorrect response.
      if (cause instanceof DecoderException) {
        onChannelBroken(context, "MALFORMED", Effect.WRONG, cause.toString());
      } else {
        onChannelBroken(context, "CONNECTION", Effect.UNKNOWN, cause.toString());
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      onChannelBroken(context, "CONNECTION", Effect.UNKNOWN, "connection closed by the server");
    }

    /**
     * Disconnects, and fails the operation in flight if there is one. The server may close an idle
     * connection without causing a failure.
     */
    private void onChannelBroken(
        ChannelHandlerContext context, String code, Effect effect, String message) {
      if (context.channel() == channel) {
        disconnect();
        fail(code, effect, message);
      } else {
        context.close();
      }
    }

    void checkDeadline(long now) {
      if (operation != null && now - deadlineNanos >= 0) {
        // A request that was never sent cannot have had an effect.
        Effect effect = channel == null ? Effect.NOT_APPLIED : Effect.UNKNOWN;
        // Disconnect, because a late response would be mistaken for that of the next request.
        disconnect();
        fail("CLIENT_TIMEOUT", effect, "no answer in time");
      }
    }

    private void fail(String code, Effect effect, String message) {
      finish(CheckedAnswer.failed(code, effect, message));
    }

    private void finish(CheckedAnswer response) {
      LoadOperation finished = operation;
      if (finished != null) {
        operation = null;
        completions.add(new Completion(number, finished, response));
      }
    }

    void disconnect() {
      Channel open = channel;
      channel = null;
      if (open != null) {
        open.close();
      }
    }
  }
}
