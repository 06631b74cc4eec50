package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.client.routing.TimePart;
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
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.Handover;
import dev.flotilla.redis.runtime.Patience;
import dev.flotilla.redis.runtime.Workers;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes jobs of one lane to their replies, in the attempts that the package describes. */
final class LaneBatch {
  /** Jobs that are complete by then do not wait for the others. */
  private static final int MAX_SHARED_ROUNDS = 8;

  /** From then on a MULTI or script waits for each record, because its runs grow ever longer. */
  private static final int MAX_REPEATED_ROUNDS = 64;

  private static final Logger LOG = LoggerFactory.getLogger(LaneBatch.class);

  private enum State {
    /** It reads, runs or pauses. Nothing has taken effect. */
    PREPARING,
    /** Its writes have been sent, and may take effect. */
    COMMITTING,
    /** It has left its lane, and waits to learn whether they have. */
    IN_DOUBT,
    ENDED
  }

  private final LaneContext context;
  private final BatchJobs jobs;
  final BatchDeadline deadline;

  final PartTimer timer;

  /** The router reads it on other threads. */
  private volatile State state = State.PREPARING;

  private @Nullable BatchClaims claims;

  /** The key of the last conflict. */
  private @Nullable ByteString contended;

  /** What the latest attempt has read, if the next will probably need the same. */
  private @Nullable BatchReads lastReads;

  /** Whether the latest attempt has only read, and found its keys changed. */
  private boolean needsSnapshot;

  /** The quotas that have refused its own commits. It trusts them however long it takes. */
  private Set<ByteString> fullQuotas = Set.of();

  private int runs;
  private long heldBytes;

  LaneBatch(LaneContext context, BatchJobs jobs) {
    this(context, jobs, context.nanoTime());
  }

  private LaneBatch(LaneContext context, BatchJobs jobs, long now) {
    this(
        context, jobs, new BatchDeadline(context.router, now), new PartTimer(TimePart.QUEUED, now));
  }

  private LaneBatch(LaneContext context, BatchJobs jobs, BatchDeadline deadline, PartTimer timer) {
    this.context = context;
    this.jobs = jobs;
    this.deadline = deadline;
    this.timer = timer;
    jobs.list().forEach(job -> job.timer = timer);
  }

  List<Job> jobs() {
    return jobs.list();
  }

  boolean keepsTrace(Job job) {
    return JobTrace.isWanted(context, job);
  }

  void start() {
    guarded(this::attempt);
  }

  /** Goes on in the loop when the future has its result. */
  <T> void await(CompletableFuture<T> future, Consumer<T> next) {
    Executor loop = context.environment.loop();
    var unused =
        future.whenComplete((result, bug) ->
            loop.execute(() ->
                guarded(() -> {
                  if (bug != null) {
                    throw new CompletionException(bug);
                  }
                  next.accept(result);
                })));
  }

  /** Goes on in a later turn of the loop. Any thread may call it. */
  void later(Runnable step) {
    context.environment.loop().execute(() -> guarded(step));
  }

  /** Even after a bug, the jobs get a reply and the lane goes on. */
  void guarded(Runnable step) {
    try {
      if (state != State.ENDED) {
        step.run();
      }
    } catch (RuntimeException e) {
      LOG.error("a batch of Redis commands failed", e);
      switch (state) {
        case PREPARING -> answerAll(EngineErrors.INTERNAL);
        case COMMITTING, IN_DOUBT -> answerAll(EngineErrors.timeout("internal error"));
        case ENDED -> {}
      }
    }
  }

  // ---- reading ----

  private void attempt() {
    if (!dropGivenUp()) {
      return;
    }
    BatchReader reader = new BatchReader(context, this);
    if (lastReads != null) {
      reader.reads.wantAllOf(lastReads);
    }
    lastReads = reader.reads;
    if (needsSnapshot) {
      needsSnapshot = false;
      reader.beginWithSnapshot();
    }
    claims();
    if (runs == 0 && !claimsKeys() && jobs.list().stream().anyMatch(Job::mayWrite)) {
      reader.allowGuesses();
    }
    read(reader);
  }

  private void read(BatchReader reader) {
    timer.enter(TimePart.READING, context.nanoTime());
    reader.read(outcome -> onRead(reader, outcome));
  }

