package dev.flotilla.redis.keys;

import static dev.flotilla.redis.command.CommandFlag.BARRIER;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.MASS_DELETION;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.tree.CollectionScan;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.DatabaseKeys;
import java.util.List;

/** Registers and implements the Redis commands that list, count or flush the keys of a database. */
public final class ListingCommands {
  /**
   * The minimum COUNT of SCAN. The key at which each numeric cursor resumes is stored in the
   * cluster, which costs a write per call, so the minimum is higher than Redis's default of ten.
   */
  private static final int MIN_SCAN_COUNT = 100;

  /**
   * The minimum COUNT of SCAN in a script. A script that needs a page of results usually does not
   * wait: it is run again from its start once the page has arrived from the nodes. This makes small
   * pages expensive. Pages cannot be much larger, because scripts pass them to {@code unpack},
   * which Redis limits to about 8,000 values.
   */
  private static final int MIN_SCAN_COUNT_IN_SCRIPT = 1000;

  private static final int MAX_SCAN_COUNT = 10_000;
  private static final ByteString MATCH_ALL = ByteString.copyFromUtf8("*");

  private ListingCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.GENERIC);
    api.define(
            "SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]",
            "Lists the next keys of the database.")
        .traits(READONLY, BARRIER)
        .runs(ListingCommands::scan);
    api.define("KEYS pattern", "Lists all keys that match a pattern.")
        .traits(READONLY, BARRIER)
        .runs(ListingCommands::keys);
    api.define("RANDOMKEY", "Returns a random key of the database.")
        .traits(READONLY, BARRIER)
        .runs(ListingCommands::randomKey);
    api.group(CommandGroup.SERVER);
    api.define("DBSIZE", "Counts the keys of the database.")
        .traits(READONLY, FAST, BARRIER)
        .runs(ListingCommands::dbsize);
    api.define("FLUSHDB [ASYNC | SYNC]", "Deletes the keys of the database.")
        .traits(WRITE, BARRIER, MASS_DELETION, SessionAction.FLUSH_DATABASE)
        .runs((context, arguments) -> flush(/* all= */ false, context, arguments));
    api.define("FLUSHALL [ASYNC | SYNC]", "Deletes the keys of all 16 databases.")
        .traits(WRITE, BARRIER, MASS_DELETION, SessionAction.FLUSH_ALL_DATABASES)
        .runs((context, arguments) -> flush(/* all= */ true, context, arguments));
  }

  private static Reply scan(CommandContext context, List<ByteString> arguments) {
    long cursor = CollectionScan.parseCursor(arguments.get(1));
    ByteString pattern = MATCH_ALL;
    ByteString type = null;
    long count = MIN_SCAN_COUNT;
    Options options = new Options(arguments, 2);
    while (options.hasNext()) {
      switch (options.require(2).keyword()) {
        case "MATCH" -> pattern = Arguments.pattern(options.next());
        case "TYPE" -> type = options.next();
        case "COUNT" -> count = options.integer();
        default -> throw Errors.syntax();
      }
      if (count < 1) {
        throw Errors.syntax();
      }
    }

    int minCount = context.inScript() ? MIN_SCAN_COUNT_IN_SCRIPT : MIN_SCAN_COUNT;
    int limit = Math.clamp(count, minCount, MAX_SCAN_COUNT);
    DatabaseKeys.Page page =
        context.keyspace(context.database()).scan(pattern, type, cursor, limit);
    return Reply.array(Reply.bulk(Integers.format(page.cursor())), Reply.bulks(page.names()));
  }

  private static Reply keys(CommandContext context, List<ByteString> arguments) {
    return Reply.bulks(
        context.keyspace(context.database()).matching(Arguments.pattern(arguments.get(1))));
  }

  /** A key that was found did exist, but the search can miss one that is being renamed. */
  private static Reply randomKey(CommandContext context, List<ByteString> arguments) {
    DatabaseKeys keys = context.keyspace(context.database());
    ByteString picked = new RandomKey(keys::first, context.random()).pick();
    return Reply.bulk(picked != null ? picked : keys.any());
  }

  private static Reply dbsize(CommandContext context, List<ByteString> arguments) {
    return Reply.integer(context.keyspace(context.database()).count());
  }

  /**
   * Implements FLUSHDB and FLUSHALL inside a MULTI or a script. Elsewhere, and for a MULTI with
   * nothing else, the connection's handler runs the registered {@code SessionAction} instead, which
   * deletes any number of keys.
   */
  private static Reply flush(boolean all, CommandContext context, List<ByteString> arguments) {
    context.checkMassDeletionAllowed(all ? "flushall" : "flushdb");
    for (int database : Arguments.flushedDatabases(all, arguments, context.database())) {
      context.keyspace(database).clear();
    }
    context.auditMassDeletion(Arguments.describeFlush(all, context.database()));
    return Reply.OK;
  }
}
