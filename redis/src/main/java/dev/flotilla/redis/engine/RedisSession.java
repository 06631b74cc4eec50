package dev.flotilla.redis.engine;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * The commands of one connection, with its database, its MULTI and its watched keys. They take
 * effect and are answered in their order.
 *
 * <p>Most commands go to a lane at once. A <i>barrier</i> waits for all earlier ones, and the later
 * ones wait for it.
 */
public final class RedisSession {
  /** Enough to fill one batch while another is in flight. */
  private static final int MAX_STARTED = 512;

  /** Roughly what a watched key takes beside its bytes. */
  private static final long WATCH_BYTES = 128;

  private static final int MAX_WATCHED_BYTES = TxnLimits.MAX_BYTES;

  private static final Reply PREVIOUS_ERRORS =
      Reply.error("EXECABORT Transaction discarded because of previous errors.");

  final Lanes.Seat seat = new Lanes.Seat();

  private final RedisEngine engine;
  private final SessionPeer peer;
  private final Deque<List<ByteString>> waiting = new ArrayDeque<>(1);

  /** One for each empty command among the waiting ones. */
  private final Deque<Runnable> refusals = new ArrayDeque<>(1);

  private final Deque<Job> started = new ArrayDeque<>(1);
  private Map<ByteString, Long> watched = Map.of();
  private long watchedBytes;

  /** A client may not have looked at that error, so its next EXEC must not run unguarded. */
  private boolean watchFailed;

  private @Nullable MultiQueue multi;
  private @Nullable Subscriber subscriber;
  private @Nullable CompletableFuture<?> beforePublish;

  /** Later commands wait until this one is answered. */
  private @Nullable Job barrier;

  private long submitted;
  private int database;
  private boolean hasUsedKeys;

  /** The same, since the client has last had all its replies. */
  private boolean pipelineHasUsedKeys;

  private boolean advancing;
  private boolean closed;

  RedisSession(RedisEngine engine, SessionPeer peer) {
    this.engine = engine;
    this.peer = peer;
  }

  /**
   * Adds a command, which does not start before {@link #flush}.
   *
   * @param command not empty; its name comes first
   */
  public void submit(List<ByteString> command) {
    if (!closed) {
      pipelineHasUsedKeys &= unanswered() > 0;
      submitted++;
      waiting.add(command);
    }
  }

  /** Takes the place of a command that the connection has dropped. It also spoils a MULTI. */
  public void refuse(Reply error) {
    submitRefusal(() -> reject(null, error));
  }

  /**
   * Like {@link #refuse}, but in a MULTI only EXEC tells the error, as for the other limits of
   * size. redis-py would copy the whole command into the text of an earlier error. Celery stores
   * that text, which is too large again, and its worker exits.
   */
  public void refuseOversized(Reply.Failure error) {
    submitRefusal(() -> {
      if (multi != null) {
        multi.spoil(abortBecauseOf(error));
      }
      answer(multi == null ? error : Reply.QUEUED);
    });
  }

