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
import dev.flotilla.redis.lane.JobSource;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.Handover;
import dev.flotilla.redis.session.SessionPeer.Fate;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyRights;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Does for a command whose turn has come what its row says: most become jobs of a lane. */
final class CommandStarter {
  private final SessionContext context;
  private final SessionHome home;
  private final SessionPeer peer;
  private final JobSource caller;
  private final ReplyQueue started;
  private final Answers answers;
  private final MultiState multi;
  private final SessionSubscriptions subscriptions;
  private @Nullable BlockingJob blocking;
  private @Nullable GatheredReads gathered;

  /** When it last got a reply that may have seen more than the cache has. */
  private long staleAfterNanos;

  private int database;
  private boolean closed;

  CommandStarter(
      SessionContext context,
      SessionHome home,
      SessionPeer peer,
      JobSource caller,
      ReplyQueue started,
      Answers answers,
      MultiState multi,
      SessionSubscriptions subscriptions) {
    this.context = context;
    this.home = home;
    this.staleAfterNanos = context.environment().nanoTime() - TimeUnit.MINUTES.toNanos(1);
    this.peer = peer;
    this.caller = caller;
    this.started = started;
    this.answers = answers;
    this.multi = multi;
    this.subscriptions = subscriptions;
  }

  int database() {
    return multi.database(database);
  }

  boolean unblock(boolean asError) {
    return blocking != null && blocking.unblock(asError);
  }

  void reset() {
    multi.end();
    database = 0;
    subscriptions.close();
  }

  void close() {
    closed = true;
    if (blocking != null) {
      blocking.abandon();
    }
    reset();
  }

  void startLocal(CommandSpec spec, List<ByteString> command) {
    CompletableFuture<Reply> reply = peer.runLocal(spec, command);
    answers.answerLater(started.add(true), reply);
  }

  /**
   * @param number of this command on its connection, from 1
   * @param behind how many more commands have arrived
   */
  void start(CommandSpec spec, List<ByteString> command, long number, int behind) {
    try {
      switch (spec.action()) {
        case BEGIN_MULTI -> answers.answerNow(multi.begin(database));
        case EXEC -> exec(multi.exec());
        case DISCARD -> answers.answerNow(multi.discard());
        case UNWATCH -> answers.answerNow(multi.unwatch());
        case WATCH -> {
          Invocation watch = invocation(spec, command);
          multi.check(watch);
          startJob(watch);
        }
        case SELECT -> {
          database = Arguments.database(command.get(1));
          answers.answerNow(Reply.OK);
        }
        case FLUSH_DATABASE -> empty(Arguments.flushedDatabases(false, command, database));
        case FLUSH_ALL_DATABASES -> empty(Arguments.flushedDatabases(true, command, database));
        case SUBSCRIBE,
            SUBSCRIBE_TO_PATTERNS,
            SUBSCRIBE_TO_SHARDED,
            UNSUBSCRIBE,
            UNSUBSCRIBE_FROM_PATTERNS,
            UNSUBSCRIBE_FROM_SHARDED -> {
          ReplyQueue.Slot slot = started.add(true);
          subscriptions.change(
              spec,
              command,
              number,
              behind,
              reply -> answers.answer(slot, reply, Answers.fateOf(reply)));
        }
        case NONE, PUBLISH, COUNT_SUBSCRIBERS, PING -> startJob(invocation(spec, command));
      }
    } catch (CommandError e) {
      multi.noteFailureOf(spec);
      answers.answerNow(e.reply(), EngineErrors.isDenial(e.reply()) ? Fate.REJECTED : Fate.RAN);
    }
  }

  // ---- reads from the cache ----

  boolean isGathering() {
    return gathered != null;
  }

  /** Adds a read to those that {@link #sendGathered} begins together. */
  void gather(CommandSpec spec, List<ByteString> command, int behind) {
    try {
      Invocation read = invocation(spec, command);
      if (gathered == null) {
        gathered = new GatheredReads(this, answers, home.access(), Math.min(1 + behind, 64));
      }
      gathered.add(read, started.add(false));
    } catch (CommandError e) {
      answers.answerNow(e.reply(), Fate.REJECTED);
    }
  }

