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

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.CONNECTION);
    api.define("SELECT index", "Selects one of the databases 0 to 15.")
        .traits(LOADING, STALE, FAST, CHANGES_CONNECTION, RUNS_LOCALLY, SessionAction.SELECT)
        .runs(SessionCommands::select);
    api.group(CommandGroup.TRANSACTIONS);
    api.define("MULTI", "Starts a transaction.")
        .traits(NOSCRIPT, LOADING, STALE, FAST)
        .traits(CHANGES_CONNECTION, NOT_QUEUED_IN_MULTI, RUNS_LOCALLY)
        .runsInSession(SessionAction.BEGIN_MULTI);
    api.define("EXEC", "Runs the queued commands atomically.")
        .traits(NOSCRIPT, LOADING, STALE, CHANGES_CONNECTION, NOT_QUEUED_IN_MULTI)
        .runsInSession(SessionAction.EXEC);
    api.define("DISCARD", "Drops the queued commands.")
        .traits(NOSCRIPT, LOADING, STALE, FAST)
        .traits(CHANGES_CONNECTION, NOT_QUEUED_IN_MULTI, RUNS_LOCALLY)
        .runsInSession(SessionAction.DISCARD);
    api.define("WATCH key [key ...]", "Makes the next EXEC fail if one of the keys has changed.")
        .traits(NOSCRIPT, LOADING, STALE, FAST)
        .traits(CHANGES_CONNECTION, NOT_QUEUED_IN_MULTI, BARRIER, SessionAction.WATCH)
        .runs(SessionCommands::watch);
    // The handler runs only in a MULTI, and EXEC unwatches anyway.
    api.define("UNWATCH", "Stops watching all keys.")
        .traits(NOSCRIPT, LOADING, STALE, FAST)
        .traits(CHANGES_CONNECTION, RUNS_LOCALLY, SessionAction.UNWATCH)
        .runs((context, arguments) -> Reply.OK);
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
