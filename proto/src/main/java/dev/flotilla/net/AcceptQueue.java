package dev.flotilla.net;

import dev.flotilla.admission.Presence;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A listening socket's handler, which passes on only a few new connections in each iteration of the
 * event loop that serves them, so that a storm of reconnects does not delay the established ones. A
 * connection whose client gives up meanwhile is closed unread, which is cheap. After that the
 * newest mostly go first, because the kernel's order would let every client time out just before
 * its turn.
 */
public final class AcceptQueue extends ChannelInboundHandlerAdapter {
  static final int PER_ITERATION = 16;
  private static final int TURNS_PER_OLDEST = 4;
  private static final int TCP_CLOSE_WAIT = 8;

  /** Accepted connections, oldest first. They are not registered with an event loop yet. */
  private final Deque<Channel> waiting = new ArrayDeque<>();

  /** The connections whose clients have sent and closed. */
  private final Deque<Channel> closed = new ArrayDeque<>();

  private final Executor nextIteration;
  private final Function<Channel, Presence> presences;

  /** The connections passed on in the serving loop's current iteration. */
  private int turn;

  private boolean isFull;

  /** Whether a client has given up since the queue was last empty. */
  private boolean takesNewest;

  /** {@code nextIteration} runs a task once the serving loop has polled its sockets again. */
  AcceptQueue(Executor nextIteration, Function<Channel, Presence> presences) {
    this.nextIteration = nextIteration;
    this.presences = presences;
  }

  /**
   * Returns the presence of a client to which nothing was sent yet. The kernel knows how long after
   * its last data it closed, however late the connection is read.
   */
  public static Presence presenceOf(Channel connection) {
    if (!(connection instanceof EpollSocketChannel socket) || !socket.isOpen()) {
      return Presence.WAITING;
    }
    try {
      EpollTcpInfo info = socket.tcpInfo();
      long silentNanos = TimeUnit.MILLISECONDS.toNanos(info.lastDataRecv() - info.lastAckRecv());
      return info.state() == TCP_CLOSE_WAIT ? Presence.afterClosing(silentNanos) : Presence.WAITING;
    } catch (ChannelException unused) {
      return Presence.WAITING;
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    waiting.add((Channel) accepted);
    if (size() >= Listeners.BACKLOG) {
      isFull = true;
      context.channel().config().setAutoRead(false);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    passOn(context);
    context.fireChannelReadComplete();
  }

  private int size() {
    return waiting.size() + closed.size();
  }

  private void passOn(ChannelHandlerContext context) {
    removeDeparted();
    while (turn < PER_ITERATION && size() > 0) {
      boolean takesOldest = !takesNewest || turn % TURNS_PER_OLDEST == 0;
      if (takesOldest) {
        removeDeparted();
      }
      boolean takesClosed = waiting.isEmpty() || !takesNewest || turn % TURNS_PER_OLDEST == 1;
      if (takesClosed && !closed.isEmpty()) {
        context.fireChannelRead(closed.removeFirst());
      } else {
        context.fireChannelRead(takesOldest ? waiting.removeFirst() : waiting.removeLast());
      }
      if (++turn == PER_ITERATION) {
        nextIteration.execute(() -> context.executor().execute(() -> beginIteration(context)));
      }
    }
    if (isFull && size() < Listeners.BACKLOG) {
      isFull = false;
      context.channel().config().setAutoRead(true);
    }
    takesNewest &= size() > 0;
  }

  private void beginIteration(ChannelHandlerContext context) {
    turn = 0;
    passOn(context);
  }

  /** Removes the oldest connections whose clients have left, unless the queue is short. */
  private void removeDeparted() {
    while (waiting.size() > PER_ITERATION) {
      Presence presence = presences.apply(waiting.getFirst());
      if (presence == Presence.WAITING) {
        return;
      } else if (presence == Presence.SENT_AND_CLOSED) {
        closed.add(waiting.removeFirst());
      } else {
        waiting.removeFirst().unsafe().closeForcibly();
        takesNewest = true;
      }
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    waiting.addAll(closed);
    waiting.forEach(connection -> connection.unsafe().closeForcibly());
    waiting.clear();
    closed.clear();
    context.fireChannelInactive();
  }
}
