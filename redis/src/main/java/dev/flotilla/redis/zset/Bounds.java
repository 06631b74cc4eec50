package dev.flotilla.redis.zset;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.syntax.Floats;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.CommandError;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * The lower and upper bound of a sorted set range, by rank, by score or lexicographic. As in Redis,
 * the bounds are parsed before the key is read.
 */
interface Bounds {
  /** Returns the ranks of the members within these bounds. */
  IndexRange ranksIn(TreeZSet set);

  /** The property of the members that the bounds refer to. */
  enum By {
    RANK,
    SCORE,
    LEX
  }

  /** Parses two bounds. {@code reverse} means that the range is descending, as in ZREVRANGE. */
  static Bounds parse(By by, ByteString first, ByteString second, boolean reverse) {
    ByteString min = reverse ? second : first;
    ByteString max = reverse ? first : second;
    return switch (by) {
      case RANK -> ranks(Arguments.integer(first), Arguments.integer(second), reverse);
      case SCORE ->
          between(
              parseScoreBound(min, /* upper= */ false), parseScoreBound(max, /* upper= */ true));
      case LEX ->
          between(parseLexBound(min, /* upper= */ false), parseLexBound(max, /* upper= */ true));
    };
  }

  private static Bounds ranks(long start, long stop, boolean reverse) {
    return set -> {
      IndexRange range = IndexRange.of(start, stop, set.size());
      return reverse
          ? IndexRange.between(set.size() - range.to(), set.size() - range.from())
          : range;
    };
  }

  private static Bounds between(ToLongFunction<TreeZSet> from, ToLongFunction<TreeZSet> to) {
    return set -> {
      IndexRange range = IndexRange.between(from.applyAsLong(set), to.applyAsLong(set));
      // If a page was missing, the ranks are estimates, and the command will be rerun. An estimated
      // range would fetch unneeded pages, or appear too large for a reply.
      return set.hasMissingPages() ? IndexRange.EMPTY : range;
    };
  }

  private static ToLongFunction<TreeZSet> parseScoreBound(ByteString text, boolean upper) {
    boolean exclusive = !text.isEmpty() && text.byteAt(0) == '(';
    double score =
        Floats.parseBound(exclusive ? text.substring(1) : text)
            .orElseThrow(() -> new CommandError("ERR min or max is not a float"));
    if (!exclusive && score == (upper ? Double.POSITIVE_INFINITY : Double.NEGATIVE_INFINITY)) {
      return set -> upper ? set.size() : 0;
    }
    return set -> set.countBelow(score, upper != exclusive);
  }

  private static ToLongFunction<TreeZSet> parseLexBound(ByteString text, boolean upper) {
    int prefix = text.isEmpty() ? 0 : text.byteAt(0);
    if (prefix == '(' || prefix == '[') {
      return set -> countBelow(set, text.substring(1), upper == (prefix == '['));
    }
    if (text.size() == 1 && (prefix == '-' || prefix == '+')) {
      return set -> prefix == '+' ? set.size() : 0;
    }
    throw new CommandError("ERR min or max not valid string range item");
  }

  /**
   * Counts the members below a lexicographic bound, by binary search. As in Redis, the scores may
   * differ, provided that they keep the members in lexicographic order.
   */
  private static long countBelow(TreeZSet set, ByteString bound, boolean orEqual) {
    long low = set.countBelow(bound, orEqual);
    long high = set.size();
    // Initially, low counts only the members below the bound that have the lowest score. If all
    // scores are equal, that is already the answer, which the first iteration confirms.
    for (long rank = low; low < high && !set.hasMissingPages(); rank = (low + high) >>> 1) {
      List<Scored> found = set.at(new long[] {rank});
      if (found.isEmpty()) {
        break;
      }
      int order =
          ByteString.unsignedLexicographicalComparator().compare(found.getFirst().member(), bound);
      if (order < 0 || (order == 0 && orEqual)) {
        low = rank + 1;
      } else {
        high = rank;
      }
    }
    return low;
  }
}
