package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.TreeSchema;
import java.util.Arrays;

/**
 * A command's private, mutable copy of a B+tree page. The entries stay encoded, because a command
 * usually touches only one in a hundred. Every page except the root is stored as a <i>part</i> (a
 * numbered sub-record of the collection's key), and has a <i>stamp</i> (a random version tag that
 * its parent also stores). An entry is a length-prefixed key and value. In a leaf, the {@link
 * TreeSchema} restricts their lengths, and in an inner page, the value is a child pointer.
 */
final class Page {
  static final int STAMP_OFFSET = 1;
  static final int HEADER_BYTES = 10;

  private static final int MAX_HEIGHT = 64;
  private static final int SPARE_BYTES = 128;

  // The offsets of the fields of a child pointer, counted backwards from the end of its entry.
  private static final int CHILD_NUMBER = 25;
  private static final int CHILD_ELEMENTS = 19;
  private static final int CHILD_BYTES = 14;
  private static final int CHILD_STAMP = 8;

  final int height;

  /** The part number, or 0 for a root. */
  long number;

  long stamp;

  /** The encoded page as last read or saved, or empty if the page is new. */
  ByteString stored = ByteString.EMPTY;

  boolean changed;

  private byte[] data;

  /** The offset of each entry, followed by the end offset of the last one. */
  private int[] starts;

  private int count;

  // The sums over the children of an inner page.
  private long elementsBelow;
  private long bytesBelow;

  // A leaf's references to overflow pages, and the content of those pages.
  private int references;
  private long overflowBytes;

  Page(int height) {
    this(height, PageBytes.EMPTY);
  }

  private Page(int height, byte[] data) {
    this.height = height;
    this.data = data;
    this.starts = new int[Math.clamp(data.length / CHILD_NUMBER, 16, 128)];
  }

  static Page ofEntries(TreeSchema schema, int height, ByteString entries) {
    return ofEntries(schema, height, entries, PageBytes.EMPTY);
  }

  private static Page ofEntries(TreeSchema schema, int height, ByteString entries, byte[] buffer) {
    if (height < 0 || height > MAX_HEIGHT) {
      throw CommandError.unreadableData();
    }
    int length = entries.size();
    boolean fits = height == 0 && length < buffer.length;
    Page page = new Page(height, fits ? buffer : new byte[length + SPARE_BYTES]);
    entries.copyTo(page.data, 0);
    for (int at = 0; at < length; ) {
      int keyEnd = PageBytes.fieldEnd(page.data, at, length);
      int end = PageBytes.fieldEnd(page.data, keyEnd, length);
      if (end < 0 || !page.isValidEntry(schema, at, keyEnd, end)) {
        throw CommandError.unreadableData();
      }
      at = end;
      page.reserveEntry();
      page.starts[++page.count] = at;
      if (height > 0 || page.isReferenceAt(keyEnd)) {
        page.adjustTotals(page.count - 1, 1);
      }
    }
    return page;
  }

  private boolean isValidEntry(TreeSchema schema, int start, int keyEnd, int end) {
    if (isLeaf() && isReferenceAt(keyEnd) && !Overflow.isValid(data, keyEnd + 2, end)) {
      return false;
    }
    return isLeaf()
        ? schema.key().allows(keyEnd - PageBytes.contentStart(data, start))
            && schema.value().allows(end - PageBytes.contentStart(data, keyEnd))
        : end - keyEnd == CHILD_NUMBER + 1;
  }

  /**
   * Decodes a stored page. A leaf that fits is decoded into the reusable {@code buffer}, and is
   * valid only until the buffer's next use.
   */
  static Page ofPart(TreeSchema schema, long number, long stamp, ByteString part, byte[] buffer) {
    if (part.size() <= HEADER_BYTES || part.byteAt(0) != PageBytes.FORMAT) {
      throw CommandError.unreadableData();
    }
    Page page =
        ofEntries(schema, part.byteAt(HEADER_BYTES - 1), part.substring(HEADER_BYTES), buffer);
    page.number = number;
    page.stamp = stamp;
    page.stored = part;
    return page;
  }

  static boolean isInner(ByteString part) {
    return part.size() > HEADER_BYTES && part.byteAt(HEADER_BYTES - 1) > 0;
  }

