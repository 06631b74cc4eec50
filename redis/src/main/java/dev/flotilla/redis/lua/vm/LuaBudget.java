package dev.flotilla.redis.lua.vm;

import dev.flotilla.redis.lua.vm.ScriptLimitException.Resource;
import java.util.function.LongPredicate;

/**
 * Meters and limits the CPU work and the memory of one run of a Lua script. Work is counted in
 * <i>steps</i>: one step is one VM instruction, or about as much work in a library function. No
 * clock is used, so a repeated run reaches its limit at the same point.
 *
 * <p>Memory is charged before it is allocated. Garbage stays charged until the VM measures the
 * reachable memory, which it does whenever half of the remaining capacity has been used. A
 * measurement visits every live object, so an eighth of the limit is allocated between two, and
 * garbage can end a script that is closer than that to its limit.
 */
public final class LuaBudget {
  /** The step limit of a script. Redis runs about 300 million of its quickest steps in a second. */
  public static final long MAX_STEPS = 1_000_000_000;

  static final long COMPILATION_STEPS = 10_000_000;
  private static final long DEFAULT_MAX_BYTES = 64 << 20;

  /** The heap overhead of a string, in addition to its characters. */
  static final int STRING_OVERHEAD_BYTES = 40;

  private static final int BYTES_PER_STEP = 64;
  private static final int REPORT_STEP_BYTES = 256 << 10;

  private final long maxSteps;
  private long stepsLeft;
  private long maxBytes = DEFAULT_MAX_BYTES;
  private boolean sharesMemory;
  private long bytes;
  private long liveBytes;
  private LongPredicate reserve = _ -> true;
  private long reportAtBytes = REPORT_STEP_BYTES;
  private long measureAtBytes = DEFAULT_MAX_BYTES / 2;
  private final int firstId;
  private int lastId;
  private int measurements;

  /** Creates a budget for compiling a script or building the libraries. */
  public LuaBudget(int lastId) {
    this(lastId, COMPILATION_STEPS);
  }

  /** Creates a budget that assigns object IDs starting after {@code lastId}. */
  public LuaBudget(int lastId, long maxSteps) {
    this.maxSteps = maxSteps;
    this.stepsLeft = maxSteps;
    this.firstId = lastId + 1;
    this.lastId = lastId;
  }

  public void chargeSteps(long steps) {
    stepsLeft -= steps;
    if (stepsLeft < 0) {
      throw new ScriptLimitException(Resource.STEPS, maxSteps + " steps");
    }
  }

  /**
   * Sets the memory limit. If it is {@code shared} with the script's Redis commands, reachable
   * memory is measured more often, so that garbage is not charged for long.
   */
  public void limitMemory(long limitBytes, boolean shared) {
    maxBytes = limitBytes;
    sharesMemory = shared;
    long gap = shared ? maxBytes / 16 : Math.max((maxBytes - liveBytes) / 2, maxBytes / 8);
    measureAtBytes = liveBytes + gap;
  }

  /** Charges for copying or comparing bytes in bulk. */
  public void chargeBytesScanned(long length) {
    chargeSteps(length / BYTES_PER_STEP);
  }

  public void allocate(long size) {
    bytes += size;
    if (bytes > maxBytes || (bytes > reportAtBytes && !report())) {
      throw new ScriptLimitException(Resource.MEMORY, (maxBytes >> 20) + " MiB of memory");
    }
    chargeBytesScanned(Math.max(0, size));
  }

  /** Ends the charge for memory that Java has used since the last instruction of the script. */
  public void release(long size) {
    bytes -= size;
  }

  /** Reports the memory use as it grows. The script ends if the predicate returns false. */
  public void reserveWith(LongPredicate tryReserve) {
    reserve = tryReserve;
  }

  private boolean report() {
    reportAtBytes = bytes + REPORT_STEP_BYTES;
    return reserve.test(bytes);
  }

  public void allocateString(long length) {
    allocate(STRING_OVERHEAD_BYTES + length);
  }

  public long bytes() {
    return bytes;
  }

  public void capRemainingSteps(long steps) {
    stepsLeft = Math.min(stepsLeft, steps);
  }

  boolean shouldMeasureMemory() {
    return bytes > measureAtBytes;
  }

  void recordMeasurement(long live) {
    bytes = Math.min(bytes, live);
    liveBytes = bytes;
    limitMemory(maxBytes, sharesMemory);
    measurements++;
  }

  /**
   * Marks an object, and returns whether the current measurement reaches it for the first time.
   * Returns false for objects older than this budget: the Lua libraries, which all scripts share
   * and which are not charged.
   */
  boolean mark(LuaObject object) {
    if (object.id < firstId || object.lastMeasurement > measurements) {
      return false;
    }
    object.lastMeasurement = measurements + 1;
    return true;
  }

  int nextId() {
    return ++lastId;
  }
}
