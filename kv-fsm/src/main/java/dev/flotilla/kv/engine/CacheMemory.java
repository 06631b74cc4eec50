package dev.flotilla.kv.engine;

/** The memory of a {@link WriteBackCache}: ranges of two arrays, which other caches may share. */
public final class CacheMemory {
  private static final int BYTES_PER_CELL = 64;

  /** The records get four parts in five. The index never needs more than the fifth. */
  private static final int PARTS = 5;

  final byte[] records;
  final int firstByte;
  final int capacity;
  final long[] index;
  final int firstCell;

  private CacheMemory(byte[] records, int firstByte, int capacity, long[] index, int firstCell) {
    this.records = records;
    this.firstByte = firstByte;
    this.capacity = capacity;
    this.index = index;
    this.firstCell = firstCell;
  }

  /** Allocates memory for so many bytes of records, and their index. */
  static CacheMemory withCapacity(int capacity) {
    return new CacheMemory(new byte[capacity], 0, capacity, new long[cellsFor(capacity)], 0);
  }

  /** Allocates memory that can be {@linkplain #slice sliced} in any way. */
  static CacheMemory shared(int bytes) {
    int capacity = capacityOf(bytes);
    return new CacheMemory(new byte[capacity], 0, capacity, new long[maxCells(bytes)], 0);
  }

  /** Returns a part of shared memory. Parts whose ranges are disjoint share no byte and no cell. */
  CacheMemory slice(int from, int bytes) {
    return new CacheMemory(records, capacityOf(from), capacityOf(bytes), index, maxCells(from));
  }

  /** Returns the part of a cache's size that holds records. */
  static int capacityOf(int bytes) {
    return bytes / PARTS * (PARTS - 1);
  }

  private static int maxCells(int bytes) {
    return bytes / PARTS / Long.BYTES;
  }

  /** Returns the length of the index, which is a power of two. */
  static int cellsFor(int capacity) {
    return Integer.highestOneBit(capacity / BYTES_PER_CELL - 1) * 2;
  }
}
