package dev.flotilla.common.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A listening socket's handler, which passes on only a few new connections in each iteration of the
 * event loop that serves them, so that a storm of reconnects does not delay the established ones.
 * Addresses are hashed onto {@linkplain AcceptLine lines} that take turns (stochastic fair
 * queueing), so one machine's storm keeps few others waiting.
 */
final class AcceptQueue extends ChannelInboundHandlerAdapter {
  static final int PER_ITERATION = 16;

  /**
   * Above this length the queue polls the listener itself, which saves a wake-up and a channel for
   * each connection.
   */
  static final int POLLING_LENGTH = 256;

  private static final long POLL_NANOS = 4_000_000L;
  private static final int LINES = 31;

  private final Executor nextIteration;
  private final Executor closer;
  private final Function<Channel, AcceptedConnection> asConnection;
  private final int maxLength;
  private final List<AcceptLine> lines;

  /** The connections that the current sweep has dropped. */
  private final List<AcceptedConnection> dropped = new ArrayList<>();

  /** The dropped connections that still have their descriptors. */
  private final AtomicInteger unclosed = new AtomicInteger();

  private int length;
  private int nextLine;

  /** The turns used up in the serving loop's current iteration. */
  private int passedOn;

  private boolean isPolling;

  /**
   * Creates an empty queue.
   *
   * @param nextIteration runs a task once the serving loop has polled its sockets again
   * @param closer closes dropped connections. On busy cores, one thread that did that too would
   *     accept too slowly, and the kernel's backlog would overflow
   * @param maxLength the length above which new connections stay in the kernel's backlog
   * @param onGaveUp is told of each connection that is closed unread
   */
  AcceptQueue(
      Executor nextIteration,
      Executor closer,
      Function<Channel, AcceptedConnection> asConnection,
      int maxLength,
      Consumer<AcceptedConnection> onGaveUp) {
    this.nextIteration = nextIteration;
    this.closer = closer;
    this.asConnection = asConnection;
    this.maxLength = maxLength;
    this.lines =
        Stream.generate(() -> new AcceptLine(onGaveUp.andThen(dropped::add))).limit(LINES).toList();
  }

  private static long now(ChannelHandlerContext context) {
    return context.executor().ticker().nanoTime();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    add(asConnection.apply((Channel) accepted), now(context));
    if (length + unclosed.get() > POLLING_LENGTH) {
      context.channel().config().setAutoRead(false);
      if (!isPolling) {
        schedulePoll(context, 0);
      }
    }
  }

  private void add(AcceptedConnection connection, long now) {
    lines.get(Math.floorMod(connection.address().hashCode(), LINES)).add(connection, now);
    length++;
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    passOn(context);
    context.fireChannelReadComplete();
  }

  private void schedulePoll(ChannelHandlerContext context, long delayNanos) {
    isPolling = true;
    var unused = context.executor().schedule(() -> poll(context), delayNanos, TimeUnit.NANOSECONDS);
  }

  private void poll(ChannelHandlerContext context) {
    boolean isSwept = true;
    try {
      for (int i = 0; i < Listeners.QUEUED_ACCEPTS && length + unclosed.get() < maxLength; i++) {
        AcceptedConnection connection = AcceptedSocket.accept(context.channel());
        if (connection == null) {
          break;
        }
        add(connection, now(context));
      }
      isSwept = passOn(context);
    } finally {
      isPolling = false;
      if (length + unclosed.get() > POLLING_LENGTH) {
        schedulePoll(context, isSwept ? POLL_NANOS : 0);
      } else if (context.channel().isOpen()) {
        context.channel().config().setAutoRead(true);
      }
    }
  }

  /** Returns false if departed clients may be left at the head of a line. */
  private boolean passOn(ChannelHandlerContext context) {
    long now = now(context);
    boolean isSwept = true;
    for (AcceptLine line : lines) {
      isSwept &= line.sweep(now);
    }
    if (!dropped.isEmpty()) {
      closeDropped();
    }
    while (passedOn < PER_ITERATION && length > 0) {
      AcceptLine line = lines.get(nextLine);
      nextLine = (nextLine + 1) % LINES;
      if (line.turnsOwed > 0) {
        line.turnsOwed--;
      } else if (line.size() > 0) {
        AcceptLine.Turn turn = line.next();
        line.turnsOwed = turn.cost() - 1;
        passedOn += turn.cost();
        if (passedOn >= PER_ITERATION) {
          nextIteration.execute(() -> context.executor().execute(() -> beginIteration(context)));
        }
        length--;
        context.fireChannelRead(turn.connection().toChannel());
      }
    }
    return isSwept;
  }

  private void closeDropped() {
    List<AcceptedConnection> connections = List.copyOf(dropped);
    dropped.clear();
    length -= connections.size();
    unclosed.addAndGet(connections.size());
    closer.execute(() -> {
      connections.forEach(AcceptedConnection::close);
      unclosed.addAndGet(-connections.size());
    });
  }

  private void beginIteration(ChannelHandlerContext context) {
    passedOn = 0;
    passOn(context);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    lines.forEach(AcceptLine::closeAll);
    length = 0;
    context.fireChannelInactive();
  }
}
