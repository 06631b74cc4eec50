package dev.flotilla.redis.tree;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Splice;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.StaleRead;
import dev.flotilla.redis.view.TreeSchema;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * An in-memory view of one key and its parts (B+tree pages). Like the engine, it reruns a command
 * until no page is missing, and encodes page changes as splices.
 */
final class MemoryView implements KeyView {
  static final ByteString KEY = ByteString.copyFromUtf8("key");

  Item item;
  Map<Long, ByteString> parts = new TreeMap<>();

  /** The number of attempts that the last call of {@link #run} needed. */
  int rounds;

  int pagesRead;
  long bytesWritten;
  long chargedBytes;
  int reusedPages;

  private final SplittableRandom stamps;
  private final Deque<Runnable> undo = new ArrayDeque<>();
  private final Map<ByteString, Object> decodedParts = new HashMap<>();
  private final Set<Long> noted = new HashSet<>();
  private Set<Long> unread = new HashSet<>();
  private boolean missed;

  MemoryView(long seed) {
    stamps = new SplittableRandom(seed);
  }

  @Override
  public boolean offerDecoded(ByteString part, Object decoded) {
    decodedParts.put(part, decoded);
    return true;
  }

  @Override
  public Object takeDecoded(ByteString part) {
    reusedPages += decodedParts.containsKey(part) ? 1 : 0;
    return decodedParts.remove(part);
  }

  /** Empties the cache. */
  void forget() {
    unread = new HashSet<>(parts.keySet());
    decodedParts.clear();
  }

  <T> T run(Supplier<T> command) {
    pagesRead = 0;
    for (rounds = 1; rounds < 200; rounds++) {
      missed = false;
      bytesWritten = 0;
      noted.clear();
      undo.clear();
      Item before = item;
      T result = command.get();
      if (!missed) {
        return result;
      }
      item = before;
      undo.forEach(Runnable::run);
      pagesRead += noted.size();
      unread.removeAll(noted);
    }
    throw new AssertionError("the command never has all of its pages");
  }

  /** Asserts that the parts are exactly the pages of the trees, and returns the height. */
  int audit(PageSizes sizes) {
    if (item == null) {
      assertThat(parts).isEmpty();
      return 0;
    }
    RootRecord root = RootRecord.decode(item.type(), item.value());
    Map<Long, ByteString> left = new HashMap<>(parts);
    int height = 0;
    for (int slot = 0; slot < root.rootPages.length; slot++) {
      Page top = root.rootPages[slot];
      audit(root, item.type().trees().get(slot), top, left, sizes);
      assertThat(top.elements()).isEqualTo(root.rootPages[0].elements());
      height = Math.max(height, top.height);
    }
    assertThat(left.keySet()).as("parts that no page names").isEmpty();
    return height;
  }

  private void audit(
      RootRecord root, TreeSchema form, Page parent, Map<Long, ByteString> left, PageSizes sizes) {
    for (int i = 0; !parent.isLeaf() && i < parent.count(); i++) {
      long number = parent.childNumber(i);
      ByteString part = left.remove(number);
      check(part != null, "is lost or named twice", number);
      check(PageCache.hasStamp(part, parent.childStamp(i)), "has another stamp", number);
      check(!root.partNumbers.isFree(number), "counts as free", number);
      Page child = Page.ofPart(form, number, parent.childStamp(i), part, PageBytes.EMPTY);
      check(child.elements() == parent.childElements(i), "has another count", number);
      check(child.leafBytes() == parent.childBytes(i), "has other bytes", number);
      check(!PageSplit.needsSplit(child, KeyType.LIST, sizes), "is too large", number);
      audit(root, form, child, left, sizes);
    }
  }

  private static void check(boolean holds, String fault, long number) {
    if (!holds) {
      throw new AssertionError("part " + number + " " + fault);
    }
  }

  static ByteString splice(ByteString before, List<Splice> splices) {
    ByteString result = ByteString.EMPTY;
    int at = 0;
    for (Splice splice : splices) {
      result = result.concat(before.substring(at, splice.getOffset())).concat(splice.getInsert());
      at = splice.getOffset() + splice.getRemove();
    }
    return ByteString.copyFrom(result.concat(before.substring(at)).toByteArray());
  }

  @Override
  public Item get(ByteString key) {
    return item;
  }

  @Override
  public void put(ByteString key, KeyType type, ByteString value, long expiresAtMillis) {
    delete(key);
    item = new Item(type, value, expiresAtMillis);
    bytesWritten += value.size();
  }

  @Override
  public void update(ByteString key, KeyType type, ByteString value) {
    item = new Item(type, value, item == null ? 0 : item.expiresAtMillis());
    bytesWritten += value.size();
  }

  @Override
  public void expire(ByteString key, long expiresAtMillis) {
    item = new Item(item.type(), item.value(), expiresAtMillis);
  }

  @Override
  public boolean delete(ByteString key) {
    Map<Long, ByteString> oldParts = parts;
    Set<Long> oldUnread = unread;
    undo.push(() -> {
      parts = oldParts;
      unread = oldUnread;
    });
    parts = new TreeMap<>();
    unread = new HashSet<>();
    boolean present = item != null;
    item = null;
    return present;
  }

  @Override
  public ByteString part(ByteString key, long number) {
    if (unread.contains(number)) {
      noted.add(number);
      missed = true;
      return null;
    }
    return parts.getOrDefault(number, ByteString.EMPTY);
  }

  @Override
  public ByteString part(ByteString key, long number, long stamp) {
    ByteString part = part(key, number);
    if (part != null && !PageCache.hasStamp(part, stamp)) {
      throw StaleRead.INSTANCE;
    }
    return part;
  }

  @Override
  public void prefetchPart(ByteString key, long number, long stamp) {
    prefetchPart(key, number);
  }

  @Override
  public void prefetchPart(ByteString key, long number) {
    if (unread.contains(number)) {
      noted.add(number);
    }
  }

  @Override
  public void putPart(ByteString key, long number, ByteString before, ByteString after) {
    check(before.equals(parts.getOrDefault(number, ByteString.EMPTY)), "was another", number);
    List<Splice> splices = PageDiff.splices(before, after);
    check(splice(before, splices).equals(after), "has wrong splices", number);
    for (Splice splice : splices) {
      bytesWritten += splice.getSerializedSize();
    }
    replace(number, after);
  }

  @Override
  public void deletePart(ByteString key, long number) {
    check(parts.containsKey(number), "is deleted but absent", number);
    bytesWritten += Long.BYTES;
    replace(number, null);
  }

  private void replace(long number, ByteString part) {
    ByteString old = parts.get(number);
    boolean wasUnread = unread.remove(number);
    parts.compute(number, (_, _) -> part);
    undo.push(() -> {
      parts.compute(number, (_, _) -> old);
      if (wasUnread) {
        unread.add(number);
      }
    });
  }

  @Override
  public long newStamp() {
    return stamps.nextLong();
  }

  @Override
  public long now() {
    return 1;
  }

  @Override
  public JobLimits limits() {
    return new JobLimits() {
      @Override
      public void chargePageMemory(long moreBytes) {
        chargedBytes += moreBytes;
      }
    };
  }
}
