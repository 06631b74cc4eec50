package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.waiting.Wait;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What one run of a job has produced, apart from its writes. */
public final class JobResult {
  /** A command's use of a stored key. */
  public record Access(String command, ByteString key, boolean write) {}

  /**
   * Describes a blocking command that has found nothing. Its reply is the one for a timeout.
   *
   * @param again the arguments of later runs
   */
  public record Unserved(Wait what, List<ByteString> again) {}

  Reply reply = EngineErrors.INTERNAL;
  CommandOutcome outcome = CommandOutcome.ANSWERED;
  int database;

  /** Whether the reply holds even if the batch's transaction fails. */
  boolean independent;

  /** The uses of keys that the command does not name, if the audit log wants them. */
  Set<Access> undeclared = Set.of();

  /** The flushes of this run, as the audit log names them. */
  Set<String> massDeletions = Set.of();

  /** A limit that has failed one command, without ending the job. */
  @Nullable LimitExceeded exceededByCommand;

  boolean needsWriteLane;
  Map<ByteString, Long> revisions = Map.of();
  Map<ByteString, Long> keysRead = Map.of();
  Map<ByteString, Long> keysChanged = Map.of();
  @Nullable LimitExceeded exceeded;
  @Nullable Access denial;
  @Nullable Unserved unserved;
  @Nullable PartTimer timer;

  JobResult(int database) {
    this.database = database;
  }

  public Reply reply() {
    return reply;
  }

  public CommandOutcome outcome() {
    return outcome;
  }

  /** Whether the client may send the rest of the pipeline again, so that it must not run. */
  public boolean endsPipeline(JobSource source) {
    return outcome.isRefusal() || (outcome == CommandOutcome.UNKNOWN && source.hasEndedInput());
  }

  /** The database that is selected after the job. */
  public int database() {
    return database;
  }

  /** The change revisions that a WATCH has read. */
  public Map<ByteString, Long> revisions() {
    return revisions;
  }

  /** The first access for which the caller had no right. */
  public @Nullable Access denial() {
    return denial;
  }

  public @Nullable PartTimer timer() {
    return timer;
  }

  public @Nullable Unserved unserved() {
    return unserved;
  }

  /** Whether a probe has tried to write, or missed the cache. Its reply is then void. */
  public boolean needsWriteLane() {
    return needsWriteLane;
  }

  /** The change revisions of the keys that were read, if the connection tracks keys. */
  public Map<ByteString, Long> keysRead() {
    return keysRead;
  }

  /** The new change revisions of the keys that were written, if the connection tracks keys. */
  public Map<ByteString, Long> keysChanged() {
    return keysChanged;
  }
}
