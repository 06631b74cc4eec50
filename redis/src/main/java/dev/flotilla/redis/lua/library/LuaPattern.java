package dev.flotilla.redis.lua.library;

import dev.flotilla.redis.lua.vm.LuaBudget;
import dev.flotilla.redis.lua.vm.LuaError;
import dev.flotilla.redis.lua.vm.LuaMachine;
import dev.flotilla.redis.lua.vm.LuaNumbers;
import dev.flotilla.redis.lua.vm.ScriptLimitException;
import java.util.Arrays;

/**
 * A backtracking matcher for Lua patterns. Each attempt is charged to the script's CPU budget,
 * which bounds catastrophic backtracking.
 */
final class LuaPattern {
  private static final int MAX_CAPTURES = 32;
  private static final int MAX_DEPTH = 400;
  private static final int FAILED = -1;

  // Special end offsets, for an unfinished capture and for a position capture.
  private static final int OPEN = -1;
  private static final int POSITION = -2;

  private final LuaMachine machine;
  private final LuaBudget budget;
  private final String text;
  private final String pattern;
  private final boolean anchored;
  private int[] captureBounds = {};
  private int captures;
  private int depth;
  private int start;
  private int end;

  LuaPattern(LuaMachine machine, String text, String pattern, boolean mayAnchor) {
    this.machine = machine;
    this.budget = machine.budget();
    this.text = text;
    budget.chargeBytesScanned(pattern.length());
    this.pattern = ScriptText.truncateAtNul(pattern);
    this.anchored = mayAnchor && pattern.startsWith("^");
  }

  boolean find(int from) {
    for (start = from; start <= text.length(); start++) {
      captures = 0;
      end = match(start, anchored ? 1 : 0);
      if (end != FAILED || anchored) {
        return end != FAILED;
      }
    }
    return false;
  }

  boolean isAnchored() {
    return anchored;
  }

  int start() {
    return start;
  }

  int end() {
    return end;
  }

  String wholeMatch() {
    return machine.chargeForString(text.substring(start, end));
  }

  Object[] captures(boolean defaultToWholeMatch) {
    Object[] values = new Object[captures == 0 && defaultToWholeMatch ? 1 : captures];
    for (int i = 0; i < values.length; i++) {
      values[i] = capture(i);
    }
    return values;
  }

  /** Returns the capture with this 0-based index. Without captures, 0 is the whole match. */
  Object capture(int index) {
    if (index >= captures) {
      if (index == 0) {
        return wholeMatch();
      }
      throw error("invalid capture index");
    }
    int from = captureBounds[2 * index];
    int to = captureBounds[2 * index + 1];
    if (to == OPEN) {
      throw error("unfinished capture");
    }
    return to == POSITION
        ? (Object) (from + 1.0)
        : machine.chargeForString(text.substring(from, to));
  }

  /** Matches the text against the pattern from these offsets. Returns the end, or FAILED. */
  private int match(int at, int patternIndex) {
    if (++depth > MAX_DEPTH) {
      throw new ScriptLimitException(MAX_DEPTH + " repetitions and captures in a pattern");
    }
    int result = matchRest(at, patternIndex);
    depth--;
    return result;
  }

  private int matchRest(int from, int first) {
    int at = from;
    int patternIndex = first;
    while (at != FAILED && patternIndex < pattern.length()) {
      budget.chargeSteps(1);
      char c = pattern.charAt(patternIndex);
      char next = patternAt(patternIndex + 1);
      if (c == '(') {
        return next == ')'
            ? openCapture(at, patternIndex + 2, POSITION)
            : openCapture(at, patternIndex + 1, OPEN);
      } else if (c == ')') {
        return closeCapture(at, patternIndex + 1);
      } else if (c == '$' && next == 0) {
        return at == text.length() ? at : FAILED;
      } else if (c == '%' && next == 'b') {
        at = matchBalanced(at, patternIndex + 2);
        patternIndex += 4;
      } else if (c == '%' && next == 'f') {
        int after = frontierEnd(patternIndex + 2);
        boolean crosses =
            !accepts(textAt(at - 1), patternIndex + 2, after)
                && accepts(textAt(at), patternIndex + 2, after);
        at = crosses ? at : FAILED;
        patternIndex = after;
      } else if (c == '%' && next >= '0' && next <= '9') {
        at = matchBackReference(at, next - '1');
        patternIndex += 2;
      } else {
        int after = itemEnd(patternIndex);
        char quantifier = patternAt(after);
        if (quantifier == '*' || quantifier == '+') {
          return matchGreedy(at, patternIndex, after, quantifier == '+' ? 1 : 0);
        } else if (quantifier == '-') {
          return matchLazy(at, patternIndex, after);
        } else if (quantifier == '?') {
          int result = acceptsAt(at, patternIndex, after) ? match(at + 1, after + 1) : FAILED;
          if (result != FAILED) {
            return result;
          }
          patternIndex = after + 1;
        } else {
          at = acceptsAt(at, patternIndex, after) ? at + 1 : FAILED;
          patternIndex = after;
        }
      }
    }
    return at;
  }

  private int matchGreedy(int at, int patternIndex, int after, int minCount) {
    int count = 0;
    while (acceptsAt(at + count, patternIndex, after)) {
      count++;
    }
    budget.chargeSteps(count / 2);
    for (; count >= minCount; count--) {
      int result = match(at + count, after + 1);
      if (result != FAILED) {
        return result;
      }
    }
    return FAILED;
  }

  private int matchLazy(int from, int patternIndex, int after) {
    for (int at = from; ; at++) {
      int result = match(at, after + 1);
      if (result != FAILED || !acceptsAt(at, patternIndex, after)) {
        return result;
      }
    }
  }

