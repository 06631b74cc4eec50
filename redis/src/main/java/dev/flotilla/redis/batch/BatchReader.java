package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.runtime.LoopFutures;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fills the {@link ReadSet} for one optimistic attempt of a batch, from the balancer's cache or the
 * Raft leaders. Reading proceeds in rounds, because running the jobs may reveal further records
 * that they need. After a conflict, reads also reserve their keys by a {@link Claim}, so that this
 * batch does not starve.
 */
final class BatchReader {
  private static final int MAX_ROUNDS = 1000;

  /** The timeout for all rounds together. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The extra time for each blocking read of a script, whose limits bound their number. */
  private static final long NANOS_PER_BLOCKING_READ = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * The age up to which a batch yields to (waits for) a pending writer: another batch that reserved
   * the same keys earlier in order to write them. The time is short because the two may turn out
   * not to conflict.
   */
  private static final long MAX_YIELD_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  sealed interface Outcome {}

  enum Progress implements Outcome {
    COMPLETE,
    /** A key that the commit would validate has already changed. */
    KEY_CHANGED,
    /** Another balancer's batch is about to write the keys. */
    PENDING_WRITER,
    /**
     * The cache cannot serve a batch of probes. Probes do not fall back to the leaders, where a
     * snapshot read would compete with the writers of the keys.
     */
    PROBES_MISSED,
    /** The reads take more bytes, rounds or time than an ordinary batch may. */
    OVER_LIMIT,
    NO_MEMORY
  }

  record RequestFailed(Failed failed) implements Outcome {}

  final ReadSet reads;

  /**
   * Whether one connection has plain reads of several keys. The batch then reads a snapshot,
   * because with separate reads, a later command could see an older state than an earlier one.
   */
  final boolean orderedReads;

  private final BatchContext context;

  final JobBatch batch;
  private final Executor stepExecutor;
  private final boolean speculates;
  private long deadlineNanos;
  private int rounds;
  private boolean wantsSnapshot;

  private boolean usesCache;
  private boolean hasReadFromLeaders;

  /**
   * Creates the reader, and requests the keys that the jobs declare.
   *
   * @param stepExecutor runs the batch's next step on the event loop that owns the batch
   * @param snapshot whether the first request reads a consistent snapshot. Separate reads must be
   *     validated afterwards, which may keep failing on frequently written keys
   */
  BatchReader(
      BatchContext context,
      JobBatch batch,
      Executor stepExecutor,
      boolean snapshot,
      boolean speculates) {
    this.stepExecutor = stepExecutor;
    this.speculates = speculates;
    this.context = context;
    this.batch = batch;
    this.deadlineNanos = context.nanoTime() + TIMEOUT_NANOS;
    this.reads = new ReadSet(context.pageCache);
    this.orderedReads = hasOrderedReads(batch.jobs());
    this.wantsSnapshot = snapshot || orderedReads;
    // Skip the read cache if a job has already tried it in vain.
    this.usesCache = !batch.anyJob(job -> job.missedCache);
    batch.jobs().forEach(this::prefetchDeclaredKeys);
    if (reads.hasPendingKeys()) {
      reads.requestSkippedKeys(); // otherwise they could take a second round
    }
  }

  private void prefetchDeclaredKeys(Job job) {
    // A job with more keys is not prefetched, because running it reports the exceeded limit.
    if (job.keys.size() <= TxnLimits.MAX_OPS) {
      reads.requestDeclaredKeys(job, /* maySkipReads= */ speculates);
    }
  }

  private static boolean hasOrderedReads(List<Job> jobs) {
    Map<JobSource, ByteString> firstKeys = new LinkedHashMap<>();
    for (Job job : jobs) {
      if (job.isPlainRead()) {
        for (ByteString key : job.keys) {
          ByteString first = firstKeys.putIfAbsent(job.source, key);
          if (first != null && !first.equals(key)) {
            return true;
          }
        }
      }
    }
    return false;
  }

  /** Counts a run that needed a record which had not been fetched, and returns the count. */
  int countRound() {
    return ++rounds;
  }

  /** Blocks a worker thread while the batch's event loop performs the pending reads. */
  Outcome readFromWorker() {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    stepExecutor.execute(() -> {
      deadlineNanos += NANOS_PER_BLOCKING_READ;
      read(outcome::complete);
    });
    context.environment.workers().await(outcome);
    return outcome.resultNow();
  }

  /** Reads the keys and listings that the jobs have requested and the read set lacks. */
  void read(Consumer<Outcome> next) {
    DatabaseListing.Query query = reads.nextListing();
    if (reads.bytes() > ReadSet.MAX_BYTES) {
      next.accept(Progress.OVER_LIMIT);
    } else if (!batch.memory.tryCover(reads.bytes())) {
      next.accept(Progress.NO_MEMORY);
    } else if (!reads.hasPendingKeys() && query == null) {
      next.accept(Progress.COMPLETE);
    } else if (rounds > MAX_ROUNDS || context.nanoTime() - deadlineNanos > 0) {
      next.accept(Progress.OVER_LIMIT);
    } else if (query == null || reads.hasPendingKeys()) {
      readKeys(next);
    } else {
      list(query, next);
    }
  }

