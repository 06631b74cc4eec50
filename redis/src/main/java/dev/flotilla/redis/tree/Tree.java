package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.PageSplit.Growth;
import dev.flotilla.redis.tree.PageSplit.Piece;
import dev.flotilla.redis.view.TreeSchema;
import dev.flotilla.redis.view.TreeSchema.Order;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lookup, insertion and removal in one of the B+trees that store a Redis collection. Inner pages
 * count the elements below each child, which allows access by rank. A change whose leaf is not
 * loaded is skipped, because the command is rerun once the page has been fetched.
 */
final class Tree {
  /** The memory of an entry's length prefixes and of its offset in a decoded page. */
  private static final long ENTRY_OVERHEAD_BYTES = 16;

  final PageStore store;

  final TreeSchema schema;

  private final int treeIndex;
  private final int maxRootLeafBytes;

  /**
   * Opens one of a collection's trees, which is a single leaf in the key's value up to a size of
   * {@code maxRootLeafBytes}.
   */
  Tree(PageStore store, int treeIndex, int maxRootLeafBytes) {
    this.store = store;
    this.treeIndex = treeIndex;
    this.schema = store.type.tree(treeIndex);
    this.maxRootLeafBytes = maxRootLeafBytes;
  }

  Tree(PageStore store, int treeIndex) {
    this(store, treeIndex, store.sizes.pageBytes());
  }

  Page root() {
    return store.root.rootPages[treeIndex];
  }

  /** Returns a child page that may be modified, or null if it is not loaded yet. */
  @Nullable Page child(Page parent, int index) {
    return store.child(schema, parent, index);
  }

  /** Returns a child page for reading only, or null if it is not loaded yet. */
  @Nullable Page peek(Page parent, int index) {
    return store.peek(schema, parent, index, PageBytes.EMPTY);
  }

  long size() {
    return root().elements();
  }

  long bytes() {
    return root().leafBytes();
  }

  /** Returns the path to the element at a rank, or to the end if the rank is the size or more. */
  TreePath at(long rank, PagePrefetch prefetch) {
    Page page = root();
    TreePath path = new TreePath(page);
    long rest = rank;
    while (!page.isLeaf()) {
      int index = 0;
      for (; index < page.count() - 1 && rest >= page.childElements(index); index++) {
        rest -= page.childElements(index);
      }
      path.add(page, index);
      Page child = child(page, index);
      if (child == null) {
        prefetch.prefetchSiblings(store, page, index);
        return path;
      }
      page = child;
    }
    path.add(page, (int) Math.min(rest, page.count()));
    path.found = rest < page.count();
    return path;
  }

  /** Returns the path to a key or to its insertion point, in a tree ordered by hash or by key. */
  TreePath find(byte[] key) {
    boolean hashed = schema.order() == Order.HASH;
    TreePath path =
        hashed && !root().isLeaf() ? leafOfHash(store.hash(key, 0, key.length)) : descend(key);
    if (path.reachesLeaf()) {
      Page leaf = path.leaf();
      int index = hashed ? leaf.indexOf(key) : lowerBound(leaf, key);
      path.found = hashed ? index >= 0 : index < leaf.count() && leaf.compareKey(index, key) == 0;
      path.add(leaf, index < 0 ? leaf.count() : index);
    }
    return path;
  }

  /** Returns the path to the start of the leaf that covers this hash. */
  TreePath leafOfHash(long hash) {
    return descend(PageBytes.ofFixed(PageStore.HASH_BYTES, hash));
  }

  /** Replaces the element at the path if one was found, and otherwise inserts one. */
  void put(TreePath path, byte[] key, ByteString value) {
    if (path.found) {
      store.removeEntries(path.leaf(), path.index(), path.index() + 1);
    }
    insert(path, key, value);
  }

