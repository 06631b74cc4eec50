package dev.flotilla.redis.zset;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.KeyEvent;
import java.util.List;
import java.util.Locale;

/** The commands that compute unions, intersections and differences of sorted sets. */
final class ZSetAlgebra {
  private static final String WEIGHTED_SYNTAX =
      " numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE (SUM | MIN | MAX | COUNT)]";

  private enum Operation {
    UNION,
    INTER,
    DIFF
  }

  private enum Output {
    REPLY,
    STORE,
    COUNT
  }

  private ZSetAlgebra() {}

  static void register(CommandTable.Builder api) {
    api.define(
            "ZUNION" + WEIGHTED_SYNTAX + " [WITHSCORES]",
            "Returns the members that are in any of the sets.")
        .traits(READONLY)
        .runs(handler(Operation.UNION, Output.REPLY));
    api.define(
            "ZINTER" + WEIGHTED_SYNTAX + " [WITHSCORES]",
            "Returns the members that are in all of the sets.")
        .traits(READONLY)
        .runs(handler(Operation.INTER, Output.REPLY));
    api.define(
            "ZDIFF numkeys key [key ...] [WITHSCORES]",
            "Returns the members that are only in the first set.")
        .traits(READONLY)
        .runs(handler(Operation.DIFF, Output.REPLY));
    api.define(
            "ZUNIONSTORE destination" + WEIGHTED_SYNTAX,
            "Stores the members that are in any of the sets.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.ZUNIONSTORE))
        .runs(handler(Operation.UNION, Output.STORE));
    api.define(
            "ZINTERSTORE destination" + WEIGHTED_SYNTAX,
            "Stores the members that are in all of the sets.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.ZINTERSTORE))
        .runs(handler(Operation.INTER, Output.STORE));
    api.define(
            "ZDIFFSTORE destination numkeys key [key ...]",
            "Stores the members that are only in the first set.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.ZDIFFSTORE))
        .runs(handler(Operation.DIFF, Output.STORE));
    api.define(
            "ZINTERCARD numkeys key [key ...] [LIMIT limit]",
            "Counts the members that are in all of the sets.")
        .traits(READONLY)
        .runs(handler(Operation.INTER, Output.COUNT));
  }

  private static CommandHandler handler(Operation operation, Output output) {
    return (context, arguments) -> run(context, arguments, operation, output);
  }

  private static Reply run(
      CommandContext context, List<ByteString> arguments, Operation operation, Output output) {
    Options options = new Options(arguments, output == Output.STORE ? 2 : 1);
    long keys = options.integer();
    if (keys < 1) {
      throw new CommandError(
          "ERR at least 1 input key is needed for '" + name(operation, output) + "' command");
    }
    Combination combination = new Combination(context.limits());
    options.next(keys).forEach(key -> combination.add(context, key));
    boolean acceptsWeights = operation != Operation.DIFF && output != Output.COUNT;
    boolean withScores = false;
    long limit = 0;
    while (options.hasNext()) {
      if (acceptsWeights && options.take("WEIGHTS")) {
        combination.setWeights(options.next(keys));
      } else if (acceptsWeights && options.take("AGGREGATE")) {
        combination.aggregateBy(options.next());
      } else if (output == Output.REPLY && options.take("WITHSCORES")) {
        withScores = true;
      } else if (output == Output.COUNT && options.take("LIMIT")) {
        limit = options.integer(0, Long.MAX_VALUE, "ERR LIMIT can't be negative");
      } else {
        throw Errors.syntax();
      }
    }
    if (output == Output.COUNT) {
      return Reply.integer(combination.sizeOfIntersection(limit));
    }
    ScoredList members =
        switch (operation) {
          case UNION -> combination.union();
          case INTER -> combination.intersection(0);
          case DIFF -> combination.difference();
        };
    members.sortByScore();
    return output == Output.STORE
        ? ZSetResults.store(context, arguments.get(1), members)
        : ZSetResults.reply(members, withScores);
  }

  private static String name(Operation operation, Output output) {
    String suffix =
        switch (output) {
          case REPLY -> "";
          case STORE -> "store";
          case COUNT -> "card";
        };
    return "z" + operation.name().toLowerCase(Locale.ROOT) + suffix;
  }
}
