package dev.flotilla.redis.session;

import static dev.flotilla.redis.command.CommandFlag.BARRIER;
import static dev.flotilla.redis.command.CommandFlag.CHANGES_CONNECTION;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.NOT_QUEUED_IN_MULTI;
import static dev.flotilla.redis.command.CommandFlag.RUNS_LOCALLY;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import java.util.List;

/**
 * The commands that change the state of a {@link RedisSession}, which executes most of them itself,
 * as their {@link SessionAction} specifies. MULTI and DISCARD do not need the cluster, so they
 * never fail with a transient error. If MULTI failed, the following commands could run
 * non-atomically, and if DISCARD failed, the connection would remain in its MULTI.
 */
public final class SessionCommands {
  private SessionCommands() {}

  public static void register(CommandTable.Builder table) {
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
            FAST,
            CHANGES_CONNECTION,
            RUNS_LOCALLY,
            SessionAction.SELECT)
        .group(CommandGroup.TRANSACTIONS)
        .add(
            "MULTI",
            1,
            KeyPositions.NONE,
            "Starts a transaction.",
            null,
            NOSCRIPT,
            LOADING,
            STALE,
            FAST,
            CHANGES_CONNECTION,
            NOT_QUEUED_IN_MULTI,
            RUNS_LOCALLY,
            SessionAction.BEGIN_MULTI)
        .add(
            "EXEC",
            1,
            KeyPositions.NONE,
            "Runs the queued commands atomically.",
            null,
            NOSCRIPT,
            LOADING,
            STALE,
            CHANGES_CONNECTION,
            NOT_QUEUED_IN_MULTI,
            SessionAction.EXEC)
        .add(
            "DISCARD",
            1,
            KeyPositions.NONE,
            "Drops the queued commands.",
            null,
            NOSCRIPT,
            LOADING,
            STALE,
            FAST,
            CHANGES_CONNECTION,
            NOT_QUEUED_IN_MULTI,
            RUNS_LOCALLY,
            SessionAction.DISCARD)
        .add(
            "WATCH key [key ...]",
            -2,
            KeyPositions.ALL,
            "Makes the next EXEC fail if one of the keys has changed.",
            SessionCommands::watch,
            NOSCRIPT,
            LOADING,
            STALE,
            FAST,
            CHANGES_CONNECTION,
            NOT_QUEUED_IN_MULTI,
            BARRIER,
            SessionAction.WATCH)
        .add(
            "UNWATCH",
            1,
            KeyPositions.NONE,
            "Stops watching all keys.",
            (context, arguments) -> Reply.OK, // runs only in a MULTI, and EXEC unwatches anyway
            NOSCRIPT,
            LOADING,
            STALE,
            FAST,
            CHANGES_CONNECTION,
            RUNS_LOCALLY,
            SessionAction.UNWATCH);
  }

  private static Reply select(CommandContext context, List<ByteString> arguments) {
    context.select(Arguments.database(arguments.get(1)));
    return Reply.OK;
  }

  private static Reply watch(CommandContext context, List<ByteString> arguments) {
    context.watch(arguments.subList(1, arguments.size()));
    return Reply.OK;
  }
}