  ByteString toPart() {
    byte[] part = new byte[HEADER_BYTES + length()];
    part[0] = PageBytes.FORMAT;
    PageBytes.putFixed(part, STAMP_OFFSET, Long.BYTES, stamp);
    part[HEADER_BYTES - 1] = (byte) height;
    System.arraycopy(data, 0, part, HEADER_BYTES, length());
    return UnsafeByteOperations.unsafeWrap(part);
  }

  /**
   * Returns the backing array, whose first {@link #length} bytes are the encoded entries. The array
   * is valid until the page is modified.
   */
  byte[] data() {
    return data;
  }

  boolean isLeaf() {
    return height == 0;
  }

  int count() {
    return count;
  }

  int length() {
    return starts[count];
  }

  int entryBytes(int index) {
    return starts[index + 1] - starts[index];
  }

  /** Returns the number of elements in this subtree. */
  long elements() {
    return isLeaf() ? count : elementsBelow;
  }

  long elementsBefore(int child) {
    long sum = 0;
    for (int i = 0; i < child; i++) {
      sum += childElements(i);
    }
    return sum;
  }

  /** Returns the total size of the leaves in this subtree, with their overflow pages. */
  long leafBytes() {
    return isLeaf() ? length() + overflowBytes : bytesBelow;
  }

  int references() {
    return references;
  }

  /** Returns whether a leaf's entry holds a reference to overflow pages instead of its value. */
  boolean isReference(int index) {
    return references > 0 && isReferenceAt(keyEnd(index));
  }

  private boolean isReferenceAt(int offset) {
    return data[offset] < 0 && data[offset + 1] == 0;
  }

  Overflow.Reference reference(int index) {
    return Overflow.Reference.at(data, keyEnd(index) + 2, starts[index + 1]);
  }

  void insertReference(int index, byte[] key, byte[] reference) {
    int keyField = PageBytes.varintBytes(key.length) + key.length;
    int at = openGap(index, keyField + 2 + reference.length);
    System.arraycopy(key, 0, data, PageBytes.putVarint(data, at, key.length), key.length);
    data[at + keyField] = (byte) (reference.length | 0x80);
    data[at + keyField + 1] = 0;
    System.arraycopy(reference, 0, data, at + keyField + 2, reference.length);
    adjustTotals(index, 1);
  }

  int keyStart(int index) {
    return PageBytes.contentStart(data, starts[index]);
  }

  int keyEnd(int index) {
    return PageBytes.fieldEnd(data, starts[index], data.length);
  }

  int keyLength(int index) {
    return keyEnd(index) - keyStart(index);
  }

  byte[] keyBytes(int index) {
    return Arrays.copyOfRange(data, keyStart(index), keyEnd(index));
  }

  ByteString key(int index) {
    return keyFrom(index, 0);
  }

  ByteString keyFrom(int index, int offset) {
    int start = keyStart(index) + offset;
    return ByteString.copyFrom(data, start, keyEnd(index) - start);
  }

  long numberInKey(int index, int offset, int width) {
    return PageBytes.getFixed(data, keyStart(index) + offset, width);
  }

  int compareKey(int index, byte[] key) {
    return Arrays.compareUnsigned(data, keyStart(index), keyEnd(index), key, 0, key.length);
  }

  boolean keyIsPrefixOf(int index, byte[] key) {
    int length = keyLength(index);
    return length <= key.length
        && Arrays.equals(data, keyStart(index), keyEnd(index), key, 0, length);
  }

  /** Returns the index of this key's entry, or -1. The entries need not be sorted. */
  int indexOf(byte[] key) {
    for (int i = 0; i < count; i++) {
      int end = keyEnd(i);
      // Keys tend to share prefixes, so the last byte rules out most of them.
      if ((key.length == 0 || data[end - 1] == key[key.length - 1])
          && Arrays.equals(data, keyStart(i), end, key, 0, key.length)) {
        return i;
      }
    }
    return -1;
  }

  int valueLength(int index) {
    return starts[index + 1] - PageBytes.contentStart(data, keyEnd(index));
  }

  /** Returns the length of a value, including what is in overflow pages. */
  int fullValueLength(int index) {
    return isReference(index) ? reference(index).valueBytes() : valueLength(index);
  }

  ByteString value(int index) {
    int length = valueLength(index);
    return ByteString.copyFrom(data, starts[index + 1] - length, length);
  }

