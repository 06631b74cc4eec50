package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.lane.Invocation;
import dev.flotilla.redis.lane.Job;
import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.lane.Lanes;
import dev.flotilla.redis.lane.MultiReplies;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.Handover;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyRights;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The commands of one connection. They take effect and are answered in their order.
 *
 * <p>Most commands go to a lane at once. A <i>barrier</i> waits for all earlier ones, and the later
 * ones wait for it.
 */
public final class RedisSession {
  private enum State {
    IDLE,
    /** It is inside {@link #advance}, which its callbacks call again. */
    ADVANCING,
    CLOSED
  }

  /** A command that has not started. */
  private sealed interface Submitted {}

  private record Words(List<ByteString> command) implements Submitted {}

  /** One that the connection has dropped. */
  private record Dropped(Supplier<Reply> reply) implements Submitted {}

  private final SessionContext context;
  private final SessionPeer peer;
  private final Lanes.Seat seat = new Lanes.Seat();
  private final Deque<Submitted> waiting = new ArrayDeque<>(1);
  private final ReplyQueue started = new ReplyQueue();
  private final MultiState multi = new MultiState();
  private final PipelineState pipeline = new PipelineState();
  private final SessionSubscriptions subscriptions;
  private State state = State.IDLE;
  private @Nullable BlockingJob blocking;
  private long submitted;
  private int database;

  public RedisSession(SessionContext context, SessionPeer peer) {
    this.context = context;
    this.peer = peer;
    this.subscriptions = new SessionSubscriptions(context, peer);
  }

  /**
   * Adds a command, which does not start before {@link #flush}.
   *
   * @param command not empty; its name comes first
   */
  public void submit(List<ByteString> command) {
    add(new Words(command));
  }

  /** Takes the place of a command that the connection has dropped. It also spoils a MULTI. */
  public void refuse(Reply error) {
    add(new Dropped(() -> multi.reject(null, error)));
  }

  /** Like {@link #refuse}, for a command that is too large. */
  public void refuseOversized(Reply.Failure error) {
    add(new Dropped(() -> multi.rejectOversized(error)));
  }

  private void add(Submitted command) {
    if (state != State.CLOSED) {
      if (unanswered() == 0) {
        pipeline.begin();
      }
      submitted++;
      waiting.add(command);
    }
  }

  /** Starts the submitted commands. */
  public void flush() {
    advance();
  }

  /**
   * Drops the commands that have not started. The others may still take effect, but a blocking one
   * only if its transaction has been sent.
   */
  public void close() {
    state = State.CLOSED;
    waiting.clear();
    started.clear();
    if (blocking != null) {
      blocking.abandon();
    }
    reset();
  }

  /** Ends a MULTI, forgets the watched keys and the subscriptions, and selects database 0. */
  public void reset() {
    multi.end();
    database = 0;
    subscriptions.close();
  }

  /** Ends a blocked command as its timeout would, or with an error. False if none is blocked. */
  public boolean unblock(boolean asError) {
    return blocking != null && blocking.unblock(asError);
  }

  /** The number of channels that it has subscribed to by name. */
  public int channels() {
    return subscriptions.channels();
  }

  public int patterns() {
    return subscriptions.patterns();
  }

  /** The database of the next command, which follows the SELECTs that a MULTI has queued. */
  public int database() {
    return multi.database(database);
  }

  /** The number of commands in the open MULTI, or -1 if there is none. */
  public int queuedInMulti() {
    return multi.queued();
  }

  /** About the memory of the open MULTI and of the watched keys. */
  public long keptBytes() {
    return multi.heapBytes();
  }

  /** The number of submitted commands without a reply. */
  public int unanswered() {
    return waiting.size() + started.size();
  }

  /** Sends the replies that are ready, and starts the commands whose turn has come. */
  private void advance() {
    if (state != State.IDLE) {
      return;
    }
    state = State.ADVANCING;
    boolean replied = false;
    try {
      while (state == State.ADVANCING) {
        Reply reply = started.poll();
        if (reply != null) {
          replied = true;
          peer.reply(reply);
        } else if (!startNext()) {
          break;
        }
      }
    } finally {
      state = state == State.CLOSED ? state : State.IDLE;
    }
    if (replied && state != State.CLOSED) {
      peer.flush();
    }
  }

  // ---- starting commands ----