  private void onRead(BatchReader reader, BatchReader.Outcome outcome) {
    switch (outcome) {
      case BatchReader.Progress.COMPLETE -> run(reader);
      case BatchReader.Progress.KEY_CHANGED -> onConflict();
      case BatchReader.Progress.NOT_ITS_TURN -> giveWay(Setback.TURN);
      case BatchReader.Progress.NO_MEMORY -> {
        hold(0);
        lastReads = null;
        retry(Setback.OVERLOAD, "the balancer has no memory for the values");
      }
      case BatchReader.OverLimit limit -> shrinkOrRefuse(limit.error());
      case BatchReader.RequestFailed request -> onFailure(request.failed());
    }
  }

  /** Whether it may go on with so many bytes. */
  boolean hold(long bytes) {
    boolean fits = context.memory.hold(heldBytes, bytes);
    heldBytes = bytes;
    return fits;
  }

  /** Whether its reads claim their keys, because the lane has had a conflict lately. */
  boolean claimsKeys() {
    return jobs.lane().claims(context.nanoTime());
  }

  @Nullable Claim claim(List<Command> reads) {
    return claimsKeys() ? claims().take(reads) : null;
  }

  private BatchClaims claims() {
    if (claims == null) {
      claims = new BatchClaims(context.router, context.wallMillis(), context.random.nextLong());
    }
    return claims;
  }

  CallOptions readOptions() {
    return new BatchPersistence(List.of(this))
        .within(deadline.readTimeoutNanos(context.nanoTime()));
  }

  CallOptions callOptions() {
    return new BatchPersistence(List.of(this)).within(Patience.nanos(context.router));
  }

  // ---- running ----

  private void run(BatchReader reader) {
    runs++;
    timer.enter(TimePart.COMPUTING, context.nanoTime());
    LaneRun run =
        new LaneRun(context, reader.reads, reader, jobs.list(), context.random.nextLong());
    run.quotas = QuotaJudge.of(context.fullQuotas.with(fullQuotas));
    if (run.pace == JobPace.LOOP) {
      run.run();
      afterRun(reader, run);
      return;
    }
    Workers workers = context.environment.workers();
    long startNanos = context.nanoTime();
    try {
      await(
          Handover.run(run::run, run.pace.isLengthy() ? workers.lengthy() : workers.brief()),
          _ -> {
            if (run.pace.isLengthy()) {
              deadline.excuse(context.nanoTime() - startNanos);
            }
            afterRun(reader, run);
          });
    } catch (RejectedExecutionException e) {
      retry(Setback.OVERLOAD, "too many scripts are waiting to run");
    }
  }

  private void afterRun(BatchReader reader, LaneRun run) {
    if (run.interruption != null) {
      onRead(reader, run.interruption);
    } else if (run.stale) {
      onConflict();
    } else if (run.outgrown) {
      jobs.raise(run.ran - 1, run.pace.next());
      run(reader);
    } else if (run.isTooLarge() && run.reads.isGuessed()) {
      attempt();
    } else if (run.isTooLarge() && jobs.size() > 1) {
      attemptOnly(Math.max(1, run.ran - 1));
    } else if (run.isDiscarded()) {
      nextRound(reader, run);
    } else if (run.isTooLarge()) {
      finish(); // Its reply names the limit.
    } else {
      jobs.keepOnly(run.ran);
      commitUnlessGivenUp(run);
    }
  }

  private void nextRound(BatchReader reader, LaneRun run) {
    int rounds = reader.countRound();
    if (rounds >= MAX_REPEATED_ROUNDS && jobs.size() == 1 && jobs.first().isCompound()) {
      jobs.raise(0, JobPace.WAITING);
    } else if (rounds >= MAX_SHARED_ROUNDS && jobs.size() > 1) {
      jobs.keepOnly(Math.max(1, run.complete));
      if (run.complete > 0) {
        run(reader);
        return;
      }
    }
    read(reader);
  }

  private void attemptOnly(int count) {
    jobs.keepOnly(count);
    lastReads = null;
    attempt();
  }

  private void shrinkOrRefuse(String limit) {
    if (runs > 0 && lastReads != null && lastReads.isGuessed()) {
      attempt();
    } else if (jobs.size() == 1) {
      answerAll(Reply.error(limit));
    } else {
      attemptOnly(jobs.size() / 2);
    }
  }

  // ---- committing ----

  private void commitUnlessGivenUp(LaneRun run) {
    for (Job job : jobs.list()) {
      if (!UnnamedKeys.audit(job)) {
        job.withdraw();
      }
    }
    if (jobs.countGivenUp(isRefusedForLong()) > 0) {
      attempt();
    } else {
      commit(run);
    }
  }

