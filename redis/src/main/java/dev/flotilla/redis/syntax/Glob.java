package dev.flotilla.redis.syntax;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.BitSet;

/**
 * A glob pattern as used by KEYS, SCAN and PSUBSCRIBE, with {@code *}, {@code ?}, {@code [a-z]},
 * {@code [^a]} and backslash escapes. Every byte string is a valid pattern.
 *
 * <p>The pattern is compiled to <i>elements</i>, each of which matches one byte of a set. The stars
 * divide them into <i>segments</i>. The first and the last segment are anchored, and each other one
 * is searched for once, so the time of a match does not depend on the length of a class or on the
 * number of stars.
 */
public final class Glob {
  private static final int BYTE_VALUES = 256;

  /** A plain search gives way to {@link #shiftAnd} after so many comparisons for each byte. */
  private static final int PLAIN_COMPARISONS_PER_BYTE = 4;

  /** The elements' sets. Each is a sorted list of ranges, as a start and an exclusive end. */
  private final char[] bounds;

  /** The index in {@link #bounds} at which each element starts, followed by the end of the last. */
  private final int[] starts;

  /** The number of elements before each run of stars. */
  private final int[] stars;

  private final int elements;
  private final boolean matchesAll;

  private Glob(byte[] pattern) {
    char[] allBounds = new char[2 * pattern.length];
    int[] allStarts = new int[pattern.length + 1];
    int[] allStars = new int[pattern.length];
    int count = 0;
    int starCount = 0;
    BitSet set = new BitSet(BYTE_VALUES);
    for (int at = 0; at < pattern.length; ) {
      if (pattern[at] == '*') {
        if (starCount == 0 || allStars[starCount - 1] != count) {
          allStars[starCount++] = count;
        }
        at++;
        continue;
      }
      set.clear();
      at = parseElement(pattern, at, set);
      int end = allStarts[count];
      for (int from = set.nextSetBit(0); from >= 0; from = set.nextSetBit(allBounds[end - 1])) {
        allBounds[end++] = (char) from;
        allBounds[end++] = (char) set.nextClearBit(from);
      }
      allStarts[++count] = end;
    }
    bounds = Arrays.copyOf(allBounds, allStarts[count]);
    starts = Arrays.copyOf(allStarts, count + 1);
    stars = Arrays.copyOf(allStars, starCount);
    elements = count;
    matchesAll = pattern.length == 1 && starCount == 1;
  }

  public static Glob of(ByteString pattern) {
    return new Glob(pattern.toByteArray());
  }

  /**
   * Adds the bytes that an element matches to the set, and returns the position after the element.
   * An unclosed class extends to the end of the pattern.
   */
  private static int parseElement(byte[] pattern, int start, BitSet set) {
    if (pattern[start] == '?') {
      set.set(0, BYTE_VALUES);
      return start + 1;
    }
    if (pattern[start] != '[') {
      int literal = isEscape(pattern, start) ? start + 1 : start;
      set.set(pattern[literal] & 0xff);
      return literal + 1;
    }
    boolean negated = start + 1 < pattern.length && pattern[start + 1] == '^';
    int at = negated ? start + 2 : start + 1;
    for (; at < pattern.length && pattern[at] != ']'; at++) {
      if (isEscape(pattern, at)) {
        set.set(pattern[++at] & 0xff);
      } else if (at + 2 < pattern.length && pattern[at + 1] == '-') {
        int from = pattern[at] & 0xff;
        int to = pattern[at + 2] & 0xff;
        set.set(Math.min(from, to), Math.max(from, to) + 1);
        at += 2;
      } else {
        set.set(pattern[at] & 0xff);
      }
    }
    if (negated) {
      set.flip(0, BYTE_VALUES);
    }
    return at + 1;
  }

  private static boolean isEscape(byte[] pattern, int at) {
    return pattern[at] == '\\' && at + 1 < pattern.length;
  }

  /** Returns whether the pattern is a single {@code *}. */
  public boolean matchesAll() {
    return matchesAll;
  }

  /** Returns the literal bytes with which every match begins. */
  public ByteString literalPrefix() {
    return literal(0, endOfLiteral(0));
  }

