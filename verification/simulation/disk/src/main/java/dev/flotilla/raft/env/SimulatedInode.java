package dev.flotilla.raft.env;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.LongFunction;
import java.util.random.RandomGenerator;

/**
 * A simulated file: the page cache that readers see, the durable bytes, and the dirty set. A {@link
 * SimulatedNode} is a file or a directory, not a cluster node.
 *
 * <p>Cached and durable bytes are arrays of sectors, shared copy-on-write. Durable sectors are
 * immutable, so a sync, copy or eviction only moves references.
 */
final class SimulatedInode implements SimulatedNode {
  static final int SECTOR_BYTES = 512;

  private static final byte[] ZEROS = new byte[SECTOR_BYTES];

  /** Receives the sector of a misdirected write. */
  @FunctionalInterface
  interface MisdirectedWriteHandler {
    void accept(SimulatedWriteBack.Misdirected destination, byte[] bytes);
  }

  private byte[][] cache = new byte[0][];
  private int size;
  private byte[][] durable = new byte[0][];
  private int durableSize;

  /** The bytes that a sync would write. */
  private final BitSet dirty = new BitSet();

  /**
   * The cached sectors that are not shared with the durable state, and so may be modified in place.
   */
  private final BitSet owned = new BitSet();

  /** Sectors whose clean cached bytes differ from the durable ones. */
  private final BitSet diverged = new BitSet();

  private final BitSet unreadable = new BitSet();

  private boolean linked = true;

  int size() {
    return size;
  }

  /** Returns whether the file has a directory entry, and so counts towards the disk's quota. */
  boolean linked() {
    return linked;
  }

  void unlink() {
    linked = false;
  }

  void link() {
    linked = true;
  }

  int read(long position, ByteBuffer into) throws IOException {
    if (position >= size) {
      return 0;
    }
    int offset = Math.toIntExact(position);
    int end = Math.min(size, Math.addExact(offset, into.remaining()));
    if (!unreadable.isEmpty() && end > offset) {
      int bad = unreadable.nextSetBit(offset / SECTOR_BYTES);
      if (bad >= 0 && bad <= (end - 1) / SECTOR_BYTES) {
        throw new IOException("Input/output error in sector " + bad);
      }
    }
    for (int from = offset; from < end; ) {
      int to = Math.min(end, sectorEnd(from));
      into.put(sector(cache, from / SECTOR_BYTES), from % SECTOR_BYTES, to - from);
      from = to;
    }
    return end - offset;
  }

  /** Writes the next {@code count} bytes of the buffer. */
  void write(int position, ByteBuffer bytes, int count) {
    int end = Math.addExact(position, count);
    for (int from = position; from < end; ) {
      int to = Math.min(end, sectorEnd(from));
      bytes.get(ownedSector(from / SECTOR_BYTES), from % SECTOR_BYTES, to - from);
      if (to - from == SECTOR_BYTES) {
        unreadable.clear(from / SECTOR_BYTES);
      }
      from = to;
    }
    dirty.set(position, end);
    size = Math.max(size, end);
  }

  void truncate(int newSize) {
    if (newSize >= size) {
      return;
    }
    for (int from = newSize; from < size; ) {
      int to = Math.min(size, sectorEnd(from));
      Arrays.fill(
          ownedSector(from / SECTOR_BYTES),
          from % SECTOR_BYTES,
          from % SECTOR_BYTES + to - from,
          (byte) 0);
      from = to;
    }
    dirty.set(newSize, size);
    size = newSize;
  }

  /** Writes the dirty sectors back. {@code outcome} gives the result for each position. */
  void sync(LongFunction<SimulatedWriteBack> outcome, MisdirectedWriteHandler misdirected) {
    writeBack(outcome, misdirected);
    durableSize = size;
  }

