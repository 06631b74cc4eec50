package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.gate.RequestKind;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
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
 * waits until admission control has capacity for it, and is rejected if the wait times out. To
 * avoid deadlock, a partly received command may instead continue on a loan (one of a few permits to
 * use memory without a reservation).
 */
final class CommandIntake {
  private static final Reply NO_RULES =
      Reply.error("LOADING the balancer has not loaded the access rules yet");
  private static final Reply NO_MEMORY =
      Reply.error("TRYAGAIN the balancer has no memory for the command");
  static final String NO_MEMORY_FOR_REPLY = "the balancer has no memory for the reply";
  private static final Reply NO_LIMIT =
      Reply.error("TRYAGAIN the balancer has not read the cluster's limit of a value yet");
  private static final Reply TOO_BUSY = Reply.error("TRYAGAIN too many operations are in flight");

  // The window of unanswered commands grows with each small reply, and shrinks with a large one.
  private static final int FIRST_WINDOW = 16;
  private static final int MAX_WINDOW = 512;
  static final int WINDOW_BYTES = 4 << 20;

  /** The maximum wait for memory, even while other connections make progress. */
  private static final long MAX_MEMORY_WAIT_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final ClientConnection connection;
  private final RedisClients clients;
  private final CommandService service;
  private final GateShare share;
  private final ConnectionMemory memory;
  private final CommandReader reader;

  private final RedisClient client;
  private boolean waitsForRoom;
  private boolean heldPublish;
  private int window = FIRST_WINDOW;
  private long waitingSinceNanos;

  /** The time at which the wait began, or the connections that hold loans last made progress. */
  private long progressNanos;

  private long seenProgress;

  /**
   * This connection's position in the loop's wait queue, or 0 if it has none. The position is kept
   * for a whole command or MULTI.
   */
  private long ticket;

  /** Whether the next command is the retry of a read whose reply was dropped for lack of memory. */
  private boolean repeatsRead;

  CommandIntake(
      RedisClient client,
      RedisClients clients,
      CommandService service,
      GateShare share,
      ConnectionMemory memory,
      CommandReader reader) {
    this.connection = client.connection;
    this.clients = clients;
    this.service = service;
    this.share = share;
    this.memory = memory;
    this.reader = reader;
    this.client = client;
  }

  /**
   * Submits as many commands as admission control allows, and returns whether it submitted any.
   *
   * @param inTurn whether all connections that have waited longer have just been retried
   */
  boolean take(boolean inTurn, long now) {
    heldPublish = false;
    int before = client.session.unanswered();
    boolean hasRoom = true;
    while (hasRoom && !reader.isEmpty() && mayTakeMore()) {
      hasRoom = step(inTurn, now);
    }
    setWaiting(!hasRoom, now);
    return client.session.unanswered() > before;
  }

  /** Queues an error in place of a command that is dropped. */
  void reject(@Nullable PortCommand command, Reply error, boolean oversized, long now) {
    client.session.submit(
        new ReceivedCommand(client, command, List.of(), 0, now).dropped(error, oversized));
  }

  void answered(ReceivedCommand command, long replyBytes) {
    memory.unansweredBytes -= command.heapBytes;
    window =
        Math.clamp(WINDOW_BYTES / Math.max(1, replyBytes), 1, Math.min(MAX_WINDOW, window + 1));
  }

  /**
   * Requeues a read whose reply was dropped for lack of memory. No later command may have arrived.
   */
  void repeat(ReceivedCommand read) {
    reader.putBack(new Decoded.Words(read.words, (int) read.heapBytes));
    repeatsRead = true;
  }

  /**
   * Returns whether the connection is waiting for other connections to release a loan, in which
   * case a stall is not the client's fault.
   */
  boolean waitsForLoan(long now) {
    return waitsForRoom && memory.needsLoan() && !hasTimedOut(now);
  }

  boolean waitsForRoom() {
    return waitsForRoom;
  }

  void stop() {
    reader.clear();
    memory.endRepeatedRead();
    setWaiting(false, 0);
  }

  /**
   * Returns whether another command may be submitted. Unauthenticated connections run one command
   * at a time, because the next command's size limits depend on the outcome of AUTH.
   */
  private boolean mayTakeMore() {
    int unanswered = client.session.unanswered();
    return unanswered == 0 || (unanswered < window && client.identity.isAuthenticated());
  }

