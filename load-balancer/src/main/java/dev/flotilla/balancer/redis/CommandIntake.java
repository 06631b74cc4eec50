package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.redis.batch.CommitSizing;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.memory.ConnectionMemory;
import dev.flotilla.redis.resp.Decoded;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.RedisLimit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Passes a Redis connection's commands from its reader to its session, with backpressure. A command
 * waits until admission control has reserved memory and capacity for it, and is rejected if the
 * wait times out. See {@link ConnectionMemory}.
 */
final class CommandIntake {
  private static final Reply RULES_NOT_LOADED =
      Reply.error("LOADING the balancer has not loaded the access rules yet");
  private static final Reply NO_MEMORY =
      Reply.error("TRYAGAIN the balancer has no memory for the command");
  static final String NO_MEMORY_FOR_REPLY = "the balancer has no memory for the reply";
  private static final Reply VALUE_LIMIT_UNKNOWN =
      Reply.error("TRYAGAIN the balancer has not read the cluster's limit of a value yet");

  // The limit on a connection's unanswered commands (its window) grows with each small reply, and
  // shrinks with a large one.
  private static final int INITIAL_WINDOW = 16;
  private static final int MAX_WINDOW = 2 * CommitSizing.BULK_COMMANDS;
  static final int WINDOW_BYTES = 4 << 20;

  /** Reads gain nothing from a longer window, and their replies may all be large. */
  private static final int MAX_WINDOW_AFTER_READ = 512;

  /** The maximum wait for memory, even while other connections make progress. */
  private static final long MAX_MEMORY_WAIT_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final ClientConnection connection;
  private final RedisClients clients;
  private final CommandService service;
  private final ConnectionQuota quota;
  private final ConnectionMemory memory;
  private final CommandReader reader;

  private final RedisClient client;
  private boolean awaitsCapacity;
  private boolean delayedPublish;
  private int window = INITIAL_WINDOW;
  private boolean lastWrites;
  private long waitingSinceNanos;

  /** The time at which the wait began, or the connections ahead last made progress. */
  private long progressNanos;

  /**
   * This connection's position among those of its event loop that wait for admission, or 0 if it
   * has none. The position is kept for a whole command or MULTI.
   */
  private long queuePosition;

  /** Whether the next command is the retry of a read whose reply was dropped for lack of memory. */
  private boolean retriesRead;

  CommandIntake(
      RedisClient client,
      RedisClients clients,
      CommandService service,
      ConnectionQuota quota,
      ConnectionMemory memory,
      CommandReader reader) {
    this.connection = client.connection;
    this.clients = clients;
    this.service = service;
    this.quota = quota;
    this.memory = memory;
    this.reader = reader;
    this.client = client;
  }

  /** Submits as many commands as admission control allows, and returns whether it submitted any. */
  boolean submitAvailable(long now) {
    delayedPublish = false;
    int before = client.session.pendingCount();
    boolean hasCapacity = true;
    while (hasCapacity && !reader.isEmpty() && maySubmitMore()) {
      hasCapacity = processNext(now);
    }
    setWaiting(!hasCapacity, now);
    return client.session.pendingCount() > before;
  }

  /** Queues an error in place of a command that is dropped. */
  void reject(@Nullable PortCommand command, Reply error, boolean oversized, long now) {
    client.session.submit(
        new ReceivedCommand(client, command, List.of(), 0, now).markDropped(error, oversized));
  }

  void onReply(ReceivedCommand command, long replyBytes) {
    memory.onAnswered(command.heapBytes);
    window =
        Math.clamp(WINDOW_BYTES / Math.max(1, replyBytes), 1, Math.min(MAX_WINDOW, window + 1));
  }

  /**
   * Requeues a read-only command whose reply was too large for the free memory and was discarded
   * unsent, so that the command runs again. No later command may have arrived.
   */
  void retryRead(ReceivedCommand read) {
    reader.putBack(new Decoded.Command(read.arguments, (int) read.heapBytes));
    retriesRead = true;
  }

  /**
   * Returns whether the connection is waiting for other connections to end their turn, in which
   * case a stall is not the client's fault.
   */
  boolean waitsForTurn(long now) {
    return awaitsCapacity && memory.needsTurn() && !hasTimedOut(now);
  }

  boolean awaitsCapacity() {
    return awaitsCapacity;
  }

  void stop() {
    reader.clear();
    memory.endReadRetry();
    setWaiting(/* waits= */ false, 0);
  }

