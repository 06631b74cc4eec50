package dev.flotilla.redis.zset;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.KeyPositions.FIRST_TWO;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.zset.Bounds.By;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands that read, count, store or remove a range of a sorted set's members. */
final class ZSetRanges {
  private ZSetRanges() {}

  static void register(CommandTable.Builder api) {
    api.define(
            "ZRANGE key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]",
            "Returns a range of members.")
        .traits(READONLY)
        .runs(range(null, /* reverse= */ false));
    api.define(
            "ZRANGESTORE dst src min max [BYSCORE | BYLEX] [REV] [LIMIT offset count]",
            "Stores a range of members.")
        .keys(FIRST_TWO)
        .traits(WRITE, DENYOOM, notifies(KeyEvent.ZRANGESTORE))
        .runs(ZSetRanges::zrangestore);
    api.define(
            "ZREVRANGE key start stop [WITHSCORES]",
            "Returns the members between two ranks, from the highest score.")
        .traits(READONLY)
        .runs(range(By.RANK, /* reverse= */ true));
    api.define(
            "ZRANGEBYSCORE key min max [WITHSCORES] [LIMIT offset count]",
            "Returns the members between two scores.")
        .traits(READONLY)
        .runs(range(By.SCORE, /* reverse= */ false));
    api.define(
            "ZREVRANGEBYSCORE key max min [WITHSCORES] [LIMIT offset count]",
            "Returns the members between two scores, from the highest.")
        .traits(READONLY)
        .runs(range(By.SCORE, /* reverse= */ true));
    api.define(
            "ZRANGEBYLEX key min max [LIMIT offset count]",
            "Returns the members in a lexicographical range.")
        .traits(READONLY)
        .runs(range(By.LEX, /* reverse= */ false));
    api.define(
            "ZREVRANGEBYLEX key max min [LIMIT offset count]",
            "Returns the members in a lexicographical range, in reverse order.")
        .traits(READONLY)
        .runs(range(By.LEX, /* reverse= */ true));
    api.define("ZCOUNT key min max", "Counts the members between two scores.")
        .traits(READONLY, FAST)
        .runs(count(By.SCORE));
    api.define("ZLEXCOUNT key min max", "Counts the members in a lexicographical range.")
        .traits(READONLY, FAST)
        .runs(count(By.LEX));
    api.define("ZREMRANGEBYRANK key start stop", "Removes the members between two ranks.")
        .traits(WRITE, notifies(KeyEvent.ZREMRANGEBYRANK))
        .runs(remove(By.RANK));
    api.define("ZREMRANGEBYSCORE key min max", "Removes the members between two scores.")
        .traits(WRITE, notifies(KeyEvent.ZREMRANGEBYSCORE))
        .runs(remove(By.SCORE));
    api.define("ZREMRANGEBYLEX key min max", "Removes the members in a lexicographical range.")
        .traits(WRITE, notifies(KeyEvent.ZREMRANGEBYLEX))
        .runs(remove(By.LEX));
  }

  private static CommandHandler range(@Nullable By by, boolean reverse) {
    return (context, arguments) -> {
      Selection selection = new Selection(by, reverse, /* stores= */ false);
      List<Scored> members = selection.read(context, arguments.subList(1, arguments.size()));
      return ZSetResults.reply(
          selection.reverse ? members.reversed() : members, selection.withScores);
    };
  }

  private static Reply zrangestore(CommandContext context, List<ByteString> arguments) {
    List<Scored> members =
        new Selection(null, /* reverse= */ false, /* stores= */ true)
            .read(context, arguments.subList(2, arguments.size()));
    return ZSetResults.store(context, arguments.get(1), members);
  }

  private static CommandHandler count(By by) {
    return (context, arguments) -> {
      Bounds bounds = Bounds.parse(by, arguments.get(2), arguments.get(3), /* reverse= */ false);
      return Reply.integer(bounds.ranksIn(TreeZSet.open(context, arguments.get(1))).length());
    };
  }

  private static CommandHandler remove(By by) {
    return (context, arguments) -> {
      Bounds bounds = Bounds.parse(by, arguments.get(2), arguments.get(3), /* reverse= */ false);
      TreeZSet set = TreeZSet.open(context, arguments.get(1));
      IndexRange range = bounds.ranksIn(set);
      set.removeRange(range.from(), range.to());
      set.save();
      return Reply.integer(range.length());
    };
  }

  /**
   * The options of ZRANGE, and of older commands such as ZREVRANGEBYSCORE, whose names imply the
   * range type and the direction.
   */
  private static final class Selection {
    private final boolean acceptsRev;
    private final boolean stores;
    private @Nullable By by;
    private boolean reverse;
    private boolean withScores;
    private long offset;
    private long limit = -1;

    /** Creates a selection. If {@code by} is null, the options determine type and direction. */
    Selection(@Nullable By by, boolean reverse, boolean stores) {
      this.acceptsRev = by == null;
      this.by = by;
      this.reverse = reverse;
      this.stores = stores;
    }

    /** Parses the arguments from the source key on, and returns the members in ascending order. */
    List<Scored> read(CommandContext context, List<ByteString> arguments) {
      By order = parseOptions(arguments);
      Bounds bounds = Bounds.parse(order, arguments.get(1), arguments.get(2), reverse);
      TreeZSet set = TreeZSet.open(context, arguments.getFirst());
      IndexRange range = bounds.ranksIn(set);
      if (order != By.RANK) {
        range = offset < 0 ? IndexRange.EMPTY : range.skip(offset, reverse);
        range = limit < 0 ? range : range.take(limit, reverse);
      }
      return set.range(range.from(), range.to());
    }

    private By parseOptions(List<ByteString> arguments) {
      Options options = new Options(arguments, 3);
      while (options.hasNext()) {
        if (!stores && options.take("WITHSCORES")) {
          withScores = true;
        } else if (options.take("LIMIT", 2)) {
          offset = options.integer();
          limit = options.integer();
        } else if (acceptsRev && !reverse && options.take("REV")) {
          reverse = true;
        } else if (by == null && options.take("BYSCORE")) {
          by = By.SCORE;
        } else if (by == null && options.take("BYLEX")) {
          by = By.LEX;
        } else {
          throw Errors.syntax();
        }
      }
      By order = by == null ? By.RANK : by;
      if (order == By.RANK && limit != -1) {
        throw new CommandError(
            "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
      }
      if (order == By.LEX && withScores) {
        throw new CommandError(
            "ERR syntax error, WITHSCORES not supported in combination with BYLEX");
      }
      return order;
    }
  }
}