  private int openCapture(int at, int patternIndex, int kind) {
    if (captures == MAX_CAPTURES) {
      throw error("too many captures");
    }
    if (captureBounds.length == 2 * captures) {
      captureBounds = Arrays.copyOf(captureBounds, captureBounds.length + 8);
    }
    captureBounds[2 * captures] = at;
    captureBounds[2 * captures++ + 1] = kind;
    int result = match(at, patternIndex);
    captures -= result == FAILED ? 1 : 0;
    return result;
  }

  private int closeCapture(int at, int patternIndex) {
    int slot = 2 * captures - 1;
    while (slot > 0 && captureBounds[slot] != OPEN) {
      slot -= 2;
    }
    if (slot < 0) {
      throw error("invalid pattern capture");
    }
    captureBounds[slot] = at;
    int result = match(at, patternIndex);
    if (result == FAILED) {
      captureBounds[slot] = OPEN;
    }
    return result;
  }

  private int matchBackReference(int at, int index) {
    if (index < 0 || index >= captures || captureBounds[2 * index + 1] == OPEN) {
      throw error("invalid capture index");
    }
    int length = captureBounds[2 * index + 1] - captureBounds[2 * index];
    budget.chargeBytesScanned(Math.max(0, length));
    return length >= 0 && text.regionMatches(at, text, captureBounds[2 * index], length)
        ? at + length
        : FAILED;
  }

  private int matchBalanced(int from, int patternIndex) {
    if (patternIndex + 1 >= pattern.length()) {
      throw error("unbalanced pattern");
    }
    if (textAt(from) != pattern.charAt(patternIndex)) {
      return FAILED;
    }
    int open = 1;
    for (int at = from + 1; at < text.length(); at++) {
      budget.chargeSteps(at & 1);
      if (text.charAt(at) == pattern.charAt(patternIndex + 1)) {
        if (--open == 0) {
          return at + 1;
        }
      } else if (text.charAt(at) == pattern.charAt(patternIndex)) {
        open++;
      }
    }
    return FAILED;
  }

  private int frontierEnd(int patternIndex) {
    if (patternAt(patternIndex) != '[') {
      throw error("missing '[' after '%f' in pattern");
    }
    return itemEnd(patternIndex);
  }

  /** Returns the end of the character, class or set that starts at {@code patternIndex}. */
  private int itemEnd(int patternIndex) {
    if (pattern.charAt(patternIndex) == '%') {
      if (patternIndex + 1 == pattern.length()) {
        throw error("malformed pattern (ends with '%')");
      }
      return patternIndex + 2;
    }
    if (pattern.charAt(patternIndex) != '[') {
      return patternIndex + 1;
    }
    int at = patternAt(patternIndex + 1) == '^' ? patternIndex + 2 : patternIndex + 1;
    do {
      at += patternAt(at) == '%' ? 2 : 1;
    } while (at < pattern.length() && pattern.charAt(at) != ']');
    budget.chargeSteps((at - patternIndex) / 8);
    if (at >= pattern.length()) {
      throw error("malformed pattern (missing ']')");
    }
    return at + 1;
  }

  private boolean acceptsAt(int at, int patternIndex, int after) {
    return at < text.length() && accepts(text.charAt(at), patternIndex, after);
  }

  private boolean accepts(char c, int patternIndex, int after) {
    return switch (pattern.charAt(patternIndex)) {
      case '.' -> true;
      case '%' -> inClass(c, pattern.charAt(patternIndex + 1));
      case '[' ->
          pattern.charAt(patternIndex + 1) == '^'
              ? !inSet(c, patternIndex + 2, after - 1)
              : inSet(c, patternIndex + 1, after - 1);
      default -> pattern.charAt(patternIndex) == c;
    };
  }

  private boolean inSet(char c, int from, int to) {
    budget.chargeSteps((to - from) / 4);
    for (int at = from; at < to; at++) {
      char first = pattern.charAt(at);
      boolean found;
      if (first == '%') {
        found = inClass(c, pattern.charAt(++at));
      } else if (at + 2 < to && pattern.charAt(at + 1) == '-') {
        at += 2;
        found = first <= c && c <= pattern.charAt(at);
      } else {
        found = first == c;
      }
      if (found) {
        return true;
      }
    }
    return false;
  }

  private static boolean inClass(char c, char name) {
    boolean negated = name >= 'A' && name <= 'Z';
    boolean letter = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
    boolean digit = c >= '0' && c <= '9';
    return switch (negated ? name + 32 : name) {
      case 'a' -> letter != negated;
      case 'c' -> (c < ' ' || c == 127) != negated;
      case 'd' -> digit != negated;
      case 'l' -> (letter && c >= 'a') != negated;
      case 'p' -> (c > ' ' && c < 127 && !letter && !digit) != negated;
      case 's' -> LuaNumbers.isSpace(c) != negated;
      case 'u' -> (letter && c < 'a') != negated;
      case 'w' -> (letter || digit) != negated;
      case 'x' -> (digit || (letter && (c | 0x20) <= 'f')) != negated;
      case 'z' -> (c == 0) != negated;
      default -> c == name;
    };
  }

  private char patternAt(int index) {
    return index < pattern.length() ? pattern.charAt(index) : 0;
  }

  private char textAt(int index) {
    return index >= 0 && index < text.length() ? text.charAt(index) : 0;
  }

  private LuaError error(String message) {
    // As in Lua's error(), level 1 prefixes the message with the caller's source position.
    return machine.error(1, message);
  }
}
