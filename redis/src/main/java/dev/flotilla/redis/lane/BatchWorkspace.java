package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.proto.size.KeyBytes;
import dev.flotilla.redis.large.LargeJobMemory;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.LimitExceeded;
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
 * The private copy of the data that one run of a batch works on. It records which keys the replies
 * depend on, so that the commit can validate them. One thread uses it at a time.
 */
final class BatchWorkspace {
  /** The records that store a script do not count among its keys. */
  private static final int FREE_INTERNAL_KEYS = 8;

  final LaneContext context;
  final ReadSet reads;
  final WriteBuffer writes;

  // Both are null unless the job is large.
  final @Nullable LockingReader locking;
  final @Nullable LargeJobMemory memory;

  final SpaceNeed space = new SpaceNeed();
  final RandomGenerator stamps;
  ExecutionTier tier = ExecutionTier.LOOP;

  /** The number of the running job, from 1. */
  int job;

  /** How many jobs came before the first that lacked a record; -1 = none lacked one. */
  int completeJobs = -1;

  /** Why a job that waited for a record did not get it. */
  BatchReader.@Nullable Outcome interruption;

  int hits;
  int misses;

  private final @Nullable BatchReader reader;

  /** The keys that the running job has looked at, if it is a plain read. */
  private final List<BatchKey> plainKeys = new ArrayList<>();

  /** Connections that have read at the instant of the commit, and so must not go back in time. */
  private final Set<JobSource> atCommit = new LinkedHashSet<>();

  private boolean isPlainRead;

  /** Whether the running job has seen a write of this batch, or a speculative read. */
  private boolean sawUncommitted;

  /** Whether a command of a MULTI or script that lacks a page or a key waits for it. */
  private final boolean waitsForPages;

  private final boolean waitsForKeys;

  /** What the running command has lacked. A listing counts as a page. */
  private boolean missedPage;

  private boolean missedKey;
  private boolean needsLargeJob;
  private int usedKeys;
  private int internalKeys;

  /**
   * @param reader null if the jobs may use only what is read already
   */
  BatchWorkspace(
      LaneContext context, ReadSet reads, @Nullable BatchReader reader, List<Job> jobs, long seed) {
    this.context = context;
    this.reader = reader;
    this.reads = reads;
    this.stamps = new SplittableRandom(seed);
    for (Job each : jobs) {
      tier = ExecutionTier.max(tier, each.tier);
    }
    this.locking = null;
    this.memory = null;
    this.writes = new WriteBuffer(null);
    this.waitsForPages = tier == ExecutionTier.WAITING;
    this.waitsForKeys = waitsForPages;
  }

  /** Creates the workspace of a large job. */
  BatchWorkspace(
      LaneContext context,
      LockingReader locking,
      Job job,
      boolean waitsForPages,
      boolean waitsForKeys) {
    long sharedBytes = job.stringBytes();
    this.context = context;
    this.reader = null;
    this.locking = locking;
    this.reads = locking.reads;
    this.stamps = new SplittableRandom(context.random.nextLong());
    this.tier = job.tier;
    this.memory =
        new LargeJobMemory(
            job.maxLargeBytes, () -> locking.heapBytes() + writtenBytesBeyond(sharedBytes));
    this.writes = new WriteBuffer(memory);
    this.waitsForPages = waitsForPages;
    this.waitsForKeys = waitsForKeys;
  }

  private long writtenBytesBeyond(long sharedBytes) {
    return Math.max(0, writes.bytes() - sharedBytes);
  }

  static LimitExceeded outOfTime() {
    return new LimitExceeded(
        RedisLimit.TIME,
        "ERR a command, MULTI or script may read and compute for at most five minutes");
  }

  void noteExceeded(LimitExceeded limit) {
    needsLargeJob |= limit.limit() == RedisLimit.TRANSACTION_SIZE && context.hasLargeTransactions();
  }

  /** Whether a record was missing, so that the run must be repeated. */
  boolean isDiscarded() {
    return completeJobs >= 0;
  }

  /** Whether the jobs together exceed the limits of one commit. */
  boolean isTooLarge() {
    return needsLargeJob || writes.hasOverflowed() || usedKeys > TxnLimits.MAX_OPS;
  }

  void beginJob(Job next) {
    job = writes.beginJob();
    isPlainRead = next.isPlainRead();
    plainKeys.clear();
    sawUncommitted = false;
  }

  void endJob(Job ended) {
    if (isPlainRead) {
      sawUncommitted |= writes.hasWritten(); // a read writes when fields are due
      ended.result.independent = linearizeRead(ended.source);
    } else if (ended.isCompound() || !writes.hasWritten()) {
      atCommit.add(ended.source); // a later read may overtake only a single write
    }
  }

