package dev.flotilla.redis.job;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.ScriptOutput;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.waiting.Wait;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The reply and the other results of one run of a {@link Job}, apart from its writes. */
public final class JobResult {
  /** A command's access to a key, whose name includes the database prefix. */
  public record Access(String command, ByteString key, boolean write) {}

  /**
   * A blocking command that found no data and must wait. The job's reply is then the one to send on
   * a timeout. The {@code retryArguments} are those of the command's later runs.
   */
  public record Blocked(Wait condition, List<ByteString> retryArguments) {}

  public Reply reply = EngineErrors.INTERNAL;
  public CommandOutcome outcome = CommandOutcome.ANSWERED;
  public int database;

  /** Whether the reply is valid even if the batch's commit fails. */
  public boolean independentOfCommit;

  /** The accesses to keys that the command did not declare, if the audit log requires them. */
  public Set<Access> undeclaredAccesses = Set.of();

  /** The audit log descriptions of this run's mass deletions, such as FLUSHDB. */
  public Set<String> massDeletions = Set.of();

  /** An exceeded limit that made one command fail without aborting the job, or null. */
  public @Nullable LimitExceeded exceededByCommand;

  /** The position of each local command of a MULTI. */
  public List<MultiPosition> localPositions = List.of();

  public boolean needsRegularRun;
  public Map<ByteString, Long> watchedRevisions = Map.of();

  /** The absent keys of a WATCH that have no fresh mark. */
  public List<ByteString> unmarkedKeys = List.of();

  public Map<ByteString, Long> keysRead = Map.of();
  public Map<ByteString, Long> keysChanged = Map.of();
  public Map<ByteString, Long> scriptReads = Map.of();

  /** An exceeded limit, such as on memory or time, that aborted the whole job, or null. */
  public @Nullable LimitExceeded exceededLimit;

  public @Nullable ScriptOutput scriptOutput;
  public @Nullable Access deniedAccess;
  public @Nullable Blocked blocked;
  public @Nullable PhaseTimer timer;

  public JobResult(int database) {
    this.database = database;
  }

  public Reply reply() {
    return reply;
  }

  public CommandOutcome outcome() {
    return outcome;
  }

  /**
   * Returns whether the later commands of the client's pipeline must not run. After a transient
   * failure, the client may resend the whole pipeline, so they would run twice. The same applies if
   * this job's outcome is unknown and the client has closed its side of the connection.
   */
  public boolean endsPipeline(JobSource source) {
    return outcome.isTransientFailure()
        || (outcome == CommandOutcome.UNKNOWN && source.hasEndedInput());
  }

  /** Returns the database that is selected after the job. */
  public int database() {
    return database;
  }

  /** Returns the {@link WatchedVersion} of each key of a WATCH. */
  public Map<ByteString, Long> watchedRevisions() {
    return watchedRevisions;
  }

  /** Returns the first access for which the caller lacked permission, or null if there was none. */
  public @Nullable Access deniedAccess() {
    return deniedAccess;
  }

  /** Returns the breakdown of the job's latency into phases, or null if there is none. */
  public @Nullable PhaseTimer timer() {
    return timer;
  }

  public @Nullable Blocked blocked() {
    return blocked;
  }

  /**
   * Returns whether the job was a probe that tried to write or missed the read cache. The reply is
   * then invalid, and the command must run again as a regular job.
   */
  public boolean needsRegularRun() {
    return needsRegularRun;
  }

  /** Returns the change revisions of the keys that were read, if CLIENT TRACKING is enabled. */
  public Map<ByteString, Long> keysRead() {
    return keysRead;
  }

  /** Returns the new change revisions of the written keys, if CLIENT TRACKING is enabled. */
  public Map<ByteString, Long> keysChanged() {
    return keysChanged;
  }

  /** Returns the approximate bytes that the job's scripts read from their most read keys. */
  public Map<ByteString, Long> scriptReads() {
    return scriptReads;
  }
}
