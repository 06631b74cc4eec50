package dev.flotilla.redis.engine;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes jobs of one lane to their replies. An <i>attempt</i> reads and runs in rounds until nothing
 * is missing, and then commits. Another follows only if that certainly had no effect.
 */
final class LaneBatch {
  /** Jobs that are complete by then do not wait for the others. */
  private static final int MAX_SHARED_ROUNDS = 8;

  private static final int MAX_ROUNDS = 1000;

  /** For all rounds of one attempt. */
  private static final long MAX_ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final String TOO_MANY_READS =
      "ERR a command, MULTI or script may need at most "
          + MAX_ROUNDS
          + " reads that depend on each other, within 30 seconds";

  /** A piece of a batch whose time is over tries for this much longer. */
  private static final long PIECE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long other commands may keep a batch from its keys. Few libraries repeat a command after
   * TRYAGAIN, so it outlasts the locks of a balancer that has died.
   */
  private static final long CONTENTION_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final long MIN_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
  private static final long MAX_YIELD_NANOS = TimeUnit.MILLISECONDS.toNanos(8);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final Logger LOG = LoggerFactory.getLogger(LaneBatch.class);

  private final RedisEngine engine;
  private final Lane lane;
  private List<Job> jobs;
  private long startNanos;
  private long deadlineNanos;
  private @Nullable BatchClaims claims;
  private @Nullable ByteString contended;
  private int runs;
  private int pauses;
  private long heldBytes;
  private boolean ended;

  // Of the current attempt.
  private @Nullable BatchReads reads;
  private long attemptNanos;
  private int rounds;
  private boolean orderedReads;
  private boolean wantsSnapshot;
  private boolean committing;

  LaneBatch(RedisEngine engine, Lane lane, List<Job> jobs) {
    this.engine = engine;
    this.lane = lane;
    this.jobs = jobs;
    this.startNanos = engine.nanoTime();
    this.deadlineNanos = startNanos + RedisEngine.PATIENCE_NANOS;
    lane.current().batchBegun();
  }

  List<Job> jobs() {
    return jobs;
  }

  void start() {
    guarded(() -> attempt(false));
  }

  /** Goes on in the loop when the future has its result. */
  <T> void await(CompletableFuture<T> future, Consumer<T> next) {
    var unused =
        future.whenComplete((result, bug) ->
            engine.loop.execute(() ->
                guarded(() -> {
                  if (bug != null) {
                    throw new CompletionException(bug);
                  }
                  next.accept(result);
                })));
  }

