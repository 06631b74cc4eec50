package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NeedsMoreTime;
import dev.flotilla.redis.view.NotReadYet;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.RunAborted;
import dev.flotilla.redis.view.StaleRead;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the jobs of a batch once, in their order, against what has been read so far. */
final class LaneRun {
  /** Jobs that have not begun by then are left to the next batch, so that all get their turn. */
  private static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The records of a script, which do not count among its keys. */
  private static final int FREE_INTERNAL_KEYS = 8;

  private static final Logger LOG = LoggerFactory.getLogger(LaneRun.class);

  final LaneContext context;
  final BatchReads reads;
  final WriteBuffer writes = new WriteBuffer();
  final SpaceNeed space = new SpaceNeed();
  final RandomGenerator stamps;
  final JobPace pace;

  QuotaJudge quotas = QuotaJudge.NONE;

  /** The number of the job that is running, from 1. */
  int job;

  /** How many jobs have run. */
  int ran;

  /** How many jobs came before the first that lacked something; -1 = none did. */
  int complete = -1;

  /** Whether a part did not fit its key. */
  boolean stale;

  /** Whether the last job that has run needs a higher pace. */
  boolean outgrown;

  /** Why a job that waited for a record has not got it. */
  BatchReader.@Nullable Outcome interruption;

  int hits;
  int misses;

  private final List<Job> jobs;

  /** Null if it may use only what is read already. */
  private final @Nullable BatchReader reader;

  /** The keys that the running plain read has looked at. */
  private final List<BatchKey> plainKeys = new ArrayList<>();

  /** Connections that have read at the instant of the commit, and so must not go back in time. */
  private final Set<JobSource> atCommit = new LinkedHashSet<>();

  private boolean plain;
  private boolean sawWrite;
  private boolean sawGuess;
  private int usedKeys;
  private int internalKeys;

  LaneRun(
      LaneContext context,
      BatchReads reads,
      @Nullable BatchReader reader,
      List<Job> jobs,
      long seed) {
    this.context = context;
    this.reader = reader;
    this.reads = reads;
    this.jobs = jobs;
    this.pace = JobPace.of(jobs);
    this.stamps = new SplittableRandom(seed);
  }

  void run() {
    reads.keys().forEach(BatchKey::forgetRun);
    long startNanos = context.nanoTime();
    for (Job next : jobs) {
      run(next);
      ran++;
      if (stale || outgrown || isTooLarge() || context.nanoTime() - startNanos > MAX_NANOS) {
        return;
      }
    }
  }

  boolean isDiscarded() {
    return complete >= 0;
  }

  /** Whether the jobs together have passed a limit. */
  boolean isTooLarge() {
    return writes.hasOverflowed() || usedKeys > TxnLimits.MAX_OPS;
  }

  private void run(Job next) {
    job = writes.beginJob();
    WriteBuffer.Savepoint start = writes.savepoint();
    plain = next.isPlainRead();
    plainKeys.clear();
    sawWrite = false;
    sawGuess = false;
    JobResult result = new JobResult(next.database);
    next.result = result;

    try {
      result.reply = new JobContext(this, next).run();
      quotas.judge(this, start);
    } catch (RunAborted | RuntimeException e) {
      writes.rollBack(start);
      result.database = next.database;
      result.trace = null;
      result.reply = replyTo(e);
    }
    if (plain) {
      result.independent = !writes.hasWritten() && placePlainRead(next.caller);
    } else if (next.isCompound() || !writes.hasWritten()) {
      // Only a single write may be overtaken by a later read.
      atCommit.add(next.caller);
    }
  }

  private Reply replyTo(Throwable failure) {
    if (failure instanceof LimitExceeded limit) {
      return limit.reply();
    }
    outgrown = failure instanceof NeedsMoreTime;
    // After a missing record, the commands work on a state that never existed.
    if (!isDiscarded() && !outgrown) {
      if (failure instanceof StaleRead) {
        stale = true;
      } else {
        LOG.error("a Redis command failed", failure);
      }
    }
    return EngineErrors.INTERNAL;
  }

  /**
   * A plain read takes effect when its keys were read. But one that has seen a guess, a write of
   * this batch, or keys of different instants, takes effect at the commit, which must check all its
   * keys.
   *
   * @return whether it is independent of the commit
   */
  private boolean placePlainRead(JobSource connection) {
    boolean needsCheck =
        sawWrite || sawGuess || (!atCommit.isEmpty() && atCommit.contains(connection));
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

  // ---- for the views ----

  /** Discards this run, because something that is now wanted was not read yet. */
  void miss() {
    if (complete < 0) {
      complete = ran;
    }
  }

  /**
   * Waits for all that the last command has lacked, after which the run counts again.
   *
   * @throws NotReadYet if that cannot be read
   */
  void awaitReads() {
    BatchReader.Outcome outcome = Objects.requireNonNull(reader).readFromWorker();
    if (outcome != BatchReader.Progress.COMPLETE) {
      interruption = outcome;
      throw NotReadYet.INSTANCE;
    }
    complete = -1;
  }

  /** For one of the port's own keys. */
  BatchKey useInternal(ByteString name) {
    if (reads.key(name).uses == 0 && internalKeys < FREE_INTERNAL_KEYS) {
      internalKeys++;
      usedKeys--;
    }
    return use(name);
  }

  BatchKey use(ByteString name) {
    if (name.size() > RedisKeys.MAX_KEY_BYTES) {
      throw new LimitExceeded(
          "ERR a key may have at most " + RedisKeys.MAX_KEY_BYTES + " bytes with its prefix");
    }
    BatchKey key = reads.key(name);
    if (key.lastJob != job) {
      key.lastJob = job;
      if (key.uses++ == 0 && ++usedKeys > TxnLimits.MAX_OPS) {
        throw new LimitExceeded(EngineErrors.TOO_MANY_KEYS);
      }
    }
    return key;
  }

  /** Notes that the reply depends on the key's present state. */
  void look(BatchKey key) {
    if (key.version != null) {
      sawWrite = true;
      return;
    }
    need(key);
    key.seen = true;
    if (!plain) {
      key.checked = true;
    } else if (plainKeys.isEmpty() || plainKeys.getLast() != key) {
      plainKeys.add(key);
    }
  }

  /** Has the key read, unless it is. */
  void need(BatchKey key) {
    key.checked |= key.guessed;
    sawGuess |= key.guessed;
    if (!key.isRead()) {
      reads.want(key);
      miss();
    }
  }

  long now() {
    if (reads.clockMillis() != 0) {
      return reads.clockMillis();
    }
    reads.wantClock();
    miss();
    return context.wallMillis();
  }
}
