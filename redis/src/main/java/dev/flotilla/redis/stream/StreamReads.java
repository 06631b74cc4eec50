package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandTrait.waitsFor;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.Pops;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;

/** The commands that read a stream's entries. */
final class StreamReads {
  private static final long NO_LIMIT = Long.MAX_VALUE;

  private StreamReads() {}

  static void register(CommandTable.Builder api) {
    api.define("XLEN key", "Counts the entries.").traits(READONLY, FAST).runs(StreamReads::xlen);
    api.define("XRANGE key start end [COUNT count]", "Returns the entries between two ids.")
        .traits(READONLY)
        .runs((context, arguments) -> range(context, arguments, /* reverse= */ false));
    api.define(
            "XREVRANGE key end start [COUNT count]",
            "Returns the entries between two ids, from the newest.")
        .traits(READONLY)
        .runs((context, arguments) -> range(context, arguments, /* reverse= */ true));
    api.define(
            "XREAD [COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]",
            "Returns the entries after the given ids, or the last entry for `+`, and may wait for one.")
        .traits(READONLY, waitsFor(KeyType.STREAM))
        .runs(StreamReads::xread);
  }

  private static Reply xlen(CommandContext context, List<ByteString> arguments) {
    return Reply.integer(TreeStream.open(context, arguments.get(1)).size());
  }

  private static Reply range(CommandContext context, List<ByteString> arguments, boolean reverse) {
    Id start = StreamIds.parseStart(arguments.get(reverse ? 3 : 2));
    Id end = StreamIds.parseEnd(arguments.get(reverse ? 2 : 3));
    long count = NO_LIMIT;
    Options options = new Options(arguments, 4);
    while (options.hasNext()) {
      count = options.expect("COUNT").integer();
    }
    TreeStream stream = TreeStream.open(context, arguments.get(1));
    if (stream.exists() && count <= 0) {
      return Reply.NULL_ARRAY;
    }
    List<TreeStream.Item> items = between(stream, start, end, Math.max(0, count), reverse);
    return new StreamReplyBuilder(context.limits()).entries(reverse ? items.reversed() : items);
  }

  private static List<TreeStream.Item> between(
      TreeStream stream, Id start, Id end, long count, boolean fromEnd) {
    IndexRange range =
        IndexRange.between(
                stream.countBelow(start, /* orEqual= */ false),
                stream.countBelow(end, /* orEqual= */ true))
            .take(count, fromEnd);
    // If a page is missing, the positions are only estimates, and the command will be rerun.
    return stream.hasMissingPages() ? List.of() : stream.range(range.from(), range.to());
  }

  private static Reply xread(CommandContext context, List<ByteString> arguments) {
    ReadOptions options = ReadOptions.parse(arguments, /* isGroupRead= */ false);
    List<ByteString> keys = options.keys();
    long count = options.count() > 0 ? options.count() : NO_LIMIT;
    // The retry of a blocked command gets these arguments, in which $ and + are replaced by IDs.
    List<ByteString> retryArguments =
        new ArrayList<>(arguments.subList(0, arguments.size() - keys.size()));
    StreamReplyBuilder replyBuilder = new StreamReplyBuilder(context.limits());
    for (int i = 0; i < keys.size(); i++) {
      ByteString key = keys.get(i);
      // A key of another type is an error before the command has blocked, and absent afterwards.
      TreeStream stream =
          Pops.isPresent(context, key, KeyType.STREAM) ? TreeStream.open(context, key) : null;
      Id last = StreamHeader.decode(stream == null ? ByteString.EMPTY : stream.header()).lastId();
      Id after = parseAfter(options.ids().get(i), last);
      retryArguments.add(ByteString.copyFromUtf8(after.toString()));
      boolean wantsLast = StreamIds.isSymbol(options.ids().get(i), '+');
      if (stream != null && (wantsLast || after.compareTo(last) < 0)) {
        List<TreeStream.Item> items =
            wantsLast
                ? between(stream, Id.MIN, Id.MAX, 1, /* fromEnd= */ true)
                : between(stream, after.next(), Id.MAX, count, /* fromEnd= */ false);
        if (!items.isEmpty()) {
          replyBuilder.add(key, replyBuilder.entries(items));
        }
      }
    }
    if (!replyBuilder.isEmpty()) {
      return replyBuilder.build();
    }
    return options.blocks()
        ? context.block(keys, options.timeoutMillis(), Reply.NULL_ARRAY, retryArguments)
        : Reply.NULL_ARRAY;
  }

  private static Id parseAfter(ByteString argument, Id last) {
    if (StreamIds.isSymbol(argument, '>')) {
      throw new CommandError(
          "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group>"
              + " <consumer> option.");
    }
    return StreamIds.isSymbol(argument, '$') || StreamIds.isSymbol(argument, '+')
        ? last
        : StreamIds.parse(argument, 0);
  }
}