  /** Returns the longest literal run after the first wildcard, which every match contains. */
  public ByteString literalInfix() {
    int longestFrom = 0;
    int longestTo = 0;
    for (int from = endOfLiteral(0); from < elements; ) {
      int to = isLiteral(from) ? endOfLiteral(from + 1) : from;
      if (to - from > longestTo - longestFrom) {
        longestFrom = from;
        longestTo = to;
      }
      from = Math.max(to, from + 1);
    }
    return literal(longestFrom, longestTo);
  }

  /** Returns the first element from this one on that is no literal, or follows a star. */
  private int endOfLiteral(int from) {
    int to = from;
    while (to < elements && isLiteral(to) && Arrays.binarySearch(stars, to) < 0) {
      to++;
    }
    return to;
  }

  private boolean isLiteral(int element) {
    int start = starts[element];
    return starts[element + 1] == start + 2 && bounds[start + 1] == bounds[start] + 1;
  }

  private ByteString literal(int from, int to) {
    byte[] bytes = new byte[to - from];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) bounds[starts[from + i]];
    }
    return ByteString.copyFrom(bytes);
  }

  /** Returns a bound on the work of matching a text, in units like that of reading a byte. */
  public long cost(int textBytes) {
    int searched = stars.length < 2 || textBytes < elements ? 0 : elements;
    return (long) textBytes * (searched / Long.SIZE);
  }

  /** Returns whether the whole text matches. */
  public boolean matches(ByteString text) {
    if (stars.length == 0) {
      return text.size() == elements && matchesAt(0, elements, text, 0);
    }
    // In Redis, an empty text matches no other pattern with a star.
    if (text.isEmpty() || text.size() < elements) {
      return matchesAll;
    }
    int lastStar = stars[stars.length - 1];
    int end = text.size() - (elements - lastStar);
    if (!matchesAt(0, stars[0], text, 0) || !matchesAt(lastStar, elements, text, end)) {
      return false;
    }
    int position = stars[0];
    for (int i = 1; i < stars.length && position >= 0; i++) {
      position = search(stars[i - 1], stars[i], text, position, end);
    }
    return position >= 0;
  }

  private boolean matchesAt(int from, int to, ByteString text, int position) {
    return matchingElements(from, to, text, position) == to - from;
  }

  private int matchingElements(int from, int to, ByteString text, int position) {
    int count = 0;
    while (from + count < to && contains(from + count, text.byteAt(position + count) & 0xff)) {
      count++;
    }
    return count;
  }

  private boolean contains(int element, int value) {
    int start = starts[element];
    int found = Arrays.binarySearch(bounds, start, starts[element + 1], (char) value);
    int boundsUpToValue = (found >= 0 ? found + 1 : -found - 1) - start;
    return boundsUpToValue % 2 == 1;
  }

  /** Returns the position after a segment's first match in a part of the text, or -1. */
  private int search(int from, int to, ByteString text, int start, int end) {
    int length = to - from;
    long comparisons = 0;
    for (int position = start; position + length <= end; position++) {
      int matched = matchingElements(from, to, text, position);
      if (matched == length) {
        return position + length;
      }
      comparisons += matched;
      if (comparisons > (long) PLAIN_COMPARISONS_PER_BYTE * (position - start + BYTE_VALUES)) {
        return shiftAnd(from, to, text, position, end);
      }
    }
    return -1;
  }

  /** Searches with the Shift-And algorithm, which compares a byte with 64 elements at once. */
  private int shiftAnd(int from, int to, ByteString text, int start, int end) {
    int length = to - from;
    int words = Math.ceilDiv(length, Long.SIZE);
    long[][] masks = new long[BYTE_VALUES][];
    long[] state = new long[words];
    for (int position = start; position < end; position++) {
      int value = text.byteAt(position) & 0xff;
      if (masks[value] == null) {
        masks[value] = new long[words];
        for (int i = 0; i < length; i++) {
          masks[value][i / Long.SIZE] |= contains(from + i, value) ? 1L << i : 0;
        }
      }
      long[] mask = masks[value];
      long carry = 1;
      for (int i = 0; i < words; i++) {
        long word = state[i];
        state[i] = (word << 1 | carry) & mask[i];
        carry = word >>> (Long.SIZE - 1);
      }
      if ((state[words - 1] & 1L << (length - 1)) != 0) {
        return position + 1;
      }
    }
    return -1;
  }
}