  private void commit(LaneRun run) {
    CommitPlan plan =
        new CommitPlan(
            run.reads,
            contended,
            run.writes.messageWrites(context.maxValueBytes.getAsInt()),
            JobTrace.notes(context, jobs.list()),
            run.space.makesRoom() && context.router.layout().level() >= Levels.V0_5);
    run.quotas.mark(plan.ops());
    if (plan.ops().size() > TxnLimits.MAX_OPS && attemptWithoutStoringScripts()) {
      return;
    }
    String excess = plan.excess(context.maxTxnBytes());
    if (excess != null) {
      shrinkOrRefuse(excess);
      return;
    }
    if (run.reads.isGuessed() && !plan.writes()) {
      attempt();
      return;
    }
    KvRequest.Txn request = plan.request(claims().age());
    if (request == null) {
      succeed(run);
      return;
    }
    state = plan.writes() ? State.COMMITTING : State.PREPARING;
    timer.enter(plan.writes() ? TimePart.COMMITTING : TimePart.READING, context.nanoTime());
    Consumer<KvAnswer> onAnswer = answer -> onCommit(run, plan, answer);
    boolean isTaken =
        !claimsKeys()
            && (context.lone.commit(this, plan, onAnswer)
                || (runs == 1 && context.shared.commit(this, request, onAnswer)));
    if (!isTaken) {
      await(context.router.execute(request, callOptions()), onAnswer);
    }
  }

  /** False if there is no such attempt to make. */
  private boolean attemptWithoutStoringScripts() {
    Job job = jobs.first();
    if (jobs.size() > 1 || !job.runsScript() || job.storesNoScripts) {
      return false;
    }
    job.storesNoScripts = true;
    attempt();
    return true;
  }

  private void onCommit(LaneRun run, CommitPlan plan, KvAnswer answer) {
    if (answer instanceof KvAnswer.Committed committed) {
      if (plan.writes()) {
        claims().committed(plan.ops());
        plan.fill(context.cache);
        if (state != State.IN_DOUBT) { // otherwise later batches may have overtaken it
          plan.remember(context.guesses, committed);
        }
        plan.wake(context.waiters);
      }
      succeed(run);
      return;
    }
    if (state == State.IN_DOUBT) {
      if (answer.outcome().isUnknown()) {
        onFailure(BatchReader.failureOf(answer));
      } else {
        refuse(Setback.GROUP_DOWN, "a group did not answer");
      }
      return;
    }
    state = answer.outcome().isUnknown() ? State.COMMITTING : State.PREPARING;
    ByteString fullQuota = FullQuotas.refusing(answer);
    if (fullQuota != null && !fullQuotas.contains(fullQuota)) {
      context.fullQuotas.add(fullQuota);
      fullQuotas = context.fullQuotas.with(fullQuotas);
      attempt();
    } else if (answer instanceof KvAnswer.Claimed) {
      giveWay(Setback.CLAIMED);
    } else if (answer instanceof KvAnswer.OpFailed failed
        && failed.cause() instanceof KvAnswer.ConditionFailed) {
      Command op = plan.ops().get(failed.op());
      contended = CommandOperation.of(op).key(op);
      needsSnapshot = !plan.writes();
      onConflict();
    } else {
      onFailure(BatchReader.failureOf(answer));
    }
  }

  private void succeed(LaneRun run) {
    run.quotas.report(context.events);
    if (run.hits + run.misses > 0) {
      context.events.lookedUp(run.hits, run.misses);
    }
    finish();
  }

  /** The commit is in doubt. Tells the router, on any thread, whether to keep asking. */
  boolean awaitsOutcome() {
    if (jobs.list().stream().noneMatch(Job::awaitsOutcome)
        || !deadline.mayAwaitOutcome(context.nanoTime())) {
      return false;
    }
    later(this::leaveLaneInDoubt);
    return true;
  }

  /**
   * Frees the lane for others. All jobs of the commit wait on, because after a TIMEOUT their
   * connections would go on, and a later copy of the commit could undo that.
   */
  private void leaveLaneInDoubt() {
    if (state != State.COMMITTING) {
      return;
    }
    state = State.IN_DOUBT;
    leaveLane();
    jobs.tellInDoubt();
  }

  /** Any thread may ask. */
  boolean hasEnded() {
    return state == State.ENDED;
  }

  // ---- setbacks ----

  /** Returns how many of its jobs are given up now. Any thread may call it. */
  int noteRefusal() {
    deadline.noteRefusal();
    return jobs.countGivenUp(isRefusedForLong());
  }

  private boolean isRefusedForLong() {
    return deadline.isRefusedForLong(context.nanoTime());
  }

