package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.balancer.load.OperationRecorder;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.session.RedisSession;
import dev.flotilla.redis.session.SessionHome;
import dev.flotilla.redis.session.SessionPeer;
import dev.flotilla.redis.session.SessionPeer.Fate;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyRights;
import dev.flotilla.redis.view.RedisKeys;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client as the engine and the connection's commands see it. Used only in its connection's
 * turn.
 */
final class RedisClient implements SessionPeer {
  private static final Logger log = LoggerFactory.getLogger(RedisClient.class);

  final long id;
  final long connectedNanos;
  final boolean readsStale;

  // What the client has said of itself; empty = nothing.
  String name = "";
  String library = "";
  String libraryVersion = "";

  /** Any loop may read it, when it looks for a connection to close. */
  volatile boolean noEvict;

  boolean noTouch;

  long usedNanos;
  @Nullable PortCommand lastCommand;

  private final RedisConnection connection;
  private final CommandService service;
  private final ClientIdentity identity;
  private final RedisSession session;
  private final CommandRecords records;
  private RespVersion version = RespVersion.RESP2;
  private boolean repliesOff;
  private int repliesToSkip;
  private boolean quitting;
  private boolean sessionClosed;

  RedisClient(
      long id,
      RedisConnection connection,
      CommandService service,
      SessionHome home,
      ClientIdentity identity,
      long nowNanos) {
    this.id = id;
    this.connection = connection;
    this.service = service;
    this.identity = identity;
    this.connectedNanos = nowNanos;
    this.usedNanos = nowNanos;
    this.records = new CommandRecords(service.host().gate().recorder(), this, nowNanos);
    this.session = service.open(home, this);
    this.readsStale = home.readsStale();
  }

  CommandRecords records() {
    return records;
  }

  RedisConnection connection() {
    return connection;
  }

  ClientIdentity identity() {
    return identity;
  }

  RedisSession session() {
    return session;
  }

  @Override
  public RespVersion version() {
    return version;
  }

  void speak(RespVersion next) {
    version = next;
  }

  /** As in {@code 127.0.0.1:50312}. */
  String address() {
    return text(connection.channel().remoteAddress());
  }

  String localAddress() {
    return text(connection.channel().localAddress());
  }

  private static String text(@Nullable SocketAddress address) {
    return address instanceof InetSocketAddress socket
        ? NetUtil.toSocketAddressString(socket)
        : "?";
  }

  void used(@Nullable PortCommand command, long nowNanos) {
    lastCommand = command;
    usedNanos = nowNanos;
  }

  void setReplies(boolean on) {
    repliesOff = !on;
    repliesToSkip = 0;
  }

  /** Leaves out the replies to this command and to the next. */
  void skipNextReply() {
    repliesToSkip = 2;
  }

  /** The next reply is the last. */
  void quitAfterReply() {
    quitting = true;
  }

  /** Makes it like a new connection. */
  void reset() {
    session.reset();
    service.monitors().end(this);
    identity.logOut();
    version = RespVersion.RESP2;
    name = "";
    noEvict = false;
    noTouch = false;
    setReplies(true);
  }

  boolean isSubscriber() {
    return session.isSubscriber();
  }

  boolean isMonitor() {
    return service.monitors().isMonitor(this);
  }

  void closeSession() {
    if (!sessionClosed) {
      sessionClosed = true;
      session.close();
      service.monitors().end(this);
    }
  }

  // ---- the engine's side ----

  @Override
  public @Nullable Reply admit(CommandSpec spec, List<ByteString> words) {
    Reply refusal = refusalOf(spec, words);
    TakenCommand taken = OperationRecorder.ON ? connection.unanswered().starting(words) : null;
    if (taken != null) {
      taken.admitted(spec, identity.caller(), session.database(), refusal != null);
    }
    if (refusal == null) {
      service.monitors().started(this, spec, words);
    }
    return refusal;
  }

  private @Nullable Reply refusalOf(CommandSpec spec, List<ByteString> words) {
    PortCommand command = service.get(spec);
    if (!identity.isAuthenticated()) {
      return spec.has(CommandFlag.NO_AUTH) ? null : identity.refusal();
    }
    if (!service.host().hasLevel(spec.level())) {
      return service.host().levelError(spec.level());
    }
    KvAnswer.Failed refused =
        command.isOperation
            ? identity
                .permit()
                .countCommand(command.auditName, spec.mayWrite(), () -> storedKeys(command, words))
            : null;
    return refused == null ? null : Reply.error("TRYAGAIN " + refused.message());
  }

  int database() {
    return session.database();
  }

  /** The keys as roles and the other ports name them. */
  private List<ByteString> storedKeys(PortCommand command, List<ByteString> words) {
    int database = session.database();
    return command.spec.keys(words).stream().map(key -> RedisKeys.of(database, key)).toList();
  }

  @Override
  public KeyRights rights() {
    return identity.rights();
  }

  @Override
  public void denied(ByteString key, boolean write) {
    Permit permit = identity.permit();
    permit.audit().denied(permit.caller(), write ? "redis write" : "redis read", List.of(key));
  }

  @Override
  public boolean isLocal(CommandSpec spec) {
    return service.get(spec).local != null;
  }

  @Override
  public CompletableFuture<Reply> runLocal(CommandSpec spec, List<ByteString> words) {
    try {
      return Objects.requireNonNull(service.get(spec).local)
          .run(this, words)
          .exceptionally(failure -> error(Objects.requireNonNullElse(failure.getCause(), failure)));
    } catch (RuntimeException e) {
      return CompletableFuture.completedFuture(error(e));
    }
  }

  private static Reply error(Throwable failure) {
    if (failure instanceof CommandError error) {
      return error.reply();
    }
    log.error("a Redis command failed unexpectedly", failure);
    return Reply.error("ERR an unexpected error happened");
  }

  @Override
  public void ranInLane(JobResult result) {
    records.ranIn(result.timer());
  }

  @Override
  public void reply(Reply reply, Fate fate) {
    boolean wanted = (!repliesOff && repliesToSkip == 0) || reply instanceof Reply.Push;
    repliesToSkip = Math.max(0, repliesToSkip - 1);
    connection.answer(reply, fate, wanted);
    if (quitting) {
      connection.quit();
    }
  }

  @Override
  public boolean beginWaiting() {
    return connection.beginWaiting();
  }

  @Override
  public void endWaiting() {
    records.resumed(service.host().nanoTime());
    connection.endWaiting();
  }

  @Override
  public void push(Reply message) {
    connection.push(message);
  }

  @Override
  public long unreadBytes() {
    return connection.unsentBytes();
  }

  @Override
  public void disconnect(Subscriber.Fault fault) {
    switch (fault) {
      case TOO_MUCH_UNREAD -> connection.drop(CloseReason.MESSAGES_UNREAD);
      case MISSED_MESSAGES -> connection.finish(CloseReason.MISSED_MESSAGES);
      case RIGHT_LOST -> connection.finish(CloseReason.RIGHT_LOST);
      case NOT_BEGUN -> connection.finish(CloseReason.NOT_SUBSCRIBED);
    }
  }

  @Override
  public boolean continuesPipeline() {
    return connection.continuesPipeline();
  }

  @Override
  public boolean audit(CommandSpec command, List<ByteString> keys) {
    return identity.permit().auditMoreKeys(service.get(command).auditName, keys);
  }

  /** Each reply has already asked for a write at the end of the loop's turn. */
  @Override
  public void flush() {}
}
