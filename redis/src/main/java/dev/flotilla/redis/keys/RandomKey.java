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
 * Picks a key with a bounded number of short lists. Groups list keys in order, but cannot count to
 * the nth. So it descends through the tree of the keys' prefixes, where each branch has the same
 * chance, until one list holds all keys below it.
 */
final class RandomKey {
  private static final int LISTED = 256;
  private static final int MAX_LISTS = 128;

  /** A key that is the prefix of many others is picked once in so many times. */
  private static final int ODDS_OF_PREFIX = 64;

  /** See {@link DatabaseKeys#first}. */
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

  /** Null if there is none. */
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
        break; // They have just been deleted.
      }
      names = below;
      settled = shared.size() + 1;
    }
    return names.isEmpty() ? null : names.get(random.nextInt(names.size()));
  }

  /** The longest prefix of the first key that all keys have which share its settled bytes. */
  private ByteString sharedByAll(ByteString first, int settled, int most) {
    ByteString parent = first.substring(0, settled);
    int least = settled;
    // Usually the very next byte differs, so that is tried first.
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
   * A prefix with one more byte that some key has. Each miss rules out the bytes up to the next.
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
