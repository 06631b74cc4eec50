package dev.flotilla.redis.tree;

import dev.flotilla.redis.view.CommandError;
import java.util.Arrays;

/**
 * Computes the boundaries of the <i>blocks</i> (listpack nodes) in which Redis, with its default
 * settings, would store a stream, so that approximate trimming ({@code ~}) behaves as in Redis. A
 * block ends after 100 entries, or before the entry that would fill 4 KiB.
 *
 * <p>Blocks are not stored. Approximate trimming leaves the first entry at the start of a block, so
 * later boundaries follow from counting bytes as Redis does: a block stores the field names of its
 * first entry once, IDs as deltas, and numeric strings as integers. A long trim reads only its
 * first blocks, extrapolates their length to the following ones, and then reads its last blocks.
 */
final class StreamBlocks implements TreeWalk.EntryVisitor {
  private static final int MAX_BYTES = 4096;
  private static final long MAX_SCANNED_BYTES = 256 << 10;

  /** The stored size above which an entry certainly fills a whole block, and need not be read. */
  private static final int LARGE_ENTRY_BYTES = 4 * MAX_BYTES;

  /**
   * The fixed size of a block: the listpack's header and terminator, the two entry counts, and the
   * terminator of the field names.
   */
  private static final int FRAME_BYTES = 13;

  /** An allowance for the larger ID deltas of a block's later entries. */
  private static final int ID_GROWTH_BYTES = 4;

  private static final int MAX_INTEGER_DIGITS = 19;

  /**
   * The number of entries left in the first block after exact trimming (without {@code ~}) has
   * removed part of it, assuming that blocks have the maximum number of entries.
   */
  private final int firstBlockRemainder;

  private long scannedBytes;

  /**
   * The number of entries in the block before {@link #start} if the scan stopped there at its byte
   * limit, and otherwise 0.
   */
  private int lastBlockEntries;

  // The state of the current block.
  private long start;
  private int entries;
  private long bytes;
  private long headerBytes;
  private long firstMillis;
  private long firstSequence;
  private byte[] firstPayload = PageBytes.EMPTY;

  private StreamBlocks(long removedBefore) {
    firstBlockRemainder =
        TreeStream.BLOCK_ENTRIES - Math.floorMod(removedBefore, TreeStream.BLOCK_ENTRIES);
  }

  /**
   * Returns the rank of the first entry of the block that contains the entry at {@code rank}.
   * {@code removedBefore} is the number of entries ever removed from the stream.
   */
  static long startOfBlock(Tree tree, long rank, long removedBefore) {
    StreamBlocks blocks = new StreamBlocks(removedBefore);
    // Each later scan at least halves the remaining distance. A missing page ends the loop.
    do {
      blocks.lastBlockEntries = 0;
      // Visit the entries in ascending order, until the visitor returns false.
      new TreeWalk(tree, blocks.start, rank + 1, blocks)
          .skipLargerThan(LARGE_ENTRY_BYTES)
          .search(/* descending= */ false);
      if (blocks.lastBlockEntries > 0) {
        blocks.start = rank - (rank - blocks.start) % blocks.lastBlockEntries;
      }
    } while (blocks.lastBlockEntries > 0 && blocks.start < rank && !tree.store.hasMissingPages());
    return blocks.start;
  }

  @Override
  public boolean visitSkipped() {
    if (entries > 0 && !endBlock()) {
      return false;
    }
    entries = 1;
    bytes = MAX_BYTES;
    scannedBytes += MAX_BYTES;
    return true;
  }

  @Override
  public boolean visit(long rank, Page leaf, int index) {
    if (leaf.isReference(index)) {
      return visitSkipped();
    }
    byte[] data = leaf.data();
    int from = PageBytes.contentStart(data, leaf.keyEnd(index));
    int to = from + leaf.valueLength(index);
    if (entries > 0 && isFull(data, from, to) && !endBlock()) {
      return false;
    }
    long millis = PageBytes.longAt(data, leaf.keyStart(index));
    long sequence = PageBytes.longAt(data, leaf.keyStart(index) + Long.BYTES);
    if (entries == 0) {
      firstMillis = millis;
      firstSequence = sequence;
      firstPayload = Arrays.copyOfRange(data, from, to);
    }
    add(data, from, to);
    bytes += integerBytes(millis - firstMillis) + integerBytes(sequence - firstSequence);
    scannedBytes += leaf.entryBytes(index);
    entries++;
    return true;
  }

