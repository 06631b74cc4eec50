package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.admission.Ticket;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.batch.BatchDeadline;
import dev.flotilla.redis.batch.RecentKeys;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.pubsub.ChangeNote;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.runtime.LoopLink;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The fast path for a {@link PlainSet} or an increment, which passes it from the connection's event
 * loop straight to the router. Each event loop has its own instance, which is confined to that
 * loop.
 *
 * <p>A write whose key another command is using takes a {@link Lane} instead. A batch must start
 * over if a key changes between its read and its commit, so a stream of direct writes could starve
 * it. A lane also coalesces the writes of a hot key into one.
 */
public final class DirectSets {
  private static final ByteString EXPIRE_NOTE =
      new ChangeNote(0, List.of(KeyEvent.EXPIRE)).encode();

  private final BatchContext context;
  private final LaneScheduler lanes;
  private final LoopLink link;
  private final Consumer<Runnable> sender;
  private final RollCalls cache;
  private final RecentKeys counters = new RecentKeys(/* maxGapMillis= */ 50);

  /** Creates the fast path of one event loop, which must own the cache. */
  public DirectSets(BatchContext context, LaneScheduler lanes, LoopLink link, RollCalls cache) {
    this.cache = cache;
    this.context = context;
    this.lanes = lanes;
    this.link = link;
    this.sender = link.loop().batchingExecutor();
  }

  /**
   * Sends a command whose permissions have been checked, or returns false if it needs a lane. The
   * connection must not start another command until the result is delivered on its event loop.
   */
  public boolean trySend(Invocation command, JobSource source, Consumer<JobResult> onResult) {
    Command.Builder write = command.plainSet() != null ? put(command) : add(command);
    if (write == null
        || context.notifications.wantsKeyspaceEvents()
        || command.keys().getFirst().size() > RedisKeys.MAX_KEY_BYTES
        || !lanes.keysInUse.acquireIfFree(command.keys().getFirst())) {
      return false;
    }
    // A write that must wait does so in a lane, which keeps the order of its key's commands.
    ByteString key = command.keys().getFirst();
    Ticket ticket =
        context
            .environment
            .admission()
            .tryStart(Demand.ofKey(context.groupOf(key), /* writes= */ true, command.bytes()));
    if (ticket == null) {
      lanes.keysInUse.release(key);
      return false;
    }
    new Request(command, source, ticket, onResult).send(write);
    return true;
  }

  private Command.Builder put(Invocation command) {
    PlainSet set = Objects.requireNonNull(command.plainSet());
    Put.Builder put = Put.newBuilder().setKey(command.keys().getFirst());
    put.setValue(set.value()).setTtlMillis(set.ttlMillis());
    Command.Builder message = Command.newBuilder().setPut(put);
    if (set.ttlMillis() != 0 && context.notifications.wantsGenericEvents()) {
      message.setNote(EXPIRE_NOTE);
    }
    return message;
  }

  /** Returns the write of an increment, or null for another command or one that needs a lane. */
  private Command.@Nullable Builder add(Invocation command) {
    boolean subtracts = command.spec().has(CommandFlag.DECREMENTS);
    if (!(subtracts || command.spec().has(CommandFlag.INCREMENTS)) || !context.isAtLevel9()) {
      return null;
    }
    ByteString key = command.keys().getFirst();
    List<ByteString> arguments = command.arguments();
    long amount =
        arguments.size() == 2 ? 1 : Integers.parse(arguments.get(2)).orElse(Long.MIN_VALUE);
    if (amount == Long.MIN_VALUE || !command.permissions().mayRead(key) || mayBeReserved(key)) {
      return null;
    }
    return Command.newBuilder()
        .setAdd(
            Add.newBuilder().setKey(key).setDelta(subtracts ? -amount : amount).setStrict(true));
  }

  /**
   * Returns whether the increment could starve another balancer's transaction, because a leader
   * checks only transactions against reservations. A hot key counts as reserved, as for a batch.
   */
  private boolean mayBeReserved(ByteString key) {
    return counters.recordWrite(key, context.nanoTime()) > 0 || !cache.isUnreserved(key);
  }

  /** A write in flight, and its retry policy. */
  private final class Request implements RetryPolicy {
    private final Invocation command;
    private final JobSource source;
    private final Ticket ticket;
    private final Consumer<JobResult> onResult;
    private final BatchDeadline deadline = new BatchDeadline(context.router, context.nanoTime());

    Request(Invocation command, JobSource source, Ticket ticket, Consumer<JobResult> onResult) {
      this.command = command;
      this.source = source;
      this.ticket = ticket;
      this.onResult = onResult;
    }

    void send(Command.Builder message) {
      KvRequest.Write write = new KvRequest.Write(message);
      deadline.timer.enter(LatencyPhase.COMMITTING, context.nanoTime());
      CallOptions options = new CallOptions(deadline.commitTimeoutNanos(), null, this);
      LoopFutures.thenAccept(
          context.router.executeCombined(write, options, sender), link.loop(), this::onResponse);
    }

    private void onResponse(KvAnswer answer) {
      ByteString key = command.keys().getFirst();
      int database = RedisKeys.databaseOf(key);
      lanes.keysInUse.release(key);
      if (answer instanceof KvAnswer.Written written) {
        context.environment.admission().finish(ticket, /* isAnswered= */ true);
        link.toEngine().execute(() -> notifyKeyWritten(key));
        JobResult success = new JobResult(database);
        success.reply =
            command.plainSet() != null ? Reply.OK : Reply.integer(written.result().getNumber());
        success.timer = deadline.timer;
        onResult.accept(success);
        return;
      }
      Job job = new Job(source, List.of(command), database, null, link.onLoop(onResult));
      if (answer instanceof Failed failed && !isCausedByValue(failed)) {
        // A lane takes over the failed write, and handles the failure like that of its own batches.
        link.toEngine().execute(() -> lanes.addFailed(job, failed, deadline, ticket));
      } else {
        // The key's value has refused an increment. The command's handler finds Redis's error.
        context.environment.admission().finish(ticket, /* isAnswered= */ true);
        link.toEngine().execute(() -> lanes.add(job, null));
      }
    }

    private static boolean isCausedByValue(Failed failed) {
      return failed.code() == FailureCode.NOT_A_NUMBER || failed.code() == FailureCode.WRONG_TYPE;
    }

    /** Drops the key's speculative record, and wakes blocked clients. Runs on the engine loop. */
    private void notifyKeyWritten(ByteString key) {
      // The metrics count this write as a batch of 1 command with 0 optimistic executions.
      context.events.batchEnded(1, 0);
      context.speculativeReads.forget(key);
      context.blockedClients.changed(key, KeyType.STRING);
    }

    /**
     * Returns whether the router may retry. A client that has disconnected (ended its input) during
     * a long failure has probably resent its command on a new connection, so a retry could apply
     * that command twice.
     */
    @Override
    public boolean mayRetry(boolean inDoubt) {
      deadline.recordFailure();
      return !source.hasEndedInput() || !deadline.isFailingPersistently(context.nanoTime());
    }

    @Override
    public void onWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {
      deadline.recordWait(phase, group, fromNanos, toNanos);
    }

    @Override
    public void onRetry() {
      deadline.timer.onRetry();
    }
  }
}
