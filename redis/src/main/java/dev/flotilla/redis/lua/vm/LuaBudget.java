package dev.flotilla.redis.lua.vm;

/**
 * Counts the work and the memory of one run. It reads no clock, so a repeated run ends at the same
 * place.
 *
 * <p>Memory is charged before it is taken. Garbage counts too, until the machine measures what is
 * still reachable, which it does whenever half of the remaining room has been used.
 */
public final class LuaBudget {
  /** A step is one instruction, or about as much work in a library. */
  public static final long MAX_STEPS = 10_000_000;

  public static final long MAX_BYTES = 64 << 20;

  /** What a string takes besides its characters. */
  static final int STRING_BYTES = 40;

  private static final int BYTES_PER_STEP = 64;

  private long stepsLeft = MAX_STEPS;
  private long bytes;
  private long measureAt = MAX_BYTES / 2;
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
      throw new ScriptLimitException(MAX_STEPS + " steps");
    }
  }

  /** Charges for copying or comparing bytes in bulk. */
  public void scan(long length) {
    step(length / BYTES_PER_STEP);
  }

  public void allocate(long size) {
    bytes += size;
    if (bytes > MAX_BYTES) {
      throw new ScriptLimitException((MAX_BYTES >> 20) + " MiB of memory");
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
  }

  boolean shouldMeasure() {
    return bytes > measureAt;
  }

  void measured(long live) {
    bytes = Math.min(bytes, live);
    measureAt = bytes + Math.max((MAX_BYTES - bytes) / 2, MAX_BYTES / 8);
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