  private boolean startNext() {
    if (waiting.isEmpty() || !started.isOpen()) {
      return false;
    }
    return switch (waiting.element()) {
      case Words words -> tryToStart(words.command);
      case Dropped dropped -> {
        waiting.remove();
        started.addAnswered(dropped.reply.get());
        yield true;
      }
    };
  }

  private boolean tryToStart(List<ByteString> command) {
    CommandSpec spec = context.table().find(command);
    if (spec == null || !spec.accepts(command.size())) {
      waiting.remove();
      started.addAnswered(multi.reject(spec, context.table().refusal(command)));
      return true;
    }
    boolean local = peer.isLocal(spec);
    boolean queued = multi.isOpen() && !spec.has(CommandFlag.RUNS_IN_MULTI);
    if (!queued && !hasItsTurn(spec, command, local)) {
      return false;
    }
    waiting.remove();
    Reply refusal = peer.admit(spec, command);
    if (state == State.CLOSED) {
      return false;
    }
    if (refusal == null) {
      refusal = subscriptions.replacement(spec, command);
    }
    if (refusal != null) {
      multi.noteFailureOf(spec);
      started.addAnswered(multi.reject(spec, refusal));
    } else if (queued) {
      enqueue(spec, command, local);
    } else if (local) {
      CompletableFuture<Reply> reply = peer.runLocal(spec, command);
      answerLater(started.add(true), reply);
    } else {
      start(spec, command);
    }
    return true;
  }

  private boolean hasItsTurn(CommandSpec spec, List<ByteString> command, boolean local) {
    if (local || spec.has(CommandFlag.BARRIER)) {
      return started.size() == 0;
    }
    return spec.action() != SessionAction.PUBLISH
        || !subscriptions.holdsBack(command.get(1), this::advance);
  }

  private void start(CommandSpec spec, List<ByteString> command) {
    try {
      switch (spec.action()) {
        case BEGIN_MULTI -> started.addAnswered(multi.begin(database));
        case EXEC -> exec(multi.exec());
        case DISCARD -> started.addAnswered(multi.discard());
        case UNWATCH -> started.addAnswered(multi.unwatch());
        case WATCH -> {
          Invocation watch = invocation(spec, command);
          multi.check(watch);
          startJob(watch);
        }
        case SELECT -> {
          database = Arguments.database(command.get(1));
          started.addAnswered(Reply.OK);
        }
        case FLUSH_DATABASE -> empty(Arguments.flushedDatabases(false, command, database));
        case FLUSH_ALL_DATABASES -> empty(Arguments.flushedDatabases(true, command, database));
        case SUBSCRIBE, SUBSCRIBE_TO_PATTERNS, UNSUBSCRIBE, UNSUBSCRIBE_FROM_PATTERNS -> {
          ReplyQueue.Slot slot = started.add(true);
          subscriptions.change(
              spec,
              command,
              submitted - waiting.size(),
              waiting.size(),
              reply -> answer(slot, reply));
        }
        case NONE, PUBLISH, PING -> startJob(invocation(spec, command));
      }
    } catch (CommandError e) {
      multi.noteFailureOf(spec);
      started.addAnswered(e.reply());
    }
  }

  private Invocation invocation(CommandSpec spec, List<ByteString> command) {
    Invocation invocation =
        Invocation.of(spec, command, database(), peer.rights(), context.maxValueBytes());
    ByteString forbidden = invocation.forbiddenKey();
    if (forbidden != null) {
      peer.denied(forbidden, invocation.writes());
      throw new CommandError(EngineErrors.NO_PERMISSION);
    }
    return invocation;
  }

  private void empty(int[] databases) {
    List<KeyInterval> ranges = new ArrayList<>();
    for (int number : databases) {
      KeyInterval range = KeyInterval.ofPrefix(RedisKeys.prefix(number));
      if (!peer.rights().mayWrite(range)) {
        peer.denied(range.start(), true);
        throw new CommandError(EngineErrors.NO_PERMISSION);
      }
      ranges.add(range);
    }
    pipeline.noteUseOfKeys();
    answerLater(started.add(true), context.listing().delete(ranges));
  }

