package dev.flotilla.redis.lua.library;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.JobLimits;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** All that a script can reach outside itself. */
public interface ScriptHost {
  /** Runs a command. An error is returned, not thrown. */
  Reply call(List<ByteString> command);

  /** Whether the caller may run a command, or null if there is no such command. */
  @Nullable Boolean permits(List<ByteString> command);

  /** The steps that the commands have cost so far. */
  long commandSteps();

  /** Seeds {@code math.random}. It is the same in each repetition of a run. */
  long seed();

  /** Whether the run has met an unread key, and now only serves to find further ones. */
  boolean isDiscarded();

  /** Whether the run shares its thread with others that must not wait for long. */
  boolean mustBeBrief();

  /** The release that {@code redis.REDIS_VERSION} names. */
  RedisRelease release();

  default JobLimits limits() {
    return JobLimits.ORDINARY;
  }

  /** The size of the data that the script works on, which earns it steps. It takes linear time. */
  default long dataBytes() {
    return 0;
  }
}
