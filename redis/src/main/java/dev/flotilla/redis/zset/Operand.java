package dev.flotilla.redis.zset;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.util.function.ObjDoubleConsumer;
import org.jspecify.annotations.Nullable;

/** An input of ZUNION, ZINTER or ZDIFF: either a sorted set or a plain set. */
sealed interface Operand {
  StoredCollection<?> set();

  default long size() {
    return set().size();
  }

  default long bytes() {
    return set().bytes();
  }

  /** Returns whether a needed page is not loaded yet, so that the command will be rerun. */
  default boolean hasMissingPages() {
    return set().hasMissingPages();
  }

  @Nullable Double score(ByteString member);

  /** Visits the members and scores in a range of positions, in the collection's own order. */
  void forEach(long from, long to, ObjDoubleConsumer<ByteString> action);

  default ScoredList range(long from, long to) {
    ScoredList members = new ScoredList();
    forEach(from, to, members::append);
    return members;
  }

  static Operand open(KeyView view, ByteString key) {
    Item item = view.get(key);
    return item != null && item.type() == KeyType.SET
        ? new Plain(TreeMembers.open(view, key))
        : new Sorted(TreeZSet.open(view, key));
  }

  /** A sorted set, or an absent key. */
  record Sorted(TreeZSet set) implements Operand {
    @Override
    public @Nullable Double score(ByteString member) {
      return set.score(member);
    }

    @Override
    public void forEach(long from, long to, ObjDoubleConsumer<ByteString> action) {
      set.forEach(from, to, scored -> action.accept(scored.member(), scored.score()));
    }
  }

  /** A set, whose members all have the score 1. */
  record Plain(TreeMembers set) implements Operand {
    @Override
    public @Nullable Double score(ByteString member) {
      return set.contains(member) ? 1.0 : null;
    }

    @Override
    public void forEach(long from, long to, ObjDoubleConsumer<ByteString> action) {
      set.forEach(from, to, member -> action.accept(member, 1));
    }
  }
}
