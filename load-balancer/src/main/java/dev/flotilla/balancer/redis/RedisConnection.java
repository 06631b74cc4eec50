package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.gate.RequestKind;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.session.EngineAccess;
import dev.flotilla.redis.session.SessionPeer.Fate;
import dev.flotilla.tls.TlsDetector;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The life of one connection: it reads commands, sends their replies in order, and ends. {@link
 * RedisClient} is the side that the engine and the commands see.
 *
 * <p>Many clients write a whole pipeline before they read. So unread replies stop the commands only
 * when the gate has no more memory for them, and the reading only some MiB later.
 *
 * <p>After its input has ended, the commands that have arrived still run, also if nobody listens.
 * One that would block is dropped with all behind it, so a client that has gone takes no element.
 */
final class RedisConnection {

  /** A client that reads nothing for so long is gone, or soon fills the memory. */
  private static final long UNREAD_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** The same while its replies take much memory, or keep its next command waiting. */
  private static final long COSTLY_UNREAD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long STRANGER_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How much more a client may send before it reads why its connection is closed. */
  private static final long MAX_DISCARDED_BYTES = 128 << 20;

  private static final String NO_MEMORY_FOR_REPLY = "the balancer has no memory for the reply";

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

  /** Of its oldest command. */
  private enum Wait {
    NONE,
    BLOCKED,
    /** It is told to stop waiting, but an element that is just being taken is still sent. */
    INTERRUPTED
  }

  /** Whoever uses the connection on its own loop enters this first. */
  final EngineAccess access;

  private final Channel channel;
  private final ConnectionLoop home;
  private final RedisClients clients;
  private final GateShare share;
  private final RedisClient client;
  private final CommandReader reader = new CommandReader();
  private final UnansweredCommands unanswered = new UnansweredCommands();
  private final ReplyWriter writer;
  private final ConnectionMemory memory;
  private final CommandIntake intake;
  private final RefusedPipeline refused;
  private final @Nullable CloseNotifyDelay closeNotify;
  private State state = State.OPEN;
  private Input input = Input.SILENT;
  private Wait wait = Wait.NONE;

  /** Null unless the port has decided to close it. */
  private @Nullable CloseReason closedFor;

  /** How often {@link PublishOrder} will call {@link #release}. */
  private int holds;

  private boolean workIsDue;
  private long discardedBytes;

  /** Whether more had arrived when the latest reply became known. */
  private boolean wasAheadOfReply;

  /** When it was last seen authenticated, or began to linger. */
  private long graceSinceNanos;

  RedisConnection(
      Channel channel,
      RedisClients clients,
      ConnectionLoop home,
      CommandService service,
      boolean tls,
      boolean readsStale) {
    this.home = home;
    this.access =
        clients.engineLock().forConnection(home.loop(), () -> client().session().isAlone());
    Gate gate = clients.host().gate();
    this.channel = channel;
    this.clients = clients;
    this.share = new GateShare(gate, RedisClients.hostOf(channel));
    this.writer = new ReplyWriter(channel, clients, access, this::workSoon);
    this.refused = new RefusedPipeline(channel.eventLoop(), access, reader, this::workSoon);
    this.closeNotify = tls ? new CloseNotifyDelay(access, this::owesReplies) : null;
    if (closeNotify != null) {
      channel.pipeline().addFirst(closeNotify);
    }
    this.graceSinceNanos = now();
    this.client =
        new RedisClient(
            clients.nextId(),
            this,
            service,
            service.homeOn(home, access, readsStale),
            new ClientIdentity(gate, share, tls),
            now());
    this.memory =
        new ConnectionMemory(
            share,
            clients.spare(),
            () -> reader.commandBytes() + unanswered.heapBytes(),
            () -> reader.backlogBytes() + client.session().keptBytes() + writer.heapBytes(),
            () -> client.noEvict,
            () -> act(self -> self.drop(CloseReason.OVERDRAFT)));
    this.intake = new CommandIntake(this, clients, service, share, memory, reader, unanswered);
    home.add(this);
  }

  ConnectionLoop home() {
    return home;
  }

  /** Acts on it in a turn of its own. Any thread may call it. */
  void act(Consumer<RedisConnection> action) {
    home.act(this, action);
  }

  RedisClient client() {
    return client;
  }

  UnansweredCommands unanswered() {
    return unanswered;
  }

  Channel channel() {
    return channel;
  }

  long memoryBytes() {
    return memory.usedBytes();
  }

  long unsentBytes() {
    return writer.heapBytes();
  }

  /** Whether it has no command and no reply. */
  boolean isQuiet() {
    return unanswered.isEmpty() && writer.isEmpty();
  }

