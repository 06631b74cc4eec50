package dev.flotilla.common.range;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.KeyPattern;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The rules for the patterns of a range lock, on which groups and coordinators must agree. */
public final class KeyPatterns {
  /** The most patterns of one lock. */
  public static final int MAX_COUNT = 32;

  /** The longest prefix, and the longest infix. */
  public static final int MAX_BYTES = 256;

  /** Matches every key. */
  public static final KeyPattern ALL = KeyPattern.getDefaultInstance();

  private KeyPatterns() {}

  /** Returns a pattern within the limits, which may match more keys than the arguments do. */
  public static KeyPattern of(ByteString prefix, ByteString infix) {
    return KeyPattern.newBuilder().setPrefix(cut(prefix)).setInfix(cut(infix)).build();
  }

  private static ByteString cut(ByteString bytes) {
    return bytes.substring(0, Math.min(bytes.size(), MAX_BYTES));
  }

  public static boolean areValid(List<KeyPattern> patterns) {
    return !patterns.isEmpty()
        && patterns.size() <= MAX_COUNT
        && patterns.stream()
            .allMatch(
                each -> Math.max(each.getPrefix().size(), each.getInfix().size()) <= MAX_BYTES);
  }

  public static boolean matches(List<KeyPattern> patterns, ByteString key) {
    return patterns.stream().anyMatch(pattern -> matches(pattern, key));
  }

  public static boolean matches(KeyPattern pattern, ByteString key) {
    return key.startsWith(pattern.getPrefix())
        && (pattern.getInfix().isEmpty()
            || latin1(key).indexOf(latin1(pattern.getInfix()), pattern.getPrefix().size()) >= 0);
  }

  private static String latin1(ByteString bytes) {
    return bytes.toString(StandardCharsets.ISO_8859_1);
  }

  /** Returns true only if every key that matches {@code inner} matches one of the patterns. */
  public static boolean covers(List<KeyPattern> patterns, KeyPattern inner) {
    return patterns.contains(inner) || matches(patterns, inner.getPrefix());
  }

  /** Returns whether some key matches both lists, which no infix can prevent. */
  public static boolean overlap(List<KeyPattern> one, List<KeyPattern> other) {
    for (KeyPattern mine : one) {
      for (KeyPattern theirs : other) {
        if (mine.getPrefix().startsWith(theirs.getPrefix())
            || theirs.getPrefix().startsWith(mine.getPrefix())) {
          return true;
        }
      }
    }
    return false;
  }
}
