package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.READONLY;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.JobLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The subcommands of XINFO, which describe a stream, its groups and their consumers. */
final class StreamInfo {

  private static final long DEFAULT_COUNT = 10;

  private StreamInfo() {}

  static void register(CommandTable.Builder api) {
    api.container("XINFO", "Describes a stream.");
    api.define(
            "XINFO|STREAM key [FULL [COUNT count]]",
            "Returns a stream's length, ids and some entries.")
        .traits(READONLY)
        .runs(StreamInfo::stream);
    api.define("XINFO|GROUPS key", "Lists a stream's consumer groups, with how far each has read.")
        .traits(READONLY)
        .runs(StreamInfo::groups);
    api.define(
            "XINFO|CONSUMERS key group",
            "Lists a group's consumers, with their pending entries and idle times.")
        .traits(READONLY)
        .runs(StreamInfo::consumers);
  }

  private static Reply groups(CommandContext context, List<ByteString> arguments) {
    return describeGroups(open(context, arguments), new GroupInfo(context.limits())::describe);
  }

  private static Reply describeGroups(
      TreeStream stream, Function<OpenConsumerGroup, Reply> description) {
    return Reply.array(
        stream.groups().all().stream()
            .map(group -> description.apply(new OpenConsumerGroup(stream, group)))
            .toList());
  }

  private static Reply consumers(CommandContext context, List<ByteString> arguments) {
    OpenConsumerGroup group = OpenConsumerGroup.ofSubcommand(open(context, arguments), arguments);
    GroupInfo info = new GroupInfo(context.limits());
    long now = context.now();
    return Reply.array(
        group.consumers.all().stream()
            .map(consumer -> info.describe(group, consumer, now))
            .toList());
  }

  private static Reply stream(CommandContext context, List<ByteString> arguments) {
    TreeStream stream = open(context, arguments);
    StreamHeader header = StreamHeader.decode(stream.header());
    List<TreeStream.Item> first = stream.range(0, 1);
    // There is no radix tree, but clients expect these fields. Both report the number of nodes that
    // Redis would need if all entries were small.
    Reply blocks = Reply.integer(Math.ceilDiv(stream.size(), TreeStream.BLOCK_ENTRIES));
    List<Reply> info = new ArrayList<>();
    put(info, "length", Reply.integer(stream.size()));
    put(info, "radix-tree-keys", blocks);
    put(info, "radix-tree-nodes", blocks);
    put(info, "last-generated-id", StreamIds.reply(header.lastId()));
    put(info, "max-deleted-entry-id", StreamIds.reply(header.maxDeletedId()));
    put(info, "entries-added", Reply.integer(header.entriesAdded()));
    put(
        info,
        "recorded-first-entry-id",
        StreamIds.reply(first.isEmpty() ? Id.MIN : first.getFirst().id()));
    if (arguments.size() == 3) {
      put(info, "groups", Reply.integer(stream.groups().count()));
      put(info, "first-entry", entryOrNull(first));
      put(
          info,
          "last-entry",
          entryOrNull(stream.range(Math.max(0, stream.size() - 1), stream.size())));
    } else {
      long count = parseFullCount(arguments);
      GroupInfo groups = new GroupInfo(context.limits());
      put(
          info,
          "entries",
          new StreamReplyBuilder(context.limits()).entries(stream.range(0, count)));
      put(info, "groups", describeGroups(stream, group -> groups.describeFully(group, count)));
    }
    return Reply.map(info);
  }

  private static long parseFullCount(List<ByteString> arguments) {
    Options options = new Options(arguments, 3);
    if (!options.take("FULL")
        || (options.hasNext() && (options.remaining() != 2 || !options.take("COUNT")))) {
      throw Errors.subcommandSyntax(arguments);
    }
    long count = options.hasNext() ? options.integer() : DEFAULT_COUNT;
    if (count == 0) {
      return Long.MAX_VALUE;
    }
    return count < 0 ? DEFAULT_COUNT : count;
  }

  private static TreeStream open(CommandContext context, List<ByteString> arguments) {
    TreeStream stream = TreeStream.open(context, arguments.get(2));
    if (!stream.exists()) {
      throw Errors.noSuchKey();
    }
    return stream;
  }

  private static Reply entryOrNull(List<TreeStream.Item> items) {
    return items.isEmpty()
        ? Reply.NULL
        : new StreamReplyBuilder(JobLimits.ORDINARY).entry(items.getFirst());
  }

  static void put(List<Reply> info, String name, Reply value) {
    info.add(Reply.bulk(name));
    info.add(value);
  }
}
