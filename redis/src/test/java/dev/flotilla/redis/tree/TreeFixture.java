package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import java.util.function.Consumer;
import java.util.function.Function;

/** A collection in a {@link MemoryView}. Each call opens and saves it, as a command does. */
final class TreeFixture<C extends StoredCollection<?>> {
  /**
   * Page sizes at which three or four entries fill a page, and even short keys have truncated
   * separators.
   */
  static final PageSizes TINY = new PageSizes(64, 96, 15);

  final MemoryView view;

  private final KeyType type;
  private final Function<PageStore, C> constructor;
  private final PageSizes sizes;

  private TreeFixture(
      long seed, KeyType type, Function<PageStore, C> constructor, PageSizes sizes) {
    this.view = new MemoryView(seed);
    this.type = type;
    this.constructor = constructor;
    this.sizes = sizes;
  }

  static TreeFixture<TreeList> list(long seed, PageSizes sizes) {
    return new TreeFixture<>(seed, KeyType.LIST, TreeList::new, sizes);
  }

  static TreeFixture<TreeHash> hash(long seed, PageSizes sizes) {
    return new TreeFixture<>(seed, KeyType.HASH, TreeHash::new, sizes);
  }

  static TreeFixture<TreeMembers> set(long seed, PageSizes sizes) {
    return new TreeFixture<>(seed, KeyType.SET, TreeMembers::new, sizes);
  }

  static TreeFixture<TreeZSet> zset(long seed, PageSizes sizes) {
    return new TreeFixture<>(seed, KeyType.ZSET, TreeZSet::new, sizes);
  }

  static TreeFixture<TreeStream> stream(long seed, PageSizes sizes) {
    return new TreeFixture<>(seed, KeyType.STREAM, TreeStream::new, sizes);
  }

  static ByteString text(Object text) {
    return ByteString.copyFromUtf8(text.toString());
  }

  /** Executes one command. Call this inside {@code view.run}. */
  <T> T step(Function<C, T> command) {
    C collection = constructor.apply(PageStore.open(view, MemoryView.KEY, type, sizes));
    T result = command.apply(collection);
    collection.save();
    return result;
  }

  <T> T ask(Function<C, T> command) {
    return view.run(() -> step(command));
  }

  <T> T askCold(Function<C, T> command) {
    view.forget();
    return ask(command);
  }

  void change(Consumer<C> command) {
    ask(collection -> {
      command.accept(collection);
      return null;
    });
  }

  void changeCold(Consumer<C> command) {
    view.forget();
    change(command);
  }

  /** Checks the tree's invariants and returns its height. */
  int audit() {
    return view.audit(sizes);
  }
}