  /** Whether it has more to send without any further input. */
  private boolean owesReplies() {
    return !isBlocked() && (!reader.isEmpty() || (!isQuiet() && reader.isBetweenCommands()));
  }

  private long now() {
    return clients.host().nanoTime();
  }

  // ---- reading ----

  void received(ByteBuf bytes) {
    clients.metrics().receivedBytes.add(bytes.readableBytes());
    if (state != State.OPEN) {
      cutOff();
      discardedBytes += bytes.readableBytes();
      bytes.release();
      if (closedFor != null && discardedBytes > MAX_DISCARDED_BYTES) {
        close();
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
      client.identity().inspect(TlsDetector.session(channel));
    }
    advance(false);
  }

  void channelClosed() {
    if (input == Input.ENDED || writer.isDiscarding()) {
      writer.discard();
      endInput();
    } else {
      close(); // the balancer has closed the channel, as for a revoked certificate
    }
  }

  void broke() {
    writer.discard();
    channel.close();
  }

  void endInput() {
    input = Input.ENDED;
    client.session().endInput();
    if (state == State.LINGERING) {
      close();
    } else {
      work();
      advance(false);
    }
  }

  private void cutOff() {
    input = input == Input.ENDED ? input : Input.CUT_OFF;
  }

  /** Tries again to get room in the gate. */
  void retry() {
    advance(true);
  }

  private void advance(boolean inTurn) {
    if (state != State.OPEN) {
      return;
    }
    if (intake.take(inTurn, now()) && clients.publishOrder(home).hold(this)) {
      holds++;
    }
    if (holds == 0 && state != State.CLOSED && !unanswered.isEmpty()) {
      client.session().flush();
    }
    if ((input == Input.ENDED && reader.isEmpty())
        || (clients.isStopping() && isGoodMomentToStop())) {
      finish();
    } else if (isBlocked() && reader.isFull() && input != Input.ENDED) {
      finish(CloseReason.BACKLOG);
    }
    settle();
    // Only a read shows that a blocked client has gone, and one that is stuck writing never reads.
    setReading(
        reader.isEmpty()
            || isBlocked()
            || (!reader.isFull() && intake.waitsForRoom() && !writer.isEmpty()));
  }

  /** Starts the commands that were held back with a PUBLISH. */
  void release() {
    holds--;
    client.session().flush();
  }

  /** Libraries send all of a pipeline again if its end is not answered. */
  private boolean isGoodMomentToStop() {
    return isBlocked() || (reader.isBetweenCommands() && client.session().queuedInMulti() < 0);
  }

  /** Netty closes a channel that is read again after the end of its input. */
  private void setReading(boolean reads) {
    if (input != Input.ENDED) {
      channel.config().setAutoRead(reads || state != State.OPEN);
    }
  }

  /** A command has arrived, so the client is still busy with its side of the exchange. */
  void noteProgress(long now) {
    writer.excuse(now);
  }

  private void settle() {
    if (state != State.CLOSED) {
      if (unanswered.isEmpty()) {
        share.stopCounting();
      }
      memory.settle();
    }
  }

  // ---- replying ----

  /**
   * Takes the reply to the oldest unanswered command.
   *
   * @param wanted false if the client has asked not to get it
   */
  void answer(Reply reply, Fate fate, boolean wanted) {
    TakenCommand oldest = unanswered.poll();
    if (oldest == null) {
      return; // it is closed, or has quit
    }
    workSoon();
    wasAheadOfReply = !reader.isBetweenCommands();
    if (wait == Wait.INTERRUPTED && reply instanceof Reply.Null) {
      if (closedFor == CloseReason.BACKLOG) {
        writer.add(client.version(), closedFor.lastError(), now());
      }
      forgetUnanswered(); // it has not timed out; its client asks again at another balancer
      return;
    }
    wait = wait == Wait.INTERRUPTED ? Wait.NONE : wait;
    long now = now();
    long bytes = wanted ? writer.add(client.version(), reply, now) : 0;
    unanswered.noteReply(bytes);
    boolean large = bytes > Gate.SMALL_BYTES;
    Reply sent = large && oldest.onlyReads() && !memory.fits() ? refuseReply() : reply;
    if (fate == Fate.REFUSED) {
      refused.begin();
    }
    clients.metrics().answered(oldest.command, sent, fate != Fate.RAN, now - oldest.sinceNanos);
    client.records().answered(oldest, sent, fate, bytes, now);
    if (large && !refused.holdsReplies()) {
      writer.write(); // what the socket takes needs no memory
    }
    if (large) {
      settle();
    }
  }

  /** After TRYAGAIN, a library may send the later commands again, so none of them may write. */
  private Reply refuseReply() {
    boolean mayRepeat = unanswered.allOnlyRead();
    Reply error = Reply.error((mayRepeat ? "TRYAGAIN " : "ERR ") + NO_MEMORY_FOR_REPLY);
    writer.replaceLast(client.version(), error);
    if (mayRepeat) {
      client.session().refuseRest();
      refused.begin();
    }
    return error;
  }

  boolean continuesPipeline() {
    return wasAheadOfReply || refused.isOpen();
  }

  /** Sends something that answers no command, after the replies that are ready. */
  void push(Reply message) {
    if (state == State.OPEN || state == State.FINISHING) {
      writer.add(client.version(), message, now());
      workSoon();
    }
  }

  /** Its oldest command is to wait, perhaps for ever. False if too many wait. */
  boolean beginWaiting() {
    if (!share.countAs(RequestKind.WAITING)) {
      return false;
    }
    clients.metrics().blocked.incrementAndGet();
    wait = Wait.BLOCKED;
    workSoon();
    return true;
  }

  void endWaiting() {
    if (isBlocked()) {
      clients.metrics().blocked.decrementAndGet();
      wait = Wait.NONE;
    }
  }

  boolean isBlocked() {
    return wait == Wait.BLOCKED;
  }

  private void workSoon() {
    if (!workIsDue) {
      workIsDue = true;
      home.workSoon(this);
    }
  }

  /** Sends replies, and takes the commands that have waited for them. */
  void work() {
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
      setReading(true); // only its own loop knows whether the input has ended meanwhile
    }
    if (isBlocked() && input == Input.ENDED) {
      quit();
    } else if (ending
        && (isBlocked() || closedFor != null)
        && unanswered.oldestChangesSubscriptions()) {
      forgetUnanswered();
    } else if (ending && isBlocked()) {
      endWaiting();
      wait = Wait.INTERRUPTED;
      var _ = client.session().unblock(false);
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
    } else if (isBlocked() || now - graceSinceNanos > STRANGER_NANOS) {
      drop(isBlocked() ? CloseReason.LOGIN_ENDED : CloseReason.NO_LOGIN);
      return;
    }
    boolean costly =
        intake.waitsForRoom()
            || memory.isOverdrawn()
            || writer.heapBytes() > UnansweredCommands.WINDOW_BYTES;
    if (writer.stalledNanos(now) > (costly ? COSTLY_UNREAD_NANOS : UNREAD_NANOS)) {
      CloseReason reason = costly ? CloseReason.COSTLY_REPLIES_UNREAD : CloseReason.REPLIES_UNREAD;
      if (state == State.OPEN && !reader.isBetweenCommands()) {
        // It may be stuck writing. Once the rest is discarded, it gets one more chance to read.
        writer.excuse(now);
        fail(reason.lastError(), reason);
      } else {
        drop(reason);
      }
    } else if (state == State.OPEN && reader.isTooSlow(now)) {
      fail(
          Reply.error("ERR Protocol error: the command arrived too slowly"),
          CloseReason.SLOW_COMMAND);
    }
  }