  /** Decodes or submits the next command. Returns false if the connection must wait. */
  private boolean step(boolean inTurn, long now) {
    if (clients.isStarting()) {
      return false;
    }
    Decoded next = reader.peek();
    if (next != null && !clients.hasRules()) {
      return closeForLackOfRules(now);
    }
    switch (next) {
      case null -> {
        if (reader.isInsideCommand() && !hasMemory(inTurn)) {
          return awaitMemory(now);
        }
        reader.decode(client.identity.isAuthenticated(), client.session.keptBytes(), now);
        // Decoding part of a command ends the wait. A complete one still needs admission.
        if (reader.peek() == null) {
          setWaiting(false, now);
        }
      }
      case Decoded.Words words -> {
        return submit(words, inTurn, now);
      }
      case Decoded.Oversized oversized -> {
        if (!memory.tryHold() && !memory.needsLoan()) {
          return giveUp(oversized.error(), now);
        }
        rejectOversized(oversized, now);
      }
      case Decoded.Malformed malformed -> connection.fail(malformed.error(), CloseReason.NOT_REDIS);
      case Decoded.HttpLine _ -> connection.close(CloseReason.NOT_REDIS);
    }
    return true;
  }

  private void rejectOversized(Decoded.Oversized oversized, long now) {
    List<ByteString> words = oversized.firstWords();
    PortCommand command = words.isEmpty() ? null : service.find(words);
    RedisLimit limit = oversized.byOneWord() ? RedisLimit.VALUE_SIZE : RedisLimit.MEMORY;
    reportLimit(limit, command, words, oversized.error());
    reader.take();
    reject(command, oversized.error(), true, now);
  }

  void reportLimit(
      RedisLimit limit,
      @Nullable PortCommand command,
      List<ByteString> words,
      Reply.Failure error) {
    List<ByteString> keys = command == null ? List.of() : command.spec.keys(words);
    ByteString key =
        keys.isEmpty()
            ? ByteString.EMPTY
            : RedisKeys.of(client.session.database(), keys.getFirst());
    String name = command == null ? "unknown" : command.spec.name();
    clients.metrics().limitExceeded(limit, name, key, error.text().toStringUtf8());
  }

  private boolean submit(Decoded.Words words, boolean inTurn, long now) {
    PortCommand command = service.find(words.words());
    var _ = client.identity.permit(); // charges the current principal from here on
    if ((repeatsRead && !memory.mayRepeatRead(inTurn)) || !hasMemory(inTurn)) {
      return awaitMemory(now);
    }
    InputLimits limits = clients.spare().inputLimits;
    if (command != null
        && words.words().size() > limits.maxKeys()
        && command.spec.keys(words.words()).size() > limits.maxKeys()) {
      Reply.Failure error = Reply.error(limits.tooManyKeys("a command may have"));
      rejectOversized(new Decoded.Oversized(error, words.words(), false), now);
      return true;
    }
    if (command != null && awaitsValueLimit(command.spec, words.words())) {
      return giveUp(NO_LIMIT, now);
    }
    if (command != null && needsPlace(command.spec) && !share.countAs(RequestKind.OPERATION)) {
      return giveUp(TOO_BUSY, now);
    }
    reader.take();
    repeatsRead = false;
    setWaiting(false, now);
    ticket = client.session.queuedInMulti() < 0 ? 0 : ticket;

    // The memory of the queued MULTI and the watched keys is now charged to EXEC.
    boolean isExec = command != null && command.spec.action() == SessionAction.EXEC;
    long bytes = words.heapBytes() + (isExec ? client.session.keptBytes() : 0);
    ReceivedCommand received = new ReceivedCommand(client, command, words.words(), bytes, now);
    memory.unansweredBytes += bytes;
    client.lastCommand = received.spec;
    client.usedNanos = now;
    client.session.submit(received);
    boolean publishes = command != null && command.spec.action() == SessionAction.PUBLISH;
    if (publishes && !heldPublish && clients.loops().size() > 1) {
      // Delays the PUBLISH until the other loops have read their sockets, because redis-py
      // publishes without waiting for the confirmation of another connection's SUBSCRIBE.
      heldPublish = true;
      client.loop.afterAllHaveRead(clients.loops(), client.session.hold(received));
    }
    return true;
  }

