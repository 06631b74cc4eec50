package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A Redis sorted set, stored in two B+trees: {@code members} maps members to scores, and the
 * inherited {@code tree} orders the members by score. No score is NaN.
 */
public final class TreeZSet extends StoredCollection<TreeZSet.Scored> {
  /** The number of additional members whose pages are prefetched when a pop misses a page. */
  private static final int POP_READ_AHEAD = 64;

  /** The value in the score-ordered tree for a score of -0.0, whose key is that of 0.0. */
  private static final ByteString NEGATIVE_ZERO = ByteString.copyFrom(new byte[] {1});

  public record Scored(ByteString member, double score) {}

  private final Tree members;

  TreeZSet(PageStore store) {
    super(new Tree(store, 1), TreeZSet::scored);
    members = new Tree(store, 0);
  }

  public static TreeZSet open(KeyView view, ByteString key) {
    return new TreeZSet(PageStore.open(view, key, KeyType.ZSET, PageSizes.STANDARD));
  }

  /** Returns an empty sorted set that, when saved, replaces the key and clears its TTL. */
  public static TreeZSet replacing(KeyView view, ByteString key) {
    return new TreeZSet(PageStore.replacing(view, key, KeyType.ZSET));
  }

  public @Nullable Double score(ByteString member) {
    return members.find(member.toByteArray()).read(TreeZSet::storedScore);
  }

  /** Sets a member's score, and returns the previous score, or null if the member is new. */
  public @Nullable Double put(ByteString member, double score) {
    byte[] name = member.toByteArray();
    TreePath path = members.find(name);
    Double previous = path.read(TreeZSet::storedScore);
    if (previous != null) {
      if (previous == score) {
        return previous;
      }
      tree.remove(tree.find(key(previous, member)));
    }
    long bits = Double.doubleToLongBits(score);
    members.put(path, name, ByteString.copyFrom(PageBytes.ofFixed(Long.BYTES, bits)));
    byte[] key = key(score, member);
    tree.put(tree.find(key), key, bits == Long.MIN_VALUE ? NEGATIVE_ZERO : ByteString.EMPTY);
    return previous;
  }

  public boolean remove(ByteString member) {
    TreePath path = members.find(member.toByteArray());
    Double score = path.read(TreeZSet::storedScore);
    if (score != null) {
      tree.remove(tree.find(key(score, member)));
    }
    return members.remove(path);
  }

  /** Returns a member's rank, or -1 if it is absent. */
  public long rank(ByteString member) {
    Double score = score(member);
    return score == null ? -1 : tree.find(key(score, member)).rank();
  }

  public long countBelow(double score, boolean orEqual) {
    if (score == (orEqual ? Double.POSITIVE_INFINITY : Double.NEGATIVE_INFINITY)) {
      return orEqual ? size() : 0;
    }
    return tree.find(PageBytes.ofFixed(Long.BYTES, sortable(score) + (orEqual ? 1 : 0))).rank();
  }

  /**
   * Counts the members that sort lexicographically before the given one, among those with the
   * lowest score. For a lexicographic range, all members are expected to have that score.
   */
  public long countBelow(ByteString member, boolean orEqual) {
    Scored first = tree.at(0, PagePrefetch.NONE).read(TreeZSet::scored);
    if (first == null) {
      return 0;
    }
    TreePath path = tree.find(key(first.score(), member));
    return path.rank() + (orEqual && path.found ? 1 : 0);
  }

  /** Removes a range of ranks, by rebuilding the set from the rest if that is cheaper. */
  public void removeRange(long from, long to) {
    long end = Math.min(to, size());
    if (!rebuildWithout(from, end)) {
      removeFromBothTrees(from, end, reader.range(from, end, PagePrefetch.POP));
    }
  }

  /** Removes a range and returns it. */
  public List<Scored> poll(long from, long to) {
    long end = Math.min(to, size());
    List<Scored> range = reader.range(from, end, PagePrefetch.POP);
    if (!rebuildWithout(from, end)) {
      removeFromBothTrees(from, end, range);
    }
    return range;
  }

  /**
   * Returns one step of a scan from {@code cursor}, which starts at 0. The {@code count} is a hint,
   * and at least 1.
   */
  public Slice<Scored> scan(long cursor, long count) {
    if (members.root().isLeaf() && cursor == 0) {
      // Redis returns a small sorted set in score order.
      return new Slice<>(0, all());
    }
    return new TreeReader<>(members, (leaf, i) -> new Scored(leaf.key(i), storedScore(leaf, i)))
        .scan(cursor, count);
  }

  @Override
  public void restore(Scored scored) {
    put(scored.member(), scored.score());
  }

  private void removeFromBothTrees(long from, long to, List<Scored> range) {
    boolean neededUnloadedPage = false;
    for (Scored scored : range) {
      neededUnloadedPage |= !members.remove(members.find(scored.member().toByteArray()));
    }
    if (neededUnloadedPage) {
      readAheadOfPop(from, to);
    }
    tree.removeRange(from, to);
  }

  /** Prefetches the pages for the next pops, whose members are scattered across the member tree. */
  private void readAheadOfPop(long from, long to) {
    List<Scored> next = List.of();
    if (from == 0) {
      next = reader.sizeLimitedRange(to, to + POP_READ_AHEAD);
    } else if (to == size()) {
      next = reader.sizeLimitedRange(Math.max(0, from - POP_READ_AHEAD), from);
    }
    for (Scored scored : next) {
      members.find(scored.member().toByteArray());
    }
  }

  private static byte[] key(double score, ByteString member) {
    byte[] key = new byte[Long.BYTES + member.size()];
    PageBytes.putFixed(key, 0, Long.BYTES, sortable(score));
    member.copyTo(key, Long.BYTES);
    return key;
  }

  private static long sortable(double score) {
    long bits = score == 0 ? 0 : Double.doubleToLongBits(score);
    return bits < 0 ? ~bits : bits ^ Long.MIN_VALUE;
  }

  private static double storedScore(Page leaf, int index) {
    return scoreOf(leaf.trailingLongOfValue(index));
  }

  private static Scored scored(Page leaf, int index) {
    long sortable = leaf.numberInKey(index, 0, Long.BYTES);
    double score = scoreOf(sortable < 0 ? sortable ^ Long.MIN_VALUE : ~sortable);
    boolean isNegativeZero = leaf.valueLength(index) > 0;
    if (isNegativeZero && (score != 0 || !leaf.value(index).equals(NEGATIVE_ZERO))) {
      throw CommandError.unreadableData();
    }
    return new Scored(leaf.keyFrom(index, Long.BYTES), isNegativeZero ? -0.0 : score);
  }

  private static double scoreOf(long bits) {
    double score = Double.longBitsToDouble(bits);
    if (Double.isNaN(score)) {
      throw CommandError.unreadableData();
    }
    return score;
  }
}