  private void note(CloseReason reason) {
    if (closedFor == null && state != State.CLOSED) {
      closedFor = reason;
      clients.noteClosed(reason, client.address());
    }
  }

  /** Answers the next command with an error, after the earlier ones, and closes. */
  void fail(Reply error, CloseReason reason) {
    cutOff();
    unanswered.add(null, 0, now());
    client.session().refuse(error);
    finish(reason);
    client.session().flush();
  }

  void finish(CloseReason reason) {
    note(reason);
    finish();
    workSoon();
  }

  /** Takes no more commands, and closes when those that it has taken are answered. */
  void finish() {
    if (state != State.OPEN) {
      return;
    }
    state = State.FINISHING;
    if (!reader.isBetweenCommands() || !isQuiet()) {
      cutOff();
    }
    intake.stop();
    client.session().endInput();
    workSoon();
  }

  /** Closes after the replies that are ready. The commands behind them never run. */
  void quit() {
    finish();
    forgetUnanswered();
  }

  private void forgetUnanswered() {
    unanswered.clear();
    endWaiting();
    client.closeSession();
  }

  private void end() {
    if (input != Input.CUT_OFF) {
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
  void drop(CloseReason reason) {
    note(reason);
    close();
  }

  /** Closes at once, without the replies that it has not sent. */
  void close() {
    if (state == State.CLOSED) {
      return;
    }
    state = State.CLOSED;
    home.remove(this);
    forgetUnanswered();
    intake.stop();
    writer.discard();
    memory.close();
    channel.close();
  }
}
