package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import org.jspecify.annotations.Nullable;

/** A hash. While it fits its root, its fields keep the order of insertion. */
public final class TreeHash extends StoredCollection<TreeHash.Field> {
  public record Field(ByteString name, ByteString value) {}

  TreeHash(PageStore store) {
    super(
        new Tree(store, 0, store.sizes.hashRootBytes()),
        (leaf, index) -> new Field(leaf.key(index), leaf.value(index)));
  }

  public static TreeHash open(KeyView view, ByteString key) {
    return new TreeHash(PageStore.open(view, key, KeyType.HASH, PageSizes.STANDARD));
  }

  public @Nullable ByteString get(ByteString name) {
    return tree.find(name.toByteArray()).read(Page::value);
  }

  /** Tells whether the field is new. */
  public boolean put(ByteString name, ByteString value) {
    byte[] key = name.toByteArray();
    TreePath path = tree.find(key);
    tree.put(path, key, value);
    return !path.found;
  }

  public boolean remove(ByteString name) {
    return tree.remove(tree.find(name.toByteArray()));
  }

  /**
   * @param cursor 0, or that of the step before
   * @param count a hint, at least 1
   */
  public Slice<Field> scan(long cursor, long count) {
    return reader.scan(cursor, count);
  }

  @Override
  public void restore(Field field) {
    put(field.name(), field.value());
  }
}
