package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.waiting.Wait;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What one run of a {@link Job} has produced, beside its writes. */
public final class JobResult {
  /** An access for which the caller had no right. */
  public record Denial(ByteString key, boolean write) {}

  /**
   * What a blocking command leaves behind when it has found nothing. Its reply is that of the
   * timeout.
   *
   * @param again the arguments of later runs
   */
  public record Unserved(Wait what, List<ByteString> again) {}

  /** The use of a key that its command does not name. */
  record Access(CommandSpec command, ByteString key, boolean write) {}

  /** How far the job has come. */
  public enum Outcome {
    /** Its reply is final, even if that is an error. */
    ANSWERED,
    /** It may or may not take effect. */
    UNKNOWN,
    /** It was not allowed to run, and would not be if it were sent again. */
    REJECTED,
    /** It had no effect, and may be sent again. */
    REFUSED,
    /** The same, because a group does not answer. */
    GROUP_DOWN;

    public boolean isRefusal() {
      return this == REFUSED || this == GROUP_DOWN;
    }
  }

  Reply reply = EngineErrors.INTERNAL;
  Outcome outcome = Outcome.ANSWERED;
  int database;

  /** Whether the reply holds even if the batch's transaction fails. */
  boolean independent;

  Map<ByteString, Long> revisions = Map.of();
  @Nullable Denial denial;
  @Nullable Unserved unserved;
  @Nullable PartTimer timer;

  /** Only those that the audit log wants. */
  Set<Access> unnamed = Set.of();

  @Nullable JobTrace trace;

  JobResult(int database) {
    this.database = database;
  }

  public Reply reply() {
    return reply;
  }

  public Outcome outcome() {
    return outcome;
  }

  /** The database that is selected afterwards. */
  public int database() {
    return database;
  }

  /** The change revisions that a WATCH has read. */
  public Map<ByteString, Long> revisions() {
    return revisions;
  }

  /** The first one, if there was any. */
  public @Nullable Denial denial() {
    return denial;
  }

  /** Where the time of its batch went; null if it was in none. */
  public @Nullable PartTimer timer() {
    return timer;
  }

  /** Not null if its command would block. */
  public @Nullable Unserved unserved() {
    return unserved;
  }

  /** The stored keys that it has read and their change revisions, if its connection tracks them. */
  public Map<ByteString, Long> keysRead() {
    return trace == null ? Map.of() : trace.read();
  }

  public Collection<ByteString> keysChanged() {
    return trace == null ? List.of() : trace.changed();
  }
}