  /**
   * Returns whether another command may be submitted. Unauthenticated connections run one command
   * at a time, because the next command's size limits depend on the outcome of AUTH.
   */
  private boolean maySubmitMore() {
    int unanswered = client.session.pendingCount();
    int limit = lastWrites ? window : Math.min(window, MAX_WINDOW_AFTER_READ);
    return unanswered == 0 || (unanswered < limit && client.identity.isAuthenticated());
  }

  /** Decodes or submits the next command. Returns false if the connection must wait. */
  private boolean processNext(long now) {
    // A balancer that has just started briefly waits for the cluster's metadata and users.
    if (clients.isStarting()) {
      return false;
    }
    Decoded next = reader.peek();
    if (next != null && !clients.hasAccessRules()) {
      return closeForLackOfRules(now);
    }
    switch (next) {
      case null -> {
        if (reader.isInsideCommand() && !memory.mayReceive()) {
          return awaitMemory(now);
        }
        reader.decode(client.identity.isAuthenticated(), client.session.retainedBytes(), now);
        // Decoding part of a command ends the wait. A complete one still needs admission.
        if (reader.peek() == null) {
          setWaiting(/* waits= */ false, now);
        }
      }
      case Decoded.Command decoded -> {
        return submit(decoded, now);
      }
      case Decoded.Oversized oversized -> {
        if (!memory.tryReserve() && !memory.needsTurn()) {
          return rejectIfTimedOut(oversized.error(), now);
        }
        rejectOversized(oversized, now);
      }
      case Decoded.Malformed malformed ->
          connection.fail(malformed.error(), CloseReason.PROTOCOL_ERROR);
      // An HTTP request may be a cross-protocol attack from a browser.
      case Decoded.HttpLine _ -> connection.close(CloseReason.PROTOCOL_ERROR);
    }
    return true;
  }

  private void rejectOversized(Decoded.Oversized oversized, long now) {
    List<ByteString> args = oversized.firstArguments();
    PortCommand command = args.isEmpty() ? null : service.find(args);
    RedisLimit limit = oversized.argumentTooLong() ? RedisLimit.VALUE_SIZE : RedisLimit.MEMORY;
    reportLimit(limit, command, args, oversized.error());
    reader.consume();
    reject(command, oversized.error(), /* oversized= */ true, now);
  }

  void reportLimit(
      RedisLimit limit, @Nullable PortCommand command, List<ByteString> args, Reply.Failure error) {
    List<ByteString> keys = command == null ? List.of() : command.spec.keys(args);
    ByteString key =
        keys.isEmpty()
            ? ByteString.EMPTY
            : RedisKeys.of(client.session.database(), keys.getFirst());
    String name = command == null ? "unknown" : command.spec.name();
    clients.metrics().limitExceeded(limit, name, key, error.text().toStringUtf8());
  }

  private boolean submit(Decoded.Command decoded, long now) {
    PortCommand command = service.find(decoded.arguments());
    var _ = client.identity.permit(); // charges resource use to the current user
    if ((retriesRead && !memory.mayRetryRead()) || !memory.mayReceive()) {
      return awaitMemory(now);
    }
    InputLimits limits = clients.inputLimits();
    if (command != null
        && decoded.arguments().size() > limits.maxKeys()
        && command.spec.keys(decoded.arguments()).size() > limits.maxKeys()) {
      Reply.Failure error = Reply.error(limits.tooManyKeys("a command may have"));
      rejectOversized(
          new Decoded.Oversized(error, decoded.arguments(), /* argumentTooLong= */ false), now);
      return true;
    }
    if (command != null && awaitsValueLimit(command.spec, decoded.arguments())) {
      return rejectIfTimedOut(VALUE_LIMIT_UNKNOWN, now);
    }
    if (command != null && command.spec.needsCluster() && !connection.isBlocked()) {
      quota.countAsRunning();
    }
    reader.consume();
    retriesRead = false;
    setWaiting(/* waits= */ false, now);
    // The count is negative outside a MULTI.
    queuePosition = client.session.queuedInMulti() < 0 ? 0 : queuePosition;

    // The memory of the queued MULTI and the watched keys is now charged to EXEC.
    boolean isExec = command != null && command.spec.sessionHandling() == SessionAction.EXEC;
    long bytes = decoded.heapBytes() + (isExec ? client.session.retainedBytes() : 0);
    ReceivedCommand received =
        new ReceivedCommand(client, command, decoded.arguments(), bytes, now);
    memory.queuedBytes += bytes;
    lastWrites = command != null && command.writes;
    client.lastCommand = received.spec;
    client.lastActiveNanos = now;
    client.session.submit(received);
    boolean publishes = command != null && command.spec.sessionHandling() == SessionAction.PUBLISH;
    if (publishes && !delayedPublish && clients.loops().size() > 1) {
      // redis-py may send SUBSCRIBE on one connection, and then PUBLISH on another without waiting
      // for the confirmation. Delay the PUBLISH until the other event loops have read their
      // sockets, or it could overtake the SUBSCRIBE, and the subscriber would miss the message.
      delayedPublish = true;
      client.loop.afterAllHaveRead(clients.loops(), client.session.pause(received));
    } else if (command != null && command.spec.has(CommandFlag.LARGE_LOCAL_REPLY)) {
      client.loop.runInTurn(clients.loops(), connection, client.session.pause(received));
    }
    return true;
  }

