package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.redis.job.ExecutionTier;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.memory.JobMemory;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NeedsMoreTime;
import dev.flotilla.redis.view.NotReadYet;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.RedisLimit;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The private workspace of optimistic concurrency control, for one {@linkplain BatchRun run} of a
 * batch. It buffers writes, and records which keys the replies depend on so that the commit can
 * validate them. A run that misses (needs a key or B+tree page that is not loaded) is discarded,
 * and repeated once the data has been read. Only one thread may use a workspace at a time.
 *
 * <p>A <i>plain read</i> is a single read-only command outside a MULTI or script.
 */
final class BatchWorkspace {
  /**
   * The number of internal keys (such as stored scripts) that do not count against a transaction's
   * limit on keys, so that storing a script does not reduce the keys available to it.
   */
  private static final int EXEMPT_INTERNAL_KEYS = 8;

  final BatchContext context;

  final ReadSet reads;
  final WriteBuffer writes;

  /** Null unless the job is large. */
  final @Nullable LockingReader lockingReader;

  /** Null for a run that uses only cached records. */
  final @Nullable JobMemory memory;

  /** Null unless the generic keyspace events are the only ones that writes must report. */
  @Nullable GenericEvents genericEvents;

  final FullDiskPolicy diskPolicy = new FullDiskPolicy();

  final RandomGenerator stamps;

  final DecodedParts decodedParts = new DecodedParts();

  ExecutionTier tier = ExecutionTier.EVENT_LOOP;

  /** The 1-based number of the running job. A blocked command gets a new one for each run. */
  int job;

  /** The 1-based position in the batch of the running job, or of the job that has woken it. */
  int position;

  /** The number of jobs before the first one that missed, or -1 if no job has missed. */
  int completeJobs = -1;

  /** The reason why a job's blocking read failed, or null if none has failed. */
  BatchReader.@Nullable Outcome readFailure;

  // The lookups of existing and of absent keys, as Redis's INFO counts them.
  int keyspaceHits;
  int keyspaceMisses;

  /** The keys that the running job has tried to list without a range lock on them. */
  final Set<KeyPattern> unlockedRanges = new LinkedHashSet<>(0);

  private final @Nullable BatchReader reader;

  /** The keys that the running job has read, if the job is a plain read. */
  private final List<BatchKey> plainReadKeys = new ArrayList<>();

  /**
   * The connections that have a job linearized at the commit. Their later reads must not be
   * linearized earlier.
   */
  private final Set<JobSource> linearizedAtCommit = new LinkedHashSet<>();

  private boolean isPlainRead;

  /** Whether the running job has observed a write of this batch, or a speculative record. */
  private boolean sawUncommitted;

  /**
   * Whether a command in a MULTI or script blocks until a missing page is read. The next field does
   * the same for keys.
   */
  private final boolean waitsForPages;

  private final boolean waitsForKeys;

  /** Whether the running command has missed a page, a key listing or the current time. */
  private boolean missedPage;

  private boolean missedKey;
  private boolean needsLargeJob;
  private int usedKeys;
  private int internalKeys;

  /**
   * Creates the workspace of an optimistic batch. Without a {@code reader}, the jobs may use only
   * what is already loaded.
   */
  BatchWorkspace(
      BatchContext context,
      ReadSet reads,
      @Nullable BatchReader reader,
      List<Job> jobs,
      long seed) {
    this.context = context;
    this.reader = reader;
    this.reads = reads;
    this.stamps = new SplittableRandom(seed);
    for (Job each : jobs) {
      tier = ExecutionTier.max(tier, each.tier);
    }
    this.lockingReader = null;
    this.memory = reader == null ? null : reader.batch.memory;
    if (memory != null) {
      memory.beginRun(reads::bytes);
    }
    this.writes = new WriteBuffer(null, context.hasMarks());
    this.waitsForPages = tier == ExecutionTier.BLOCKING_WORKER;
    this.waitsForKeys = waitsForPages;
  }

  /** Creates the workspace of a large job. */
  BatchWorkspace(
      BatchContext context,
      LockingReader lockingReader,
      Job job,
      boolean waitsForPages,
      boolean waitsForKeys) {
    long argumentBytes = job.stringArgumentBytes();
    this.context = context;
    this.reader = null;
    this.lockingReader = lockingReader;
    this.reads = lockingReader.reads;
    this.stamps = new SplittableRandom(context.random.nextLong());
    this.tier = job.tier;
    this.memory = lockingReader.memory;
    this.writes = new WriteBuffer(memory, context.hasMarks());
    memory.beginRun(() -> lockingReader.heapBytes() + writtenBytesBeyond(argumentBytes));
    this.waitsForPages = waitsForPages;
    this.waitsForKeys = waitsForKeys;
  }