  /** False if there are none. */
  boolean sendGathered() {
    GatheredReads reads = gathered;
    if (reads == null) {
      return false;
    }
    gathered = null;
    started.holdLater();
    // After WATCH, an old value would pass the check of EXEC, and lose an update. A client
    // that tracks keys would keep it, because its invalidation may have passed.
    boolean mayBeStale = home.readsStale() && !multi.watchesKeys() && !caller.tracksKeys();
    home.reads()
        .start(
            reads.commands(),
            database,
            mayBeStale ? OptionalLong.of(staleAfterNanos) : OptionalLong.empty(),
            reads);
    return true;
  }

  void startAfterCache(ReplyQueue.Slot slot, Invocation read) {
    if (!closed) {
      Consumer<JobResult> conclude =
          result -> answers.conclude(slot, result, result.reply(), false);
      context
          .lanes()
          .add(slot.awaits(newJob(List.of(read), null, listener(slot, conclude)).afterCache()));
    }
  }

  /** Its later reads must see all that this reply has. */
  void noteReply(ReplyQueue.Slot slot) {
    if (home.readsStale() && !slot.isFromCache()) {
      staleAfterNanos = context.environment().nanoTime();
    }
  }

  // ---- jobs ----

  private Invocation invocation(CommandSpec spec, List<ByteString> command) {
    Invocation invocation =
        Invocation.of(spec, command, database(), peer.rights(), context.maxValueBytes().getAsInt());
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
    answers.noteUseOfKeys();
    answers.answerLater(started.add(true), context.listing().delete(ranges));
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
                answers.conclude(slot, result, reply, true);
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
          if (spec.action() == SessionAction.WATCH && !closed) {
            multi.watch(result.revisions());
            if (result.reply() instanceof Reply.Failure) {
              multi.noteFailureOf(spec);
            }
          }
          answers.conclude(slot, result, result.reply(), false);
        });
  }

  private void startJob(
      ReplyQueue.Slot slot,
      List<Invocation> commands,
      @Nullable Map<ByteString, Long> watched,
      Consumer<JobResult> whenEnded) {
    context.lanes().add(slot.awaits(newJob(commands, watched, listener(slot, whenEnded))));
  }

  private Job.Listener listener(ReplyQueue.Slot slot, Consumer<JobResult> whenEnded) {
    return new Job.Listener() {
      @Override
      public void ended(JobResult result) {
        whenEnded.accept(result);
      }

      @Override
      public void inDoubt() {
        started.holdBehind(slot);
      }
    };
  }

  private Job newJob(
      List<Invocation> commands, @Nullable Map<ByteString, Long> watched, Job.Listener listener) {
    return new Job(caller, commands, database, watched, context.random().nextLong(), listener);
  }

  // ---- MULTI ----

  void enqueue(CommandSpec spec, List<ByteString> command, boolean local) {
    try {
      if (spec.has(CommandFlag.NO_MULTI)
          || spec.has(CommandFlag.FEEDS_CONNECTION)
          || spec.action().changesSubscriptions()) {
        throw new CommandError("ERR Command not allowed inside a transaction");
      }
      answers.answerNow(
          multi.add(local ? Invocation.local(spec, command) : invocation(spec, command)));
    } catch (CommandError e) {
      answers.answerNow(multi.reject(spec, e.reply()), Fate.REJECTED);
    }
  }

  private void exec(MultiState.Exec exec) {
    Reply abort = exec.abort();
    if (abort != null) {
      answers.answerNow(abort);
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
            answers.noteRun(result);
            slot.result = result;
            database = result.database();
            answers.answerLater(slot, LocalReplies.fill(commands, replies, this::runLocal));
          } else {
            answers.conclude(slot, result, result.reply(), true);
          }
        });
  }

  private CompletableFuture<Reply> runLocal(Invocation command) {
    return closed
        ? new CompletableFuture<>()
        : Handover.toLoop(
            peer.runLocal(command.spec(), command.arguments()), context.environment().loop());
  }
}