  /**
   * A plain read takes effect when its keys were read. If it has seen uncommitted data, or keys of
   * different instants, it takes effect at the commit instead, which must then validate its keys.
   *
   * @return whether the read is independent of the commit
   */
  private boolean linearizeRead(JobSource connection) {
    boolean needsCheck = sawUncommitted || (!atCommit.isEmpty() && atCommit.contains(connection));
    boolean needsOneInstant = (reader != null && reader.orderedReads) || plainKeys.size() > 1;
    for (BatchKey key : plainKeys) {
      needsCheck |= needsOneInstant && !reads.isOfSnapshot(key);
    }
    if (needsCheck) {
      atCommit.add(connection);
      plainKeys.forEach(key -> key.checked = true);
    }
    return !needsCheck;
  }

  /** Discards this run, because the running job needs a page, a listing or the time. */
  void miss() {
    missedPage = true;
    completeJobs = isDiscarded() ? completeJobs : job - 1;
  }

  /** Discards this run, because the running job needs a key's record. */
  void missKey() {
    missedKey = true;
    completeJobs = isDiscarded() ? completeJobs : job - 1;
  }

  /** Call it before each command. Returns whether the command may wait for records. */
  boolean beginCommand() {
    missedPage = false;
    missedKey = false;
    if (locking != null && waitsForPages) {
      reads.dropPagesAbove(context.largeJobs.memoryBytes() / 4);
    }
    return waitsForKeys ? !isDiscarded() : waitsForPages;
  }

  void endCommand() {
    if (memory != null) {
      memory.endCommand();
    }
  }

  boolean commandHasMissed() {
    return missedKey || missedPage;
  }

  /** Keys that a wrong prediction names must not use up the job's memory. */
  boolean mayPredict() {
    return missedKey && memory != null && !memory.isNearlyFull();
  }

  /** Whether the running command has lacked a record for which it waits. */
  boolean mustWait() {
    return (missedPage || (missedKey && waitsForKeys)) && !isInterrupted();
  }

  /** Whether a record that the job has waited for could not be read. */
  boolean isInterrupted() {
    return interruption != null || (locking != null && locking.failure != null);
  }

  /**
   * Blocks a worker thread until the missing records are read.
   *
   * @param wasDiscarded whether an earlier command has lacked a record; if not, the run is valid
   *     again
   * @throws NotReadYet if they cannot be read
   */
  void awaitReads(boolean wasDiscarded) {
    if (locking != null) {
      locking.awaitReads();
    } else {
      BatchReader.Outcome outcome = Objects.requireNonNull(reader).readFromWorker();
      if (outcome != BatchReader.Progress.COMPLETE) {
        interruption = outcome;
        throw NotReadYet.INSTANCE;
      }
    }
    completeJobs = wasDiscarded ? completeJobs : -1;
    missedPage = false;
    missedKey = false;
  }

  /** Like {@link #use}, for an internal key, such as that of a stored script. */
  BatchKey useInternal(ByteString name) {
    if (reads.key(name).uses == 0 && internalKeys < FREE_INTERNAL_KEYS) {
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
    if (key.lastJob != job) {
      key.lastJob = job;
      if (memory != null) {
        key.uses++;
        memory.check();
      } else if (key.uses++ == 0 && ++usedKeys > TxnLimits.MAX_OPS) {
        throw JobLimits.ORDINARY.exceeded(EngineErrors.TOO_MANY_KEYS);
      }
    }
    return key;
  }

  /** Notes that the reply depends on the key's current state. */
  void look(BatchKey key) {
    if (key.version != null) {
      sawUncommitted = true;
      return;
    }
    need(key);
    key.seen = true;
    if (!isPlainRead) {
      key.checked = true;
    } else if (plainKeys.isEmpty() || plainKeys.getLast() != key) {
      plainKeys.add(key);
    }
  }

  /** Requests the key's record, and discards the run, if the record was not read yet. */
  void need(BatchKey key) {
    key.checked |= key.speculative;
    sawUncommitted |= key.speculative;
    if (!key.isRead()) {
      reads.want(key);
      missKey();
    }
  }

  /** The groups' time in milliseconds, which comes with the records. */
  long now() {
    if (reads.clockMillis() != 0) {
      return reads.clockMillis();
    }
    reads.wantClock();
    miss();
    return context.wallMillis();
  }

  /** The time of one key's group. Another group's wrong clock must not expire the key's fields. */
  long clockOf(BatchKey key) {
    if (key.clockMillis != 0) {
      return key.clockMillis;
    }
    reads.want(key);
    missKey();
    return key.estimatedMillis != 0 ? key.estimatedMillis : context.wallMillis();
  }

  /** The size of what was read and written, and of the collections that were opened. */
  long dataBytes() {
    long bytes = reads.bytes() + writes.bytes();
    for (BatchKey key : reads.keys()) {
      Item item = key.stored;
      bytes +=
          item == null
              ? key.name.size()
              : KeyBytes.of(key.name, item.type().stored(), item.value());
    }
    return bytes;
  }
}