  /** Fetches a listing of keys, as SCAN and KEYS need. */
  private void list(DatabaseListing.Query query, Consumer<Outcome> next) {
    LoopFutures.thenAccept(
        context.listing.list(query, listBytes -> batch.memory.tryCover(reads.bytes() + listBytes)),
        stepExecutor,
        result -> {
          Failed failure = result.transientFailure();
          if (failure != null) {
            next.accept(new RequestFailed(failure));
          } else if (result.lacksMemory()) {
            next.accept(Progress.NO_MEMORY);
          } else {
            reads.acceptListing(query, result);
            read(next);
          }
        });
  }

  private void readKeys(Consumer<Outcome> next) {
    if (speculates && reads.speculate(context.speculativeReads, context.nanoTime())) {
      wantsSnapshot = false;
      if (!reads.hasPendingKeys()) {
        read(next);
        return;
      }
    }
    List<BatchKey> keys = usesCache && !batch.reservesKeys() ? reads.cacheablePendingKeys() : null;
    CacheLookup lookup = keys == null ? null : new CacheLookup(keys, next);
    if (lookup == null
        || context.timedOutWrites.containsAny(lookup.keys())
        || !context.recordCache.read(lookup)) {
      readFromLeaders(next);
    }
  }

  /** A lookup in the read cache, which is cheaper than a leader's read and awaits no fsync. */
  private final class CacheLookup extends Lookup {
    private final List<BatchKey> keys;
    private final Consumer<Outcome> next;

    CacheLookup(List<BatchKey> keys, Consumer<Outcome> next) {
      super(keys.stream().map(key -> key.name).toList(), wantsSnapshot);
      this.keys = keys;
      this.next = next;
    }

    @Override
    protected boolean needsRecord(int index) {
      return !keys.get(index).isRead();
    }

    @Override
    protected void onFound() {
      stepExecutor.execute(() -> {
        reads.accept(keys, this, wantsSnapshot);
        wantsSnapshot = false;
        read(next);
      });
    }

    @Override
    protected void onFallback() {
      stepExecutor.execute(() -> {
        usesCache = false;
        if (batch.jobs().getFirst().isProbe) {
          next.accept(Progress.PROBES_MISSED);
        } else {
          readFromLeaders(next);
        }
      });
    }
  }

  /** Sends the next read request. An "ordered" transaction reads a snapshot across groups. */
  private void readFromLeaders(Consumer<Outcome> next) {
    List<Command> ops = reads.nextRequest(TxnLimits.MAX_OPS, TxnLimits.MAX_PARTS);
    Claim reservation = batch.reservesKeys() ? batch.reservations.reserve(ops) : null;
    long timeoutNanos = batch.deadline.remainingNanos(context.nanoTime());
    boolean snapshot = wantsSnapshot;
    wantsSnapshot = false;
    KvRequest.Txn request =
        snapshot ? KvRequest.Txn.ordered(ops, reservation) : nonSnapshotRead(ops, reservation);
    LoopFutures.thenAccept(
        context.router.execute(request, new CallOptions(timeoutNanos, null, batch)),
        stepExecutor,
        answer -> {
          if (answer instanceof KvAnswer.Committed committed) {
            // Storing the results fails if a key that the batch relies on has changed meanwhile.
            if (reads.accept(committed.results(), snapshot)) {
              read(next);
            } else {
              next.accept(Progress.KEY_CHANGED);
            }
          } else if (answer instanceof KvAnswer.KeyReserved) {
            next.accept(Progress.PENDING_WRITER);
          } else if (snapshot && failureOf(answer).code() == FailureCode.TOO_LARGE) {
            read(next); // Read in several requests instead, which the commit then validates.
          } else {
            next.accept(new RequestFailed(failureOf(answer)));
          }
        });
  }

  /**
   * Returns a read request without snapshot consistency. The request may yield to a pending writer,
   * whose write would make this batch's commit fail.
   */
  private KvRequest.Txn nonSnapshotRead(List<Command> ops, @Nullable Claim reservation) {
    boolean isFirst = !hasReadFromLeaders;
    hasReadFromLeaders = true;
    return reservation != null
            && isFirst
            && batch.deadline.ageNanos(context.nanoTime()) < MAX_YIELD_NANOS
            && batch.anyJob(Job::mayWrite)
        ? KvRequest.Txn.yieldingPerGroupRead(ops, reservation)
        : KvRequest.Txn.perGroupRead(ops, reservation);
  }

  static Failed failureOf(KvAnswer answer) {
    return (Failed) (answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer);
  }
}
