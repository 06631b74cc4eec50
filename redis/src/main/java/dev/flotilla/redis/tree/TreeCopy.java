package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.LimitExceeded;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Copies a Redis key. A collection's pages are copied byte for byte, and keep their numbers. */
public final class TreeCopy {
  private TreeCopy() {}

  /**
   * Replaces {@code to} with a copy of {@code from} that does not expire.
   *
   * @return false if nothing was copied, because the source is absent or not completely loaded yet
   * @throws LimitExceeded if the source is too large for one write
   */
  public static boolean copy(KeyView source, ByteString from, KeyView target, ByteString to) {
    Item item = source.get(from);
    if (item == null) {
      return false;
    }
    Map<Long, ByteString> pages = new LinkedHashMap<>();
    if (item.type() != KeyType.STRING) {
      PageStore store = PageStore.open(source, from, item.type(), PageSizes.STANDARD);
      long bytes = 0;
      for (Page rootPage : store.root.rootPages) {
        bytes += rootPage.leafBytes();
      }
      boolean hasPages =
          Arrays.stream(store.root.rootPages).anyMatch(rootPage -> !rootPage.isLeaf());
      // Only a large job can defer reading the pages until the commit.
      if (hasPages && source.copyLazily(from, item, target, to)) {
        return true;
      }
      store.limits.checkWriteSize(bytes);
      for (int treeIndex = 0; treeIndex < store.root.rootPages.length; treeIndex++) {
        collect(new Tree(store, treeIndex), store.root.rootPages[treeIndex], pages);
      }
      if (store.hasMissingPages()) {
        return false;
      }
    }
    target.put(to, item.type(), item.value(), 0);
    pages.forEach((number, page) -> target.putPart(to, number, ByteString.EMPTY, page));
    return true;
  }

  /**
   * Requests all pages of a collection, and returns whether they are loaded. Each run of the
   * command loads one more level. Throws {@link LimitExceeded} if the collection is too large.
   */
  public static boolean readAll(KeyView view, ByteString key, KeyType type) {
    PageStore store = PageStore.open(view, key, type, PageSizes.STANDARD);
    long bytes = 0;
    for (Page rootPage : store.root.rootPages) {
      bytes += rootPage.leafBytes();
    }
    store.limits.checkElementLimits(store.root.elements(), bytes);
    for (int treeIndex = 0; treeIndex < store.root.rootPages.length; treeIndex++) {
      collect(new Tree(store, treeIndex), store.root.rootPages[treeIndex], null);
    }
    return !store.hasMissingPages();
  }

  /**
   * Adds the loaded descendants of a page. {@code peek} requests an unloaded child, and returns
   * null.
   *
   * @param pages receives the pages, or is null to load only those of the trees
   */
  private static void collect(Tree tree, Page parent, @Nullable Map<Long, ByteString> pages) {
    for (int i = 0; pages != null && parent.references() > 0 && i < parent.count(); i++) {
      if (parent.isReference(i)) {
        Overflow.Reference reference = parent.reference(i);
        for (long number = reference.first(); number < reference.end(); number++) {
          ByteString page = tree.store.overflow().page(reference, number);
          pages.put(number, page == null ? ByteString.EMPTY : page);
        }
      }
    }
    for (int i = 0; !parent.isLeaf() && i < parent.count(); i++) {
      Page child = tree.peek(parent, i);
      if (child != null) {
        if (pages != null) {
          pages.put(child.number, child.stored);
        }
        collect(tree, child, pages);
      }
    }
  }
}
