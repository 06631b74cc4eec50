package dev.flotilla.kv.engine;

/** The memory that one {@link WriteBackEngine} may use, which can change while it is open. */
public interface CacheShare {
  /** Returns the size of a new cache. The engine must have dropped its old one. */
  int takeBytes();

  /** Returns the memory of the size that {@link #takeBytes} has just given. */
  default CacheMemory memory(int bytes) {
    return CacheMemory.withCapacity(CacheMemory.capacityOf(bytes));
  }

  /** Returns whether {@link #takeBytes} would give other memory than it last did. */
  default boolean isResizeDue() {
    return false;
  }

  /** Counts lookups, or writes of about the same cost. */
  default void recordUse(long lookups) {}

  /** Counts the size of records that were read from the engine again, for lack of room. */
  default void recordMiss(long bytes) {}

  /** Says that the engine has dropped its cache, and takes no new one for now. */
  default void giveBack() {}
}
