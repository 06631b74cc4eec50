package dev.flotilla.redis.syntax;

import com.google.protobuf.ByteString;

/**
 * A glob pattern as used by KEYS, SCAN and PSUBSCRIBE, with {@code *}, {@code ?}, {@code [a-z]},
 * {@code [^a]} and backslash escapes. Every byte string is a valid pattern.
 *
 * <p>Matching backtracks only to the most recent star, so it takes O(pattern length × text length)
 * time.
 */
public final class Glob {
  private final byte[] pattern;

  private Glob(byte[] pattern) {
    this.pattern = pattern;
  }

  public static Glob of(ByteString pattern) {
    return new Glob(pattern.toByteArray());
  }

  /** Returns whether the pattern is a single {@code *}. */
  public boolean matchesAll() {
    return pattern.length == 1 && pattern[0] == '*';
  }

  /** Returns the literal bytes with which every match begins. */
  public ByteString literalPrefix() {
    ByteString.Output prefix = ByteString.newOutput();
    for (int at = 0; at < pattern.length; at++) {
      if (pattern[at] == '*' || pattern[at] == '?' || pattern[at] == '[') {
        break;
      }
      prefix.write(pattern[isEscape(at) ? ++at : at]);
    }
    return prefix.toByteString();
  }

  /** Returns the longest literal run after the first wildcard, which every match contains. */
  public ByteString literalInfix() {
    ByteString longest = ByteString.EMPTY;
    ByteString.Output run = ByteString.newOutput();
    boolean isPrefix = true;
    for (int at = 0; at <= pattern.length; at++) {
      if (at < pattern.length && pattern[at] != '*' && pattern[at] != '?' && pattern[at] != '[') {
        run.write(pattern[isEscape(at) ? ++at : at]);
        continue;
      }
      longest = !isPrefix && run.size() > longest.size() ? run.toByteString() : longest;
      isPrefix = false;
      run.reset();
      if (at < pattern.length && pattern[at] == '[') {
        at = Math.abs(matchClass(at + 1, (byte) 0)) - 1;
      }
    }
    return longest;
  }

  /** Returns whether the whole text matches. */
  public boolean matches(ByteString text) {
    if (matchesAll()) {
      return true;
    }
    if (text.isEmpty()) {
      return pattern.length == 0;
    }
    int at = 0;
    int afterStar = -1;
    int textAtStar = 0;
    int position = 0;
    while (position < text.size()) {
      if (at < pattern.length && pattern[at] == '*') {
        afterStar = ++at;
        textAtStar = position;
        continue;
      }
      int next = at < pattern.length ? matchElement(at, text.byteAt(position)) : -1;
      if (next >= 0) {
        at = next;
        position++;
      } else if (afterStar >= 0) {
        at = afterStar;
        position = ++textAtStar;
      } else {
        return false;
      }
    }
    while (at < pattern.length && pattern[at] == '*') {
      at++;
    }
    return at == pattern.length;
  }

  /**
   * Matches one byte against the pattern element at {@code at}. Returns the position of the next
   * element, or a negative number on a mismatch.
   */
  private int matchElement(int at, byte c) {
    if (pattern[at] == '?') {
      return at + 1;
    }
    if (pattern[at] == '[') {
      return matchClass(at + 1, c);
    }
    int literal = isEscape(at) ? at + 1 : at;
    return pattern[literal] == c ? literal + 1 : -1;
  }

  /**
   * Returns the position after a character class, negated if the byte does not match. An unclosed
   * class extends to the end of the pattern.
   */
  private int matchClass(int start, byte c) {
    boolean negated = start < pattern.length && pattern[start] == '^';
    boolean found = false;
    int at = negated ? start + 1 : start;
    for (; at < pattern.length && pattern[at] != ']'; at++) {
      if (isEscape(at)) {
        found |= pattern[++at] == c;
      } else if (at + 2 < pattern.length && pattern[at + 1] == '-') {
        int from = pattern[at] & 0xff;
        int to = pattern[at + 2] & 0xff;
        found |= (c & 0xff) >= Math.min(from, to) && (c & 0xff) <= Math.max(from, to);
        at += 2;
      } else {
        found |= pattern[at] == c;
      }
    }
    return (found == negated ? -1 : 1) * Math.min(at + 1, pattern.length);
  }

  private boolean isEscape(int at) {
    return pattern[at] == '\\' && at + 1 < pattern.length;
  }
}
