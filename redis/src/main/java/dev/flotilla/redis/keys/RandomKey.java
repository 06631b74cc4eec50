package dev.flotilla.redis.keys;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.view.DatabaseKeys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Picks a key for RANDOMKEY with a bounded number of short range scans. Raft groups can list keys
 * in order, but cannot seek to the nth key. The algorithm therefore takes a random walk down the
 * implicit trie of key prefixes, choosing each branch with equal probability, until one scan
 * returns all keys with the current prefix.
 */
final class RandomKey {
  private static final int MAX_KEYS_PER_SCAN = 256;
  private static final int MAX_SCANS = 128;

  /** A key that is the prefix of many others is picked with a chance of one in this number. */
  private static final int PREFIX_KEY_ODDS = 64;

  /** Lists the first keys with a prefix, like {@link DatabaseKeys#first}. */
  @FunctionalInterface
  interface Lister {
    List<ByteString> first(ByteString prefix, ByteString from, int limit);
  }

  private final Lister keys;
  private final RandomGenerator random;
  private int scans;

  RandomKey(Lister keys, RandomGenerator random) {
    this.keys = keys;
    this.random = random;
  }

  /** Returns a random key, or null if the database is empty. */
  @Nullable ByteString pick() {
    List<ByteString> names = list(ByteString.EMPTY, ByteString.EMPTY, MAX_KEYS_PER_SCAN + 1);
    int chosenLength = 0;
    while (names.size() > MAX_KEYS_PER_SCAN && scans < MAX_SCANS) {
      ByteString first = names.getFirst();
      ByteString shared =
          longestCommonPrefix(first, chosenLength, commonPrefixLength(first, names.getLast()));
      if (shared.equals(first) && random.nextInt(PREFIX_KEY_ODDS) == 0) {
        return first;
      }
      ByteString branch =
          pickBranch(shared, shared.equals(first) ? 0 : first.byteAt(shared.size()) & 0xff);
      List<ByteString> branchKeys =
          branch == null ? List.of() : list(branch, branch, MAX_KEYS_PER_SCAN + 1);
      if (branchKeys.isEmpty()) {
        break; // The keys were deleted concurrently.
      }
      names = branchKeys;
      chosenLength = shared.size() + 1;
    }
    return names.isEmpty() ? null : names.get(random.nextInt(names.size()));
  }

  /**
   * Returns the longest common prefix of all keys that begin with the first {@code chosenLength}
   * bytes of {@code first}. The length is found by binary search, and is at most {@code maxLength}.
   */
  private ByteString longestCommonPrefix(ByteString first, int chosenLength, int maxLength) {
    ByteString parent = first.substring(0, chosenLength);
    int minLength = chosenLength;
    // The very next byte usually differs, so that length is tried first.
    for (int tried = minLength + 1;
        minLength < maxLength;
        tried = (minLength + maxLength + 1) / 2) {
      ByteString prefixEnd = KeyInterval.afterPrefix(first.substring(0, tried));
      List<ByteString> others =
          prefixEnd.equals(KeyInterval.UNBOUNDED) ? List.of() : list(parent, prefixEnd, 1);
      if (others.isEmpty()) {
        minLength = tried;
      } else {
        maxLength = commonPrefixLength(first, others.getFirst());
      }
    }
    return first.substring(0, minLength);
  }

  /**
   * Extends the prefix by a random byte such that some key has the longer prefix, or returns null
   * if none is found. Each miss rules out all bytes up to the next one that is in use.
   */
  private @Nullable ByteString pickBranch(ByteString prefix, int lowest) {
    List<Integer> candidates = new ArrayList<>(IntStream.range(lowest, 256).boxed().toList());
    while (!candidates.isEmpty() && scans < MAX_SCANS) {
      int tried = candidates.get(random.nextInt(candidates.size()));
      ByteString branch = prefix.concat(ByteString.copyFrom(new byte[] {(byte) tried}));
      List<ByteString> found = list(prefix, branch, 1);
      int next = found.isEmpty() ? 256 : found.getFirst().byteAt(prefix.size()) & 0xff;
      if (next == tried) {
        return branch;
      }
      candidates.removeIf(candidate -> candidate >= tried && candidate < next);
    }
    return null;
  }

  private List<ByteString> list(ByteString prefix, ByteString from, int limit) {
    scans++;
    return keys.first(prefix, from, limit);
  }

  private static int commonPrefixLength(ByteString one, ByteString other) {
    return Arrays.mismatch(one.toByteArray(), other.toByteArray());
  }
}