  private boolean isFull(byte[] data, int from, int to) {
    return entries == TreeStream.BLOCK_ENTRIES
        || (start == 0 && entries == firstBlockRemainder && fitsMaxEntries())
        || (bytes + to - from >= MAX_BYTES && bytes + textBytes(data, from, to) >= MAX_BYTES);
  }

  private boolean fitsMaxEntries() {
    long bytesPerEntry = (bytes - headerBytes) / entries + ID_GROWTH_BYTES;
    return headerBytes + bytesPerEntry * TreeStream.BLOCK_ENTRIES < MAX_BYTES;
  }

  /** Ends the current block, and returns whether the scan should continue. */
  private boolean endBlock() {
    start += entries;
    lastBlockEntries = scannedBytes > MAX_SCANNED_BYTES ? entries : 0;
    entries = 0;
    return lastBlockEntries == 0;
  }

  /** Adds an entry's encoded size, excluding its ID, to the current block. */
  private void add(byte[] data, int from, int to) {
    long names = 0;
    int fields = 0;
    long values = 0;
    // The matching offset in the block's first entry, or -1 once a field name has differed.
    int firstOffset = 0;
    for (int at = from; at < to; fields++) {
      int nameEnd = endOf(data, at, to);
      int valueEnd = endOf(data, nameEnd, to);
      names += stringBytes(data, at, nameEnd);
      values += stringBytes(data, nameEnd, valueEnd);
      firstOffset = matchFieldName(firstOffset, data, at, nameEnd);
      at = valueEnd;
    }
    if (entries == 0) {
      headerBytes = FRAME_BYTES + integerBytes(fields) + names;
      bytes = headerBytes;
    }
    // An entry starts with flags, and ends with the count of its listpack elements.
    bytes += integerBytes(0) + values;
    bytes +=
        firstOffset == firstPayload.length
            ? integerBytes(fields + 3L)
            : integerBytes(fields) + names + integerBytes(2L * fields + 4);
  }

  /**
   * Compares a field name with the one at {@code offset} in the block's first entry. Returns the
   * offset of that entry's next field, or -1 if the names differ.
   */
  private int matchFieldName(int offset, byte[] data, int from, int to) {
    int end = offset + to - from;
    boolean same =
        offset >= 0
            && end < firstPayload.length
            && Arrays.equals(firstPayload, offset, end, data, from, to);
    return same ? endOf(firstPayload, end, firstPayload.length) : -1;
  }

  private static long textBytes(byte[] data, int from, int to) {
    long sum = 0;
    for (int at = from; at < to; ) {
      int end = endOf(data, at, to);
      sum += end - PageBytes.contentStart(data, at);
      at = end;
    }
    return sum;
  }

  private static int endOf(byte[] data, int offset, int limit) {
    int end = PageBytes.fieldEnd(data, offset, limit);
    if (end < 0) {
      throw CommandError.unreadableData();
    }
    return end;
  }

  /** Returns the listpack size of the length-prefixed string at {@code offset}. */
  private static int stringBytes(byte[] data, int offset, int end) {
    int from = PageBytes.contentStart(data, offset);
    int length = end - from;
    int first = length > 1 && data[from] == '-' ? from + 1 : from;
    boolean isInteger =
        length > 0 && end - first <= MAX_INTEGER_DIGITS && (data[first] != '0' || length == 1);
    long number = 0;
    for (int at = first; isInteger && at < end; at++) {
      number = number * 10 + data[at] - '0';
      isInteger = data[at] >= '0' && data[at] <= '9' && number >= 0;
    }
    if (isInteger) {
      return integerBytes(first > from ? -number : number);
    }
    int withLength = length + (length < 64 ? 1 : 2);
    return withLength + (withLength < 128 ? 1 : 2);
  }

  private static int integerBytes(long number) {
    if (number >= 0 && number < 128) {
      return 2;
    }
    int bits = Long.SIZE + 1 - Long.numberOfLeadingZeros(number < 0 ? ~number : number);
    return bits <= 13 ? 3 : bits <= 32 ? 2 + Math.ceilDiv(bits, 8) : 10;
  }
}
