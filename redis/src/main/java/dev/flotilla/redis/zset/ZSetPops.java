package dev.flotilla.redis.zset;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.waitsFor;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.command.Pops;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands that pop the members with the lowest or highest scores from a sorted set. */
final class ZSetPops {
  private ZSetPops() {}

  static void register(CommandTable.Builder api) {
    api.define("ZPOPMIN key [count]", "Removes and returns the members with the lowest scores.")
        .traits(WRITE, FAST, notifies(KeyEvent.ZPOPMIN))
        .runs((context, arguments) -> pop(context, arguments, /* highest= */ false));
    api.define("ZPOPMAX key [count]", "Removes and returns the members with the highest scores.")
        .traits(WRITE, FAST, notifies(KeyEvent.ZPOPMAX))
        .runs((context, arguments) -> pop(context, arguments, /* highest= */ true));
    api.define(
            "BZPOPMIN key [key ...] timeout",
            "Blocks until a sorted set is non-empty, and pops its lowest member.")
        .traits(WRITE, FAST, notifies(KeyEvent.ZPOPMIN), waitsFor(KeyType.ZSET))
        .runs((context, arguments) -> blockingPop(context, arguments, /* highest= */ false));
    api.define(
            "BZPOPMAX key [key ...] timeout",
            "Blocks until a sorted set is non-empty, and pops its highest member.")
        .traits(WRITE, FAST, notifies(KeyEvent.ZPOPMAX), waitsFor(KeyType.ZSET))
        .runs((context, arguments) -> blockingPop(context, arguments, /* highest= */ true));
    api.define(
            "ZMPOP numkeys key [key ...] (MIN | MAX) [COUNT count]",
            "Pops members from the first non-empty sorted set.")
        .traits(WRITE)
        .runs(ZSetPops::zmpop);
    api.define(
            "BZMPOP timeout numkeys key [key ...] (MIN | MAX) [COUNT count]",
            "Blocks until a sorted set is non-empty, and pops members from it.")
        .traits(WRITE, waitsFor(KeyType.ZSET))
        .runs(ZSetPops::bzmpop);
  }

  private static Reply pop(CommandContext context, List<ByteString> arguments, boolean highest) {
    if (arguments.size() > 3) {
      throw Errors.syntax();
    }
    if (arguments.size() == 3) {
      long count = Arguments.count(arguments.get(2));
      return ZSetResults.reply(
          take(context, arguments.get(1), count, highest), /* withScores= */ true);
    }
    List<Scored> taken = take(context, arguments.get(1), 1, highest);
    return taken.isEmpty() ? Reply.EMPTY_ARRAY : pair(taken.getFirst());
  }

  private static Reply blockingPop(
      CommandContext context, List<ByteString> arguments, boolean highest) {
    long timeout = Pops.parseTimeoutSeconds(arguments.getLast());
    List<ByteString> keys = arguments.subList(1, arguments.size() - 1);
    ByteString key = Pops.firstPresent(context, keys, KeyType.ZSET);
    if (key == null) {
      return context.block(keys, timeout, Reply.NULL_ARRAY, arguments);
    }
    List<Reply> items = new ArrayList<>(3);
    items.add(Reply.bulk(key));
    for (Scored scored : take(context, key, 1, highest)) {
      items.add(Reply.bulk(scored.member()));
      items.add(Reply.real(scored.score()));
    }
    return Reply.array(items);
  }

  private static Reply zmpop(CommandContext context, List<ByteString> arguments) {
    Reply taken = multiPop(context, Pops.MultiPop.parse(arguments, 1, "MIN", "MAX"));
    return taken == null ? Reply.NULL_ARRAY : taken;
  }

  private static Reply bzmpop(CommandContext context, List<ByteString> arguments) {
    Pops.MultiPop pop = Pops.MultiPop.parse(arguments, 2, "MIN", "MAX");
    long timeout = Pops.parseTimeoutSeconds(arguments.get(1));
    Reply taken = multiPop(context, pop);
    return taken == null ? context.block(pop.keys(), timeout, Reply.NULL_ARRAY, arguments) : taken;
  }

  private static @Nullable Reply multiPop(CommandContext context, Pops.MultiPop pop) {
    ByteString key = Pops.firstPresent(context, pop.keys(), KeyType.ZSET);
    if (key == null) {
      return null;
    }
    // fromEnd() is true for MAX.
    List<Scored> taken = take(context, key, pop.count(), pop.fromEnd());
    context.notifyKeyEvent(key, pop.fromEnd() ? KeyEvent.ZPOPMAX : KeyEvent.ZPOPMIN);
    return Reply.array(Reply.bulk(key), Reply.array(taken.stream().map(ZSetPops::pair).toList()));
  }

  private static List<Scored> take(
      CommandContext context, ByteString key, long count, boolean highest) {
    TreeZSet set = TreeZSet.open(context, key);
    IndexRange range = new IndexRange(0, set.size()).take(count, highest);
    List<Scored> taken = set.poll(range.from(), range.to());
    set.save();
    return highest ? taken.reversed() : taken;
  }

  private static Reply pair(Scored scored) {
    return Reply.array(Reply.bulk(scored.member()), Reply.real(scored.score()));
  }
}
