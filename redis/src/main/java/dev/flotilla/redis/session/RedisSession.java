package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.lane.JobSource;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.session.SessionPeer.Fate;
import dev.flotilla.redis.tracking.Tracker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The commands of one connection. They take effect and are answered in their order.
 *
 * <p>Reads go to the cache, if they are all that the connection has sent. Most other commands go to
 * a lane at once. A <i>barrier</i> waits for all earlier ones, and the later ones wait for it.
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

  /**
   * @param spec null if it is unknown, or has the wrong number of arguments
   */
  private record Words(@Nullable CommandSpec spec, List<ByteString> command) implements Submitted {}

  /** One that the connection has dropped. */
  private record Dropped(Supplier<Reply> reply, Fate fate) implements Submitted {}

  private final SessionContext context;
  private final SessionPeer peer;
  private final EngineAccess access;
  private final JobSource caller;
  private final Deque<Submitted> waiting = new ArrayDeque<>(1);
  private final ReplyQueue started = new ReplyQueue();
  private final MultiState multi = new MultiState();
  private final PipelineState pipeline = new PipelineState();
  private final SessionSubscriptions subscriptions;
  private final Answers answers;
  private final CommandStarter starter;
  private State state = State.IDLE;
  private @Nullable SessionTracking tracking;

  /** Whether the next command is beyond its rate, and will ask again. */
  private boolean paused;

  private long submitted;

  /** The number of the last submitted command that does not suit the cache. */
  private long lastForLane;

  public RedisSession(SessionContext context, SessionHome home, SessionPeer peer) {
    this.access = home.access();
    this.context = context;
    this.peer = peer;
    this.caller = new JobSource(peer);
    this.subscriptions = new SessionSubscriptions(context, peer);
    this.answers =
        new Answers(
            started,
            pipeline,
            caller,
            peer,
            context.environment().loop(),
            this::unanswered,
            this::advance);
    this.starter =
        new CommandStarter(context, home, peer, caller, started, answers, multi, subscriptions);
  }

  /**
   * Adds a command, which does not start before {@link #flush}.
   *
   * @param command not empty; its name comes first
   */
  public void submit(List<ByteString> command) {
    submit(context.table().find(command), command);
  }

  /**
   * @param spec what the table finds for it
   */
  public void submit(@Nullable CommandSpec spec, List<ByteString> command) {
    add(new Words(spec != null && spec.accepts(command.size()) ? spec : null, command));
  }

  /** Takes the place of a command that the connection has dropped. It also spoils a MULTI. */
  public void refuse(Reply error) {
    add(new Dropped(() -> multi.reject(null, error), Answers.fateOf(error)));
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
      if (!(command instanceof Words words && words.spec != null && words.spec.suitsCache())) {
        lastForLane = submitted;
      }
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
    starter.close();
    if (tracking != null) {
      tracking.close();
    }
  }

  /** Ends a MULTI, forgets the watched keys and the subscriptions, and selects database 0. */
  public void reset() {
    starter.reset();
    if (tracking != null) {
      tracking.turnOff();
    }
  }

  /** Joins the engine for good. Call it in the connection's turn. */
  public SessionTracking tracking() {
    if (tracking == null) {
      access.join();
      tracking = new SessionTracking(context, peer, caller, subscriptions);
      if (state == State.CLOSED) {
        tracking.close();
      }
    }
    return tracking;
  }

  /** Null while it tracks no keys. */
  public @Nullable Tracker tracker() {
    return tracking == null ? null : tracking.tracker();
  }

  /** Ends a blocked command as its timeout would, or with an error. False if none is blocked. */
  public boolean unblock(boolean asError) {
    return starter.unblock(asError);
  }

  /** The number of channels that it has subscribed to by name. */
  public int channels() {
    return subscriptions.channels();
  }

  public int shardedChannels() {
    return subscriptions.shardedChannels();
  }

  public boolean isSubscriber() {
    return subscriptions.isSubscriber();
  }

  public int patterns() {
    return subscriptions.patterns();
  }

  /** The database of the next command, which follows the SELECTs that a MULTI has queued. */
  public int database() {
    return starter.database();
  }

  /** The number of commands in the open MULTI, or -1 if there is none. */
  public int queuedInMulti() {
    return multi.queued();
  }

  /** About the memory of the open MULTI and of the watched keys. */
  public long keptBytes() {
    return multi.heapBytes();
  }

  /** Whether the engine has nothing of it, and will not call it. See {@link EngineAccess}. */
  public boolean isAlone() {
    return state == State.IDLE
        && unanswered() == 0
        && !paused
        && !subscriptions.isKnownToBroker()
        && tracking == null;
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
          starter.noteReply(answered);
          if (answered.result != null) {
            peer.ranInLane(answered.result);
          }
          peer.reply(answered.reply(), answered.fate());
          if (tracking != null) {
            tracking.replied(answered);
          }
        } else if (!startNext() && !starter.sendGathered()) {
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
      case Words words -> tryToStart(words.spec, words.command);
      case Dropped dropped -> {
        waiting.remove();
        answers.answerNow(dropped.reply.get(), dropped.fate);
        yield true;
      }
    };
  }

  /**
   * Whether the next command goes to the cache. Before a write, that would cost a round trip, which
   * the write's batch saves.
   */
  private boolean isForCache() {
    return lastForLane <= submitted - waiting.size()
        && !multi.isOpen()
        && (started.size() == 0 || starter.isGathering());
  }

  private boolean tryToStart(@Nullable CommandSpec spec, List<ByteString> command) {
    if (spec == null) {
      waiting.remove();
      CommandTable table = context.table();
      answers.answerNow(multi.reject(table.find(command), table.refusal(command)), Fate.REJECTED);
      return true;
    }
    boolean cached = isForCache();
    if (!cached) {
      if (starter.isGathering()) {
        return false;
      }
      access.join();
    }
    boolean local = !cached && peer.isLocal(spec);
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
      answers.answerNow(multi.reject(spec, instead), Answers.fateOf(instead));
    } else if (cached) {
      starter.gather(spec, command, waiting.size());
    } else if (queued) {
      starter.enqueue(spec, command, local);
    } else if (local) {
      starter.startLocal(spec, command);
    } else {
      starter.start(spec, command, submitted - waiting.size(), waiting.size());
    }
    if (tracking != null) {
      tracking.started(started.last(), spec, local || multi.isOpen());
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
    return !subscriptions.holdsBack(spec, command, this::advance);
  }
}