  /**
   * Writes the dirty sectors back, for either a successful or a failed sync. All bytes are clean
   * afterwards, so a sector that was not persisted is lost unless it is written again.
   */
  void writeBack(LongFunction<SimulatedWriteBack> outcome, MisdirectedWriteHandler misdirected) {
    for (int offset = dirty.nextSetBit(0); offset >= 0; ) {
      int sector = offset / SECTOR_BYTES;
      switch (outcome.apply((long) sector * SECTOR_BYTES)) {
        case SimulatedWriteBack.Persisted() -> persist(sector);
        case SimulatedWriteBack.Lost() -> diverged.set(sector);
        case SimulatedWriteBack.Misdirected destination -> {
          diverged.set(sector);
          misdirected.accept(destination, sector(cache, sector).clone());
        }
      }
      offset = dirty.nextSetBit((sector + 1) * SECTOR_BYTES);
    }
    dirty.clear();
  }

  private void persist(int sector) {
    if (diverged.get(sector)) {
      setDurable(sector, withDirty(sector));
    } else {
      setDurable(sector, sector(cache, sector));
      owned.clear(sector);
    }
  }

  /** Applies a misdirected write to the durable bytes. Ignores bytes beyond the durable size. */
  void applyMisdirectedWrite(long position, byte[] bytes) {
    for (int i = 0; i < bytes.length && position + i < durableSize; ) {
      int offset = Math.toIntExact(position + i);
      int count = Math.min(bytes.length - i, Math.min(sectorEnd(offset), durableSize) - offset);
      int sector = offset / SECTOR_BYTES;
      byte[] overwritten = sector(durable, sector).clone();
      System.arraycopy(bytes, i, overwritten, offset % SECTOR_BYTES, count);
      setDurable(sector, overwritten);
      diverged.set(sector);
      i += count;
    }
  }

  /** Evicts clean bytes from the cache, so that reads return the durable bytes. */
  void evict() {
    for (int sector = diverged.nextSetBit(0);
        sector >= 0;
        sector = diverged.nextSetBit(sector + 1)) {
      byte[] fresh = withDirty(sector);
      int start = sector * SECTOR_BYTES;
      Arrays.fill(fresh, Math.clamp((long) size - start, 0, SECTOR_BYTES), SECTOR_BYTES, (byte) 0);
      setCache(sector, fresh);
      owned.set(sector);
    }
    diverged.clear();
  }

  void flipBit(int position, int bit) {
    if (position >= size) {
      throw new IllegalArgumentException("byte " + position + " of a file of " + size);
    }
    int sector = position / SECTOR_BYTES;
    ownedSector(sector)[position % SECTOR_BYTES] ^= (byte) (1 << bit);
    if (position < durableSize) {
      byte[] flipped = sector(durable, sector).clone();
      flipped[position % SECTOR_BYTES] ^= (byte) (1 << bit);
      setDurable(sector, flipped);
    }
  }

  /** Makes reads that touch a sector of the range fail until that sector is written as a whole. */
  void failReads(int from, int to) {
    unreadable.set(from / SECTOR_BYTES, (to + SECTOR_BYTES - 1) / SECTOR_BYTES);
  }

  byte[] content() {
    return bytes(cache, size);
  }

  byte[] durableContent() {
    return bytes(durable, durableSize);
  }

  private static byte[] bytes(byte[][] sectors, int size) {
    byte[] bytes = new byte[size];
    for (int from = 0; from < size; from += SECTOR_BYTES) {
      System.arraycopy(
          sector(sectors, from / SECTOR_BYTES),
          0,
          bytes,
          from,
          Math.min(SECTOR_BYTES, size - from));
    }
    return bytes;
  }

