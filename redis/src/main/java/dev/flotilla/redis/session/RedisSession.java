package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.lane.Caller;
import dev.flotilla.redis.lane.Invocation;
import dev.flotilla.redis.lane.Job;
import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.Handover;
import dev.flotilla.redis.session.SessionPeer.Fate;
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
import java.util.function.Consumer;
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
  private record Dropped(Supplier<Reply> reply, Fate fate) implements Submitted {}

  private final SessionContext context;
  private final SessionPeer peer;
  private final Caller caller;
  private final Deque<Submitted> waiting = new ArrayDeque<>(1);
  private final ReplyQueue started = new ReplyQueue();
  private final MultiState multi = new MultiState();
  private final PipelineState pipeline = new PipelineState();
  private final SessionSubscriptions subscriptions;
  private State state = State.IDLE;
  private @Nullable BlockingJob blocking;

  /** Whether the next command is beyond its rate, and will ask again. */
  private boolean paused;

  private long submitted;
  private int database;

  public RedisSession(SessionContext context, SessionPeer peer) {
    this.context = context;
    this.peer = peer;
    this.caller = new Caller(peer);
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
    add(new Dropped(() -> multi.reject(null, error), fateOf(error)));
  }

  /** Like {@link #refuse}, for a command that is too large. */
  public void refuseOversized(Reply.Failure error) {
    add(new Dropped(() -> multi.rejectOversized(error), Fate.REJECTED));
  }

  private void add(Submitted command) {
    if (state != State.CLOSED) {
      if (!continuesPipeline()) {
        pipeline.begin();
      }
      submitted++;
      waiting.add(command);
    }
  }

  /**
   * The client sends no more, and may have gone. Its commands still run, but one that is refused
   * gets no new attempt, and none behind it takes effect.
   */
  public void endInput() {
    caller.endInput();
  }

  /** The connection has replaced a reply by TRYAGAIN. No started command may be a write. */
  public void refuseRest() {
    pipeline.refuse();
  }

  /** Whether the commands that are submitted now will be refused, and so need no room. */
  public boolean isRefusing() {
    return pipeline.isRefused() && continuesPipeline();
  }

  private boolean continuesPipeline() {
    return unanswered() > 0
        || peer.continuesPipeline()
        || (pipeline.isRefused() && caller.hasEndedInput());
  }

  /** Starts the submitted commands. */
  public void flush() {
    advance();
  }

  /**
   * Drops the commands that have not started. The others may still take effect, as after {@link
   * #endInput}, but a blocking one only if its transaction has been sent.
   */
  public void close() {
    state = State.CLOSED;
    waiting.clear();
    caller.endInput();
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
    return state == State.CLOSED ? 0 : waiting.size() + started.size();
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
        ReplyQueue.Slot answered = started.poll();
        if (answered != null) {
          replied = true;
          peer.reply(answered.reply(), answered.fate());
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
    if (waiting.isEmpty() || paused || !started.isOpen()) {
      return false;
    }
    return switch (waiting.element()) {
      case Words words -> tryToStart(words.command);
      case Dropped dropped -> {
        waiting.remove();
        answerNow(dropped.reply.get(), dropped.fate);
        yield true;
      }
    };
  }

  private boolean tryToStart(List<ByteString> command) {
    CommandSpec spec = context.table().find(command);
    if (spec == null || !spec.accepts(command.size())) {
      waiting.remove();
      answerNow(multi.reject(spec, context.table().refusal(command)), Fate.REJECTED);
      return true;
    }
    boolean local = peer.isLocal(spec);
    boolean queued = multi.isOpen() && !spec.has(CommandFlag.RUNS_IN_MULTI);
    if (!queued && !hasItsTurn(spec, command, local)) {
      return false;
    }
    Reply refusal = pipeline.refuses(spec) ? EngineErrors.WITHDRAWN : peer.admit(spec, command);
    if (state == State.CLOSED || (refusal != null && outwaits(spec, refusal))) {
      return false;
    }
    waiting.remove();
    Reply instead = refusal == null ? subscriptions.replacement(spec, command) : refusal;
    if (instead != null) {
      multi.noteFailureOf(spec);
      answerNow(multi.reject(spec, instead), fateOf(instead));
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

  /** Whether the next command is kept from this error, by a pause or by closing. */
  private boolean outwaits(CommandSpec spec, Reply refusal) {
    if (!EngineErrors.isPassing(refusal) || pipeline.refuses(spec)) {
      return false;
    }
    if (!caller.hasEndedInput() && pipeline.pauses(spec, multi.isOpen())) {
      paused = true;
      context
          .environment()
          .after(
              PipelineState.PAUSE_NANOS,
              () -> {
                paused = false;
                if (caller.hasEndedInput()) {
                  pipeline.refuse();
                }
                advance();
              });
      return true;
    }
    if (spec.action().changesSubscriptions() && !multi.isOpen()) {
      paused = true;
      peer.disconnect(Subscriber.Fault.NOT_BEGUN);
    }
    return paused;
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
        case BEGIN_MULTI -> answerNow(multi.begin(database));
        case EXEC -> exec(multi.exec());
        case DISCARD -> answerNow(multi.discard());
        case UNWATCH -> answerNow(multi.unwatch());
        case WATCH -> {
          Invocation watch = invocation(spec, command);
          multi.check(watch);
          startJob(watch);
        }
        case SELECT -> {
          database = Arguments.database(command.get(1));
          answerNow(Reply.OK);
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
              reply -> answer(slot, reply, fateOf(reply)));
        }
        case NONE, PUBLISH, PING -> startJob(invocation(spec, command));
      }
    } catch (CommandError e) {
      multi.noteFailureOf(spec);
      answerNow(e.reply(), EngineErrors.isDenial(e.reply()) ? Fate.REJECTED : Fate.RAN);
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
                conclude(slot, result, reply, true);
              });
      blocking.start(newJob(List.of(command), null, blocking));
    } else {
      startJob(slot, command);
    }
  }

  private void startJob(ReplyQueue.Slot slot, Invocation command) {
    CommandSpec spec = command.spec();
    startJob(
        slot,
        List.of(command),
        null,
        result -> {
          if (!spec.needsCluster() && result.outcome().isRefusal()) {
            startJob(slot, command); // it has only shared the fate of its batch
            return;
          }
          if (spec.action() == SessionAction.WATCH && state != State.CLOSED) {
            multi.watch(result.revisions());
            if (result.reply() instanceof Reply.Failure) {
              multi.noteFailureOf(spec);
            }
          }
          conclude(slot, result, result.reply(), false);
        });
  }

  private void startJob(
      ReplyQueue.Slot slot,
      List<Invocation> commands,
      @Nullable Map<ByteString, Long> watched,
      Consumer<JobResult> whenEnded) {
    Job.Listener listener =
        new Job.Listener() {
          @Override
          public void ended(JobResult result) {
            whenEnded.accept(result);
          }

          @Override
          public void inDoubt() {
            started.holdBehind(slot);
          }
        };
    context.lanes().add(slot.awaits(newJob(commands, watched, listener)));
  }

  private Job newJob(
      List<Invocation> commands, @Nullable Map<ByteString, Long> watched, Job.Listener listener) {
    return new Job(caller, commands, database, watched, context.random().nextLong(), listener);
  }

  // ---- MULTI ----

  private void enqueue(CommandSpec spec, List<ByteString> command, boolean local) {
    try {
      if (spec.has(CommandFlag.NO_MULTI) || spec.action().changesSubscriptions()) {
        throw new CommandError("ERR Command not allowed inside a transaction");
      }
      answerNow(multi.add(local ? Invocation.local(spec, command) : invocation(spec, command)));
    } catch (CommandError e) {
      answerNow(multi.reject(spec, e.reply()), Fate.REJECTED);
    }
  }

  private void exec(MultiState.Exec exec) {
    Reply abort = exec.abort();
    if (abort != null) {
      answerNow(abort);
      return;
    }
    KeyRights rights = peer.rights();
    List<Invocation> commands = exec.queue().commands();
    commands.replaceAll(command -> command.withRights(rights));
    boolean changesSession = exec.queue().changesSession();
    ReplyQueue.Slot slot = started.add(changesSession);
    startJob(
        slot,
        commands,
        exec.watched(),
        result -> {
          if (changesSession && result.reply() instanceof Reply.Array replies) {
            noteRun(result);
            database = result.database();
            answerLater(slot, LocalReplies.fill(commands, replies, this::runLocal));
          } else {
            conclude(slot, result, result.reply(), true);
          }
        });
  }

  private CompletableFuture<Reply> runLocal(Invocation command) {
    return state == State.CLOSED
        ? new CompletableFuture<>()
        : Handover.toLoop(
            peer.runLocal(command.spec(), command.arguments()), context.environment().loop());
  }

  // ---- answering ----

  /**
   * @param standsAlone see {@link PipelineState#shouldConnectAgain}
   */
  private void conclude(ReplyQueue.Slot slot, JobResult result, Reply reply, boolean standsAlone) {
    // A blocking command may replace the reply of its last run.
    boolean isOwn = reply.equals(result.reply());
    if (isOwn && result.outcome().isRefusal()) {
      boolean isDown = result.outcome() == JobResult.Outcome.GROUP_DOWN;
      boolean loading = isDown && unanswered() == 1 && pipeline.shouldConnectAgain(standsAlone);
      answer(slot, loading ? EngineErrors.LOADING : reply, Fate.REFUSED);
      return;
    }
    noteRun(result);
    if (result.outcome() == JobResult.Outcome.UNKNOWN && caller.hasEndedInput()) {
      refuseBehind(slot); // its client has probably timed out, and sent them again
    }
    Fate own = result.outcome() == JobResult.Outcome.REJECTED ? Fate.REJECTED : Fate.RAN;
    answer(slot, reply, isOwn ? own : unlessPassing(reply, Fate.RAN));
  }

  private void noteRun(JobResult result) {
    pipeline.noteUseOfKeys();
    JobResult.Denial denial = result.denial();
    if (denial != null) {
      peer.denied(denial.key(), denial.write());
    }
  }

  /** For what a command gets in place of running. */
  private static Fate fateOf(Reply reply) {
    return unlessPassing(reply, reply instanceof Reply.Failure ? Fate.REJECTED : Fate.RAN);
  }

  private static Fate unlessPassing(Reply reply, Fate fate) {
    return EngineErrors.isPassing(reply) ? Fate.REFUSED : fate;
  }

  private void answerNow(Reply reply) {
    answerNow(reply, Fate.RAN);
  }

  private void answerNow(Reply reply, Fate fate) {
    answer(started.add(false), reply, fate);
  }

  private void answer(ReplyQueue.Slot slot, Reply reply, Fate fate) {
    started.fill(slot, reply, fate);
    if (fate == Fate.REFUSED) {
      refuseBehind(slot);
    }
    advance();
  }

  private void refuseBehind(ReplyQueue.Slot slot) {
    pipeline.refuse();
    started.withdrawBehind(slot);
  }

  private void answerLater(ReplyQueue.Slot slot, CompletableFuture<Reply> reply) {
    if (reply.state() == Future.State.SUCCESS) {
      answer(slot, reply.resultNow(), unlessPassing(reply.resultNow(), Fate.RAN));
      return;
    }
    var unused =
        Handover.toLoop(reply, context.environment().loop())
            .whenComplete((result, bug) ->
                answerLater(
                    slot,
                    CompletableFuture.completedFuture(
                        bug == null ? result : EngineErrors.INTERNAL)));
  }
}
