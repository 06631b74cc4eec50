package dev.flotilla.redis.lua.library;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.JobLimits;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which a sandboxed Lua script reaches the database. Scripts execute
 * optimistically in the balancer, so one call may be run several times.
 */
public interface ScriptHost {
  /** Runs a command. An error is returned, not thrown. */
  Reply call(List<ByteString> command);

  /** Takes a line of {@code redis.log}, with a level from 0 to 3. */
  void log(int level, String text);

  /** Returns whether the script's user may run a command, or null if there is no such command. */
  @Nullable Boolean permits(List<ByteString> command);

  /** Returns the number of steps that the script's commands have cost so far. */
  long commandSteps();

  /** Returns the seed for {@code math.random}, which is the same each time the call is rerun. */
  long randomSeed();

  /**
   * Returns whether the run has accessed a key that is not loaded. Its result will then be
   * discarded, and it continues only to discover further keys to load.
   */
  boolean isDiscarded();

  /** Returns whether the run must finish quickly, because other short work shares its thread. */
  boolean isOnShortTaskThread();

  /** Returns the memory limits of the job that runs the script. */
  default JobLimits limits() {
    return JobLimits.ORDINARY;
  }

  default long maxSteps() {
    return LuaBudget.MAX_STEPS;
  }

  /** Returns the reading of a monotonic clock, for {@code os.clock}. */
  long nanoTime();
}
