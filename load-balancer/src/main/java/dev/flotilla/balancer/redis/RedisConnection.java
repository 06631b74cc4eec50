package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.ConnectionBuffers;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.common.tls.TlsDetector;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.memory.Holdings;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.memory.ConnectionMemory;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Broadcast;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.session.PendingCommand;
import dev.flotilla.redis.session.SessionContext;
import dev.flotilla.redis.view.RedisLimit;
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
 * Reads a Redis connection's commands and sends the replies in order. Confined to its event loop.
 * The intake passes commands through admission control to the client's session, which runs them.
 *
 * <p>Many clients write a whole pipeline before reading. Unread replies therefore pause execution
 * only when admission control has no memory for them, and pause reading only a few MiB later.
 *
 * <p>Commands received before the end of input run even if the client is gone. A command that would
 * block is dropped with all later ones, so a disconnected client never pops an element.
 */
final class RedisConnection extends ChannelInboundHandlerAdapter implements ClientConnection {
  private static final Logger log = LoggerFactory.getLogger(RedisConnection.class);

  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The most input to discard while the client has yet to read why it is being disconnected. */
  private static final long MAX_DISCARDED_BYTES = 128 << 20;

  private enum State {
    OPEN,
    /** Accepts no more commands, but still answers the accepted ones. */
    FINISHING,
    /** Has sent all replies and discards input, as closing now could lose them to a TCP reset. */
    LINGERING,
    CLOSED
  }

  private enum Input {
    NOT_STARTED,
    RECEIVING,
    /** The client may have sent bytes that will never be read. */
    TRUNCATED,
    ENDED
  }

  /** Whether the connection's oldest command is blocked, as in BLPOP. */
  private enum Wait {
    NONE,
    BLOCKED,
    /** The command is being unblocked, but an element it has already popped is still sent. */
    INTERRUPTED
  }

  private final Channel channel;
  private final ConnectionLoop loop;
  private final RedisClients clients;
  private final CommandService service;
  private final RedisCommandRecorder recorder;
  private final Holdings holdings = new Holdings();
  private final ConnectionQuota quota;
  private final RedisClient client;
  private final CommandReader reader;
  private final ReplyWriter writer;
  private final ConnectionMemory memory;
  private final CommandIntake intake;
  private final ConnectionTimeouts timeouts;

  /** Delays a transient error until the client stops sending, to reject its whole pipeline. */
  private final RefusedPipeline refusedPipeline;

  private final @Nullable CloseNotifyDelay tlsCloseDelay;
  private State state = State.OPEN;
  private Input input = Input.NOT_STARTED;
  private Wait wait = Wait.NONE;
  private @Nullable CloseReason closeReason;
  private boolean isScheduled;
  private long discardedBytes;

  /** Whether more input had already arrived when the latest reply became ready. */
  private boolean hadMoreInput;

  private long lingeringSinceNanos;

  RedisConnection(
      Channel channel,
      RedisClients clients,
      ConnectionLoop loop,
      CommandService service,
      boolean tls,
      PortKind port) {
    AdmissionControl admission = clients.host().admission();
    this.channel = channel;
    this.loop = loop;
    this.clients = clients;
    this.service = service;
    String host = RedisClients.hostOf(channel);
    this.quota = holdings.add(new ConnectionQuota(admission, host));
    ConnectionBuffers buffers =
        new ConnectionBuffers(admission, holdings, channel, ConnectionBuffers.IDLE_BYTES, this);
    this.reader = new CommandReader(clients.inputLimits());
    this.writer = new ReplyWriter(channel, clients, buffers, this::scheduleProcessing);
    this.refusedPipeline =
        new RefusedPipeline(channel.eventLoop(), reader, this::scheduleProcessing);
    this.tlsCloseDelay = tls ? new CloseNotifyDelay(this::hasPendingReplies) : null;
    if (tlsCloseDelay != null) {
      channel.pipeline().addFirst(tlsCloseDelay);
    }

    this.recorder = new RedisCommandRecorder(admission.recorder(), clients.metrics(), now());
    ClientIdentity identity = new ClientIdentity(admission, quota, tls, clients.isAnonymous(port));
    SessionContext sessions = service.sessionContextOf(loop);
    this.client =
        new RedisClient(clients.ids.next(), this, loop, channel, identity, sessions, port);
    HeldMemory held = new HeldMemory(client, quota, reader, writer, buffers);
    this.memory =
        new ConnectionMemory(admission.memory(), client.session.source, holdings, host, held, this);
    this.intake = new CommandIntake(client, clients, service, quota, memory, reader);
    this.timeouts = new ConnectionTimeouts(client, reader, writer, memory, intake, now());
    loop.add(this);
    holdings.onClose(() -> loop.remove(this));
    holdings.onClose(writer::discard);
    holdings.onClose(intake::stop);
    holdings.onClose(this::dropPendingCommands);
  }