  /**
   * Simulates a power loss. Each sector with unsynced bytes ends up with its old bytes, its new
   * bytes, zeros or garbage. The file's size becomes the durable size, the current size, or a value
   * in between.
   *
   * @param tearWholeSectors whether zeros and garbage also replace the synced bytes of a sector
   */
  @Override
  public void crash(RandomGenerator random, boolean tearWholeSectors) {
    int crashSize = crashSize(random);
    double chanceOfNew = random.nextDouble();
    double chanceOfOld = random.nextDouble();
    for (int offset = dirty.nextSetBit(0); offset >= 0; ) {
      int sector = offset / SECTOR_BYTES;
      if (random.nextDouble() < chanceOfNew) {
        setDurable(sector, withDirty(sector));
      } else if (random.nextDouble() >= chanceOfOld) {
        setDurable(sector, torn(sector, random.nextBoolean(), random, tearWholeSectors));
      }
      offset = dirty.nextSetBit((sector + 1) * SECTOR_BYTES);
    }
    resetToDurable(crashSize);
  }

  /** Returns a copy of the durable sector with the dirty bytes applied. */
  private byte[] withDirty(int sector) {
    byte[] image = sector(durable, sector).clone();
    byte[] cached = sector(cache, sector);
    for (int i = 0; i < SECTOR_BYTES; i++) {
      if (dirty.get(sector * SECTOR_BYTES + i)) {
        image[i] = cached[i];
      }
    }
    return image;
  }

  private byte[] torn(
      int sector, boolean garbage, RandomGenerator random, boolean tearWholeSectors) {
    byte[] image = sector(durable, sector).clone();
    for (int i = 0; i < SECTOR_BYTES; i++) {
      if (tearWholeSectors || dirty.get(sector * SECTOR_BYTES + i)) {
        image[i] = garbage ? (byte) random.nextInt() : 0;
      }
    }
    return image;
  }

  private int crashSize(RandomGenerator random) {
    int low = Math.min(size, durableSize);
    int high = Math.max(size, durableSize);
    return switch (random.nextInt(3)) {
      case 0 -> durableSize;
      case 1 -> size;
      default -> low + random.nextInt(high - low + 1);
    };
  }

  @Override
  public void dropUnsynced() {
    resetToDurable(durableSize);
  }

  /** Resets the cache to the durable content, with the given size. */
  private void resetToDurable(int newSize) {
    int sectors = (newSize + SECTOR_BYTES - 1) / SECTOR_BYTES;
    durable = Arrays.copyOf(durable, sectors);
    if (newSize % SECTOR_BYTES != 0 && durable[sectors - 1] != null) {
      byte[] last = durable[sectors - 1].clone();
      Arrays.fill(last, newSize % SECTOR_BYTES, SECTOR_BYTES, (byte) 0);
      durable[sectors - 1] = last;
    }
    cache = durable.clone();
    durableSize = newSize;
    size = newSize;
    dirty.clear();
    owned.clear();
    diverged.clear();
  }

  @Override
  public SimulatedInode copyDurable() {
    SimulatedInode copy = new SimulatedInode();
    copy.durable = durable;
    copy.resetToDurable(durableSize);
    copy.unreadable.or(unreadable);
    return copy;
  }

  private byte[] ownedSector(int sector) {
    if (!owned.get(sector)) {
      setCache(sector, sector(cache, sector).clone());
      owned.set(sector);
    }
    return sector(cache, sector);
  }

  private void setCache(int sector, byte[] bytes) {
    cache = withCapacity(cache, sector);
    cache[sector] = bytes;
  }

  private void setDurable(int sector, byte[] bytes) {
    durable = withCapacity(durable, sector);
    durable[sector] = bytes;
  }

  private static byte[][] withCapacity(byte[][] sectors, int sector) {
    return sector < sectors.length
        ? sectors
        : Arrays.copyOf(sectors, Math.max(sector + 1, sectors.length * 2));
  }

  private static int sectorEnd(int position) {
    return position - position % SECTOR_BYTES + SECTOR_BYTES;
  }

  private static byte[] sector(byte[][] sectors, int sector) {
    return sector < sectors.length && sectors[sector] != null ? sectors[sector] : ZEROS;
  }
}
