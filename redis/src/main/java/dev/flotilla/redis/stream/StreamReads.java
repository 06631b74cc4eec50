package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.KeyPositions.FIRST;
import static dev.flotilla.redis.command.KeyPositions.STREAMS;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.CommandTrait;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.Pops;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.ReplyLimit;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;

/** The commands that read a stream's entries. */
final class StreamReads {
  private static final long ALL = Long.MAX_VALUE;

  /** The count of an XREAD that has waited and names none, as in Redis. */
  private static final long COUNT_AFTER_WAITING = 1000;

  private static final long DOES_NOT_BLOCK = -1;

  private StreamReads() {}

  static void register(CommandTable.Builder table) {
    table
        .add("XLEN key", 2, FIRST, "Counts the entries.", StreamReads::xlen, READONLY, FAST)
        .add(
            "XRANGE key start end [COUNT count]",
            -4,
            FIRST,
            "Returns the entries between two ids.",
            (context, arguments) -> range(context, arguments, false),
            READONLY)
        .add(
            "XREVRANGE key end start [COUNT count]",
            -4,
            FIRST,
            "Returns the entries between two ids, from the newest.",
            (context, arguments) -> range(context, arguments, true),
            READONLY)
        .add(
            "XREAD [COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]",
            -4,
            STREAMS,
            "Returns the entries after the given ids, and may wait for one.",
            StreamReads::xread,
            READONLY,
            new CommandTrait.WaitsFor(KeyType.STREAM));
  }

  private static Reply xlen(CommandContext context, List<ByteString> arguments) {
    return Reply.integer(TreeStream.open(context, arguments.get(1)).size());
  }

  private record Bound(Id id, boolean excluded) {
    static Bound parse(ByteString text, boolean upper) {
      long sequence = upper ? StreamIds.HIGHEST : 0;
      if (text.size() < 2 || text.byteAt(0) != '(') {
        return new Bound(StreamIds.parseBound(text, sequence), false);
      }
      Id id = StreamIds.parse(text.substring(1), sequence);
      if (id.equals(upper ? Id.MIN : Id.MAX)) {
        throw new CommandError("ERR invalid " + (upper ? "end" : "start") + " ID for the interval");
      }
      return new Bound(id, true);
    }
  }

  private static Reply range(CommandContext context, List<ByteString> arguments, boolean reverse) {
    Bound start = Bound.parse(arguments.get(reverse ? 3 : 2), false);
    Bound end = Bound.parse(arguments.get(reverse ? 2 : 3), true);
    long count = ALL;
    Options options = new Options(arguments, 4);
    while (options.hasNext()) {
      count = options.expect("COUNT").integer();
    }
    TreeStream stream = TreeStream.open(context, arguments.get(1));
    if (stream.exists() && count <= 0) {
      return Reply.NULL_ARRAY;
    }
    List<TreeStream.Item> items = between(stream, start, end, Math.max(0, count), reverse);
    return entries(reverse ? items.reversed() : items);
  }

  private static List<TreeStream.Item> between(
      TreeStream stream, Bound start, Bound end, long count, boolean fromEnd) {
    IndexRange range =
        IndexRange.between(
                stream.countBelow(start.id, start.excluded),
                stream.countBelow(end.id, !end.excluded))
            .take(count, fromEnd);
    return stream.incomplete() ? List.of() : stream.range(range.from(), range.to());
  }

  /**
   * @param count 0 if none is given
   */
  private record ReadOptions(
      long count, long timeoutMillis, List<ByteString> keys, List<ByteString> ids) {
    static ReadOptions parse(List<ByteString> arguments, boolean inScript) {
      long count = 0;
      long timeout = DOES_NOT_BLOCK;
      Options options = new Options(arguments, 1);
      while (!options.take("STREAMS", 1)) {
        if (options.take("BLOCK", 1)) {
          if (inScript) {
            throw Errors.quoting(
                "ERR ",
                arguments.getFirst(),
                " command is not allowed with BLOCK option from scripts");
          }
          timeout = Pops.timeoutOfMillis(options.next());
        } else if (options.take("NOACK")) {
          throw onlyForGroups("NOACK");
        } else if (options.take("GROUP", 2)) {
          throw onlyForGroups("GROUP");
        } else {
          count = Math.max(0, options.expect("COUNT").integer());
        }
      }
      if (options.remaining() % 2 != 0) {
        throw new CommandError(
            "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be"
                + " specified.");
      }
      return new ReadOptions(count, timeout, options.next(options.remaining() / 2), options.rest());
    }

    private static CommandError onlyForGroups(String option) {
      return new CommandError(
          "ERR The "
              + option
              + " option is only supported by XREADGROUP. You called XREAD instead.");
    }
  }

  private static Reply xread(CommandContext context, List<ByteString> arguments) {
    ReadOptions options = ReadOptions.parse(arguments, context.inScript());
    List<ByteString> keys = options.keys;
    long count = options.count > 0 ? options.count : context.isRetry() ? COUNT_AFTER_WAITING : ALL;
    List<ByteString> again = new ArrayList<>(arguments.subList(0, arguments.size() - keys.size()));
    News news = new News();
    for (int i = 0; i < keys.size(); i++) {
      ByteString key = keys.get(i);
      TreeStream stream =
          Pops.isPresent(context, key, KeyType.STREAM) ? TreeStream.open(context, key) : null;
      Id last = StreamHeader.decode(stream == null ? ByteString.EMPTY : stream.header()).lastId();
      Id after = parseAfter(options.ids.get(i), last);
      again.add(ByteString.copyFromUtf8(after.toString()));
      if (stream != null && after.compareTo(last) < 0) {
        news.add(
            key, between(stream, new Bound(after, true), new Bound(Id.MAX, false), count, false));
      }
    }
    if (!news.flat.isEmpty()) {
      return new Reply.Versioned(Reply.array(news.pairs), Reply.map(news.flat));
    }
    return options.timeoutMillis == DOES_NOT_BLOCK
        ? Reply.NULL_ARRAY
        : context.block(keys, options.timeoutMillis, Reply.NULL_ARRAY, again);
  }

  private static Id parseAfter(ByteString argument, Id last) {
    if (StreamIds.is(argument, '>')) {
      throw new CommandError(
          "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group>"
              + " <consumer> option.");
    }
    return StreamIds.is(argument, '$') ? last : StreamIds.parse(argument, 0);
  }

  /** The entries of several streams, which together must fit into a reply. */
  private static final class News {
    final List<Reply> pairs = new ArrayList<>();
    final List<Reply> flat = new ArrayList<>();
    private long count;
    private long bytes;

    void add(ByteString key, List<TreeStream.Item> items) {
      if (items.isEmpty()) {
        return;
      }
      count += items.size();
      for (TreeStream.Item item : items) {
        bytes += item.payload().size();
      }
      ReplyLimit.require(count, bytes);
      List<Reply> pair = List.of(Reply.bulk(key), entries(items));
      pairs.add(Reply.array(pair));
      flat.addAll(pair);
    }
  }

  static Reply entries(List<TreeStream.Item> items) {
    List<Reply> entries = new ArrayList<>(items.size());
    long strings = 0;
    for (TreeStream.Item item : items) {
      List<ByteString> fields = item.fields();
      strings += fields.size();
      ReplyLimit.require(strings / 2, 0);
      entries.add(entry(item.id(), fields));
    }
    return Reply.array(entries);
  }

  static Reply entry(Id id, List<ByteString> fields) {
    return Reply.array(StreamIds.reply(id), Reply.bulks(fields));
  }
}