  @Override
  public boolean isLastResort() {
    return client != null && client.noEvict; // null during construction
  }

  @Override
  public void evict() {
    loop.execute(() -> close(CloseReason.REPLY_MEMORY_EXHAUSTED));
  }

  @Override
  public RedisClient client() {
    return client;
  }

  @Override
  public long memoryBytes() {
    return memory.usedBytes() + writer.sharedBytes();
  }

  @Override
  public long unreadBytes() {
    return writer.heapBytes();
  }

  @Override
  public boolean isIdle() {
    return client.session.pendingCount() == 0 && writer.isEmpty();
  }

  /** Whether the connection has more to send without any further input. */
  private boolean hasPendingReplies() {
    return !isBlocked() && (!reader.isEmpty() || (!isIdle() && reader.isBetweenCommands()));
  }

  private long now() {
    return clients.host().nanoTime();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    clients.metrics().receivedBytes.add(bytes.readableBytes());
    if (state != State.OPEN) {
      markInputTruncated();
      discardedBytes += bytes.readableBytes();
      bytes.release();
      if (closeReason != null && discardedBytes > MAX_DISCARDED_BYTES) {
        close(null);
      }
      return;
    }
    reader.add(bytes, now());
    if (input == Input.NOT_STARTED) {
      input = Input.RECEIVING;
      if (TlsDetector.isPlainTextOnTlsPort(channel)) {
        fail(Reply.error("ERR this port speaks TLS"), CloseReason.NO_TLS);
        return;
      }
      client.identity.readCertificate(TlsDetector.session(channel));
    }
    advance();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (input == Input.ENDED || writer.isDiscarding()) {
      writer.discard();
      endInput();
    } else {
      close(null); // closed by the balancer, for example after a certificate was revoked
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
    client.session.endInput(HangUps.presenceOf(channel, client, reader));
    if (state == State.LINGERING) {
      close(null);
    } else {
      processPending();
      advance();
    }
  }

  private void markInputTruncated() {
    input = input == Input.ENDED ? input : Input.TRUNCATED;
  }

  @Override
  public void retryAdmission() {
    advance();
  }

  private void advance() {
    if (state != State.OPEN) {
      return;
    }
    long now = now();
    if (intake.submitAvailable(now)) {
      writer.extendDeadline(now); // a client may write a whole pipeline before it reads
      client.session.advance();
    }
    if ((input == Input.ENDED && reader.isEmpty()) || (clients.isStopping() && canStopSafely())) {
      drainAndClose(null);
    } else if (isBlocked() && reader.isFull() && input != Input.ENDED) {
      drainAndClose(CloseReason.BACKLOG);
    }
    updateReservations();
    // Keep reading to see a blocked client disconnect, or to let a client finish writing its
    // pipeline, so that it starts to read the replies.
    setReading(
        reader.isEmpty()
            || isBlocked()
            || (!reader.isFull()
                && intake.awaitsCapacity()
                && !writer.isEmpty()
                && !intake.waitsForTurn(now)));
  }

  /** Returns whether to close now. Closing mid-pipeline would make the client resend it all. */
  private boolean canStopSafely() {
    return isBlocked() || (reader.isBetweenCommands() && client.session.queuedInMulti() < 0);
  }

  /** Sets auto-read, except after the end of input, when a read makes Netty close the channel. */
  private void setReading(boolean reads) {
    if (input != Input.ENDED) {
      channel.config().setAutoRead(reads || state != State.OPEN);
    }
  }

  private void updateReservations() {
    if (state != State.CLOSED) {
      if (client.session.pendingCount() == 0) {
        // The connection no longer counts as a request in flight.
        quota.stopCounting();
      }
      memory.updateReservation();
    }
  }

  @Override
  public @Nullable Reply admit(CommandSpec spec, PendingCommand command) {
    return service.admit(client, (ReceivedCommand) command);
  }

  @Override
  public boolean isLocal(CommandSpec spec) {
    return service.get(spec).localHandler != null;
  }

  @Override
  public CompletableFuture<Reply> runLocal(CommandSpec spec, List<ByteString> args) {
    return service.runLocal(client, spec, args);
  }

  @Override
  public boolean mayHaveOtherBalancers() {
    BalancerMembership membership = clients.host().membership();
    return membership == null
        || !membership.hasRoster()
        || membership.roster().alive().stream()
            .anyMatch(other -> !other.getName().equals(membership.self().getName()));
  }

  @Override
  public void onDenied(ByteString key, boolean write) {
    client.identity.logDenial(key, write);
  }

  @Override
  public void disconnect(Subscriber.DisconnectReason fault) {
    switch (fault) {
      case TOO_MUCH_UNREAD -> close(CloseReason.MESSAGES_UNREAD);
      case MISSED_MESSAGES -> drainAndClose(CloseReason.MISSED_MESSAGES);
      case PERMISSION_LOST -> drainAndClose(CloseReason.CHANNEL_ACCESS_LOST);
      case SUBSCRIBE_TIMEOUT -> drainAndClose(CloseReason.NOT_SUBSCRIBED);
    }
  }

  @Override
  public void reply(PendingCommand answered) {
    ReceivedCommand oldest = (ReceivedCommand) answered;
    Reply reply = oldest.reply();
    scheduleProcessing();
    hadMoreInput = !reader.isBetweenCommands();
    if (wait == Wait.INTERRUPTED && reply instanceof Reply.Null) {
      if (closeReason == CloseReason.BACKLOG) {
        writer.add(client.version, closeReason.errorReply(), now());
      }
      // The null reply is no real timeout. Without it, the client retries at another balancer.
      dropPendingCommands();
      return;
    }
    wait = wait == Wait.INTERRUPTED ? Wait.NONE : wait;
    long now = now();
    long bytes = client.shouldSend(reply) ? writer.add(client.version, reply, now) : 0;
    intake.onReply(oldest, bytes);
    boolean large = bytes > AdmissionControl.SMALL_BYTES;
    boolean isDropped = large && !tryKeepReply(oldest, bytes);
    memory.endReadRetry();
    // Rerun a read whose reply was dropped for lack of memory. The read must be the last command,
    // or it would now run after later ones. CLIENT TRACKING could miss a rerun, so it must be off.
    boolean isLast = state == State.OPEN && !hadMoreInput && client.session.pendingCount() == 0;
    if (isDropped && isLast && !oldest.mayBlock() && client.session.tracking().mode() == null) {
      writer.removeLast();
      intake.retryRead(oldest);
      return;
    }
    Reply sent = isDropped ? refuseReply() : reply;
    if (oldest.commandOutcome().isTransientFailure()) {
      refusedPipeline.begin();
    }
    recorder.onReply(oldest, sent, bytes, now);
    if (large && !refusedPipeline.delaysReplies()) {
      writer.write(); // bytes that the socket accepts need no reservation
    }
    if (large) {
      updateReservations();
    }
    if (client.quitsAfterReply) {
      quit();
    }
  }

  private boolean tryKeepReply(ReceivedCommand answered, long bytes) {
    long maxBytes = clients.maxReplyBytes();
    if (bytes > maxBytes) {
      Reply.Failure error = ReplyWriter.tooLarge(maxBytes); // already queued by the writer
      intake.reportLimit(RedisLimit.MEMORY, answered.command, answered.arguments, error);
      return true;
    }
    return memory.tryKeepReply(bytes, answered.isReadOnly()) || !answered.isReadOnly();
  }

  /** Replaces the latest reply, for which there is no memory, by an error. */
  private Reply refuseReply() {
    // After TRYAGAIN the client may resend its pipeline, so a write that is queued behind this
    // command could run twice. If there is such a write, the error is ERR instead.
    boolean mayRetry = client.session.refuseRestIfReadOnly();
    Reply error =
        Reply.error((mayRetry ? "TRYAGAIN " : "ERR ") + CommandIntake.NO_MEMORY_FOR_REPLY);
    writer.replaceLast(client.version, error);
    if (mayRetry) {
      refusedPipeline.begin();
    }
    return error;
  }

  @Override
  public boolean continuesPipeline() {
    return hadMoreInput || refusedPipeline.isOpen();
  }

  @Override
  public void push(Reply message) {
    if (state == State.OPEN || state == State.FINISHING) {
      scheduleProcessing();
      writer.add(client.version, message, now());
    }
  }

  @Override
  public void push(Broadcast messages) {
    if (state != State.OPEN && state != State.FINISHING) {
      return;
    }
    if (writer.holdsTooManyEvents()) {
      close(CloseReason.REPLY_MEMORY_EXHAUSTED);
      return;
    }
    writer.add(client.version, messages, now());
    if (writer.canWait()) {
      loop.scheduleInSlices(this);
    } else {
      scheduleProcessing();
    }
  }

  @Override
  public void beginWaiting() {
    quota.countAsWaiting();
    clients.metrics().blocked.incrementAndGet();
    wait = Wait.BLOCKED;
    scheduleProcessing();
  }

  @Override
  public void endWaiting() {
    recorder.resumedNanos = now();
    if (isBlocked()) {
      clients.metrics().blocked.decrementAndGet();
      wait = Wait.NONE;
    }
  }

  @Override
  public boolean isBlocked() {
    return wait == Wait.BLOCKED;
  }

  private void scheduleProcessing() {
    loop.checkInEventLoop();
    if (!isScheduled) {
      isScheduled = true;
      loop.scheduleProcessing(this);
    }
  }

  @Override
  public void processPending() {
    isScheduled = false;
    if (state == State.CLOSED) {
      return;
    }
    if (!refusedPipeline.delaysReplies()) {
      writer.write();
    }
    if (writer.isDiscarding()) {
      onClientGone();
    }
    updateReservations();
    boolean ending = state == State.FINISHING;
    if (ending) {
      setReading(true);
    }
    if (isBlocked() && input == Input.ENDED) {
      quit();
    } else if (ending
        && (isBlocked() || closeReason != null)
        && client.session.isChangingSubscriptions()) {
      dropPendingCommands();
    } else if (ending && isBlocked()) {
      endWaiting();
      wait = Wait.INTERRUPTED;
      var _ = client.session.unblock(false);
    }
    if (state == State.OPEN && (!reader.isEmpty() || clients.isStopping())) {
      advance();
    } else if (state == State.FINISHING && isIdle()) {
      closeOrLinger();
    }
    if (tlsCloseDelay != null && input != Input.ENDED) {
      tlsCloseDelay.releaseIfDrained();
    }
  }

  /** Closes the channel only when all commands that the client has left in it have been read. */
  private void onClientGone() {
    if (input == Input.ENDED) {
      channel.close();
    } else {
      client.session.endInput(Presence.SENT_AND_CLOSED);
    }
  }

  @Override
  public void checkTimeouts() {
    long now = now();
    if (state == State.LINGERING) {
      if (now - lingeringSinceNanos > LINGER_NANOS) {
        close(null);
      }
      return;
    }
    CloseReason reason = timeouts.check(now);
    boolean isOpen = state == State.OPEN;
    if (reason == CloseReason.SLOW_COMMAND) {
      if (isOpen) {
        fail(Reply.error("ERR Protocol error: the command arrived too slowly"), reason);
      }
    } else if (reason != null && reason.isUnread() && isOpen && !reader.isBetweenCommands()) {
      // The client may be stuck writing. Discarding its input gives it one more chance to read.
      writer.extendDeadline(now);
      fail(reason.errorReply(), reason);
    } else if (reason != null) {
      close(reason);
    }
  }

  private void recordCloseReason(@Nullable CloseReason reason) {
    if (reason != null && closeReason == null && state != State.CLOSED) {
      closeReason = reason;
      clients.recordClosed(reason, client.address());
    }
  }

  @Override
  public void fail(Reply error, CloseReason reason) {
    markInputTruncated();
    intake.reject(null, error, false, now());
    drainAndClose(reason);
    client.session.advance();
  }

  @Override
  public void drainAndClose(@Nullable CloseReason reason) {
    recordCloseReason(reason);
    scheduleProcessing();
    if (state != State.OPEN) {
      return;
    }
    state = State.FINISHING;
    if (!reader.isBetweenCommands() || !isIdle()) {
      markInputTruncated();
    }
    intake.stop();
    client.session.endInput(Presence.SENT_AND_CLOSED);
  }

  /** Closes after sending the replies that are ready. Later commands are never executed. */
  private void quit() {
    drainAndClose(null);
    dropPendingCommands();
  }

  private void dropPendingCommands() {
    memory.queuedBytes = 0;
    client.session.close();
    client.stopMonitoring();
  }

  private void closeOrLinger() {
    if (input != Input.TRUNCATED) {
      close(null);
      return;
    }
    state = State.LINGERING;
    lingeringSinceNanos = now();
    dropPendingCommands();
    updateReservations();
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls != null) {
      tls.closeOutbound();
    } else if (channel instanceof DuplexChannel duplex) {
      duplex.shutdownOutput();
    }
  }

  @Override
  public void close(@Nullable CloseReason reason) {
    recordCloseReason(reason);
    if (state != State.CLOSED) {
      state = State.CLOSED;
      holdings.close();
      channel.close();
    }
  }
}