  /** Returns the written bytes, without strings that share memory with the job's arguments. */
  private long writtenBytesBeyond(long argumentBytes) {
    return Math.max(0, writes.bytes() - argumentBytes);
  }

  static LimitExceeded timeLimitExceeded() {
    return new LimitExceeded(
        RedisLimit.TIME,
        "ERR a command, MULTI or script may read and compute for at most five minutes");
  }

  /** Notes that a large job is needed, if the transaction is too large. */
  void recordExceededLimit(LimitExceeded limit) {
    needsLargeJob |= limit.limit() == RedisLimit.TRANSACTION_SIZE;
  }

  /** Returns whether a record was missing, so that the run must be repeated. */
  boolean isDiscarded() {
    return completeJobs >= 0;
  }

  /** Returns whether the jobs together exceed the limits of one commit. */
  boolean isTooLarge() {
    return needsLargeJob
        || (lockingReader == null && !unlockedRanges.isEmpty())
        || writes.hasOverflowed()
        || usedKeys > TxnLimits.MAX_OPS;
  }

  void beginJob(Job next) {
    job = writes.beginJob();
    isPlainRead = next.isPlainRead();
    plainReadKeys.clear();
    sawUncommitted = false;
  }

  void endJob(Job ended) {
    if (memory != null && lockingReader == null) {
      memory.endJob();
    }
    if (isPlainRead) {
      sawUncommitted |= writes.hasWritten(); // Even a read writes if it finds expired hash fields.
      ended.result.independentOfCommit = linearizeRead(ended.source);
    } else {
      // This job takes effect at the commit, so the connection's later reads in this batch must
      // too.
      linearizedAtCommit.add(ended.source);
    }
  }

  /**
   * Chooses the linearization point of a plain read, which is normally the time at which its keys
   * were read. If the read observed uncommitted data or keys from different instants, it is
   * linearized at the commit instead, which must then validate its keys.
   *
   * @return whether the read is independent of the commit
   */
  private boolean linearizeRead(JobSource connection) {
    boolean needsCheck =
        sawUncommitted
            || (!linearizedAtCommit.isEmpty() && linearizedAtCommit.contains(connection));
    // Pipelined reads must take effect in order, which reading at one instant ensures.
    boolean needsSnapshot = (reader != null && reader.orderedReads) || plainReadKeys.size() > 1;
    for (BatchKey key : plainReadKeys) {
      needsCheck |= needsSnapshot && !reads.isFromSnapshot(key);
    }
    if (needsCheck) {
      linearizedAtCommit.add(connection);
      plainReadKeys.forEach(key -> key.needsValidation = true);
    }
    return !needsCheck;
  }

  /** Discards this run, because the running job needs a page, a key listing or the clock. */
  void recordMiss() {
    missedPage = true;
    completeJobs = isDiscarded() ? completeJobs : position - 1;
  }

  /**
   * Discards this run, because the running job needs a range lock. After another miss the job acts
   * on guessed data, so what it lists then is not locked.
   */
  void recordUnlockedListing(KeyPattern keys) {
    if (!isDiscarded() || !unlockedRanges.isEmpty()) {
      unlockedRanges.add(keys);
    }
    completeJobs = isDiscarded() ? completeJobs : position - 1;
  }

  /** Discards this run, because the running job needs a key's record. */
  void recordKeyMiss() {
    missedKey = true;
    completeJobs = isDiscarded() ? completeJobs : position - 1;
  }

  /** Must be called before each command. Returns whether it may block on missing records. */
  boolean beginCommand() {
    missedPage = false;
    missedKey = false;
    if (lockingReader != null && waitsForPages) {
      reads.dropPagesAbove(lockingReader.memory.maxBytes / 4);
    }
    return waitsForKeys ? !isDiscarded() : waitsForPages;
  }

  void endCommand() {
    if (lockingReader != null) {
      lockingReader.memory.endCommand();
    }
  }

  boolean commandHasMissed() {
    return missedKey || missedPage;
  }

  /**
   * Returns whether a script in a large job may continue with a guessed reply to a command that
   * missed a key, so that one discarded run discovers many keys to load. Guessing stops when memory
   * is low, because needlessly loaded keys must not exhaust the job's memory.
   */
  boolean mayPredict() {
    return missedKey && lockingReader != null && !lockingReader.memory.isNearlyFull();
  }

