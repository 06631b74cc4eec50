package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.admission.Ticket;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.batch.BatchDeadline;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.pubsub.ChangeNote;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.runtime.LoopLink;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The fast path for a {@link PlainSet}, which passes it from the connection's event loop straight
 * to the router. Each event loop has its own instance, which is confined to that loop.
 *
 * <p>A SET whose key another command is using takes a {@link Lane} instead. A batch must start over
 * if a key changes between its read and its commit, so a stream of direct SETs could starve it. A
 * lane also coalesces the SETs of a hot key into one write.
 */
public final class DirectSets {
  private static final ByteString EXPIRE_NOTE =
      new ChangeNote(0, List.of(KeyEvent.EXPIRE)).encode();

  private final BatchContext context;
  private final LaneScheduler lanes;
  private final LoopLink link;
  private final Consumer<Runnable> sender;

  public DirectSets(BatchContext context, LaneScheduler lanes, LoopLink link) {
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
    if (command.plainSet() == null
        || context.notifications.wantsKeyspaceEvents()
        || command.keys().getFirst().size() > RedisKeys.MAX_KEY_BYTES
        || !lanes.keysInUse.acquireIfFree(command.keys().getFirst())) {
      return false;
    }
    // A SET that must wait does so in a lane, which keeps the order of its key's commands.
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
    new Request(command, source, ticket, onResult).send();
    return true;
  }

  /** A SET in flight, and its retry policy. */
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

    void send() {
      PlainSet set = Objects.requireNonNull(command.plainSet());
      Put.Builder put = Put.newBuilder().setKey(command.keys().getFirst());
      put.setValue(set.value()).setTtlMillis(set.ttlMillis());
      Command.Builder message = Command.newBuilder().setPut(put);
      if (set.ttlMillis() != 0 && context.notifications.wantsGenericEvents()) {
        message.setNote(EXPIRE_NOTE);
      }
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
      if (answer instanceof Failed failed) {
        // A lane takes over the failed SET, and handles the failure like that of its own batches.
        Job job = new Job(source, List.of(command), database, null, link.onLoop(onResult));
        link.toEngine().execute(() -> lanes.addFailed(job, failed, deadline, ticket));
      } else {
        context.environment.admission().finish(ticket, /* isAnswered= */ true);
        link.toEngine().execute(() -> notifyKeyWritten(key));
        JobResult success = new JobResult(database);
        success.reply = Reply.OK;
        success.timer = deadline.timer;
        onResult.accept(success);
      }
    }

    /** Drops the key's speculative record, and wakes blocked clients. Runs on the engine loop. */
    private void notifyKeyWritten(ByteString key) {
      // The metrics count this SET as a batch of 1 command with 0 optimistic executions.
      context.events.batchEnded(1, 0);
      context.speculativeReads.forget(key);
      context.blockedClients.changed(key, KeyType.STRING);
    }

    /**
     * Returns whether the router may retry. A client that has disconnected (ended its input) during
     * a long failure has probably resent its SET on a new connection, so a retry could apply that
     * SET twice.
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