  boolean hasValue(int index, byte[] value) {
    int end = starts[index + 1];
    // Comparing the last byte rules out most values without locating their start.
    return (value.length == 0 || data[end - 1] == value[value.length - 1])
        && Arrays.equals(data, end - valueLength(index), end, value, 0, value.length);
  }

  long trailingLongOfValue(int index) {
    return field(index, Long.BYTES, 0);
  }

  long childNumber(int index) {
    return field(index, CHILD_NUMBER, CHILD_ELEMENTS);
  }

  long childElements(int index) {
    return field(index, CHILD_ELEMENTS, CHILD_BYTES);
  }

  long childBytes(int index) {
    return field(index, CHILD_BYTES, CHILD_STAMP);
  }

  long childStamp(int index) {
    return field(index, CHILD_STAMP, 0);
  }

  void insertChild(int index, byte[] separator, Page child) {
    insert(index, separator, UnsafeByteOperations.unsafeWrap(new byte[CHILD_NUMBER]));
    setChild(index, child);
  }

  void setChild(int index, Page child) {
    adjustTotals(index, -1);
    int end = starts[index + 1];
    PageBytes.putFixed(data, end - CHILD_NUMBER, CHILD_NUMBER - CHILD_ELEMENTS, child.number);
    PageBytes.putFixed(data, end - CHILD_ELEMENTS, CHILD_ELEMENTS - CHILD_BYTES, child.elements());
    PageBytes.putFixed(data, end - CHILD_BYTES, CHILD_BYTES - CHILD_STAMP, child.leafBytes());
    PageBytes.putFixed(data, end - CHILD_STAMP, CHILD_STAMP, child.stamp);
    adjustTotals(index, 1);
  }

  void insert(int index, byte[] key, ByteString value) {
    int keyField = PageBytes.varintBytes(key.length) + key.length;
    int at = openGap(index, keyField + PageBytes.varintBytes(value.size()) + value.size());
    System.arraycopy(key, 0, data, PageBytes.putVarint(data, at, key.length), key.length);
    value.copyTo(data, PageBytes.putVarint(data, at + keyField, value.size()));
  }

  void append(Page source, int index) {
    int bytes = source.entryBytes(index);
    int at = openGap(count, bytes);
    System.arraycopy(source.data, source.starts[index], data, at, bytes);
    adjustTotals(count - 1, 1);
  }

  void remove(int from, int to) {
    for (int i = from; i < to; i++) {
      adjustTotals(i, -1);
    }
    int bytes = starts[to] - starts[from];
    System.arraycopy(data, starts[to], data, starts[from], length() - starts[to]);
    for (int i = to; i <= count; i++) {
      starts[i - (to - from)] = starts[i] - bytes;
    }
    count -= to - from;
  }

  /** Takes over the entries of {@code source}, which must not be used again. */
  void takeEntries(Page source) {
    data = source.data;
    starts = source.starts;
    count = source.count;
    elementsBelow = source.elementsBelow;
    bytesBelow = source.bytesBelow;
    references = source.references;
    overflowBytes = source.overflowBytes;
  }

  private void adjustTotals(int child, int sign) {
    if (!isLeaf()) {
      elementsBelow += sign * childElements(child);
      bytesBelow += sign * childBytes(child);
    } else if (isReferenceAt(keyEnd(child))) {
      references += sign;
      overflowBytes += (long) sign * reference(child).bytes();
    }
  }

  private long field(int index, int from, int to) {
    return PageBytes.longAt(data, starts[index + 1] - from) >>> 8 * (Long.BYTES - (from - to));
  }

  /** Opens a gap for a new entry, and returns its offset. */
  private int openGap(int index, int bytes) {
    int length = length();
    if (length + bytes > data.length) {
      data = Arrays.copyOf(data, length + bytes + Math.max(SPARE_BYTES, length / 2));
    }
    reserveEntry();
    int at = starts[index];
    System.arraycopy(data, at, data, at + bytes, length - at);
    for (int i = count++; i >= index; i--) {
      starts[i + 1] = starts[i] + bytes;
    }
    return at;
  }

  private void reserveEntry() {
    if (count + 1 == starts.length) {
      starts = Arrays.copyOf(starts, 4 * starts.length);
    }
  }
}
