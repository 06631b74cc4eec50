package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;

/** A set. While it fits its root, its members keep the order of insertion. */
public final class TreeMembers extends StoredCollection<ByteString> {
  TreeMembers(PageStore store) {
    super(new Tree(store, 0), Page::key);
  }

  public static TreeMembers open(KeyView view, ByteString key) {
    return new TreeMembers(PageStore.open(view, key, KeyType.SET, PageSizes.STANDARD));
  }

  /** An empty collection that replaces the key, with its expiry, when it is saved. */
  public static TreeMembers replacing(KeyView view, ByteString key) {
    return new TreeMembers(PageStore.replacing(view, key, KeyType.SET));
  }

  public boolean contains(ByteString member) {
    return tree.find(member.toByteArray()).found;
  }

  /** Tells whether the member is new. */
  public boolean add(ByteString member) {
    byte[] key = member.toByteArray();
    TreePath path = tree.find(key);
    if (!path.found) {
      tree.insert(path, key, ByteString.EMPTY);
    }
    return !path.found;
  }

  public boolean remove(ByteString member) {
    return tree.remove(tree.find(member.toByteArray()));
  }

  /** Takes constant time. */
  public void clear() {
    cut(0, Long.MAX_VALUE);
  }

  /**
   * @param cursor 0, or that of the step before
   * @param count a hint, at least 1
   */
  public Slice<ByteString> scan(long cursor, long count) {
    return reader.scan(cursor, count);
  }

  @Override
  public void restore(ByteString member) {
    add(member);
  }
}