  /**
   * Returns whether a write must wait until the cluster's value size limit has been read from the
   * metadata group. At startup all writes wait, because a short script can create a large value.
   * Later only writes above a conservative guess of the limit wait, so that clients keep working
   * while that group is unavailable.
   */
  private boolean awaitsValueLimit(CommandSpec command, List<ByteString> args) {
    AdmissionControl admission = clients.host().admission();
    return !admission.knowsValueLimit()
        && (command.mayWrite() || command.sessionHandling() == SessionAction.PUBLISH)
        && (clients.isWithinStartupGrace()
            || args.stream().mapToLong(ByteString::size).sum()
                > admission.conservativeMaxValueBytes());
  }

  /** Like {@link #rejectIfTimedOut}, but restarts the timeout as the connections ahead progress. */
  private boolean awaitMemory(long now) {
    if (memory.isAdvancing() && now - waitingSinceNanos < MAX_MEMORY_WAIT_NANOS) {
      progressNanos = now;
    }
    return rejectIfTimedOut(
        retriesRead ? Reply.error("TRYAGAIN " + NO_MEMORY_FOR_REPLY) : NO_MEMORY, now);
  }

  /**
   * Closes the connection because the access rules are not loaded yet. If it stayed open, the rules
   * could arrive just after a MULTI was rejected, and the following commands would run outside any
   * transaction.
   *
   * <p>Connection-level commands and subscriptions wait for the rules until the timeout, and the
   * connection then closes without an error reply. After a handshake error, ioredis fails all
   * pending commands, and a failed SUBSCRIBE terminates its process.
   *
   * @return false if the command must keep waiting
   */
  private boolean closeForLackOfRules(long now) {
    PortCommand command = nextCommand();
    if (command == null
        || (command.localHandler == null
            && !command.spec.sessionHandling().changesSubscriptions())) {
      connection.fail(RULES_NOT_LOADED, CloseReason.ACCESS_RULES_NOT_LOADED);
    } else if (hasTimedOutWhileIdle(now)) {
      connection.drainAndClose(CloseReason.ACCESS_RULES_NOT_LOADED);
    } else {
      return false;
    }
    return true;
  }

  /** Rejects the next command and returns true if its wait for admission has timed out. */
  private boolean rejectIfTimedOut(Reply error, long now) {
    if (!hasTimedOutWhileIdle(now)) {
      return false;
    }
    PortCommand command = nextCommand();
    if (command != null && command.spec.sessionHandling().changesSubscriptions()) {
      connection.drainAndClose(
          CloseReason.NO_CAPACITY); // clients do not resubscribe after an error
    } else if (!mayChangeConnection(command) && reader.dropCommand()) {
      retriesRead = false;
      reject(command, error, /* oversized= */ false, now);
    } else {
      connection.fail(error, CloseReason.NO_CAPACITY);
    }
    return true;
  }

  /** Whether the wait has timed out, with no command or reply of this connection pending. */
  private boolean hasTimedOutWhileIdle(long now) {
    return awaitsCapacity && hasTimedOut(now) && connection.isIdle();
  }

  private boolean hasTimedOut(long now) {
    return now - progressNanos >= clients.host().admission().limits().maxTimeout().toNanos();
  }

  private @Nullable PortCommand nextCommand() {
    List<ByteString> args = reader.commandArgs();
    return args.isEmpty() ? null : service.find(args);
  }

  /** Whether dropping the next command could change the meaning of later ones. */
  private boolean mayChangeConnection(@Nullable PortCommand next) {
    return next == null
        ? reader.peek() == null && reader.commandArgs().isEmpty() // the name has not arrived yet
        : next.spec.has(CommandFlag.CHANGES_CONNECTION);
  }

  private void setWaiting(boolean waits, long now) {
    if (waits != awaitsCapacity) {
      awaitsCapacity = waits;
      waitingSinceNanos = now;
      progressNanos = now;
      queuePosition = waits && queuePosition == 0 ? client.loop.nextTicket() : queuePosition;
      client.loop.setWaiting(queuePosition, connection, waits);
    }
  }
}
