package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.admission.Demand;
import dev.flotilla.admission.Ticket;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.call.GroupCommit;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.runtime.LoopLink;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The fast path for a {@link PlainSet}, which passes it from the connection's event loop straight
 * to the router. Each event loop has its own instance, which is confined to that loop.
 *
 * <p>A SET whose key another command is using takes a {@link Lane} instead. A batch must start over
 * if a key changes between its read and its commit, so a stream of direct SETs could starve it. A
 * lane also coalesces the SETs of a hot key into one write.
 */
public final class DirectSets {
  private record PendingSet(
      Invocation command,
      JobSource source,
      Ticket ticket,
      Consumer<JobResult> onResult,
      CompletableFuture<KvAnswer> answer) {}

  private final LaneContext context;
  private final LaneScheduler lanes;
  private final LoopLink link;

  /** Collects SETs while many others are in flight, so that they are sent together. */
  private final GroupCommit<PendingSet> queue;

  public DirectSets(LaneContext context, LaneScheduler lanes, LoopLink link) {
    this.context = context;
    this.lanes = lanes;
    this.link = link;
    this.queue = context.groupCommit(link.loop(), sets -> new Request(sets).send());
  }

  /**
   * Sends a command whose permissions have been checked, or returns false if it needs a lane. The
   * connection must not start another command until the result is delivered on its event loop.
   */
  public boolean trySend(Invocation command, JobSource source, Consumer<JobResult> onResult) {
    if (command.plainSet() == null
        || context.notifications.wantsKeyspaceEvents()
        || command.keys().getFirst().size() > RedisKeys.MAX_KEY_BYTES
        || !context.keysInUse.acquireIfFree(command.keys().getFirst())) {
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
      context.keysInUse.release(key);
      return false;
    }
    PendingSet set = new PendingSet(command, source, ticket, onResult, new CompletableFuture<>());
    queue.add(set, set.answer);
    return true;
  }

  /** The SETs that are sent together, and their retry policy. */
  private final class Request implements RetryPolicy {
    private final List<PendingSet> sets;
    private final BatchDeadline deadline = new BatchDeadline(context.router, context.nanoTime());

    /** The result that all successful SETs share. The argument is a Redis database number. */
    private final JobResult success = new JobResult(0);

    /** The connection of each SET that awaits its response. Also read by the router's threads. */
    private final AtomicReferenceArray<@Nullable JobSource> unanswered;

    Request(List<PendingSet> sets) {
      this.sets = sets;
      this.unanswered = new AtomicReferenceArray<>(sets.size());
      success.reply = Reply.OK;
      success.timer = deadline.timer;
    }

    void send() {
      List<KvRequest.Write> writes = new ArrayList<>(sets.size());
      for (PendingSet each : sets) {
        PlainSet set = Objects.requireNonNull(each.command.plainSet());
        Put.Builder put = Put.newBuilder().setKey(each.command.keys().getFirst());
        put.setValue(set.value()).setTtlMillis(set.ttlMillis());
        unanswered.set(writes.size(), each.source);
        writes.add(new KvRequest.Write(Command.newBuilder().setPut(put)));
      }
      deadline.timer.enter(LatencyPhase.COMMITTING, context.nanoTime());
      CallOptions options = new CallOptions(deadline.commitTimeoutNanos(), null, this);
      var answers = context.router.executeAll(writes, options);
      for (int i = 0; i < sets.size(); i++) {
        int index = i;
        LoopFutures.thenAccept(answers.get(i), link.loop(), answer -> onResponse(index, answer));
      }
    }

    private void onResponse(int index, KvAnswer answer) {
      PendingSet set = sets.get(index);
      ByteString key = set.command.keys().getFirst();
      unanswered.set(index, null);
      set.answer.complete(answer);
      context.keysInUse.release(key);
      context.environment.admission().finish(set.ticket, !(answer instanceof Failed));
      if (answer instanceof Failed failed) {
        // A lane takes over the failed SET, and handles the failure like that of its own batches.
        int database = RedisKeys.databaseOf(key);
        Job job =
            new Job(set.source, List.of(set.command), database, null, link.onLoop(set.onResult));
        link.toEngine().execute(() -> lanes.addFailed(job, failed, deadline.copy()));
      } else {
        link.toEngine().execute(() -> notifyKeyWritten(key));
        set.onResult.accept(success);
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
     * SET twice. One such client stops the whole request. But if an earlier attempt may have taken
     * effect ({@code inDoubt}), retries continue as long as any client remains to learn the
     * outcome.
     */
    @Override
    public boolean mayRetry(boolean inDoubt) {
      deadline.recordFailure();
      Stream<JobSource> waiting =
          IntStream.range(0, sets.size()).mapToObj(unanswered::get).filter(Objects::nonNull);
      return !deadline.isFailingPersistently(context.nanoTime())
          || (inDoubt
              ? !waiting.allMatch(JobSource::hasEndedInput)
              : waiting.noneMatch(JobSource::hasEndedInput));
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