  /**
   * Returns whether a write must wait until the cluster's value size limit is known. At startup all
   * writes wait, because a short script can create a large value. Later only large writes wait, so
   * that clients keep working while the metadata group is unavailable.
   */
  private boolean awaitsValueLimit(CommandSpec command, List<ByteString> words) {
    Gate gate = clients.host().gate();
    return !gate.knowsValueLimit()
        && (command.mayWrite() || command.action() == SessionAction.PUBLISH)
        && (clients.isNew()
            || words.stream().mapToLong(ByteString::size).sum() > gate.certainValueBytes());
  }

  /** Whether the command counts against the limit of operations in flight. */
  private boolean needsPlace(CommandSpec command) {
    return command.needsCluster()
        && !connection.isBlocked()
        && (!client.session.isRefusing() || command.action().changesSubscriptions());
  }

  private boolean hasMemory(boolean inTurn) {
    return memory.tryHold() || memory.mayBorrow(inTurn);
  }

  /**
   * Works like {@link #giveUp}, but restarts the timeout whenever the connections that hold loans
   * make progress.
   */
  private boolean awaitMemory(long now) {
    long progress = memory.progressOfOthers(repeatsRead);
    if ((progress != seenProgress || memory.isLargeInputPaused())
        && now - waitingSinceNanos < MAX_MEMORY_WAIT_NANOS) {
      seenProgress = progress;
      progressNanos = now;
    }
    return giveUp(repeatsRead ? Reply.error("TRYAGAIN " + NO_MEMORY_FOR_REPLY) : NO_MEMORY, now);
  }

  /**
   * Closes the connection because the access rules are not loaded yet. If it stayed open, the rules
   * could arrive after a rejected MULTI, and the rest of the transaction would run.
   * Connection-level commands and subscriptions wait first, and then get no reply: after a
   * handshake error ioredis fails all pending commands, and a failed SUBSCRIBE terminates its
   * process.
   *
   * @return false if the command must keep waiting
   */
  private boolean closeForLackOfRules(long now) {
    PortCommand command = nextCommand();
    if (command == null
        || (command.local == null && !command.spec.action().changesSubscriptions())) {
      connection.fail(NO_RULES, CloseReason.NO_RULES);
    } else if (hasWaitedInVain(now)) {
      connection.finish(CloseReason.NO_RULES);
    } else {
      return false;
    }
    return true;
  }

  /** Rejects the next command and returns true if its wait for admission has timed out. */
  private boolean giveUp(Reply error, long now) {
    if (!hasWaitedInVain(now)) {
      return false;
    }
    PortCommand command = nextCommand();
    if (command != null && command.spec.action().changesSubscriptions()) {
      connection.finish(CloseReason.NO_ROOM); // clients do not resubscribe after an error
    } else if (!mayChangeConnection(command) && reader.dropCommand()) {
      repeatsRead = false;
      reject(command, error, false, now);
    } else {
      connection.fail(error, CloseReason.NO_ROOM);
    }
    return true;
  }

  /** Whether the wait has timed out, with no command or reply of this connection pending. */
  private boolean hasWaitedInVain(long now) {
    return waitsForRoom && hasTimedOut(now) && connection.isQuiet();
  }

  private boolean hasTimedOut(long now) {
    return now - progressNanos >= clients.host().gate().limits().maxTimeout().toNanos();
  }

  private @Nullable PortCommand nextCommand() {
    List<ByteString> words = reader.commandWords();
    return words.isEmpty() ? null : service.find(words);
  }

  /** Whether dropping the next command could change the meaning of later ones. */
  private boolean mayChangeConnection(@Nullable PortCommand next) {
    return next == null
        ? reader.peek() == null && reader.commandWords().isEmpty() // the name has not arrived yet
        : next.spec.has(CommandFlag.CHANGES_CONNECTION);
  }

  private void setWaiting(boolean waits, long now) {
    if (waits != waitsForRoom) {
      waitsForRoom = waits;
      waitingSinceNanos = now;
      progressNanos = now;
      ticket = waits && ticket == 0 ? client.loop.nextTicket() : ticket;
      client.loop.setWaiting(ticket, connection, waits);
    }
  }
}
