package dev.flotilla.redis.engine;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.engine.DatabaseListing.Question;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.LimitExceeded;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The commands that list keys. A list shows the writes of its batch, but no commit checks it, so
 * another client's new key may be missing even in a MULTI or a script.
 */
public final class ListingCommands {
  /** Each call of SCAN costs a write, so it takes more keys than Redis's ten. */
  private static final int MIN_SCANNED = 100;

  /**
   * A script runs again from its start for each page, so small pages cost it much. Scripts pass
   * pages to {@code unpack}, which Redis limits to about 8,000 values.
   */
  private static final int MIN_SCANNED_IN_SCRIPT = 1000;

  private static final int MAX_SCANNED = 10_000;
  private static final ByteString ANY = ByteString.copyFromUtf8("*");

  private ListingCommands() {}

  public static void register(CommandTable.Builder table) {
    table
        .group(CommandGroup.GENERIC)
        .add(
            "SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]",
            -2,
            KeyPositions.NONE,
            "Lists the next keys of the database.",
            ListingCommands::scan,
            READONLY)
        .add(
            "KEYS pattern",
            2,
            KeyPositions.NONE,
            "Lists all keys that match a pattern.",
            ListingCommands::keys,
            READONLY)
        .group(CommandGroup.SERVER)
        .add(
            "DBSIZE",
            1,
            KeyPositions.NONE,
            "Counts the keys of the database by listing them.",
            ListingCommands::dbsize,
            READONLY,
            FAST)
        .add(
            "FLUSHDB [ASYNC | SYNC]",
            -1,
            KeyPositions.NONE,
            "Deletes the keys of the database.",
            (context, arguments) -> flush(false, (JobContext) context, arguments),
            WRITE)
        .add(
            "FLUSHALL [ASYNC | SYNC]",
            -1,
            KeyPositions.NONE,
            "Deletes the keys of all 16 databases.",
            (context, arguments) -> flush(true, (JobContext) context, arguments),
            WRITE);
  }

  private static Reply scan(CommandContext context, List<ByteString> arguments) {
    long cursor = cursor(arguments.get(1));
    ByteString pattern = ANY;
    ByteString type = null;
    long count = MIN_SCANNED;
    for (int i = 2; i < arguments.size(); i += 2) {
      if (i + 1 == arguments.size()) {
        throw Errors.syntax();
      }
      ByteString value = arguments.get(i + 1);
      switch (Arguments.keyword(arguments.get(i))) {
        case "MATCH" -> pattern = value;
        case "TYPE" -> type = value;
        case "COUNT" -> count = Arguments.integer(value);
        default -> throw Errors.syntax();
      }
      if (count < 1) {
        throw Errors.syntax();
      }
    }
    ByteString prefix = RedisKeys.prefix(context.database());
    int least = context.inScript() ? MIN_SCANNED_IN_SCRIPT : MIN_SCANNED;
    int limit = Math.clamp(count, least, MAX_SCANNED);
    Question question = new Question(prefix, pattern, type, cursor, limit, false);
    JobContext job = (JobContext) context;
    DatabaseListing.Result listed = ask(job, question, false);
    return Reply.array(
        Reply.bulk(Integers.format(listed.cursor)), Reply.bulks(names(job, question, listed)));
  }

  private static long cursor(ByteString text) {
    try {
      return text.isEmpty() ? 0 : Long.parseUnsignedLong(text.toStringUtf8());
    } catch (NumberFormatException e) {
      throw new CommandError("ERR invalid cursor");
    }
  }

  private static Reply keys(CommandContext context, List<ByteString> arguments) {
    JobContext job = (JobContext) context;
    Question question = all(context.database(), arguments.get(1), false);
    return Reply.bulks(names(job, question, ask(job, question, false)));
  }

  private static Reply dbsize(CommandContext context, List<ByteString> arguments) {
    JobContext job = (JobContext) context;
    DatabaseListing.Result listed = ask(job, all(context.database(), ANY, true), false);
    long count = listed.count;
    for (BatchKey key : written(job, listed)) {
      job.run.need(key);
      count += (key.current() == null ? 0 : 1) - (key.stored == null ? 0 : 1);
    }
    return Reply.integer(Math.max(0, count));
  }

  /** In a MULTI or a script. Outside, the session deletes any number of keys in steps. */
  private static Reply flush(boolean all, JobContext job, List<ByteString> arguments) {
    for (int database : flushed(all, arguments, job.database())) {
      Question question = all(database, ANY, false);
      DatabaseView view = job.inDatabase(database);
      names(job, question, ask(job, question, true)).forEach(view::erase);
    }
    return Reply.OK;
  }

  /** The databases that FLUSHDB or FLUSHALL empties. */
  static int[] flushed(boolean all, List<ByteString> arguments, int selected) {
    if (arguments.size() > 2
        || (arguments.size() == 2
            && !Arguments.is(arguments.get(1), "SYNC")
            && !Arguments.is(arguments.get(1), "ASYNC"))) {
      throw Errors.syntax();
    }
    return all ? IntStream.range(0, CommandContext.DATABASES).toArray() : new int[] {selected};
  }

  private static Question all(int database, ByteString pattern, boolean countOnly) {
    return new Question(RedisKeys.prefix(database), pattern, null, 0, Long.MAX_VALUE, countOnly);
  }

  private static DatabaseListing.Result ask(JobContext job, Question question, boolean write) {
    job.require(question.range(), write);
    DatabaseListing.Result listed = job.run.reads.listing(question);
    if (listed == null) {
      job.run.miss();
      return new DatabaseListing.Result(question.range());
    }
    if (listed.error != null) {
      throw new LimitExceeded(listed.error.text().toStringUtf8());
    }
    return listed;
  }

  /** The listed keys as the client names them, corrected by the writes of this run. */
  private static List<ByteString> names(
      JobContext job, Question question, DatabaseListing.Result listed) {
    Collection<ByteString> stored = listed.keys;
    List<BatchKey> written = written(job, listed);
    if (!written.isEmpty()) {
      Glob glob = Glob.of(question.pattern());
      stored = new LinkedHashSet<>(stored);
      for (BatchKey key : written) {
        Item item = key.current();
        if (item != null && question.accepts(glob, key.name, item.type())) {
          stored.add(key.name);
        } else {
          stored.remove(key.name);
        }
      }
    }
    return stored.stream().map(name -> name.substring(question.prefix().size())).toList();
  }

  private static List<BatchKey> written(JobContext job, DatabaseListing.Result listed) {
    List<BatchKey> written = new ArrayList<>();
    for (BatchKey key : job.run.reads.keys()) {
      if (key.version != null && listed.covered.contains(key.name)) {
        job.run.look(key);
        written.add(key);
      }
    }
    return written;
  }
}
