package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;

/**
 * A Redis set, stored as a B+tree ordered by the hashes of its members. While the set fits in its
 * root page, the members keep their insertion order.
 */
public final class TreeMembers extends StoredCollection<ByteString> {
  TreeMembers(PageStore store) {
    super(new Tree(store, 0), Page::key);
  }

  public static TreeMembers open(KeyView view, ByteString key) {
    return new TreeMembers(PageStore.open(view, key, KeyType.SET, PageSizes.STANDARD));
  }

  /** Returns an empty set that, when saved, replaces the key and clears its TTL. */
  public static TreeMembers replacing(KeyView view, ByteString key) {
    return new TreeMembers(PageStore.replacing(view, key, KeyType.SET));
  }

  public boolean contains(ByteString member) {
    return tree.find(member.toByteArray()).found;
  }

  /** Adds a member, and returns whether it is new. */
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

  /** Removes all members in constant time. */
  public void clear() {
    removeRanks(0, Long.MAX_VALUE);
  }

  /**
   * Returns one step of a scan from {@code cursor}, which starts at 0. The {@code count} is a hint,
   * and at least 1.
   */
  public Slice<ByteString> scan(long cursor, long count) {
    return reader.scan(cursor, count);
  }

  @Override
  public void restore(ByteString member) {
    add(member);
  }
}