  /** Even after a bug, the jobs get a reply and the lane goes on. */
  private void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      LOG.error("a batch of Redis commands failed", e);
      if (!ended) {
        answerAll(committing ? EngineErrors.timeout("internal error") : EngineErrors.INTERNAL);
      }
    }
  }

  private BatchClaims claims() {
    if (claims == null) {
      claims = new BatchClaims(engine.router, engine.wallMillis(), engine.random.nextLong());
    }
    return claims;
  }

  // ---- reading ----

  /**
   * @param onlyReads whether the last attempt wrote nothing; a snapshot of its keys cannot starve
   */
  private void attempt(boolean onlyReads) {
    BatchReads fresh = new BatchReads(engine.cache);
    for (Job job : jobs) {
      wantNamedKeys(fresh, job);
    }
    if (reads != null) {
      fresh.wantAllOf(reads);
    }
    reads = fresh;
    attemptNanos = engine.nanoTime();
    rounds = 0;
    orderedReads = hasOrderedReads();
    wantsSnapshot = orderedReads || onlyReads;
    claims();
    if (runs == 0
        && !lane.current().claims(attemptNanos)
        && jobs.stream().allMatch(Job::onlyWrites)) {
      fresh.guess(engine.recent, attemptNanos);
    }
    read(fresh);
  }

  private static void wantNamedKeys(BatchReads reads, Job job) {
    if (job.keys.size() > TxnLimits.MAX_OPS) {
      return; // The run finds that there are too many.
    }
    if (job.watched != null) {
      job.watched.keySet().forEach(key -> reads.want(reads.key(key)));
    }
    for (Invocation command : job.commands) {
      if (!command.isBlind()) {
        for (ByteString key : command.keys()) {
          if (key.size() <= RedisKeys.MAX_KEY_BYTES) {
            reads.want(reads.key(key));
          }
        }
      }
    }
  }

  /** Whether one connection has plain reads of several keys, which must not be out of order. */
  private boolean hasOrderedReads() {
    Map<RedisSession, ByteString> firstKeys = new LinkedHashMap<>();
    for (Job job : jobs) {
      if (job.isPlainRead()) {
        for (ByteString key : job.keys) {
          ByteString first = firstKeys.putIfAbsent(job.session, key);
          if (first != null && !first.equals(key)) {
            return true;
          }
        }
      }
    }
    return false;
  }

  /** Reads all that is wanted, and then runs the jobs. */
  private void read(BatchReads reads) {
    DatabaseListing.Question question = reads.nextListing();
    if (reads.bytes() > BatchReads.MAX_BYTES) {
      shrinkOrRefuse(
          "ERR a command, MULTI or script may read at most "
              + EngineErrors.mebibytes(BatchReads.MAX_BYTES));
    } else if (!hold(reads.bytes())) {
      awaitMemory();
    } else if (reads.wantsKeys()) {
      readKeys(reads);
    } else if (question == null) {
      run(reads);
    } else if (isOverdue()) {
      shrinkOrRefuse(TOO_MANY_READS);
    } else {
      list(reads, question);
    }
  }

  private void list(BatchReads reads, DatabaseListing.Question question) {
    await(
        engine.listing.list(question, listBytes -> hold(reads.bytes() + listBytes)),
        result -> {
          if (result.lacksMemory) {
            awaitMemory();
          } else {
            reads.listed(question, result);
            read(reads);
          }
        });
  }

  private boolean isOverdue() {
    return engine.nanoTime() - attemptNanos > MAX_ATTEMPT_NANOS;
  }

  private void awaitMemory() {
    hold(0);
    reads = null;
    retry(MAX_PAUSE_NANOS, false, "the balancer has no memory for the values");
  }

  private boolean hold(long bytes) {
    boolean fits = engine.hold(heldBytes, bytes);
    heldBytes = bytes;
    return fits;
  }

  private void readKeys(BatchReads reads) {
    List<Command> ops = reads.nextRequest();
    Claim claim = lane.current().claims(engine.nanoTime()) ? claims().take(ops) : null;
    boolean snapshot = wantsSnapshot;
    wantsSnapshot = false;
    KvRequest.Txn request =
        snapshot ? KvRequest.Txn.ordered(ops, claim) : KvRequest.Txn.looseRead(ops, claim);
    long timeoutNanos = Math.max(PIECE_NANOS, deadlineNanos - engine.nanoTime());
    await(
        engine.router.execute(request, new CallOptions(timeoutNanos, null)),
        answer -> {
          if (answer instanceof KvAnswer.Committed committed) {
            if (reads.accept(committed.results(), snapshot)) {
              read(reads);
            } else {
              onConflict(false);
            }
          } else if (snapshot && failureOf(answer).code() == FailureCode.TOO_LARGE) {
            read(reads); // in pieces, which the commit then checks
          } else {
            onFailure(failureOf(answer));
          }
        });
  }

  private static Failed failureOf(KvAnswer answer) {
    return (Failed) (answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer);
  }

  // ---- running ----

  private void run(BatchReads reads) {
    runs++;
    LaneRun run = new LaneRun(engine, reads, jobs, orderedReads, engine.random.nextLong());
    boolean scripted = false;
    for (Job job : jobs) {
      scripted |= job.runsScript();
    }
    if (!scripted) {
      run.run();
      afterRun(run);
      return;
    }
    try {
      await(Handover.run(run::run, engine.scripts), unused -> afterRun(run));
    } catch (RejectedExecutionException e) {
      retry(MAX_PAUSE_NANOS, false, "too many scripts are waiting to run");
    }
  }

  private void afterRun(LaneRun run) {
    if (run.stale) {
      onConflict(false);
    } else if (run.isTooLarge() && run.reads.isGuessed()) {
      attempt(false);
    } else if (run.isTooLarge() && jobs.size() > 1) {
      keepOnly(Math.max(1, run.ran - 1));
      reads = null;
      attempt(false);
    } else if (run.isDiscarded()) {
      nextRound(run);
    } else if (run.isTooLarge()) {
      finish(); // Its reply names the limit.
    } else if (hasServedClosedConnection(run)) {
      run(run.reads);
    } else {
      keepOnly(run.ran);
      commit(run);
    }
  }

  /** A connection may close while scripts run on another thread. Its pop must not be sent. */
  private boolean hasServedClosedConnection(LaneRun run) {
    for (int i = 0; i < run.ran; i++) {
      if (jobs.get(i).isAbandoned() && !jobs.get(i).result.skipped) {
        return true;
      }
    }
    return false;
  }

  private void nextRound(LaneRun run) {
    rounds++;
    if (rounds >= MAX_SHARED_ROUNDS && jobs.size() > 1) {
      keepOnly(Math.max(1, run.complete));
      if (run.complete > 0) {
        run(run.reads);
        return;
      }
    }
    if (rounds > MAX_ROUNDS || isOverdue()) {
      shrinkOrRefuse(TOO_MANY_READS);
    } else {
      read(run.reads);
    }
  }

  /** Leaves the other jobs to the next batch. */
  private void keepOnly(int count) {
    if (count < jobs.size()) {
      lane.current().putBack(jobs.subList(count, jobs.size()));
      jobs = List.copyOf(jobs.subList(0, count));
    }
  }

  private void shrinkOrRefuse(String limit) {
    if (runs > 0 && reads != null && reads.isGuessed()) {
      attempt(false);
    } else if (jobs.size() == 1) {
      answerAll(Reply.error(limit));
    } else {
      keepOnly(jobs.size() / 2);
      reads = null;
      attempt(false);
    }
  }

  // ---- committing ----

  private void commit(LaneRun run) {
    CommitPlan plan =
        new CommitPlan(run.reads, contended, run.writes.messageWrites(engine.maxValueBytes));
    String excess = plan.excess();
    if (excess != null) {
      shrinkOrRefuse(excess);
      return;
    }
    if (run.reads.isGuessed() && !plan.writes()) {
      attempt(false);
      return;
    }
    KvRequest.Txn request = plan.request(claims().age());
    if (request == null) {
      succeed(run);
      return;
    }
    committing = plan.writes();
    await(engine.router.execute(request, RedisEngine.CALL), answer -> onCommit(run, plan, answer));
  }

  private void onCommit(LaneRun run, CommitPlan plan, KvAnswer answer) {
    if (answer instanceof KvAnswer.Committed committed) {
      if (plan.writes()) {
        claims().committed(plan.ops());
        plan.fill(engine.cache);
        plan.remember(engine.recent, committed, engine.router.slots(), engine.nanoTime());
        plan.wake(engine.waiters);
      }
      succeed(run);
      return;
    }
    committing = answer.outcome().isUnknown();
    if (answer instanceof KvAnswer.Claimed) {
      engine.events.yielded();
      lane.current().noteConflict(engine.nanoTime());
      contend(MAX_YIELD_NANOS, false, "older commands kept using its keys");
    } else if (answer instanceof KvAnswer.OpFailed failed
        && failed.cause() instanceof KvAnswer.ConditionFailed) {
      Command op = plan.ops().get(failed.op());
      contended = CommandOperation.of(op).key(op);
      onConflict(!plan.writes());
    } else {
      onFailure(failureOf(answer));
    }
  }

  private void succeed(LaneRun run) {
    if (run.hits + run.misses > 0) {
      engine.events.lookedUp(run.hits, run.misses);
    }
    finish();
  }

  private void onConflict(boolean onlyReads) {
    if (reads != null) {
      reads.keys().forEach(key -> engine.recent.distrust(key.name, engine.nanoTime()));
    }
    engine.events.conflict();
    lane.current().noteConflict(engine.nanoTime());
    contend(0, onlyReads, "other commands kept changing its keys");
  }

  /** A request has failed for another reason than a conflict. */
  void onFailure(Failed failed) {
    Reply error = EngineErrors.of(failed);
    if (failed.outcome().isUnknown()) {
      for (Job job : jobs) {
        if (!committing || !job.result.independent) {
          job.answer(error);
        }
      }
      finish();
    } else if (engine.router.layout().level() < Levels.V0_4) {
      answerAll(error);
    } else if (failed.code() == FailureCode.KEY_LOCKED) {
      contend(MAX_PAUSE_NANOS, false, failed.message());
    } else if (failed.code().retryable() && !EngineErrors.isDiskFull(failed)) {
      retry(MAX_PAUSE_NANOS, false, failed.message(), EngineErrors.isGroupDown(failed));
    } else if (jobs.size() == 1) {
      answerAll(error);
    } else if (!splitByConnection()) {
      engine.events.batchSplit();
      jobs.forEach(job -> job.alone = true);
      keepOnly(1);
      reads = null;
      attempt(false);
    }
  }

  /** Like {@link #retry}, but with more time once no other connection suffers from the wait. */
  private void contend(long maxPauseNanos, boolean onlyReads, String reason) {
    long now = engine.nanoTime();
    if (now - deadlineNanos >= 0 && now - startNanos < CONTENTION_NANOS) {
      if (!hasOneKey() && splitByConnection()) {
        return;
      }
      deadlineNanos = now + RedisEngine.PATIENCE_NANOS;
    }
    retry(maxPauseNanos, onlyReads, reason);
  }

  /** With a single key, all connections fare alike. */
  private boolean hasOneKey() {
    return reads != null && reads.keys().size() == 1;
  }

  private void retry(long maxPauseNanos, boolean onlyReads, String reason) {
    retry(maxPauseNanos, onlyReads, reason, false);
  }

  private void retry(long maxPauseNanos, boolean onlyReads, String reason, boolean groupIsDown) {
    if (engine.nanoTime() - deadlineNanos >= 0) {
      if (hasOneKey() || !splitByConnection()) {
        for (Job job : jobs) {
          job.answer(EngineErrors.tryAgain(reason));
          job.result.outOfTime = true;
          job.result.groupIsDown = groupIsDown;
        }
        finish();
      }
    } else if (maxPauseNanos == 0) {
      attempt(onlyReads);
    } else {
      long limit = Math.min(maxPauseNanos, MIN_PAUSE_NANOS << Math.min(++pauses, 16));
      CompletableFuture<Boolean> over = new CompletableFuture<>();
      engine.timer.after(engine.random.nextLong(limit / 2, limit), () -> over.complete(true));
      await(over, unused -> attempt(onlyReads));
    }
  }

  /** Gives each connection a batch of its own, unless there is only one. */
  private boolean splitByConnection() {
    Map<RedisSession, List<Job>> pieces = new LinkedHashMap<>();
    jobs.forEach(job -> pieces.computeIfAbsent(job.session, unused -> new ArrayList<>()).add(job));
    if (pieces.size() == 1) {
      return false;
    }
    engine.events.batchSplit();
    List<LaneBatch> batches = new ArrayList<>();
    for (List<Job> piece : pieces.values()) {
      LaneBatch batch = new LaneBatch(engine, lane, piece);
      batch.startNanos = startNanos;
      batch.deadlineNanos = engine.nanoTime() + PIECE_NANOS;
      batches.add(batch);
    }
    jobs = List.of();
    finish();
    batches.forEach(LaneBatch::start);
    return true;
  }

  // ---- ending ----

  void answerAll(Reply reply) {
    for (Job job : jobs) {
      job.answer(reply);
    }
    finish();
  }

  private void finish() {
    ended = true;
    hold(0);
    if (claims != null) {
      claims.end();
    }
    if (!jobs.isEmpty()) {
      engine.events.batchEnded(jobs.size(), runs);
    }
    engine.lanes.ended(lane, jobs, engine.nanoTime() - startNanos);
  }
}
