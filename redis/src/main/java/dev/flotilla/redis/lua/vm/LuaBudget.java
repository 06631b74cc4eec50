package dev.flotilla.redis.lua.vm;

import dev.flotilla.redis.lua.vm.ScriptLimitException.Resource;
import java.util.function.LongSupplier;

/**
 * Counts the work and the memory of one run. It reads no clock, so a repeated run ends at the same
 * place.
 *
 * <p>Memory is charged before it is taken. Garbage counts too, until the machine measures what is
 * still reachable, which it does at least whenever half of the remaining room has been used.
 */
public final class LuaBudget {
  /** A step is one instruction, or about as much work in a library. */
  public static final long BASE_STEPS = 10_000_000;

  /** Enough for a few commands on each short member of a collection. */
  private static final long STEPS_PER_DATA_BYTE = 32;

  private static final long MAX_STEPS = 1_000_000_000;
  private static final long DEFAULT_MAX_BYTES = 64 << 20;

  /** What a string takes besides its characters. */
  static final int STRING_BYTES = 40;

  private static final int BYTES_PER_STEP = 64;

  private long grantedSteps = BASE_STEPS;
  private long stepsLeft = BASE_STEPS;
  private LongSupplier dataBytes = () -> 0;
  private long maxBytes = DEFAULT_MAX_BYTES;
  private boolean sharesMemory;
  private long bytes;
  private long liveBytes;
  private long measureAt = DEFAULT_MAX_BYTES / 2;
  private final int firstId;
  private int lastId;
  private int measurements;

  /** Makes a budget whose objects are numbered from after {@code lastId}. */
  public LuaBudget(int lastId) {
    this.firstId = lastId + 1;
    this.lastId = lastId;
  }

  public void step(long steps) {
    stepsLeft -= steps;
    if (stepsLeft < 0) {
      grantSteps();
    }
  }

  /** Lets the limit of steps grow with the script's data, whose size is asked only at the limit. */
  public void growStepsWith(LongSupplier data) {
    dataBytes = data;
  }

  private void grantSteps() {
    long more = Math.min(MAX_STEPS, STEPS_PER_DATA_BYTE * dataBytes.getAsLong()) - grantedSteps;
    // Sizing the data takes linear time, so tiny grants would make the run quadratic.
    if (stepsLeft + more < BASE_STEPS / 10) {
      throw new ScriptLimitException(Resource.STEPS, grantedSteps + " steps");
    }
    grantedSteps += more;
    stepsLeft += more;
  }

  /**
   * @param shared whether the script's commands need the same memory, so that garbage must not
   *     count for long
   */
  public void limitMemory(long limitBytes, boolean shared) {
    maxBytes = limitBytes;
    sharesMemory = shared;
    long gap = shared ? maxBytes / 16 : Math.max((maxBytes - liveBytes) / 2, maxBytes / 8);
    measureAt = liveBytes + gap;
  }

  /** Charges for copying or comparing bytes in bulk. */
  public void scan(long length) {
    step(length / BYTES_PER_STEP);
  }

  public void allocate(long size) {
    bytes += size;
    if (bytes > maxBytes) {
      throw new ScriptLimitException(Resource.MEMORY, (maxBytes >> 20) + " MiB of memory");
    }
    scan(Math.max(0, size));
  }

  public void allocateString(long length) {
    allocate(STRING_BYTES + length);
  }

  public long bytes() {
    return bytes;
  }

  public void leaveAtMost(long steps) {
    stepsLeft = Math.min(stepsLeft, steps);
    dataBytes = () -> 0;
  }

  boolean shouldMeasure() {
    return bytes > measureAt;
  }

  void measured(long live) {
    bytes = Math.min(bytes, live);
    liveBytes = bytes;
    limitMemory(maxBytes, sharesMemory);
    measurements++;
  }

  /** Whether the measurement under way meets an object first. Those of libraries do not count. */
  boolean mark(LuaObject object) {
    if (object.id < firstId || object.measured > measurements) {
      return false;
    }
    object.measured = measurements + 1;
    return true;
  }

  int nextId() {
    return ++lastId;
  }
}
