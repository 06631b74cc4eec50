package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.large.AttemptFailure;
import dev.flotilla.redis.large.LargeAttempt;
import dev.flotilla.redis.listing.DatabaseListing;
import dev.flotilla.redis.memory.JobMemory;
import dev.flotilla.redis.pubsub.MessageLog;
import dev.flotilla.redis.pubsub.StoredChannels;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.view.NotReadYet;
import dev.flotilla.redis.view.RedisKeys;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Fills the read set of a {@link LargeJob}. Each key is locked before it is read, so nothing that
 * the job has read can change, and B+tree pages can be evicted and read again.
 */
final class LockingReader {
  /** The heap overhead per key, in the job queue, read set, write buffer and commit. */
  private static final int KEY_OVERHEAD_BYTES = 420;

  /** The additional overhead per key if keyspace notifications or client tracking are enabled. */
  private static final int NOTIFICATION_KEY_OVERHEAD_BYTES = 256;

  private static final int MAX_REQUEST_KEYS = 3_000;
  private static final int MAX_REQUEST_PAGES = 1_024;

  final ReadSet reads;

  final JobMemory memory;

  /** The cause of a failed blocking read on the job's thread, or null. */
  @Nullable Throwable failure;

  private final BatchContext context;

  private final LargeAttempt attempt;

  private final long argumentBytes;
  private final int keyBytes;
  private final int countConflicts;

  LockingReader(BatchContext context, LargeAttempt attempt, Job job, int countConflicts) {
    this.countConflicts = countConflicts;
    this.context = context;
    this.attempt = attempt;
    this.reads = new ReadSet(context.pageCache);
    this.argumentBytes = job.heapBytes();
    boolean reportsChanges = context.notifications.wantsKeyspaceEvents() || job.source.tracksKeys;

    this.memory = Objects.requireNonNull(job.largeMemory);
    this.keyBytes = KEY_OVERHEAD_BYTES + (reportsChanges ? NOTIFICATION_KEY_OVERHEAD_BYTES : 0);
    memory.require(argumentBytes + (long) keyBytes * job.keys.size());
    // A DEL of many keys should need memory only for their names.
    reads.dropUnwantedValues();
    reads.requestDeclaredKeys(job, /* maySkipReads= */ false);
  }

  /** Returns the estimated heap size of the job's arguments and of the data it has read. */
  long heapBytes() {
    return argumentBytes
        + reads.bytes()
        + reads.nameBytes()
        + (long) keyBytes * reads.keys().size();
  }

  CompletableFuture<?> lock(Stream<BatchKey> keys) {
    List<BatchKey> unlocked = keys.filter(key -> !key.isLocked).toList();
    unlocked.forEach(key -> key.isLocked = true);
    return attempt.lock(unlocked.stream().map(key -> key.name).toList());
  }

  /**
   * Locks and reads the requested keys that have not been received yet. Most internal keys are not
   * locked, because a lock on a stored script would block every other client that calls it.
   */
  CompletableFuture<?> read() {
    return lock(reads.pendingKeys().stream()
            .filter(key -> RedisKeys.ALL_DATABASES.contains(key.name) || isLockedCount(key.name)))
        .thenCompose(_ -> LoopFutures.repeat(context.environment.loop(), this::readNext));
  }

  /**
   * A lock on a subscriber count stops the channel's publishers and subscribers, so the Commit
   * request checks the counts in its slot instead. The job locks them once that has failed, and the
   * key that every PUBLISH reads only after a second failure.
   */
  private boolean isLockedCount(ByteString key) {
    return StoredChannels.isCount(key)
        && (Slots.of(key) != Slots.of(MessageLog.HEAD)
            || countConflicts > (StoredChannels.isReadByEveryPublish(key) ? 1 : 0));
  }

  private CompletableFuture<Boolean> readNext() {
    memory.require(heapBytes());
    if (reads.hasPendingKeys()) {
      return attempt
          .read(reads.nextRequest(MAX_REQUEST_KEYS, MAX_REQUEST_PAGES))
          .thenApply(results -> {
            // Storing the results fails if a key has changed since an earlier read.
            if (!reads.accept(results, /* snapshot= */ false)) {
              throw AttemptFailure.locksLost();
            }
            return true;
          });
    }
    return listNext();
  }

  private CompletableFuture<Boolean> listNext() {
    DatabaseListing.Query query = reads.nextListing();
    if (query == null) {
      return CompletableFuture.completedFuture(false);
    }
    return LoopFutures.toLoop(
            context.listing.list(query, bytes -> memory.tryCover(heapBytes() + bytes)),
            context.environment.loop())
        .thenApply(result -> {
          Failed failed = result.transientFailure();
          if (failed != null) {
            throw new AttemptFailure(failed);
          }
          if (result.lacksMemory()) {
            throw memory.limitExceeded();
          }
          reads.acceptListing(query, result);
          return true;
        });
  }

  /** Blocks the job's thread until the pending reads are done. */
  void awaitReads() {
    await(this::read);
  }

  /**
   * Blocks the job's thread until the pending listings are read. The pending keys are left to the
   * next round, which locks them in the order of their slots, and so writes fewer slot headers.
   */
  void awaitListings() {
    await(() -> LoopFutures.repeat(context.environment.loop(), this::listNext));
  }

  /** Blocks the job's thread while pages are read into the page cache, but not the read set. */
  void awaitPages(BatchKey key, List<Long> numbers) {
    Read.Builder read =
        Read.newBuilder().setKey(key.name).setAnyType(true).setOmitValue(true).addAllParts(numbers);
    await(() ->
        attempt
            .read(List.of(Command.newBuilder().setRead(read).build()))
            .thenAccept(results ->
                results
                    .getFirst()
                    .getPartsList()
                    .forEach(part ->
                        context.pageCache.put(key.name, part.getNumber(), part.getContent()))));
  }

  private void await(Supplier<CompletableFuture<?>> reading) {
    CompletableFuture<Boolean> start = new CompletableFuture<>();
    CompletableFuture<Optional<Throwable>> ended =
        start.thenCompose(_ -> reading.get()).handle((_, cause) -> Optional.ofNullable(cause));
    context.environment.loop().execute(() -> start.complete(true));
    context.environment.workers().await(ended);
    failure = ended.resultNow().orElse(failure);
    if (failure != null) {
      // Abort the running command. The cause is in the field "failure".
      throw NotReadYet.INSTANCE;
    }
  }
}