  private void submitRefusal(Runnable refusal) {
    if (!closed) {
      submit(List.of());
      refusals.add(refusal);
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
    closed = true;
    waiting.clear();
    started.clear();
    if (barrier != null && barrier.blocking != null) {
      barrier.blocking.abandon();
    }
    reset();
  }

  /** Ends a MULTI, forgets the watched keys and the subscriptions, and selects database 0. */
  public void reset() {
    endMulti();
    database = 0;
    if (subscriber != null) {
      subscriber.close();
      subscriber = null;
    }
  }

  /** Ends a blocked command as its timeout would, or with an error. False if none is blocked. */
  public boolean unblock(boolean asError) {
    return barrier != null && barrier.blocking != null && barrier.blocking.unblock(asError);
  }

  /** The number of channels that it has subscribed to by name. */
  public int channels() {
    return subscriber == null ? 0 : subscriber.channels();
  }

  public int patterns() {
    return subscriber == null ? 0 : subscriber.patterns();
  }

  /** The database of the next command, which follows the SELECTs that a MULTI has queued. */
  public int database() {
    return multi == null ? database : multi.database();
  }

  /** The number of commands in the open MULTI, or -1 if there is none. */
  public int queuedInMulti() {
    return multi == null ? -1 : multi.commands().size();
  }

  /** About the memory of the open MULTI and of the watched keys. */
  public long keptBytes() {
    return (multi == null ? 0 : multi.bytes()) + watchedBytes + WATCH_BYTES * watched.size();
  }

  /** The number of submitted commands without a reply. */
  public int unanswered() {
    return waiting.size() + started.size();
  }

  /** Sends the replies that are ready, and starts the commands whose turn has come. */
  void advance() {
    if (advancing) {
      return;
    }
    advancing = true;
    boolean replied = false;
    try {
      while (!closed) {
        if (!started.isEmpty() && started.getFirst().done) {
          replied |= deliver(started.getFirst());
        } else if (!startNext()) {
          break;
        }
      }
    } finally {
      advancing = false;
    }
    if (replied && !closed) {
      peer.flush();
    }
  }

  /** False if the job turns out to have more to do. */
  private boolean deliver(Job job) {
    JobResult result = job.result;
    if (result.groupIsDown && shouldConnectAgain(job)) {
      result.reply = EngineErrors.LOADING;
    }
    if (!job.commands.isEmpty() && !result.outOfTime) {
      noteUseOfKeys();
    }
    if (result.denial != null) {
      peer.denied(result.denial.key(), result.denial.write());
    }
    if (job == barrier) {
      if (job.watched == null && !job.commands.isEmpty() && result.reply instanceof Reply.Failure) {
        noteFailureOf(job.commands.getFirst().spec());
      }
      result.revisions.forEach(this::watch);
      if (job.watched != null && result.reply instanceof Reply.Array replies) {
        database = result.database;
        List<Reply> items = new ArrayList<>(replies.items());
        answerLater(runLocalCommands(job.commands, items, 0, new MultiQueue.Replies()), true);
        return false;
      }
      barrier = null;
    }
    started.pollFirst();
    peer.reply(result.reply);
    return true;
  }

  /**
   * The workers of Celery and RQ exit after TRYAGAIN, but take LOADING for a broken connection and
   * keep trying. So one that has just connected, or has waited for a job in vain, gets that. Others
   * do not, because redis-py may then repeat a whole pipeline of which a part has taken effect.
   */
  private boolean shouldConnectAgain(Job job) {
    return unanswered() == 1 && !(job.blocking == null ? hasUsedKeys : pipelineHasUsedKeys);
  }

  private void noteUseOfKeys() {
    hasUsedKeys = true;
    pipelineHasUsedKeys = true;
  }

  /** Runs the local commands of a MULTI that has committed, and fills in their replies. */
  private CompletableFuture<Reply> runLocalCommands(
      List<Invocation> commands, List<Reply> replies, int from, MultiQueue.Replies room) {
    for (int i = from; i < commands.size() && !closed; i++) {
      if (commands.get(i).local()) {
        int index = i;
        return Handover.toLoop(peer.runLocal(commands.get(i).arguments()), engine.loop)
            .thenCompose(reply -> {
              replies.set(index, room.add(reply) ? reply : MultiQueue.Replies.DROPPED);
              return runLocalCommands(commands, replies, index + 1, room);
            });
      }
    }
    return CompletableFuture.completedFuture(Reply.array(replies));
  }

  // ---- starting commands ----

  private boolean startNext() {
    List<ByteString> command = waiting.peek();
    if (command == null || barrier != null || started.size() >= MAX_STARTED) {
      return false;
    }
    if (command.isEmpty()) {
      waiting.remove();
      refusals.remove().run();
      return true;
    }
    CommandSpec spec = engine.table.find(command);
    if (spec == null || !spec.accepts(command.size())) {
      waiting.remove();
      reject(spec, engine.table.refusal(command));
      return true;
    }
    boolean local = peer.isLocal(command);
    boolean queued = multi != null && !SessionCommands.runsInMulti(spec);
    boolean isBarrier = !queued && (local || SessionCommands.isBarrier(spec));
    if ((isBarrier && !started.isEmpty()) || (!queued && awaitsSubscribers(spec, command))) {
      return false;
    }
    waiting.remove();
    Reply refusal = peer.admit(command);
    if (closed) {
      return false;
    }
    if (refusal == null && channels() + patterns() > 0 && peer.version() == RespVersion.RESP2) {
      refusal = PubSubCommands.whileSubscribed(spec, command);
    }
    if (refusal != null) {
      noteFailureOf(spec);
      reject(spec, refusal);
    } else if (queued) {
      enqueue(Objects.requireNonNull(multi), spec, command, local);
    } else if (local) {
      answerLater(peer.runLocal(command), false);
    } else {
      start(spec, command, isBarrier);
    }
    return true;
  }

  /** Holds a PUBLISH back until this balancer's earlier changes of its subscribers are done. */
  private boolean awaitsSubscribers(CommandSpec spec, List<ByteString> command) {
    if (spec.group() != CommandGroup.PUBSUB || !spec.name().equals("publish")) {
      return false;
    }
    CompletableFuture<?> changes = beforePublish;
    if (changes == null) {
      changes = engine.broker.changesOf(command.get(1));
      if (changes != null) {
        var unused = changes.thenRun(() -> engine.loop.execute(this::advance));
      }
    }
    beforePublish = changes == null || changes.isDone() ? null : changes;
    return beforePublish != null;
  }

  private void start(CommandSpec spec, List<ByteString> command, boolean isBarrier) {
    try {
      switch (spec.name()) {
        case "multi" -> answer(beginMulti());
        case "exec" -> exec();
        case "discard" -> answer(discard());
        case "unwatch" -> {
          unwatch();
          answer(Reply.OK);
        }
        case "select" -> {
          database = SessionCommands.database(command.get(1));
          answer(Reply.OK);
        }
        case "flushdb", "flushall" -> flushDatabases(spec, command);
        case "subscribe", "psubscribe", "unsubscribe", "punsubscribe" ->
            changeSubscriptions(command);
        default -> {
          Invocation invocation = invocation(spec, command, database);
          if (spec.name().equals("watch")) {
            checkWatch(invocation);
          }
          startJob(List.of(invocation), null, isBarrier);
        }
      }
    } catch (CommandError e) {
      noteFailureOf(spec);
      answer(e.reply());
    }
  }

  private Invocation invocation(CommandSpec spec, List<ByteString> command, int inDatabase) {
    Invocation invocation =
        Invocation.of(spec, command, inDatabase, peer.rights(), engine.maxValueBytes);
    ByteString forbidden = invocation.forbiddenKey();
    if (forbidden != null) {
      peer.denied(forbidden, invocation.writes());
      throw new CommandError(EngineErrors.NO_PERMISSION);
    }
    return invocation;
  }

  private void flushDatabases(CommandSpec spec, List<ByteString> command) {
    List<KeyInterval> ranges = new ArrayList<>();
    for (int number : ListingCommands.flushed(spec.name().equals("flushall"), command, database)) {
      KeyInterval range = KeyInterval.ofPrefix(RedisKeys.prefix(number));
      if (!peer.rights().mayWrite(range)) {
        peer.denied(range.start(), true);
        throw new CommandError(EngineErrors.NO_PERMISSION);
      }
      ranges.add(range);
    }
    noteUseOfKeys();
    answerLater(engine.listing.delete(ranges), false);
  }

  private void startJob(
      List<Invocation> commands, @Nullable Map<ByteString, Long> watches, boolean isBarrier) {
    Job job = new Job(this, commands, database, watches, engine.random.nextLong());
    started.add(job);
    if (isBarrier) {
      barrier = job;
      if (watches == null && commands.getFirst().spec().has(CommandFlag.BLOCKING)) {
        job.blocking = new BlockingJob(engine, peer, job);
      }
    }
    engine.lanes.add(job);
  }

  private void changeSubscriptions(List<ByteString> command) {
    if (subscriber == null) {
      subscriber = engine.broker.newSubscriber(peer);
    }
    Job job = new Job(this, List.of(), database, null, 0);
    started.add(job);
    barrier = job;
    subscriber.run(
        command,
        submitted - waiting.size(),
        waiting.size(),
        reply -> {
          job.result.reply = reply;
          job.done = true;
          advance();
        });
  }

  private void answer(Reply reply) {
    Job job = new Job(this, List.of(), database, null, 0);
    job.result.reply = reply;
    job.done = true;
    started.add(job);
  }

  /**
   * Adds a barrier that needs no lane.
   *
   * @param replacesFirst whether it takes the place of the oldest job
   */
  private void answerLater(CompletableFuture<Reply> reply, boolean replacesFirst) {
    if (closed) {
      return;
    }
    Job job = new Job(this, List.of(), database, null, 0);
    if (replacesFirst) {
      started.removeFirst();
    }
    started.addFirst(job);
    barrier = job;
    if (reply.state() == Future.State.SUCCESS) {
      job.result.reply = reply.resultNow();
      job.done = true;
      return;
    }
    var unused =
        Handover.toLoop(reply, engine.loop)
            .whenComplete((result, bug) -> {
              job.result.reply = bug == null ? result : EngineErrors.INTERNAL;
              job.done = true;
              advance();
            });
  }

  // ---- MULTI and WATCH ----

  private void reject(@Nullable CommandSpec spec, Reply error) {
    if (spec != null && spec.name().equals("exec") && error instanceof Reply.Failure failure) {
      endMulti();
      answer(abortBecauseOf(failure));
      return;
    }
    if (multi != null) {
      multi.spoil(PREVIOUS_ERRORS);
    }
    answer(error);
  }

  private static Reply abortBecauseOf(Reply.Failure failure) {
    String reason = failure.text().toStringUtf8();
    return Reply.error(
        "EXECABORT Transaction discarded because of: "
            + (reason.startsWith("ERR ") ? reason.substring("ERR ".length()) : reason));
  }

  private Reply beginMulti() {
    if (multi != null) {
      return Reply.error("ERR MULTI calls can not be nested");
    }
    multi = new MultiQueue(database);
    return Reply.OK;
  }

  private void enqueue(
      MultiQueue queue, CommandSpec spec, List<ByteString> command, boolean local) {
    try {
      if (spec.has(CommandFlag.NO_MULTI) || PubSubCommands.changesSubscriptions(spec)) {
        throw new CommandError("ERR Command not allowed inside a transaction");
      }
      Invocation invocation =
          local ? Invocation.local(spec, command) : invocation(spec, command, queue.database());
      if (queue.add(invocation)) {
        answer(Reply.QUEUED);
      } else {
        reject(spec, MultiQueue.FULL);
      }
    } catch (CommandError e) {
      reject(spec, e.reply());
    }
  }

  private void exec() {
    MultiQueue queue = multi;
    Map<ByteString, Long> watches = watched;
    boolean unguarded = watchFailed;
    if (queue == null) {
      throw new CommandError("ERR EXEC without MULTI");
    }
    endMulti();
    Reply abort = queue.abort();
    if (abort != null || unguarded) {
      answer(abort != null ? abort : Reply.NULL_ARRAY);
      return;
    }
    KeyRights rights = peer.rights();
    queue.commands().replaceAll(command -> command.withRights(rights));
    startJob(queue.commands(), watches, queue.changesSession());
  }

  private Reply discard() {
    if (multi == null) {
      return Reply.error("ERR DISCARD without MULTI");
    }
    endMulti();
    return Reply.OK;
  }

  private void endMulti() {
    multi = null;
    unwatch();
  }

  private void checkWatch(Invocation watch) {
    if (multi != null) {
      throw new CommandError("ERR WATCH inside MULTI is not allowed");
    }
    if (watched.size() + watch.keys().size() > TxnLimits.MAX_OPS
        || watchedBytes + watch.bytes() > MAX_WATCHED_BYTES) {
      throw new CommandError(
          "ERR a connection may watch at most "
              + TxnLimits.MAX_OPS
              + " keys, with "
              + EngineErrors.mebibytes(MAX_WATCHED_BYTES));
    }
  }

  private void noteFailureOf(CommandSpec spec) {
    watchFailed |= multi == null && spec.name().equals("watch");
  }

  private void watch(ByteString key, long changeRevision) {
    if (watched.isEmpty()) {
      watched = new LinkedHashMap<>();
    }
    if (watched.putIfAbsent(key, changeRevision) == null) {
      watchedBytes += key.size();
    }
  }

  private void unwatch() {
    watched = Map.of();
    watchedBytes = 0;
    watchFailed = false;
  }
}
