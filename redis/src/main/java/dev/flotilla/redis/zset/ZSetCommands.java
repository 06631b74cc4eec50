package dev.flotilla.redis.zset;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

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

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.SORTED_SET);
    api.define(
            "ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]",
            "Adds members, or changes their scores.")
        .traits(WRITE, DENYOOM, FAST)
        .runs((context, arguments) -> ScoreUpdate.run(context, arguments, /* increments= */ false));
    api.define("ZINCRBY key increment member", "Adds to a member's score.")
        .traits(WRITE, DENYOOM, FAST)
        .runs((context, arguments) -> ScoreUpdate.run(context, arguments, /* increments= */ true));
    api.define("ZREM key member [member ...]", "Removes members.")
        .traits(WRITE, FAST, notifies(KeyEvent.ZREM))
        .runs(ZSetCommands::zrem);
    api.define("ZCARD key", "Counts the members.").traits(READONLY, FAST).runs(ZSetCommands::zcard);
    api.define("ZSCORE key member", "Returns a member's score.")
        .traits(READONLY, FAST)
        .runs(ZSetCommands::zscore);
    api.define("ZMSCORE key member [member ...]", "Returns the scores of members.")
        .traits(READONLY, FAST)
        .runs(ZSetCommands::zmscore);
    api.define("ZRANK key member [WITHSCORE]", "Returns a member's rank, from the lowest score.")
        .traits(READONLY, FAST)
        .runs((context, arguments) -> rank(context, arguments, /* reverse= */ false));
    api.define(
            "ZREVRANK key member [WITHSCORE]", "Returns a member's rank, from the highest score.")
        .traits(READONLY, FAST)
        .runs((context, arguments) -> rank(context, arguments, /* reverse= */ true));
    api.define("ZRANDMEMBER key [count [WITHSCORES]]", "Returns random members.")
        .traits(READONLY)
        .runs(ZSetCommands::zrandmember);
    api.define(
            "ZSCAN key cursor [MATCH pattern] [COUNT count]",
            "Returns the next members and their scores.")
        .traits(READONLY)
        .runs(ZSetCommands::zscan);
    ZSetRanges.register(api);
    ZSetPops.register(api);
    ZSetAlgebra.register(api);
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
    CollectionScan scan = new CollectionScan(context, arguments);
    TreeZSet set = TreeZSet.open(context, arguments.get(1));
    return scan.reply(
        set,
        set::scan,
        Scored::member,
        scored -> ByteString.copyFromUtf8(DoubleText.of(scored.score())));
  }
}
