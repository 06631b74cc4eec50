package dev.flotilla.redis.keys;

import com.google.protobuf.ByteString;
import dev.flotilla.range.KeyInterval;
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
  private static final int LISTED = 256;
  private static final int MAX_LISTS = 128;

  /**
   * A key that is itself the prefix of many other keys is picked with a probability of one in this
   * number.
   */
  private static final int ODDS_OF_PREFIX = 64;

  /**
   * Lists the first keys with a prefix in byte order, starting at {@code from}. See {@link
   * DatabaseKeys#first}.
   */
  @FunctionalInterface
  interface Lister {
    List<ByteString> first(ByteString prefix, ByteString from, int limit);
  }

  private final Lister keys;
  private final RandomGenerator random;
  private int lists;

  RandomKey(Lister keys, RandomGenerator random) {
    this.keys = keys;
    this.random = random;
  }

  /** Returns a random key, or null if the database is empty. */
  @Nullable ByteString pick() {
    List<ByteString> names = list(ByteString.EMPTY, ByteString.EMPTY, LISTED + 1);
    int settled = 0;
    while (names.size() > LISTED && lists < MAX_LISTS) {
      ByteString first = names.getFirst();
      ByteString shared = sharedByAll(first, settled, common(first, names.getLast()));
      if (shared.equals(first) && random.nextInt(ODDS_OF_PREFIX) == 0) {
        return first;
      }
      ByteString branch =
          branch(shared, shared.equals(first) ? 0 : first.byteAt(shared.size()) & 0xff);
      List<ByteString> below = branch == null ? List.of() : list(branch, branch, LISTED + 1);
      if (below.isEmpty()) {
        break; // The keys were deleted concurrently.
      }
      names = below;
      settled = shared.size() + 1;
    }
    return names.isEmpty() ? null : names.get(random.nextInt(names.size()));
  }

  /**
   * Returns the longest common prefix of all keys that begin with the first {@code settled} bytes
   * of {@code first}. The length is found by binary search, and is at most {@code most}.
   */
  private ByteString sharedByAll(ByteString first, int settled, int most) {
    ByteString parent = first.substring(0, settled);
    int least = settled;
    // The very next byte usually differs, so that length is tried first.
    for (int tried = least + 1; least < most; tried = (least + most + 1) / 2) {
      ByteString beyond = KeyInterval.afterPrefix(first.substring(0, tried));
      List<ByteString> others =
          beyond.equals(KeyInterval.UNBOUNDED) ? List.of() : list(parent, beyond, 1);
      if (others.isEmpty()) {
        least = tried;
      } else {
        most = common(first, others.getFirst());
      }
    }
    return first.substring(0, least);
  }

  /**
   * Extends the prefix by a random byte such that some key has the longer prefix, or returns null
   * if none is found. Each miss rules out all bytes up to the next one that is in use.
   */
  private @Nullable ByteString branch(ByteString prefix, int lowest) {
    List<Integer> candidates = new ArrayList<>(IntStream.range(lowest, 256).boxed().toList());
    while (!candidates.isEmpty() && lists < MAX_LISTS) {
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
    lists++;
    return keys.first(prefix, from, limit);
  }

  private static int common(ByteString one, ByteString other) {
    return Arrays.mismatch(one.toByteArray(), other.toByteArray());
  }
}
