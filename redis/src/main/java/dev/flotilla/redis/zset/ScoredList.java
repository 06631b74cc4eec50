package dev.flotilla.redis.zset;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.function.DoubleBinaryOperator;
import java.util.function.IntBinaryOperator;
import java.util.function.IntPredicate;

/**
 * A list of members and scores that is packed into a few arrays. With objects for each member, the
 * garbage collector would copy millions of them, and pause the balancer's other clients meanwhile.
 */
final class ScoredList extends AbstractList<Scored> implements RandomAccess {
  private static final int MAX_CHUNK_BYTES = 64 << 10;

  /** Larger members are shared, because a command's memory limit counts their bytes only once. */
  private static final int MAX_PACKED_BYTES = 64;

  /** The chunk index of a larger member, whose start is an index into {@link #unpacked}. */
  private static final int UNPACKED = -1;

  private final List<ByteString> unpacked = new ArrayList<>();

  /** The packed members' bytes. A member lies within one chunk. */
  private final List<byte[]> chunks = new ArrayList<>(List.of(new byte[256]));

  private int usedBytesOfLastChunk;

  // These arrays are indexed by a member's id, which is the number of members added before it.
  private int[] chunkIndexes = new int[16];
  private int[] starts = new int[16];
  private int[] ends = new int[16];
  private double[] scores = new double[16];
  private int added;

  /** The ids in the list's order. */
  private int[] ids = new int[16];

  private int size;

  @Override
  public int size() {
    return size;
  }

  @Override
  public Scored get(int index) {
    int id = ids[Objects.checkIndex(index, size)];
    return new Scored(member(id), scores[id]);
  }

  /** Copies a packed member, so that a reply keeps no chunk alive. */
  private ByteString member(int id) {
    return chunkIndexes[id] == UNPACKED
        ? unpacked.get(starts[id])
        : ByteString.copyFrom(chunk(id), starts[id], ends[id] - starts[id]);
  }

  void append(ByteString member, double score) {
    if (added == ids.length) {
      int capacity = added + added / 2;
      chunkIndexes = Arrays.copyOf(chunkIndexes, capacity);
      starts = Arrays.copyOf(starts, capacity);
      ends = Arrays.copyOf(ends, capacity);
      scores = Arrays.copyOf(scores, capacity);
      ids = Arrays.copyOf(ids, capacity);
    }
    if (member.size() > MAX_PACKED_BYTES) {
      chunkIndexes[added] = UNPACKED;
      starts[added] = unpacked.size();
      unpacked.add(member);
    } else {
      pack(member);
    }
    scores[added] = score;
    ids[size++] = added++;
  }

  private void pack(ByteString member) {
    if (usedBytesOfLastChunk + member.size() > chunks.getLast().length) {
      chunks.add(new byte[Math.min(2 * chunks.getLast().length, MAX_CHUNK_BYTES)]);
      usedBytesOfLastChunk = 0;
    }
    member.copyTo(chunks.getLast(), usedBytesOfLastChunk);
    chunkIndexes[added] = chunks.size() - 1;
    starts[added] = usedBytesOfLastChunk;
    usedBytesOfLastChunk += member.size();
    ends[added] = usedBytesOfLastChunk;
  }

  void removeIndexes(IntPredicate isRemoved) {
    int kept = 0;
    for (int i = 0; i < size; i++) {
      if (!isRemoved.test(i)) {
        ids[kept++] = ids[i];
      }
    }
    size = kept;
  }

  /** Keeps each member once, with its scores combined in the order in which they were added. */
  void mergeDuplicates(DoubleBinaryOperator combine) {
    sortByMember();
    int kept = 0;
    for (int i = 0; i < size; i++) {
      if (kept > 0 && compareMembers(ids[kept - 1], ids[i]) == 0) {
        scores[ids[kept - 1]] = combine.applyAsDouble(scores[ids[kept - 1]], scores[ids[i]]);
      } else {
        ids[kept++] = ids[i];
      }
    }
    size = kept;
  }

  void sortByMember() {
    sortIds(this::compareMembers);
  }

  /** Sorts like a sorted set: by score, with both zeros equal, and then by member. */
  void sortByScore() {
    sortIds((a, b) ->
        scores[a] == scores[b] ? compareMembers(a, b) : Double.compare(scores[a], scores[b]));
  }

  private byte[] chunk(int id) {
    return chunks.get(chunkIndexes[id]);
  }

  private int compareMembers(int a, int b) {
    return chunkIndexes[a] == UNPACKED || chunkIndexes[b] == UNPACKED
        ? ByteString.unsignedLexicographicalComparator().compare(member(a), member(b))
        : Arrays.compareUnsigned(chunk(a), starts[a], ends[a], chunk(b), starts[b], ends[b]);
  }

  /** A stable merge sort. The JDK's takes a comparator only for objects. */
  private void sortIds(IntBinaryOperator order) {
    int[] left = new int[size];
    for (int width = 1; width < size; width *= 2) {
      for (int middle = width; middle < size; middle += 2 * width) {
        if (order.applyAsInt(ids[middle - 1], ids[middle]) > 0) {
          System.arraycopy(ids, middle - width, left, 0, width);
          int end = Math.min(middle + width, size);
          for (int l = 0, r = middle, out = middle - width; l < width; out++) {
            ids[out] = r < end && order.applyAsInt(left[l], ids[r]) > 0 ? ids[r++] : left[l++];
          }
        }
      }
    }
  }
}
