package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A Redis list, stored as one counted B+tree. Entries are found by position, so their keys are
 * empty.
 */
public final class TreeList extends StoredCollection<ByteString> {
  TreeList(PageStore store) {
    super(new Tree(store, 0), store::value);
  }

  public static TreeList open(KeyView view, ByteString key) {
    return new TreeList(PageStore.open(view, key, KeyType.LIST, PageSizes.STANDARD));
  }

  /** Returns an empty list that, when saved, replaces the key and clears its TTL. */
  public static TreeList replacing(KeyView view, ByteString key) {
    return new TreeList(PageStore.replacing(view, key, KeyType.LIST));
  }

  public @Nullable ByteString get(long index) {
    return tree.at(index, PagePrefetch.RANGE).read(store::value);
  }

  public void set(long index, ByteString element) {
    tree.put(tree.at(index, PagePrefetch.NONE), PageBytes.EMPTY, element);
  }

  /** Inserts an element before the given index. An index equal to the size appends. */
  public void insert(long index, ByteString element) {
    tree.insert(tree.at(index, PagePrefetch.NONE), PageBytes.EMPTY, element);
  }

  public void addFirst(ByteString element) {
    insert(0, element);
  }

  public void addLast(ByteString element) {
    tree.append(PageBytes.EMPTY, element);
  }

  public @Nullable ByteString remove(long index) {
    TreePath path = tree.at(index, PagePrefetch.POP);
    ByteString element = path.read(store::value);
    tree.remove(path);
    return element;
  }

  public @Nullable ByteString pollFirst() {
    return remove(0);
  }

  public @Nullable ByteString pollLast() {
    return isEmpty() ? null : remove(size() - 1);
  }

  /** Removes a range and returns it. */
  public List<ByteString> poll(long from, long to) {
    List<ByteString> elements = reader.range(from, to, PagePrefetch.POP);
    removeRanks(from, to);
    return elements;
  }

  /** Removes a range, without reading the leaves that are entirely inside it. */
  public void removeRange(long from, long to) {
    removeRanks(from, to);
  }

  /**
   * Searches a range for an element, with growing read-ahead. {@code onMatch} receives the index of
   * each match, and returns false to end the search. It must not modify the list.
   */
  public void find(
      ByteString element, long from, long to, boolean backwards, LongPredicate onMatch) {
    // A longer element can only be in overflow pages, and a copy of it might not fit the heap.
    byte[] wanted = element.size() > TxnLimits.MAX_BYTES ? null : element.toByteArray();
    TreeWalk.EntryVisitor visitor =
        (rank, leaf, index) -> {
          boolean matches =
              leaf.isReference(index)
                  ? leaf.reference(index).valueBytes() == element.size()
                      && store.overflow().read(leaf.reference(index)).equals(element)
                  : wanted != null && leaf.hasValue(index, wanted);
          return !matches || onMatch.test(rank);
        };
    new TreeWalk(tree, from, to, visitor).search(backwards);
  }

  @Override
  public void restore(ByteString element) {
    addLast(element);
  }
}
