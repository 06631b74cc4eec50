package dev.flotilla.redis.zset;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.KeyPositions.ALL_BUT_LAST;
import static dev.flotilla.redis.command.KeyPositions.FIRST;
import static dev.flotilla.redis.command.KeyPositions.numkeys;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.CommandTrait;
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

  static void register(CommandTable.Builder table) {
    table
        .add(
            "ZPOPMIN key [count]",
            -2,
            FIRST,
            "Removes and returns the members with the lowest scores.",
            (context, arguments) -> pop(context, arguments, /* highest= */ false),
            WRITE,
            notifies(KeyEvent.ZPOPMIN),
            FAST)
        .add(
            "ZPOPMAX key [count]",
            -2,
            FIRST,
            "Removes and returns the members with the highest scores.",
            (context, arguments) -> pop(context, arguments, /* highest= */ true),
            WRITE,
            notifies(KeyEvent.ZPOPMAX),
            FAST)
        .add(
            "BZPOPMIN key [key ...] timeout",
            -3,
            ALL_BUT_LAST,
            "Blocks until a sorted set is non-empty, and pops its lowest member.",
            (context, arguments) -> blockingPop(context, arguments, /* highest= */ false),
            WRITE,
            notifies(KeyEvent.ZPOPMIN),
            FAST,
            new CommandTrait.WaitsFor(KeyType.ZSET))
        .add(
            "BZPOPMAX key [key ...] timeout",
            -3,
            ALL_BUT_LAST,
            "Blocks until a sorted set is non-empty, and pops its highest member.",
            (context, arguments) -> blockingPop(context, arguments, /* highest= */ true),
            WRITE,
            notifies(KeyEvent.ZPOPMAX),
            FAST,
            new CommandTrait.WaitsFor(KeyType.ZSET))
        .add(
            "ZMPOP numkeys key [key ...] (MIN | MAX) [COUNT count]",
            -4,
            numkeys(1),
            "Pops members from the first non-empty sorted set.",
            ZSetPops::zmpop,
            WRITE)
        .add(
            "BZMPOP timeout numkeys key [key ...] (MIN | MAX) [COUNT count]",
            -5,
            numkeys(2),
            "Blocks until a sorted set is non-empty, and pops members from it.",
            ZSetPops::bzmpop,
            WRITE,
            new CommandTrait.WaitsFor(KeyType.ZSET));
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
