package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.gate.RequestKind;
import dev.flotilla.balancer.redis.RedisMetrics.Dropped;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.Decoded;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.tls.TlsDetector;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The flow of one connection: it takes commands while there is room for them, and sends their
 * replies in order. {@link RedisClient} is the side that the engine and the commands see.
 *
 * <p>Many clients write a whole pipeline before they read. So unread replies stop the reading only
 * when the gate has no more memory for them.
 */
final class RedisConnection extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(RedisConnection.class);

  // The unanswered commands. Their number grows with each small reply, and shrinks with a large
  // one.
  private static final int FIRST_WINDOW = 16;
  private static final int MAX_WINDOW = 512;
  private static final int WINDOW_BYTES = 4 << 20;

  /** A client that reads nothing for so long is gone, or soon fills the memory. */
  private static final long UNREAD_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** The same while its replies take much memory, or keep its next command waiting. */
  private static final long COSTLY_UNREAD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long STRANGER_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final Reply NO_RULES =
      Reply.error("LOADING the balancer has not loaded the access rules yet");
  private static final Reply NO_MEMORY =
      Reply.error("TRYAGAIN the balancer has no memory for the command");
  private static final Reply NO_MEMORY_FOR_REPLY =
      Reply.error("TRYAGAIN the balancer has no memory for the reply");
  private static final Reply TOO_BUSY = Reply.error("TRYAGAIN too many operations are in flight");

  private enum State {
    OPEN,
    /** Takes no more commands, and answers those that it has taken. */
    FINISHING,
    /**
     * Has sent everything, and discards what arrives. Closing on unread bytes would reset the
     * connection, and could destroy the last replies.
     */
    LINGERING,
    CLOSED
  }

  /**
   * @param command null if it is unknown or was dropped
   */
  private record Unanswered(@Nullable PortCommand command, long heapBytes, long sinceNanos) {
    boolean onlyReads() {
      return command != null && command.spec.has(CommandFlag.READONLY);
    }
  }

  private final Channel channel;
  private final RedisClients clients;
  private final CommandService service;
  private final GateShare share;
  private final RedisClient client;
  private final CommandReader reader = new CommandReader();
  private final ReplyWriter writer;
  private final Queue<Unanswered> unanswered = new ArrayDeque<>(1);

  private State state = State.OPEN;
  private int window = FIRST_WINDOW;
  private long unansweredBytes;

  private long overdraftBytes;
  private boolean inspected;
  private boolean inputEnded;

  /** Whether the client may have sent bytes that will never be read. */
  private boolean mustLinger;

  private boolean blocked;

  /** Whether a stop has ended the wait of its oldest command. */
  private boolean interrupted;

  private boolean workIsDue;
  private boolean waitsForRoom;
  private long waitingSinceNanos;

  /** When it was last seen authenticated, or began to linger. */
  private long graceSinceNanos;

  RedisConnection(Channel channel, RedisClients clients, CommandService service, boolean tls) {
    Gate gate = clients.host().gate();
    this.channel = channel;
    this.clients = clients;
    this.service = service;
    this.share = new GateShare(gate, RedisClients.hostOf(channel));
    this.writer = new ReplyWriter(channel, clients, this::workSoon);
    this.graceSinceNanos = now();
    this.client =
        new RedisClient(
            clients.add(this), this, service, new ClientIdentity(gate, share, tls), now());
  }

  RedisClient client() {
    return client;
  }

  Channel channel() {
    return channel;
  }

  private long now() {
    return clients.host().nanoTime();
  }

  // ---- taking commands ----

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    clients.metrics().receivedBytes += bytes.readableBytes();
    if (state != State.OPEN) {
      mustLinger = true;
      bytes.release();
      return;
    }
    reader.add(bytes);
    if (!inspected) {
      inspected = true;
      if (TlsDetector.isPlainText(channel)) {
        fail(Reply.error("ERR this port speaks TLS"), Dropped.PROTOCOL);
        client.session().flush();
        return;
      }
      client.identity().inspect(TlsDetector.session(channel));
    }
    advance(false);
  }

  /** Tries again to get room in the gate. */
  void retry() {
    advance(true);
  }

  /**
   * @param inTurn whether all connections that have waited longer have just had their chance
   */
  private void advance(boolean inTurn) {
    if (state != State.OPEN) {
      return;
    }
    long now = now();
    int before = unanswered.size();
    boolean hasRoom = true;
    while (hasRoom && state == State.OPEN && !reader.isEmpty() && mayTakeMore()) {
      hasRoom = step(inTurn, now);
    }
    setWaiting(!hasRoom, now);
    if (state == State.OPEN && inputEnded && reader.isEmpty()) {
      finish();
    }
    if (state != State.CLOSED && (before > 0 || !unanswered.isEmpty())) {
      client.session().flush();
    }
    settle();
    // It reads whenever it can, because only a read shows that a waiting client has gone.
    channel.config().setAutoRead(reader.isEmpty());
  }

  /** The limits of a stranger's next command depend on the outcome of its AUTH. */
  private boolean mayTakeMore() {
    return unanswered.isEmpty()
        || (unanswered.size() < window && client.identity().isAuthenticated());
  }

  /** Decodes or submits something. Returns false if it must wait. */
  private boolean step(boolean inTurn, long now) {
    if (clients.isStarting()) {
      return false;
    }
    if (!clients.hasRules()) {
      // If it stayed open, the rules could arrive after a refused MULTI, and the rest would run.
      fail(NO_RULES, Dropped.UNAUTHENTICATED);
      return true;
    }
    switch (reader.peek()) {
      case null -> {
        if (reader.isInsideCommand() && !hasMemory(inTurn)) {
          return giveUp(NO_MEMORY, now);
        }
        reader.decode(client.identity().isAuthenticated(), now);
        // A part of a command is progress. A whole one must still be let in.
        if (reader.peek() == null) {
          setWaiting(false, now);
        }
      }
      case Decoded.Words words -> {
        return submit(words, inTurn, now);
      }
      case Decoded.Oversized oversized -> {
        if (!hasMemory(false)) {
          return giveUp(oversized.error(), now);
        }
        reader.take();
        unanswered.add(new Unanswered(null, 0, now));
        client.session().refuseOversized(oversized.error());
      }
      case Decoded.Malformed malformed -> fail(malformed.error(), Dropped.PROTOCOL);
      case Decoded.HttpLine _ -> drop(Dropped.PROTOCOL);
    }
    return true;
  }

  private boolean submit(Decoded.Words words, boolean inTurn, long now) {
    PortCommand command = service.find(words.words());
    var _ = client.identity().permit(); // the right caller pays
    if (!hasMemory(inTurn)) {
      return giveUp(NO_MEMORY, now);
    }
    if (command != null
        && command.spec.needsCluster()
        && !blocked
        && !share.countAs(RequestKind.OPERATION)) {
      return giveUp(TOO_BUSY, now);
    }
    reader.take();
    setWaiting(false, now);
    writer.excuse(now);
    // EXEC takes over what the session has kept.
    boolean isExec = command != null && command.spec.action() == SessionAction.EXEC;
    long bytes = words.heapBytes() + (isExec ? client.session().keptBytes() : 0);
    unanswered.add(new Unanswered(command, bytes, now));
    unansweredBytes += bytes;
    client.used(command, now);
    client.session().submit(words.words());
    return true;
  }

  /**
   * Refuses the next command if it has waited for the longest timeout, and nothing of this
   * connection's own is in its way. Those behind it then do not wait again.
   */
  private boolean giveUp(Reply error, long now) {
    long maxNanos = clients.host().gate().limits().maxTimeout().toNanos();
    if (!waitsForRoom || now - waitingSinceNanos < maxNanos || !isQuiet()) {
      return false;
    }
    if (!mayChangeConnection() && reader.dropCommand()) {
      refuse(error, now);
    } else {
      fail(error, Dropped.MEMORY);
    }
    return true;
  }

  /** Whether the commands behind the next one could mean something else without it. */
  private boolean mayChangeConnection() {
    List<ByteString> words = reader.commandWords();
    if (words.isEmpty()) {
      return reader.peek() == null; // its name is still to come
    }
    PortCommand command = service.find(words);
    return command != null && command.spec.has(CommandFlag.CHANGES_CONNECTION);
  }

  private boolean isQuiet() {
    return unanswered.isEmpty() && writer.isEmpty();
  }

  private void refuse(Reply error, long now) {
    unanswered.add(new Unanswered(null, 0, now));
    client.session().refuse(error);
  }

  /** Answers with an error after the earlier commands, and closes. */
  private void fail(Reply error, Dropped reason) {
    clients.metrics().dropped(reason).increment();
    mustLinger = true;
    refuse(error, now());
    finish();
  }

  private void setWaiting(boolean waits, long now) {
    if (waits != waitsForRoom) {
      waitsForRoom = waits;
      waitingSinceNanos = now;
      clients.setWaiting(this, waits);
    }
  }

  // ---- memory ----

  private long usedBytes() {
    return reader.commandBytes()
        + reader.backlogBytes()
        + unansweredBytes
        + client.session().keptBytes()
        + writer.heapBytes();
  }

  /** Commands count twice: one that is arriving grows, and one that is running is forwarded. */
  private long wantedBytes() {
    return usedBytes() + reader.commandBytes() + unansweredBytes;
  }

  private boolean hasMemory(boolean inTurn) {
    SpareMemory spare = clients.spare();
    return share.tryHold(wantedBytes())
        || (isQuiet() && (inTurn ? spare.tryBorrow(this) : spare.isBorrower(this)));
  }

  private boolean fitsMemory() {
    return share.tryHold(wantedBytes())
        || clients.spare().hasRoom(usedBytes() - share.heldBytes() - overdraftBytes);
  }

  /** Brings what it holds in the gate in line with what it uses. This may close it. */
  private void settle() {
    if (state == State.CLOSED) {
      return;
    }
    if (unanswered.isEmpty()) {
      share.stopCounting();
    }
    long overdraft = 0;
    if (share.tryHold(wantedBytes())) {
      clients.spare().stopBorrowing(this);
    } else {
      overdraft = Math.max(0, usedBytes() - share.heldBytes());
    }
    if (overdraft != overdraftBytes) {
      overdraftBytes = overdraft;
      clients.spare().setOverdraft(this, overdraft);
    }
  }

  long memoryBytes() {
    return usedBytes();
  }

  long unsentBytes() {
    return writer.heapBytes();
  }

  // ---- replying ----

  /**
   * Takes the reply to the oldest unanswered command.
   *
   * @param wanted false if the client has asked not to get it
   */
  void answer(Reply reply, boolean wanted) {
    Unanswered oldest = unanswered.poll();
    if (oldest == null) {
      return; // it is closed, or has quit
    }
    if (interrupted && reply instanceof Reply.Null) {
      forgetUnanswered(); // it has not timed out; its client asks again at another balancer
      workSoon();
      return;
    }
    interrupted = false;
    long now = now();
    unansweredBytes -= oldest.heapBytes;
    long bytes = wanted ? writer.add(client.version(), reply, now) : 0;
    window = Math.clamp(WINDOW_BYTES / Math.max(1, bytes), 1, Math.min(MAX_WINDOW, window + 1));
    boolean large = bytes > Gate.SMALL_BYTES;
    boolean refused = large && oldest.onlyReads() && !fitsMemory();
    if (refused) {
      writer.replaceLast(client.version(), NO_MEMORY_FOR_REPLY);
    }
    Reply sent = refused ? NO_MEMORY_FOR_REPLY : reply;
    clients.metrics().answered(oldest.command, sent, now - oldest.sinceNanos);
    if (large) {
      writer.write(); // what the socket takes needs no memory
      settle();
    }
    workSoon();
  }

  /** Sends something that answers no command, after the replies that are ready. */
  void push(Reply message) {
    if (state == State.OPEN || state == State.FINISHING) {
      writer.add(client.version(), message, now());
      workSoon();
    }
  }

  /** Its oldest command is to wait for a key, perhaps for ever. False if too many wait. */
  boolean beginWaiting() {
    if (!share.countAs(RequestKind.WAITING)) {
      return false;
    }
    clients.metrics().blocked++;
    blocked = true;
    workSoon();
    return true;
  }

  void endWaiting() {
    clients.metrics().blocked -= blocked ? 1 : 0;
    blocked = false;
  }

  boolean isBlocked() {
    return blocked;
  }

  private void workSoon() {
    if (!workIsDue) {
      workIsDue = true;
      clients.workSoon(this);
    }
  }

  /** Sends replies, and takes the commands that have waited for them. */
  void work() {
    workIsDue = false;
    if (state == State.CLOSED) {
      return;
    }
    writer.write();
    settle();
    if (blocked && inputEnded) {
      forgetUnanswered(); // an element must not be taken for a client that has gone
      finish();
    } else if (blocked && state == State.FINISHING && !interrupted) {
      interrupted = true; // an element that is just being taken is still sent
      var _ = client.session().unblock(false);
    }
    if (state == State.OPEN && !reader.isEmpty()) {
      advance(false);
    } else if (state == State.FINISHING && isQuiet()) {
      end();
    }
  }

  // ---- timeouts and closing ----

  /** Called every second. */
  void check() {
    long now = now();
    if (state == State.LINGERING) {
      if (now - graceSinceNanos > LINGER_NANOS) {
        close();
      }
      return;
    }
    if (!reader.isEmpty()) {
      reader.excuse(now); // it is the balancer that does not read
    }
    if (client.identity().isAuthenticated()) {
      graceSinceNanos = now;
    } else if (blocked || now - graceSinceNanos > STRANGER_NANOS) {
      drop(Dropped.UNAUTHENTICATED);
      return;
    }
    boolean costly = waitsForRoom || overdraftBytes > 0 || writer.heapBytes() > WINDOW_BYTES;
    if (writer.stalledNanos(now) > (costly ? COSTLY_UNREAD_NANOS : UNREAD_NANOS)) {
      drop(Dropped.SLOW);
    } else if (state == State.OPEN && reader.isTooSlow(now)) {
      fail(Reply.error("ERR Protocol error: the command arrived too slowly"), Dropped.SLOW);
      client.session().flush();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent || event instanceof SslCloseCompletionEvent) {
      inputEnded = true;
      if (state == State.LINGERING) {
        close();
      } else {
        advance(false);
        workSoon();
      }
    }
  }

  /** Takes no more commands, and closes when those that it has taken are answered. */
  void finish() {
    if (state != State.OPEN) {
      return;
    }
    state = State.FINISHING;
    mustLinger |= !reader.isEmpty() || reader.isInsideCommand() || !isQuiet();
    reader.clear();
    setWaiting(false, now());
    channel.config().setAutoRead(true);
    workSoon();
  }

  /** Closes after the replies that are ready. The commands behind them never run. */
  void quit() {
    finish();
    forgetUnanswered();
  }

  private void forgetUnanswered() {
    unanswered.clear();
    unansweredBytes = 0;
    endWaiting();
    client.closeSession();
  }

  private void end() {
    if (inputEnded || !mustLinger) {
      close();
      return;
    }
    state = State.LINGERING;
    graceSinceNanos = now();
    forgetUnanswered();
    settle();
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls != null) {
      tls.closeOutbound();
    } else if (channel instanceof DuplexChannel duplex) {
      duplex.shutdownOutput();
    }
  }

  /** Closes at once, because the client has exceeded a limit. */
  void drop(Dropped reason) {
    if (state != State.CLOSED) {
      clients.metrics().dropped(reason).increment();
      log.debug("event=redis-connection-dropped reason={} remote={}", reason, client.address());
      close();
    }
  }

  /** Closes at once, without the replies that it has not sent. */
  void close() {
    if (state == State.CLOSED) {
      return;
    }
    state = State.CLOSED;
    clients.remove(this);
    clients.spare().stopBorrowing(this);
    clients.spare().setOverdraft(this, 0);
    forgetUnanswered();
    reader.clear();
    writer.clear();
    share.close();
    channel.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    close();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException || cause instanceof DecoderException) {
      log.debug("a Redis connection broke", cause);
    } else {
      log.error("a Redis connection failed unexpectedly", cause);
    }
    close();
  }
}
