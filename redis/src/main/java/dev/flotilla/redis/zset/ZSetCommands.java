package dev.flotilla.redis.zset;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.KeyPositions.FIRST;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.DoubleText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.CollectionScan;
import dev.flotilla.redis.tree.RandomSampling;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.KeyEvent;
import java.util.ArrayList;
import java.util.List;

/** Registers all sorted set commands, and implements those that work on individual members. */
public final class ZSetCommands {
  private ZSetCommands() {}

  public static void register(CommandTable.Builder table) {
    table
        .group(CommandGroup.SORTED_SET)
        .add(
            "ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]",
            -4,
            FIRST,
            "Adds members, or changes their scores.",
            (context, arguments) -> ScoreUpdate.run(context, arguments, /* increments= */ false),
            WRITE,
            DENYOOM,
            FAST)
        .add(
            "ZINCRBY key increment member",
            4,
            FIRST,
            "Adds to a member's score.",
            (context, arguments) -> ScoreUpdate.run(context, arguments, /* increments= */ true),
            WRITE,
            DENYOOM,
            FAST)
        .add(
            "ZREM key member [member ...]",
            -3,
            FIRST,
            "Removes members.",
            ZSetCommands::zrem,
            WRITE,
            notifies(KeyEvent.ZREM),
            FAST)
        .add("ZCARD key", 2, FIRST, "Counts the members.", ZSetCommands::zcard, READONLY, FAST)
        .add(
            "ZSCORE key member",
            3,
            FIRST,
            "Returns a member's score.",
            ZSetCommands::zscore,
            READONLY,
            FAST)
        .add(
            "ZMSCORE key member [member ...]",
            -3,
            FIRST,
            "Returns the scores of members.",
            ZSetCommands::zmscore,
            READONLY,
            FAST)
        .add(
            "ZRANK key member [WITHSCORE]",
            -3,
            FIRST,
            "Returns a member's rank, from the lowest score.",
            (context, arguments) -> rank(context, arguments, /* reverse= */ false),
            READONLY,
            FAST)
        .add(
            "ZREVRANK key member [WITHSCORE]",
            -3,
            FIRST,
            "Returns a member's rank, from the highest score.",
            (context, arguments) -> rank(context, arguments, /* reverse= */ true),
            READONLY,
            FAST)
        .add(
            "ZRANDMEMBER key [count [WITHSCORES]]",
            -2,
            FIRST,
            "Returns random members.",
            ZSetCommands::zrandmember,
            READONLY)
        .add(
            "ZSCAN key cursor [MATCH pattern] [COUNT count]",
            -3,
            FIRST,
            "Returns the next members and their scores.",
            ZSetCommands::zscan,
            READONLY);
    ZSetRanges.register(table);
    ZSetPops.register(table);
    ZSetAlgebra.register(table);
  }

  private static Reply zrem(CommandContext context, List<ByteString> arguments) {
    TreeZSet set = TreeZSet.open(context, arguments.get(1));
    long removed = 0;
    for (ByteString member : new Options(arguments, 2).rest()) {
      removed += set.remove(member) ? 1 : 0;
    }
    set.save();
    return Reply.integer(removed);
  }

  private static Reply zcard(CommandContext context, List<ByteString> arguments) {
    return Reply.integer(TreeZSet.open(context, arguments.get(1)).size());
  }

  private static Reply zscore(CommandContext context, List<ByteString> arguments) {
    return ZSetResults.reply(TreeZSet.open(context, arguments.get(1)).score(arguments.get(2)));
  }

  private static Reply zmscore(CommandContext context, List<ByteString> arguments) {
    TreeZSet set = TreeZSet.open(context, arguments.get(1));
    List<Reply> scores = new ArrayList<>(arguments.size() - 2);
    for (ByteString member : new Options(arguments, 2).rest()) {
      scores.add(ZSetResults.reply(set.score(member)));
    }
    return Reply.array(scores);
  }

  private static Reply rank(CommandContext context, List<ByteString> arguments, boolean reverse) {
    if (arguments.size() > 4) {
      throw Errors.arity(reverse ? "zrevrank" : "zrank");
    }
    Options options = new Options(arguments, 3);
    boolean withScore = options.take("WITHSCORE");
    options.expectEnd();
    TreeZSet set = TreeZSet.open(context, arguments.get(1));
    long rank = set.rank(arguments.get(2));
    if (rank < 0) {
      return withScore ? Reply.NULL_ARRAY : Reply.NULL;
    }
    Reply position = Reply.integer(reverse ? set.size() - 1 - rank : rank);
    return withScore
        ? Reply.array(position, ZSetResults.reply(set.score(arguments.get(2))))
        : position;
  }

  private static Reply zrandmember(CommandContext context, List<ByteString> arguments) {
    if (arguments.size() == 2) {
      List<Scored> picked = sample(context, arguments.get(1), 1);
      return picked.isEmpty() ? Reply.NULL : Reply.bulk(picked.getFirst().member());
    }
    long count = RandomSampling.parseCount(arguments, "WITHSCORES");
    return ZSetResults.reply(sample(context, arguments.get(1), count), arguments.size() == 4);
  }

  private static List<Scored> sample(CommandContext context, ByteString key, long count) {
    return TreeZSet.open(context, key).sample(context.random(), count);
  }

  private static Reply zscan(CommandContext context, List<ByteString> arguments) {
    CollectionScan scan = new CollectionScan(arguments);
    TreeZSet set = TreeZSet.open(context, arguments.get(1));
    return scan.reply(
        set,
        set::scan,
        Scored::member,
        scored -> ByteString.copyFromUtf8(DoubleText.of(scored.score())));
  }
}
