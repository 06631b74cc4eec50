package dev.flotilla.redis.job;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Binds a key or a connection to a lane for as long as it has jobs in that lane. */
public final class Assignment {
  /** A lane, whose class this package cannot name. */
  public interface JobQueue {}

  /** The key, or empty if this is the assignment of a connection. */
  public final ByteString key;

  public @Nullable JobQueue lane;
  public int jobs;

  /** The number of jobs in stalled batches that later jobs must wait for. */
  public int stalledJobs;

  /** How many of those hold or await a lock on this key, which may last many seconds. */
  public int lockedJobs;

  /** A token for the last batch that counted this key, so that each counts it only once. */
  private @Nullable Object countedFor;

  public Assignment(ByteString key) {
    this.key = key;
  }

  /** Returns true at the first call with this token. */
  public boolean countOnceFor(Object batchToken) {
    boolean isFirst = !batchToken.equals(countedFor);
    countedFor = batchToken;
    return isFirst;
  }
}
