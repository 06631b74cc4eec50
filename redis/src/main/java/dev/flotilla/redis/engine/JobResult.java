package dev.flotilla.redis.engine;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What one run of a {@link Job} has produced, beside its writes. */
final class JobResult {
  record Denial(ByteString key, boolean write) {}

  Reply reply = EngineErrors.INTERNAL;

  /** The database that is selected afterwards. */
  int database;

  /** Whether the reply holds even if the batch's transaction fails. */
  boolean independent;

  /** The change revisions that a WATCH has read. */
  Map<ByteString, Long> revisions = Map.of();

  /** The first access for which the caller had no right. */
  @Nullable Denial denial;

  /** Not null if its command would block. */
  BlockingJob.@Nullable Unserved unserved;

  /** Whether it did not run, because its connection has closed. */
  boolean skipped;

  /** Whether its batch has tried in vain for as long as it may, and had no effect. */
  boolean outOfTime;

  /** Whether it ran out of time because a group does not answer. */
  boolean groupIsDown;

  JobResult(int database) {
    this.database = database;
  }
}