  /** Returns whether the running command has missed a record and must block until it is read. */
  boolean mustWait() {
    return (missedPage || (missedKey && waitsForKeys)) && !hasReadFailed();
  }

  /** Returns whether a blocking read of the job has failed. */
  boolean hasReadFailed() {
    return readFailure != null || (lockingReader != null && lockingReader.failure != null);
  }

  /**
   * Blocks a worker thread until the missing records are read, or throws {@link NotReadYet}. The
   * run becomes valid again unless an earlier command also missed ({@code wasDiscarded}).
   */
  void awaitReads(boolean wasDiscarded) {
    if (lockingReader != null) {
      lockingReader.awaitReads();
    } else {
      BatchReader.Outcome outcome = Objects.requireNonNull(reader).readFromWorker();
      if (outcome != BatchReader.Progress.COMPLETE) {
        readFailure = outcome;
        throw NotReadYet.INSTANCE;
      }
    }
    completeJobs = wasDiscarded ? completeJobs : -1;
    missedPage = false;
    missedKey = false;
  }

  /**
   * Blocks a job until a requested listing is read, or moves the job to a tier that may block.
   * Missing keys still discard the run, so that one request reads many of them.
   */
  void awaitListing() {
    if (lockingReader != null) {
      lockingReader.awaitListings();
    } else if (reader != null && !tier.isLongRunning()) {
      throw NeedsMoreTime.INSTANCE;
    } else if (reader != null) {
      awaitReads(isDiscarded());
    }
  }

  /** Like {@link #use}, but the first few internal keys are exempt from the key limit. */
  BatchKey useInternal(ByteString name) {
    if (reads.key(name).accessingJobs == 0 && internalKeys < EXEMPT_INTERNAL_KEYS) {
      internalKeys++;
      usedKeys--;
    }
    return use(name);
  }

  /** Returns the key, and counts it against the limit of one commit. */
  BatchKey use(ByteString name) {
    if (name.size() > RedisKeys.MAX_KEY_BYTES) {
      throw new LimitExceeded(
          RedisLimit.KEY_SIZE,
          "ERR a key may have at most " + RedisKeys.MAX_KEY_BYTES + " bytes with its prefix");
    }
    BatchKey key = reads.key(name);
    if (key.lastAccessingJob != job) {
      key.lastAccessingJob = job;
      if (lockingReader != null) {
        key.accessingJobs++;
        lockingReader.memory.check();
      } else if (key.accessingJobs++ == 0 && ++usedKeys > TxnLimits.MAX_OPS) {
        throw LimitExceeded.needsLargeJob();
      }
    }
    return key;
  }

  /** Records that the reply depends on the key's current state. */
  void recordRead(BatchKey key) {
    if (key.version != null) {
      sawUncommitted = true;
      return;
    }
    requireLoaded(key);
    key.observed = true;
    if (!isPlainRead) {
      key.needsValidation = true;
    } else if (plainReadKeys.isEmpty() || plainReadKeys.getLast() != key) {
      plainReadKeys.add(key);
    }
  }

  /** Requests the key's record and discards the run, unless the record is already loaded. */
  void requireLoaded(BatchKey key) {
    key.needsValidation |= key.speculative;
    sawUncommitted |= key.speculative;
    if (!key.isRead()) {
      reads.request(key);
      recordKeyMiss();
    }
  }

  /** Returns whether the key's {@link BatchKey#absentSince} is read, or else discards the run. */
  boolean requireAbsentSince(BatchKey key) {
    if (key.absentSince == 0) {
      reads.requestAbsentSince(key);
      recordKeyMiss();
    }
    return key.absentSince != 0;
  }

  /**
   * Returns the time of the wall clock in milliseconds, as the Raft groups report it with read
   * responses. Discards the run if no read has reported it yet.
   */
  long now() {
    if (reads.clockMillis() != 0 && !reads.hasSkippedKeys()) {
      return reads.clockMillis();
    }
    reads.requestClock();
    recordMiss();
    return context.wallMillis();
  }

  /**
   * Returns the clock of the key's own Raft group, so that another group's wrong clock cannot
   * expire the key's hash fields. If no read has reported that clock, discards the run and returns
   * an estimate.
   */
  long clockOf(BatchKey key) {
    if (key.clockMillis != 0) {
      return key.clockMillis;
    }
    reads.request(key);
    recordKeyMiss();
    return key.estimatedMillis != 0 ? key.estimatedMillis : context.wallMillis();
  }
}