  /** Like {@link #put}, but the caller has already reused or released the old overflow pages. */
  void putReference(TreePath path, byte[] key, Overflow.Reference reference) {
    if (path.found) {
      path.leaf().remove(path.index(), path.index() + 1);
    }
    path.leaf().insertReference(path.index(), key, reference.encode());
    propagateChange(path, growth(path));
  }

  /** Returns what an inserted entry counts against its command's memory. */
  static long entryHeapBytes(byte[] key, int valueBytes) {
    return ENTRY_OVERHEAD_BYTES + key.length + valueBytes;
  }

  void insert(TreePath path, byte[] key, ByteString value) {
    if (!path.reachesLeaf()) {
      return;
    }
    // The other trees hold no elements' values.
    Overflow.Reference reference =
        treeIndex == 0 || schema.order() == Order.HASH ? store.overflowIfLarge(value) : null;
    store.limits.chargePageMemory(entryHeapBytes(key, reference == null ? value.size() : 0));
    if (reference == null) {
      path.leaf().insert(path.index(), key, value);
    } else {
      path.leaf().insertReference(path.index(), key, reference.encode());
    }
    propagateChange(path, growth(path));
  }

  void append(byte[] key, ByteString value) {
    insert(at(Long.MAX_VALUE, PagePrefetch.NONE), key, value);
  }

  /** Removes the element at the path, and returns whether there was one. */
  boolean remove(TreePath path) {
    if (path.found) {
      store.removeEntries(path.leaf(), path.index(), path.index() + 1);
      propagateChange(path, Growth.MIDDLE);
    }
    return path.found;
  }

  /** Removes a range of ranks. This reads its inner pages, but only the leaves at its ends. */
  void removeRange(long from, long to) {
    if (from < to) {
      removeRange(root(), from, to);
      adjustRoot(Growth.MIDDLE);
    }
  }

  private void removeRange(Page page, long from, long to) {
    if (page.isLeaf()) {
      store.removeEntries(page, (int) from, (int) to);
      return;
    }
    long end = page.elements();
    for (int index = page.count() - 1; index >= 0 && end > from; index--) {
      long start = end - page.childElements(index);
      if (start >= from && end <= to) {
        removeSubtree(page, index);
        page.remove(index, index + 1);
      } else if (start < to) {
        Page child = child(page, index);
        if (child == null) {
          // Read ahead, because repeated removals such as LPOP will reach the neighbouring leaves.
          PagePrefetch.POP.prefetchSiblings(store, page, index);
        } else {
          removeRange(child, Math.max(from, start) - start, Math.min(to, end) - start);
          store.markChanged(child);
          page.setChild(index, child);
        }
      }
      end = start;
    }
  }

  private void removeSubtree(Page parent, int index) {
    // A leaf with a reference counts as larger than a page, so no other leaf has to be read.
    boolean mayOverflow =
        store.root.hasOverflow && parent.childBytes(index) > store.sizes.pageBytes();
    Page child = parent.height > 1 || mayOverflow ? peek(parent, index) : null;
    if (child != null && child.isLeaf()) {
      store.overflow().release(child, 0, child.count());
    } else {
      for (int i = 0; child != null && i < child.count(); i++) {
        removeSubtree(child, i);
      }
    }
    store.remove(parent.childNumber(index));
  }

  private TreePath descend(byte[] key) {
    Page page = root();
    TreePath path = new TreePath(page);
    while (!page.isLeaf()) {
      int low = 0;
      int high = page.count() - 1;
      while (low < high) {
        int middle = (low + high + 1) >>> 1;
        if (belongsAtOrAfter(key, page, middle)) {
          low = middle;
        } else {
          high = middle - 1;
        }
      }
      path.add(page, low);
      Page child = child(page, low);
      if (child == null) {
        return path;
      }
      page = child;
    }
    path.add(page, 0);
    return path;
  }

