package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.balancer.gate.RequestKind;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.session.PendingCommand;
import dev.flotilla.redis.session.SessionContext;
import dev.flotilla.redis.view.RedisLimit;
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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection: reads its commands, sends their replies in order, and closes it. It is confined
 * to its event loop.
 *
 * <p>Many clients write a whole pipeline before they read. So unread replies stop the commands only
 * when admission control has no more memory for them, and the reading only some MiB later.
 *
 * <p>Commands that arrived before the end of the input still run, even if nobody listens. One that
 * would block is dropped with all later ones, so a client that has gone takes no element.
 */
final class RedisConnection extends ChannelInboundHandlerAdapter implements ClientConnection {
  private static final Logger log = LoggerFactory.getLogger(RedisConnection.class);

  /** A client that reads nothing for so long is gone, or soon fills the memory. */
  private static final long UNREAD_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** The shorter timeout while unread replies take much memory, or delay the next command. */
  private static final long COSTLY_UNREAD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long LOGIN_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How much more a client may send before it reads why its connection is closed. */
  private static final long MAX_DISCARDED_BYTES = 128 << 20;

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

  private enum Input {
    /** No byte has arrived. */
    SILENT,
    FLOWING,
    /** The client may have sent bytes that will never be read. */
    CUT_OFF,
    ENDED
  }

  /** Whether the connection's oldest command is blocked. */
  private enum Wait {
    NONE,
    BLOCKED,
    /** The command is being unblocked, but an element that it is just taking is still sent. */
    INTERRUPTED
  }

  private final Channel channel;
  private final RedisClients clients;
  private final CommandService service;
  private final CommandRecords records;
  private final GateShare share;
  private final RedisClient client;
  private final CommandReader reader;
  private final ReplyWriter writer;
  private final ConnectionMemory memory;
  private final CommandIntake intake;
  private final RefusedPipeline refused;
  private final @Nullable CloseNotifyDelay closeNotify;
  private State state = State.OPEN;
  private Input input = Input.SILENT;
  private Wait wait = Wait.NONE;

  /** Null unless the port has decided to close the connection. */
  private @Nullable CloseReason closedFor;

  private boolean workIsDue;
  private long discardedBytes;

  /** Whether more input had already arrived when the latest reply became ready. */
  private boolean wasAheadOfReply;

  /** When the connection was last seen authenticated, or began to linger. */
  private long graceSinceNanos;

  RedisConnection(
      Channel channel,
      RedisClients clients,
      ConnectionLoop loop,
      CommandService service,
      boolean tls,
      PortKind port) {
    Gate gate = clients.host().gate();
    this.channel = channel;
    this.clients = clients;
    this.service = service;
    this.share = new GateShare(gate, RedisClients.hostOf(channel));
    this.reader = new CommandReader(clients.spare().inputLimits);
    this.writer = new ReplyWriter(channel, clients, this::workSoon);
    this.refused = new RefusedPipeline(channel.eventLoop(), reader, this::workSoon);
    this.closeNotify = tls ? new CloseNotifyDelay(this::owesReplies) : null;
    if (closeNotify != null) {
      channel.pipeline().addFirst(closeNotify);
    }
    this.graceSinceNanos = now();
    this.records = new CommandRecords(gate.recorder(), clients.metrics(), now());
    ClientIdentity identity = new ClientIdentity(gate, share, tls, clients.isAnonymous(port));
    SessionContext sessions = service.sessionsOn(loop);
    this.client = new RedisClient(clients.nextId(), this, loop, channel, identity, sessions, port);
    this.memory = new ConnectionMemory(client, share, clients.spare(), reader);
    this.intake = new CommandIntake(client, clients, service, share, memory, reader);
    loop.add(this);
  }

  @Override
  public RedisClient client() {
    return client;
  }

  @Override
  public long memoryBytes() {
    return memory.usedBytes();
  }

  @Override
  public long unreadBytes() {
    return writer.heapBytes();
  }

  @Override
  public boolean isQuiet() {
    return client.session.unanswered() == 0 && writer.isEmpty();
  }