  /** False if no job is left, and the batch has ended. */
  boolean dropGivenUp() {
    boolean forLong = isRefusedForLong();
    if (jobs.countGivenUp(forLong) > 0) {
      jobs.dropGivenUp(forLong);
      lastReads = null;
      if (jobs.size() == 0) {
        finish();
      }
    }
    return !hasEnded();
  }

  private void giveWay(Setback setback) {
    context.events.yielded();
    jobs.lane().noteConflict(context.nanoTime());
    retry(setback, "older commands kept using its keys");
  }

  private void onConflict() {
    long now = context.nanoTime();
    if (lastReads != null) {
      lastReads.keys().forEach(key -> context.guesses.distrust(key.name, now));
    }
    context.events.conflict();
    jobs.lane().noteConflict(now);
    retry(Setback.CONFLICT, "other commands kept changing its keys");
  }

  /** A request has failed for another reason than a conflict. */
  void onFailure(Failed failed) {
    Reply error = EngineErrors.of(failed);
    timer.waitsFor(failed.group());
    if (failed.outcome().isUnknown()) {
      if (state == State.PREPARING) {
        jobs.answerAll(error, JobResult.Outcome.UNKNOWN);
      } else {
        jobs.answerUnknown(error);
      }
      finish();
    } else if (context.router.layout().level() < Levels.V0_4) {
      endAll(
          error,
          EngineErrors.isPassing(error) ? JobResult.Outcome.REFUSED : JobResult.Outcome.REJECTED);
    } else if (failed.code() == FailureCode.KEY_LOCKED) {
      retry(Setback.LOCKED, failed.message());
    } else if (failed.code().retryable() && !EngineErrors.isDiskFull(failed)) {
      retry(
          EngineErrors.isGroupDown(failed) ? Setback.GROUP_DOWN : Setback.OVERLOAD,
          failed.message());
    } else if (jobs.size() == 1) {
      if (!EngineErrors.isDiskFull(failed) || !attemptWithoutStoringScripts()) {
        endAll(error, JobResult.Outcome.REJECTED);
      }
    } else if (!splitByConnection()) {
      context.events.batchSplit();
      jobs.list().forEach(job -> job.alone = true);
      attemptOnly(1);
    }
  }

  private void retry(Setback setback, String reason) {
    deadline.noteRefusal();
    long now = context.nanoTime();
    if (setback.isContention()) {
      deadline.noteContention(now);
    }
    if (deadline.isOver(now)) {
      if (!hasOneKey() && splitByConnection()) {
        return;
      }
      if (!deadline.extend(now)) {
        refuse(setback, reason);
        return;
      }
    }
    timer.enter(setback.awaited(), now);
    timer.beganAgain();
    long pauseNanos = deadline.nextPauseNanos(setback, context.random);
    if (pauseNanos == 0) {
      attempt();
    } else {
      context.environment.after(pauseNanos, this::start);
    }
  }

  /** With a single key, all connections fare alike. */
  private boolean hasOneKey() {
    return lastReads != null && lastReads.keys().size() == 1;
  }

  /** Gives each connection a batch of its own, unless there is only one. */
  private boolean splitByConnection() {
    List<BatchJobs> pieces = jobs.splitByConnection();
    if (pieces.isEmpty()) {
      return false;
    }
    context.events.batchSplit();
    finish();
    for (BatchJobs piece : pieces) {
      new LaneBatch(context, piece, deadline.forPiece(context.nanoTime()), timer.copy()).start();
    }
    return true;
  }

  // ---- ending ----

  private void refuse(Setback setback, String reason) {
    endAll(
        EngineErrors.tryAgain(reason),
        setback == Setback.GROUP_DOWN ? JobResult.Outcome.GROUP_DOWN : JobResult.Outcome.REFUSED);
  }

  void answerAll(Reply reply) {
    endAll(reply, JobResult.Outcome.ANSWERED);
  }

  private void endAll(Reply reply, JobResult.Outcome outcome) {
    jobs.answerAll(reply, outcome);
    finish();
  }

  private void finish() {
    if (state != State.IN_DOUBT) {
      leaveLane();
    }
    state = State.ENDED;
    hold(0);
    jobs.tellEnded();
  }

  private void leaveLane() {
    long now = context.nanoTime();
    if (state != State.IN_DOUBT) {
      timer.enter(TimePart.QUEUED, now); // a reply may wait for earlier ones
    }
    if (claims != null) {
      claims.end();
    }
    if (jobs.size() > 0) {
      context.events.batchEnded(jobs.size(), runs);
    }
    jobs.leaveLane(deadline.ageNanos(now), deadline.isRefusedForLong(now));
  }
}
