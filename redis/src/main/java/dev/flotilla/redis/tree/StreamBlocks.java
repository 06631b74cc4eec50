package dev.flotilla.redis.tree;

import dev.flotilla.redis.view.CommandError;
import java.util.Arrays;

/**
 * Finds the blocks in which a Redis with its default settings would hold a stream. A block ends
 * after 100 entries, or before the entry that would fill 4 KiB.
 *
 * <p>Blocks are not stored. Trimming with {@code ~} leaves the first entry at the start of one, so
 * the others follow from counting bytes as Redis does: a block names the fields of its first entry
 * once, and has ids as distances and integers as numbers. A long trim reads only its first blocks,
 * takes those that follow to be as long, and reads its last ones again.
 */
final class StreamBlocks implements TreeWalk.EntryVisitor {
  private static final int MAX_BYTES = 4096;
  private static final long MAX_WALKED_BYTES = 256 << 10;

  /** An entry that is stored with more bytes is a block of its own, and need not be read. */
  private static final int LARGE_ENTRY_BYTES = 4 * MAX_BYTES;

  /** Redis's frame around a block, with its two counters and the mark after the fields' names. */
  private static final int FRAME_BYTES = 13;

  /** The distances of ids may take so much more in a block's later entries. */
  private static final int LATER_ID_BYTES = 4;

  private static final int MAX_INTEGER_DIGITS = 19;

  /** The entries that an exact trim has left of the first block, if that had the most. */
  private final int leftOfFirst;

  private long walkedBytes;

  /** The entries of the block before {@link #start}, if the walk has ended there. Else 0. */
  private int endedAfter;

  // Of the present block.
  private long start;
  private int entries;
  private long bytes;
  private long bytesWithoutEntries;
  private long firstMillis;
  private long firstSequence;
  private byte[] firstPayload = PageBytes.NONE;

  private StreamBlocks(long removedBefore) {
    leftOfFirst = TreeStream.BLOCK_ENTRIES - Math.floorMod(removedBefore, TreeStream.BLOCK_ENTRIES);
  }

  /**
   * The rank of the first entry in the block that has this one.
   *
   * @param removedBefore the entries that the stream has lost in its life
   */
  static long startOfBlock(Tree tree, long rank, long removedBefore) {
    StreamBlocks blocks = new StreamBlocks(removedBefore);
    // After the first walk, each further one at least halves what is left.
    do {
      blocks.endedAfter = 0;
      new TreeWalk(tree, blocks.start, rank + 1, blocks)
          .passingOver(LARGE_ENTRY_BYTES)
          .search(false);
      if (blocks.endedAfter > 0) {
        blocks.start = rank - (rank - blocks.start) % blocks.endedAfter;
      }
    } while (blocks.endedAfter > 0 && blocks.start < rank && !tree.store.incomplete());
    return blocks.start;
  }

  @Override
  public boolean passOver() {
    if (entries > 0 && !endBlock()) {
      return false;
    }
    entries = 1;
    bytes = MAX_BYTES;
    walkedBytes += MAX_BYTES;
    return true;
  }

  @Override
  public boolean visit(long rank, Page leaf, int index) {
    byte[] data = leaf.data();
    int from = PageBytes.contentOf(data, leaf.keyEnd(index));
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
    walkedBytes += leaf.entryBytes(index);
    entries++;
    return true;
  }

  private boolean isFull(byte[] data, int from, int to) {
    return entries == TreeStream.BLOCK_ENTRIES
        || (start == 0 && entries == leftOfFirst && hasRoomForTheMostEntries())
        || (bytes + to - from >= MAX_BYTES && bytes + textBytes(data, from, to) >= MAX_BYTES);
  }

  private boolean hasRoomForTheMostEntries() {
    long each = (bytes - bytesWithoutEntries) / entries + LATER_ID_BYTES;
    return bytesWithoutEntries + each * TreeStream.BLOCK_ENTRIES < MAX_BYTES;
  }

  /** Tells whether the walk goes on. */
  private boolean endBlock() {
    start += entries;
    endedAfter = walkedBytes > MAX_WALKED_BYTES ? entries : 0;
    entries = 0;
    return endedAfter == 0;
  }

  /** Counts an entry without its id. */
  private void add(byte[] data, int from, int to) {
    long names = 0;
    int fields = 0;
    long values = 0;
    // In the first entry, for as long as the names are the same.
    int inFirst = 0;
    for (int at = from; at < to; fields++) {
      int nameEnd = endOf(data, at, to);
      int valueEnd = endOf(data, nameEnd, to);
      names += stringBytes(data, at, nameEnd);
      values += stringBytes(data, nameEnd, valueEnd);
      inFirst = afterSameName(inFirst, data, at, nameEnd);
      at = valueEnd;
    }
    if (entries == 0) {
      bytesWithoutEntries = FRAME_BYTES + integerBytes(fields) + names;
      bytes = bytesWithoutEntries;
    }
    // An entry has flags, and ends with the number of its parts.
    bytes += integerBytes(0) + values;
    bytes +=
        inFirst == firstPayload.length
            ? integerBytes(fields + 3L)
            : integerBytes(fields) + names + integerBytes(2L * fields + 4);
  }

  /** The offset of the first entry's next field, or -1 if this one has another name. */
  private int afterSameName(int offset, byte[] data, int from, int to) {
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
      sum += end - PageBytes.contentOf(data, at);
      at = end;
    }
    return sum;
  }

  private static int endOf(byte[] data, int offset, int limit) {
    int end = PageBytes.endOf(data, offset, limit);
    if (end < 0) {
      throw CommandError.unreadable();
    }
    return end;
  }

  /** What Redis needs for the string whose length is at this offset. */
  private static int stringBytes(byte[] data, int offset, int end) {
    int from = PageBytes.contentOf(data, offset);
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
