package dev.flotilla.redis.engine;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import java.util.List;

/** The commands that change a {@link RedisSession}. It runs most of them itself. */
public final class SessionCommands {
  private SessionCommands() {}

  public static void register(CommandTable.Builder table) {
    CommandFlag[] flags = {NOSCRIPT, LOADING, STALE, FAST};
    table
        .group(CommandGroup.CONNECTION)
        .add(
            "SELECT index",
            2,
            KeyPositions.NONE,
            "Selects one of the databases 0 to 15.",
            SessionCommands::select,
            LOADING,
            STALE,
            FAST)
        .group(CommandGroup.TRANSACTIONS)
        .add("MULTI", 1, KeyPositions.NONE, "Begins to queue commands.", null, flags)
        .add(
            "EXEC",
            1,
            KeyPositions.NONE,
            "Runs the queued commands at one instant.",
            null,
            NOSCRIPT,
            LOADING,
            STALE)
        .add("DISCARD", 1, KeyPositions.NONE, "Drops the queued commands.", null, flags)
        .add(
            "WATCH key [key ...]",
            -2,
            KeyPositions.ALL,
            "Makes the next EXEC fail if one of the keys has changed.",
            SessionCommands::watch,
            flags)
        .add(
            "UNWATCH",
            1,
            KeyPositions.NONE,
            "Forgets the watched keys.",
            (context, arguments) -> Reply.OK, // in a MULTI, whose EXEC forgets them anyway
            flags);
  }

  /** Whether it runs at once instead of being queued. */
  static boolean runsInMulti(CommandSpec spec) {
    return switch (spec.name()) {
      case "multi", "exec", "discard", "watch", "quit", "reset" -> true;
      default -> false;
    };
  }

  /**
   * WATCH needs the revisions that the earlier writes get. The others may take long, and must not
   * hold up a lane.
   */
  static boolean isBarrier(CommandSpec spec) {
    return switch (spec.name()) {
      case "watch", "scan", "keys", "dbsize", "flushdb", "flushall" -> true;
      default -> spec.has(CommandFlag.BLOCKING) || PubSubCommands.changesSubscriptions(spec);
    };
  }

  static int database(ByteString argument) {
    long number = Arguments.integer(argument);
    if (number != (int) number) {
      throw new CommandError(
          "ERR value is out of range, value must between -2147483648 and 2147483647");
    }
    if (number < 0 || number >= CommandContext.DATABASES) {
      throw new CommandError("ERR DB index is out of range");
    }
    return (int) number;
  }

  private static Reply select(CommandContext context, List<ByteString> arguments) {
    ((JobContext) context).select(database(arguments.get(1)));
    return Reply.OK;
  }

  private static Reply watch(CommandContext context, List<ByteString> arguments) {
    ((JobContext) context).watch(arguments.subList(1, arguments.size()));
    return Reply.OK;
  }
}