  private void startJob(Invocation command) {
    CommandSpec spec = command.spec();
    ReplyQueue.Slot slot = started.add(spec.has(CommandFlag.BARRIER));
    if (spec.has(CommandFlag.BLOCKING)) {
      blocking =
          new BlockingJob(
              context,
              peer,
              command,
              (result, reply) -> {
                blocking = null;
                answer(slot, conclude(result, reply, true));
              });
      blocking.start(newJob(List.of(command), null, blocking));
      return;
    }
    context
        .lanes()
        .add(
            newJob(
                List.of(command),
                null,
                result -> {
                  if (spec.action() == SessionAction.WATCH && state != State.CLOSED) {
                    multi.watch(result.revisions());
                    if (result.reply() instanceof Reply.Failure) {
                      multi.noteFailureOf(spec);
                    }
                  }
                  answer(slot, conclude(result, result.reply(), false));
                }));
  }

  private Job newJob(
      List<Invocation> commands, @Nullable Map<ByteString, Long> watched, Job.Listener listener) {
    return new Job(seat, commands, database, watched, context.random().nextLong(), listener);
  }

  // ---- MULTI ----

  private void enqueue(CommandSpec spec, List<ByteString> command, boolean local) {
    try {
      if (spec.has(CommandFlag.NO_MULTI) || spec.action().changesSubscriptions()) {
        throw new CommandError("ERR Command not allowed inside a transaction");
      }
      started.addAnswered(
          multi.add(local ? Invocation.local(spec, command) : invocation(spec, command)));
    } catch (CommandError e) {
      started.addAnswered(multi.reject(spec, e.reply()));
    }
  }

  private void exec(MultiState.Exec exec) {
    Reply abort = exec.abort();
    if (abort != null) {
      started.addAnswered(abort);
      return;
    }
    KeyRights rights = peer.rights();
    List<Invocation> commands = exec.queue().commands();
    commands.replaceAll(command -> command.withRights(rights));
    boolean changesSession = exec.queue().changesSession();
    ReplyQueue.Slot slot = started.add(changesSession);
    context
        .lanes()
        .add(
            newJob(
                commands,
                exec.watched(),
                result -> {
                  Reply reply = conclude(result, result.reply(), false);
                  if (changesSession && reply instanceof Reply.Array replies) {
                    database = result.database();
                    answerLater(
                        slot,
                        runLocalCommands(
                            commands, new ArrayList<>(replies.items()), 0, new MultiReplies()));
                  } else {
                    answer(slot, reply);
                  }
                }));
  }

  /** Runs the local commands of a MULTI that has committed, and fills in their replies. */
  private CompletableFuture<Reply> runLocalCommands(
      List<Invocation> commands, List<Reply> replies, int from, MultiReplies room) {
    for (int i = from; i < commands.size() && state != State.CLOSED; i++) {
      Invocation command = commands.get(i);
      if (command.local()) {
        int index = i;
        return Handover.toLoop(
                peer.runLocal(command.spec(), command.arguments()), context.environment().loop())
            .thenCompose(reply -> {
              replies.set(index, room.add(reply) ? reply : MultiReplies.DROPPED);
              return runLocalCommands(commands, replies, index + 1, room);
            });
      }
    }
    return CompletableFuture.completedFuture(Reply.array(replies));
  }

  // ---- answering ----

  /** Takes note of a job's result, and returns the reply to send. */
  private Reply conclude(JobResult result, Reply reply, boolean hasWaited) {
    JobResult.Denial denial = result.denial();
    if (denial != null && state != State.CLOSED) {
      peer.denied(denial.key(), denial.write());
    }
    if (!result.outcome().isRefusal() || !reply.equals(result.reply())) {
      pipeline.noteUseOfKeys();
      return reply;
    }
    boolean isDown = result.outcome() == JobResult.Outcome.GROUP_DOWN;
    return isDown && unanswered() == 1 && pipeline.shouldConnectAgain(hasWaited)
        ? EngineErrors.LOADING
        : reply;
  }

  private void answer(ReplyQueue.Slot slot, Reply reply) {
    slot.fill(reply);
    advance();
  }

  private void answerLater(ReplyQueue.Slot slot, CompletableFuture<Reply> reply) {
    if (reply.state() == Future.State.SUCCESS) {
      answer(slot, reply.resultNow());
      return;
    }
    var unused =
        Handover.toLoop(reply, context.environment().loop())
            .whenComplete(
                (result, bug) -> answer(slot, bug == null ? result : EngineErrors.INTERNAL));
  }
}