  /** Whether the connection has more to send without any further input. */
  private boolean owesReplies() {
    return !isBlocked() && (!reader.isEmpty() || (!isQuiet() && reader.isBetweenCommands()));
  }

  private long now() {
    return clients.host().nanoTime();
  }

  // ---- reading ----

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    clients.metrics().receivedBytes.add(bytes.readableBytes());
    if (state != State.OPEN) {
      cutOff();
      discardedBytes += bytes.readableBytes();
      bytes.release();
      if (closedFor != null && discardedBytes > MAX_DISCARDED_BYTES) {
        close(null);
      }
      return;
    }
    reader.add(bytes);
    if (input == Input.SILENT) {
      input = Input.FLOWING;
      if (TlsDetector.isPlainText(channel)) {
        fail(Reply.error("ERR this port speaks TLS"), CloseReason.NO_TLS);
        return;
      }
      client.identity.inspect(TlsDetector.session(channel));
    }
    advance(false);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (input == Input.ENDED || writer.isDiscarding()) {
      writer.discard();
      endInput();
    } else {
      close(null); // the balancer has closed the channel, as for a revoked certificate
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException || cause instanceof DecoderException) {
      log.debug("a Redis connection broke", cause);
      writer.discard();
      channel.close();
    } else {
      log.error("a Redis connection failed unexpectedly", cause);
      close(null);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent || event instanceof SslCloseCompletionEvent) {
      endInput();
    }
  }

  private void endInput() {
    input = Input.ENDED;
    client.session.endInput();
    if (state == State.LINGERING) {
      close(null);
    } else {
      work();
      advance(false);
    }
  }

  private void cutOff() {
    input = input == Input.ENDED ? input : Input.CUT_OFF;
  }

  @Override
  public void retry() {
    advance(true);
  }

  private void advance(boolean inTurn) {
    if (state != State.OPEN) {
      return;
    }
    long now = now();
    if (intake.take(inTurn, now)) {
      writer.extendDeadline(now); // a client may write a whole pipeline before it reads
      client.session.advance();
    }
    if ((input == Input.ENDED && reader.isEmpty())
        || (clients.isStopping() && isGoodMomentToStop())) {
      finish(null);
    } else if (isBlocked() && reader.isFull() && input != Input.ENDED) {
      finish(CloseReason.BACKLOG);
    }
    settle();
    // Only a read shows that a blocked client has gone, and one that is stuck writing never reads.
    setReading(
        reader.isEmpty()
            || isBlocked()
            || (!reader.isFull()
                && intake.waitsForRoom()
                && !writer.isEmpty()
                && !intake.waitsForLoan(now)));
  }

  /** Libraries send all of a pipeline again if its end is not answered. */
  private boolean isGoodMomentToStop() {
    return isBlocked() || (reader.isBetweenCommands() && client.session.queuedInMulti() < 0);
  }

  /** Netty closes a channel that is read again after the end of its input. */
  private void setReading(boolean reads) {
    if (input != Input.ENDED) {
      channel.config().setAutoRead(reads || state != State.OPEN);
    }
  }

  private void settle() {
    if (state != State.CLOSED) {
      if (client.session.unanswered() == 0) {
        share.stopCounting();
      }
      memory.settle();
    }
  }

  // ---- the session's calls ----

  @Override
  public @Nullable Reply admit(CommandSpec spec, PendingCommand command) {
    return service.admit(client, (ReceivedCommand) command);
  }

  @Override
  public boolean isLocal(CommandSpec spec) {
    return service.get(spec).local != null;
  }

  @Override
  public CompletableFuture<Reply> runLocal(CommandSpec spec, List<ByteString> words) {
    return service.runLocal(client, spec, words);
  }

  @Override
  public void denied(ByteString key, boolean write) {
    Permit permit = client.identity.permit();
    permit.audit().denied(permit.caller(), write ? "redis write" : "redis read", List.of(key));
  }

  @Override
  public RespVersion version() {
    return client.version;
  }

  @Override
  public void disconnect(Subscriber.Fault fault) {
    switch (fault) {
      case TOO_MUCH_UNREAD -> close(CloseReason.MESSAGES_UNREAD);
      case MISSED_MESSAGES -> finish(CloseReason.MISSED_MESSAGES);
      case RIGHT_LOST -> finish(CloseReason.RIGHT_LOST);
      case NOT_BEGUN -> finish(CloseReason.NOT_SUBSCRIBED);
    }
  }

  @Override
  public void reply(PendingCommand answered) {
    ReceivedCommand oldest = (ReceivedCommand) answered;
    Reply reply = oldest.reply();
    workSoon();
    wasAheadOfReply = !reader.isBetweenCommands();
    if (wait == Wait.INTERRUPTED && reply instanceof Reply.Null) {
      if (closedFor == CloseReason.BACKLOG) {
        writer.add(client.version, closedFor.lastError(), now());
      }
      forgetUnanswered(); // it has not timed out; its client asks again at another balancer
      return;
    }
    wait = wait == Wait.INTERRUPTED ? Wait.NONE : wait;
    long now = now();
    long bytes = client.wants(reply) ? writer.add(client.version, reply, now) : 0;
    intake.answered(oldest, bytes);
    boolean large = bytes > Gate.SMALL_BYTES;
    boolean isDropped = large && !keepsReply(oldest, bytes);
    memory.endRepeatedRead();
    // A second run would be out of order after a later command, and might escape client tracking.
    boolean isLast = state == State.OPEN && !wasAheadOfReply && client.session.unanswered() == 0;
    if (isDropped && isLast && !oldest.mayBlock() && client.session.tracking().mode() == null) {
      writer.removeLast();
      intake.repeat(oldest);
      return;
    }
    Reply sent = isDropped ? refuseReply() : reply;
    if (oldest.commandOutcome().isRefusal()) {
      refused.begin();
    }
    records.answered(oldest, sent, bytes, now);
    if (large && !refused.holdsReplies()) {
      writer.write(); // what the socket takes needs no memory
    }
    if (large) {
      settle();
    }
    if (client.quitsAfterReply) {
      quit();
    }
  }

  private boolean keepsReply(ReceivedCommand answered, long bytes) {
    long maxBytes = clients.spare().maxReplyBytes();
    if (bytes > maxBytes) {
      Reply.Failure error = ReplyWriter.tooLarge(maxBytes); // the writer has kept only this
      intake.reportLimit(RedisLimit.MEMORY, answered.command, answered.words, error);
      return true;
    }
    return memory.tryKeepReply(bytes, answered.onlyReads()) || !answered.onlyReads();
  }

  /** After TRYAGAIN, a library may send the later commands again, so none of them may write. */
  private Reply refuseReply() {
    boolean mayRepeat = client.session.refuseRestIfReadOnly();
    Reply error =
        Reply.error((mayRepeat ? "TRYAGAIN " : "ERR ") + CommandIntake.NO_MEMORY_FOR_REPLY);
    writer.replaceLast(client.version, error);
    if (mayRepeat) {

      refused.begin();
    }
    return error;
  }

  @Override
  public boolean continuesPipeline() {
    return wasAheadOfReply || refused.isOpen();
  }

  @Override
  public void push(Reply message) {
    if (state == State.OPEN || state == State.FINISHING) {
      workSoon();
      writer.add(client.version, message, now());
    }
  }

  @Override
  public boolean beginWaiting() {
    if (!share.countAs(RequestKind.WAITING)) {
      return false;
    }
    clients.metrics().blocked.incrementAndGet();
    wait = Wait.BLOCKED;
    workSoon();
    return true;
  }

  @Override
  public void endWaiting() {
    records.resumedNanos = now();
    if (isBlocked()) {
      clients.metrics().blocked.decrementAndGet();
      wait = Wait.NONE;
    }
  }

  @Override
  public boolean isBlocked() {
    return wait == Wait.BLOCKED;
  }

  private void workSoon() {
    client.loop.checkIsCurrent();
    if (!workIsDue) {
      workIsDue = true;
      client.loop.workSoon(this);
    }
  }

  @Override
  public void work() {
    workIsDue = false;
    if (state == State.CLOSED) {
      return;
    }
    if (!refused.holdsReplies()) {
      writer.write();
    }
    settle();
    boolean ending = state == State.FINISHING;
    if (ending) {
      setReading(true);
    }
    if (isBlocked() && input == Input.ENDED) {
      quit();
    } else if (ending
        && (isBlocked() || closedFor != null)
        && client.session.isChangingSubscriptions()) {
      forgetUnanswered();
    } else if (ending && isBlocked()) {
      endWaiting();
      wait = Wait.INTERRUPTED;
      var _ = client.session.unblock(false);
    }
    if (state == State.OPEN && (!reader.isEmpty() || clients.isStopping())) {
      advance(false);
    } else if (state == State.FINISHING && isQuiet()) {
      end();
    }
    if (closeNotify != null && input != Input.ENDED) {
      closeNotify.lookAgain();
    }
  }

  // ---- timeouts and closing ----

  @Override
  public void check() {
    long now = now();
    if (state == State.LINGERING) {
      if (now - graceSinceNanos > LINGER_NANOS) {
        close(null);
      }
      return;
    }
    if (!reader.isEmpty()) {
      reader.extendDeadline(now); // it is the balancer that does not read
    }
    if (client.identity.isAdmitted()) {
      graceSinceNanos = now;
    } else if (isBlocked() || now - graceSinceNanos > LOGIN_NANOS) {
      close(isBlocked() ? CloseReason.LOGIN_ENDED : CloseReason.NO_LOGIN);
      return;
    }
    memory.reportProgress();
    if (intake.waitsForLoan(now)) {
      writer.extendDeadline(now); // the client may be stuck writing
    }
    boolean costly =
        intake.waitsForRoom()
            || memory.isOverdrawn()
            || writer.heapBytes() > CommandIntake.WINDOW_BYTES;
    if (writer.stalledNanos(now) > (costly ? COSTLY_UNREAD_NANOS : UNREAD_NANOS)) {
      CloseReason reason = costly ? CloseReason.COSTLY_REPLIES_UNREAD : CloseReason.REPLIES_UNREAD;
      if (state == State.OPEN && !reader.isBetweenCommands()) {
        // The client may be stuck writing. Discarding its input gives it one more chance to read.
        writer.extendDeadline(now);
        fail(reason.lastError(), reason);
      } else {
        close(reason);
      }
    } else if (state == State.OPEN && reader.isTooSlow(now)) {
      fail(
          Reply.error("ERR Protocol error: the command arrived too slowly"),
          CloseReason.SLOW_COMMAND);
    }
  }

  private void note(@Nullable CloseReason reason) {
    if (reason != null && closedFor == null && state != State.CLOSED) {
      closedFor = reason;
      clients.noteClosed(reason, client.address());
    }
  }

  @Override
  public void fail(Reply error, CloseReason reason) {
    cutOff();
    intake.reject(null, error, false, now());
    finish(reason);
    client.session.advance();
  }

  @Override
  public void finish(@Nullable CloseReason reason) {
    note(reason);
    workSoon();
    if (state != State.OPEN) {
      return;
    }
    state = State.FINISHING;
    if (!reader.isBetweenCommands() || !isQuiet()) {
      cutOff();
    }
    intake.stop();
    client.session.endInput();
  }

  /** Closes after the replies that are ready. The commands behind them never run. */
  private void quit() {
    finish(null);
    forgetUnanswered();
  }

  private void forgetUnanswered() {
    memory.unansweredBytes = 0;
    client.session.close();
    client.stopMonitoring();
  }

  private void end() {
    if (input != Input.CUT_OFF) {
      close(null);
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

  @Override
  public void close(@Nullable CloseReason reason) {
    note(reason);
    if (state == State.CLOSED) {
      return;
    }
    state = State.CLOSED;
    client.loop.remove(this);
    forgetUnanswered();
    intake.stop();
    writer.discard();
    memory.close();
    channel.close();
  }
}