  /**
   * Returns whether the key belongs in this child or a later one. A separator key of the maximum
   * length may be truncated, in which case the child's first key decides.
   */
  private boolean belongsAtOrAfter(byte[] key, Page parent, int index) {
    if (parent.compareKey(index, key) > 0) {
      return false;
    }
    if (parent.keyLength(index) < store.sizes.separatorBytes()
        || !parent.keyIsPrefixOf(index, key)) {
      return true;
    }
    Page leaf = firstLeaf(parent, index);
    return leaf != null && leaf.compareKey(0, key) <= 0;
  }

  private @Nullable Page firstLeaf(Page parent, int index) {
    Page page = child(parent, index);
    return page == null || page.isLeaf() ? page : firstLeaf(page, 0);
  }

  private static int lowerBound(Page leaf, byte[] key) {
    int low = 0;
    int high = leaf.count();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (leaf.compareKey(middle, key) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns whether the path is at the front, at the back or in the middle of the whole tree. */
  private static Growth growth(TreePath path) {
    boolean front = true;
    boolean back = true;
    for (int height = 0; height < path.pages.length; height++) {
      front &= path.indexes[height] == 0;
      back &= path.indexes[height] == path.pages[height].count() - 1;
    }
    return back ? Growth.BACK : front ? Growth.FRONT : Growth.MIDDLE;
  }

  /** Propagates a leaf's change to the root, splitting oversized pages and removing empty ones. */
  private void propagateChange(TreePath path, Growth growth) {
    for (int height = 1; height < path.pages.length; height++) {
      Page page = path.pages[height - 1];
      Page parent = path.pages[height];
      int index = path.indexes[height];
      if (page.count() == 0) {
        store.remove(page.number);
        parent.remove(index, index + 1);
      } else if (PageSplit.needsSplit(page, store.type, store.sizes)) {
        split(parent, index, page, growth, height == 1 ? path.index() : -1);
      } else {
        store.markChanged(page);
        parent.setChild(index, page);
      }
    }
    adjustRoot(growth);
  }

  /**
   * Splits a page, and links the resulting pages into its parent. {@code added} is the index of the
   * entry that was just inserted into the page, or -1 if there is none.
   */
  private void split(Page parent, int index, Page page, Growth growth, int added) {
    List<Piece> pieces = PageSplit.of(store, schema.order(), page, growth);
    // One piece keeps the page's record and is sent to the cluster as a diff, while the others are
    // sent whole. To send the least, choose the piece with the most bytes that are already stored.
    Piece retained = pieces.getFirst();
    for (Piece piece : pieces) {
      retained = piece.bytesWithout(added) > retained.bytesWithout(added) ? piece : retained;
    }
    for (int i = 0; i < pieces.size(); i++) {
      Page piece = pieces.get(i).page;
      if (piece.equals(retained.page)) {
        page.takeEntries(piece);
        store.markChanged(page);
        piece = page;
      } else {
        store.add(piece);
      }
      if (i == 0) {
        parent.setChild(index, piece);
      } else {
        parent.insertChild(index + i, pieces.get(i).separator, piece);
      }
    }
  }

  private void adjustRoot(Growth growth) {
    store.markRootChanged();
    Page root = root();
    while (root.isLeaf()
        ? root.length() > maxRootLeafBytes || root.references() > 0
        : PageSplit.needsSplit(root, store.type, store.sizes)) {
      Page newRoot = new Page(root.height + 1);
      store.add(root);
      newRoot.insertChild(0, PageBytes.EMPTY, root);
      split(newRoot, 0, root, growth, -1);
      root = newRoot;
    }
    // Replace a root that has a single child by that child, unless the child is a large leaf. The
    // root is sent to the cluster whole with every change, so it must stay small.
    while (root.count() == 1
        && (root.height > 1 || (root.height == 1 && root.childBytes(0) <= maxRootLeafBytes))) {
      Page child = peek(root, 0);
      if (child == null || child.references() > 0) {
        break;
      }
      store.remove(child.number);
      root = new Page(child.height);
      root.takeEntries(child);
    }
    store.root.rootPages[treeIndex] = root.count() == 0 ? new Page(0) : root;
  }
}
