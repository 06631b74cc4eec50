package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.job.ExecutionTier;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NeedsMoreTime;
import dev.flotilla.redis.view.RunAborted;
import dev.flotilla.redis.view.StaleRead;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One optimistic run of a {@link JobBatch}. The jobs run in order, on an event loop or a worker
 * thread, and their writes are buffered in a {@link BatchWorkspace} until the commit.
 */
final class BatchRun {
  /** After this time, remaining jobs move to the next batch, so that other lanes get the thread. */
  private static final long TIME_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final Logger LOG = LoggerFactory.getLogger(BatchRun.class);

  final BatchWorkspace workspace;
  int jobsRun;

  /** Whether a page did not match its collection's root, because the key changed between reads. */
  boolean sawStalePage;

  /** Whether the last job exceeded the limits of its {@link ExecutionTier}, and must restart. */
  boolean needsHigherTier;

  private final BatchContext context;

  private final List<Job> jobs;

  private final QuotaChecker quotas;

  private final List<JobTrace> traces = new ArrayList<>();

  /** Null until a woken command has run. */
  private @Nullable BlockedJobs blockedJobs;

  BatchRun(BatchWorkspace workspace, List<Job> jobs, QuotaChecker quotas) {
    this.workspace = workspace;
    this.context = workspace.context;
    this.jobs = jobs;
    this.quotas = quotas;
    if (context.notifications.wantsGenericEvents() && workspace.memory != null) {
      workspace.genericEvents = new GenericEvents(workspace);
    }
  }

  void run() {
    workspace.reads.keys().forEach(BatchKey::resetRunState);
    long startNanos = context.nanoTime();
    Job job;
    do {
      job = jobs.get(jobsRun++);
      workspace.position = jobsRun;
      run(job);
      if (blockedJobs == null && job.waiter != null) {
        blockedJobs = new BlockedJobs(workspace.writes, this::runAgain);
      }
      if (blockedJobs != null && !hasStopped()) {
        blockedJobs.afterRunOf(job);
      }
      // Blocked commands stay with the job that follows them, for which they have joined the batch.
    } while (jobsRun < jobs.size()
        && !hasStopped()
        && (job.waiter != null || context.nanoTime() - startNanos <= TIME_SLICE_NANOS));
  }

  private boolean runAgain(Job job) {
    run(job);
    return !hasStopped();
  }

  /** Returns whether a woken command found nothing when it first ran. */
  boolean hasHadBlockedJobs() {
    return blockedJobs != null && blockedJobs.hasHadJobs();
  }

  boolean hasStopped() {
    return sawStalePage || needsHigherTier || workspace.isTooLarge();
  }

  private void run(Job job) {
    workspace.beginJob(job);
    WriteBuffer.Savepoint start = workspace.writes.savepoint();
    int eventsBefore = workspace.genericEvents == null ? 0 : workspace.genericEvents.size();
    JobResult result = new JobResult(job.database);
    job.result = result;
    JobAccess access = new JobAccess(workspace, job);
    try {
      result.reply = new JobContext(workspace, job, access, quotas).run();
      // A probe that writes must run again as a regular job.
      if (job.isProbe && workspace.writes.hasWritten()) {
        rollBack(start, eventsBefore);
        result.needsRegularRun = true;
        return;
      }
      quotas.checkJob(workspace, start);
      if (access.trace != null) {
        access.trace.fillResult();
        traces.add(access.trace);
      }
    } catch (RunAborted | RuntimeException e) {
      rollBack(start, eventsBefore);
      result.database = job.database;
      result.exceededLimit = e instanceof LimitExceeded limit ? limit : null;
      result.reply = handleFailure(e);
    }
    if (access.scriptReads != null) {
      // Keep the keys from which a script read the most bytes, for the load statistics.
      result.scriptReads = access.scriptReads.largest();
    }
    workspace.endJob(job);
  }

  private void rollBack(WriteBuffer.Savepoint start, int eventsBefore) {
    workspace.writes.rollBack(start);
    if (workspace.genericEvents != null) {
      workspace.genericEvents.truncate(eventsBefore);
    }
  }

  private Reply handleFailure(Throwable failure) {
    if (failure instanceof LimitExceeded limit) {
      workspace.recordExceededLimit(limit);
      return limit.reply();
    }
    needsHigherTier = failure instanceof NeedsMoreTime;
    // A discarded run's commands see a state that never existed, so failures are expected.
    if (!workspace.isDiscarded() && !workspace.hasReadFailed() && !needsHigherTier) {
      sawStalePage = failure instanceof StaleRead;
      if (!sawStalePage) {
        LOG.error("a Redis command failed", failure);
      }
    }
    return EngineErrors.INTERNAL;
  }

  /** Builds this run's commit. {@code contendedKey} caused the latest conflict, or is null. */
  CommitPlan plan(@Nullable ByteString contendedKey) {
    CommitPlan plan =
        new CommitPlan(
            workspace.reads,
            contendedKey,
            pubSubWrites(),
            encodedKeyEvents(),
            workspace.diskPolicy.freesSpace());
    // Flag the writes that this run allowed despite a full quota, so that groups accept them.
    quotas.markChecked(plan.ops());
    return plan;
  }

  /** Returns the writes that store the jobs' Pub/Sub messages. */
  List<Command> pubSubWrites() {
    return workspace.writes.messageWrites(context.maxValueBytes.getAsInt());
  }

  /** Returns the encoded keyspace events to attach, as a "note", to the write of each key. */
  Map<BatchKey, ByteString> encodedKeyEvents() {
    return JobTrace.encodeNotes(traces, workspace.genericEvents);
  }

  /** Flags a large job's write as exempt from the disk and quota checks, where that applies. */
  Command withDiskAndQuotaExemptions(Command write) {
    List<Command> ops =
        Arrays.asList(
            workspace.diskPolicy.freesSpace()
                ? write.toBuilder().setMakesRoom(true).build()
                : write);
    quotas.markChecked(ops);
    return ops.getFirst();
  }

  /** Completes the results and the metrics, once the replies are final. */
  void onSuccess() {
    traces.forEach(JobTrace::fillResult);
    quotas.report(context.events);
    if (workspace.keyspaceHits + workspace.keyspaceMisses > 0) {
      context.events.recordLookups(workspace.keyspaceHits, workspace.keyspaceMisses);
    }
  }
}
