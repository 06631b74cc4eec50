package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Glob;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A set of glob patterns, indexed by their literal prefixes. A message is matched on the event
 * loop, so it must not be tested against each of thousands of patterns.
 */
final class PatternIndex {
  /** The hash stands for the prefix, to save memory. A collision only adds a candidate. */
  private record Key(int prefixHash, ByteString text) {}

  record Pattern(ByteString text, Glob glob, long order) {}

  private final NavigableMap<Key, Pattern> patterns =
      new TreeMap<>(
          Comparator.comparingInt(Key::prefixHash)
              .thenComparing(Key::text, ByteString.unsignedLexicographicalComparator()));

  private final NavigableMap<Integer, Integer> countByPrefixLength = new TreeMap<>();
  private long added;

  /** Adds a pattern that is not in the set. */
  void add(ByteString text) {
    Glob glob = Glob.of(text);
    ByteString prefix = glob.literalPrefix();
    patterns.put(new Key(prefix.hashCode(), text), new Pattern(text, glob, ++added));
    countByPrefixLength.merge(prefix.size(), 1, Integer::sum);
  }

  /** Removes a pattern that is in the set. */
  void remove(ByteString text) {
    ByteString prefix = Glob.of(text).literalPrefix();
    patterns.remove(new Key(prefix.hashCode(), text));
    countByPrefixLength.computeIfPresent(prefix.size(), (_, n) -> n == 1 ? null : n - 1);
  }

  /** Returns the patterns that match the channel, oldest first. */
  List<ByteString> matching(ByteString channel) {
    return patterns.isEmpty()
        ? List.of()
        : candidates(channel).stream()
            .filter(pattern -> pattern.glob.matches(channel))
            .sorted(Comparator.comparingLong(Pattern::order))
            .map(Pattern::text)
            .distinct()
            .toList();
  }

  /** Returns the patterns whose prefix the channel may have. A collision can repeat one. */
  List<Pattern> candidates(ByteString channel) {
    List<Pattern> found = new ArrayList<>();
    for (int length : countByPrefixLength.headMap(channel.size(), true).keySet()) {
      int hash = channel.substring(0, length).hashCode();
      for (var entry : patterns.tailMap(new Key(hash, ByteString.EMPTY)).entrySet()) {
        if (entry.getKey().prefixHash != hash) {
          break;
        }
        found.add(entry.getValue());
      }
    }
    return found;
  }
}
