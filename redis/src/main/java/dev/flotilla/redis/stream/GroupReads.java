package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.CommandTrait;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.stream.OpenGroup.Gain;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.PendingEntries.Pending;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;

/** The XREADGROUP command. An instance executes the command once. */
final class GroupReads {
  private final CommandContext context;
  private final ReadOptions options;
  private final ReadOptions.Member member;
  private final StreamNews news;

  private GroupReads(CommandContext context, ReadOptions options, ReadOptions.Member member) {
    this.context = context;
    this.news = new StreamNews(context.limits());
    this.options = options;
    this.member = member;
  }

  static void register(CommandTable.Builder table) {
    table.add(
        "XREADGROUP GROUP group consumer [COUNT count] [BLOCK milliseconds] [NOACK] STREAMS key"
            + " [key ...] id [id ...]",
        -7,
        new KeyPositions.Streams(4),
        "Gives a consumer its group's next entries, or its own pending ones, and may wait.",
        GroupReads::xreadgroup,
        WRITE,
        OpenGroup.LEVEL,
        new CommandTrait.WaitsFor(KeyType.STREAM));
  }

  private static Reply xreadgroup(CommandContext context, List<ByteString> arguments) {
    ReadOptions options = ReadOptions.parse(arguments, true, context.inScript());
    ReadOptions.Member member = options.member();
    if (member == null) {
      throw new CommandError("ERR Missing GROUP option for XREADGROUP");
    }
    GroupReads reads = new GroupReads(context, options, member);
    for (int i = 0; i < options.keys().size(); i++) {
      reads.read(options.keys().get(i), options.ids().get(i));
    }
    if (!reads.news.isEmpty()) {
      return reads.news.reply();
    }
    return options.blocks()
        ? context.blockInGroup(
            member.group(), options.keys(), options.timeoutMillis(), Reply.NULL_ARRAY, arguments)
        : Reply.NULL_ARRAY;
  }

  private void read(ByteString key, ByteString id) {
    TreeStream stream = TreeStream.open(context, key);
    OpenGroup group = OpenGroup.find(stream, member.group());
    if (group == null && context.isDiscarded()) {
      // Some data is not loaded yet, so the command will be rerun. Continue with the other streams,
      // so that their missing B+tree pages are fetched too.
      return;
    }
    if (group == null) {
      throw OpenGroup.noKeyOrGroup(key, member.group(), " in XREADGROUP with GROUP option");
    }
    Id after = parseAfter(id);
    long now = context.now();
    Consumer consumer = group.consumer(context, key, member.consumer(), now);
    Gain gain =
        after.equals(Id.MAX)
            ? deliver(key, group, consumer, now)
            : deliverAgain(key, group, consumer, after, now);
    group.save(consumer, gain, now);
  }

  /** Parses the ID after which to read. As in Redis, the maximum ID is equivalent to {@code >}. */
  private static Id parseAfter(ByteString argument) {
    if (StreamIds.is(argument, '$') || StreamIds.is(argument, '+')) {
      throw new CommandError(
          ("ERR The %1$s ID is meaningless in the context of XREADGROUP: you want to read the history"
                  + " of this consumer by specifying a proper ID, or use the > ID to get new messages."
                  + " The %1$s ID would just return an empty result set.")
              .formatted(argument.toStringUtf8()));
    }
    return StreamIds.is(argument, '>') ? Id.MAX : StreamIds.parse(argument, 0);
  }

  private int count() {
    return options.count() == 0 ? news.room() : (int) Math.min(options.count(), news.room());
  }

  private Gain deliver(ByteString key, OpenGroup group, Consumer consumer, long now) {
    Id last = group.group().lastId();
    if (last.compareTo(group.header.lastId()) >= 0 || news.roomInBytes() <= 0) {
      return Gain.NOTHING;
    }
    List<TreeStream.Item> entries = group.stream.after(last, count(), news.roomInBytes());
    if (group.stream.incomplete() && !options.noAck()) {
      group.pending.prefetch(consumer, last);
    }
    if (entries.isEmpty()) {
      return Gain.NOTHING;
    }
    news.add(key, news.entries(entries));
    group.pass(entries);
    if (options.noAck()) {
      return Gain.ENTRIES;
    }
    for (TreeStream.Item entry : entries) {
      group.pending.put(new Pending(entry.id(), consumer.number(), now, 1));
    }
    return Gain.PENDING_ENTRIES;
  }

  private Gain deliverAgain(
      ByteString key, OpenGroup group, Consumer consumer, Id after, long now) {
    long room = news.roomInBytes();
    List<Reply> entries = new ArrayList<>();
    Gain gain = Gain.NOTHING;
    for (Pending each : group.pending.between(after.next(), Id.MAX, count(), consumer)) {
      TreeStream.Item entry = group.stream.get(each.id());
      entries.add(entry == null ? news.deleted(each.id()) : news.entry(entry));
      if (entry != null) {
        group.pending.put(new Pending(each.id(), each.consumer(), now, each.deliveries() + 1));
        gain = Gain.ENTRIES;
      }
      if (group.stream.lookedUpBytes() >= room) {
        break;
      }
    }
    news.add(key, Reply.array(entries));
    return gain;
  }
}
