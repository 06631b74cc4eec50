package dev.flotilla.transfer.resp;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.transfer.resp.DeltaSync.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Updates a copy of a long Redis list during a live migration. Keeps one run of elements that
 * source and target share, and replaces everything before and after it. A list used as a queue thus
 * costs writes only for its pushes and pops.
 *
 * <p>The source is still read in full. A notification does not say how many elements were pushed or
 * popped, and values may repeat, so equal ends would not prove that the middle is equal.
 */
public final class ListSync {
  /** The number of consecutive equal elements that identifies the shared run. */
  private static final int MATCH_ELEMENTS = 32;

  private static final long MAX_HEAD_BYTES = 32 << 20;
  private static final int ELEMENT_OVERHEAD_BYTES = 96;

  /**
   * Where the read of the source is: before, in or after the shared run, or past the point at which
   * the search for one was given up.
   */
  private enum Stage {
    HEAD,
    SHARED,
    TAIL,
    NOTHING_SHARED
  }

  private final RespKey original;
  private final ByteString name;
  private final RedisLink target;
  private final RespWriter writer;

  /** The hash of each source element read so far, up to a limit derived from the heap size. */
  private final ElementHashes sourceHashes = new ElementHashes(DeltaSync.MAX_ELEMENTS / 2);

  /** The source's elements before the shared run, which must be pushed in reverse. */
  private final List<Element> head = new ArrayList<>();

  private long headBytes;

  /** The size of {@link #head} at which the shared run is next searched for. */
  private int nextSearch = MATCH_ELEMENTS;

  private Stage stage = Stage.HEAD;
  private long[] targetHashes;

  /** The target's index at which the shared run begins. It ends before {@link #sharedTo}. */
  private int sharedFrom;

  private int sharedTo;

  /**
   * Creates a sync for one list. {@code cachedHashes} are the {@link #hashes} of the target's
   * current elements, or empty if they are unknown.
   */
  public ListSync(RespKey original, long[] cachedHashes, RedisLink target, RespWriter writer) {
    this.original = original;
    this.name = original.name();
    this.targetHashes = cachedHashes;
    this.target = target;
    this.writer = writer;
  }

  /** Returns the hashes of the copy's elements after {@link #run} has left both sides equal. */
  public long[] hashes() {
    return targetHashes;
  }

  /**
   * Updates the copy. {@code FAILED} means that the whole key must be copied instead, and {@code
   * DIFFERS} that the updated copy did not pass verification.
   */
  public Result run() {
    RespKey copy = original.reopenAt(target);
    long length = copy.size();
    if (copy.type() != KeyType.LIST
        || Math.max(length, original.size()) > DeltaSync.MAX_ELEMENTS / 2) {
      return Result.FAILED;
    }
    if (targetHashes.length != length) {
      targetHashes = read(copy, 0, (int) length);
    }
    writer.copyExpiry(original, copy);
    writer.flush();
    // The original's first elements were read when it was opened. In a busy queue, they have become
    // stale while the copy was read.
    original.discardFirstPage();
    original.read(this::accept);
    if (stage == Stage.HEAD) {
      findSharedRun();
    }
    if (stage == Stage.SHARED) {
      replaceHead();
    }
    writer.flush();
    targetHashes = sourceHashes.toArray();
    if (stage != Stage.TAIL
        || targetHashes.length == 0
        || original.type() == null
        || !writer.failures().isEmpty()) {
      return Result.FAILED;
    }
    if (!verifyEnds(original.reopenAt(target))) {
      return Result.DIFFERS;
    }
    return sharedTo - sharedFrom == length && targetHashes.length == length
        ? Result.WAS_EQUAL
        : Result.UPDATED;
  }

  private void accept(Element element) {
    long hash = hash(element);
    sourceHashes.add(hash);
    if (stage == Stage.SHARED
        && (sharedTo == targetHashes.length || targetHashes[sharedTo] != hash)) {
      replaceHead();
    }
    switch (stage) {
      case HEAD -> addToHead(element);
      case SHARED -> sharedTo++;
      case TAIL -> writer.add(name, KeyType.LIST, element);
      case NOTHING_SHARED -> {}
    }
  }

  private void addToHead(Element element) {
    head.add(element);
    headBytes += element.bytes() + ELEMENT_OVERHEAD_BYTES;
    if (head.size() == nextSearch) {
      nextSearch += nextSearch / 2;
      findSharedRun();
    } else if (headBytes > MAX_HEAD_BYTES) {
      stage = Stage.NOTHING_SHARED;
      findSharedRun();
    }
  }

  /** Searches the copy for the latest source elements, and extends a match towards the head. */
  private void findSharedRun() {
    long[] read = sourceHashes.toArray();
    int count = Math.min(MATCH_ELEMENTS, read.length);
    for (int end = count; count > 0 && end <= targetHashes.length; end++) {
      if (Arrays.equals(targetHashes, end - count, end, read, read.length - count, read.length)) {
        sharedTo = end;
        sharedFrom = end;
        while (sharedFrom > 0
            && !head.isEmpty()
            && targetHashes[sharedFrom - 1] == read[head.size() - 1]) {
          sharedFrom--;
          head.removeLast();
        }
        stage = Stage.SHARED;
        return;
      }
    }
  }

  private void replaceHead() {
    if (sharedTo - sharedFrom < targetHashes.length) {
      writer.send(name, "LTRIM", name, sharedFrom, sharedTo - 1);
    }
    head.reversed().forEach(element -> writer.prepend(name, element));
    stage = Stage.TAIL;
  }

  /** Reads back what was written, and the first and the last element that were kept. */
  private boolean verifyEnds(RespKey copy) {
    return original.matchesMetadata(copy)
        && copy.size() == targetHashes.length
        && matches(copy, 0, head.size() + 1)
        && matches(copy, head.size() + sharedTo - sharedFrom - 1, targetHashes.length);
  }

  private boolean matches(RespKey copy, int from, int to) {
    long[] found = read(copy, from, to);
    return Arrays.equals(found, 0, found.length, targetHashes, from, to);
  }

  private static long[] read(RespKey list, int from, int to) {
    ElementHashes hashes = new ElementHashes(to - from);
    list.readRange(from, to, element -> hashes.add(hash(element)));
    return hashes.toArray();
  }

  private static long hash(Element element) {
    return ElementHashes.hash(KeyType.LIST, element, 0);
  }
}
