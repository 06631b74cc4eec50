package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.waitsFor;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.stream.OpenConsumerGroup.Delivery;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.PendingEntries.Pending;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;

/** Executes one XREADGROUP command. */
final class GroupReads {
  private final CommandContext context;
  private final ReadOptions options;

  /** The names of the consumer group and of the reading consumer. */
  private final ReadOptions.Member member;

  private final StreamReplyBuilder replyBuilder;

  private GroupReads(CommandContext context, ReadOptions options, ReadOptions.Member member) {
    this.context = context;
    this.replyBuilder = new StreamReplyBuilder(context.limits());
    this.options = options;
    this.member = member;
  }

  static void register(CommandTable.Builder api) {
    api.define(
            "XREADGROUP GROUP group consumer [COUNT count] [BLOCK milliseconds] [NOACK] STREAMS key"
                + " [key ...] id [id ...]",
            "Gives a consumer its group's next entries, or its own pending ones, and may wait.")
        .traits(WRITE, waitsFor(KeyType.STREAM))
        .runs(GroupReads::xreadgroup);
  }

  private static Reply xreadgroup(CommandContext context, List<ByteString> arguments) {
    ReadOptions options = ReadOptions.parse(arguments, /* isGroupRead= */ true);
    ReadOptions.Member member = options.member();
    if (member == null) {
      throw new CommandError("ERR Missing GROUP option for XREADGROUP");
    }
    GroupReads reads = new GroupReads(context, options, member);
    for (int i = 0; i < options.keys().size(); i++) {
      reads.read(options.keys().get(i), options.ids().get(i));
    }
    if (!reads.replyBuilder.isEmpty()) {
      return reads.replyBuilder.build();
    }
    return options.blocks()
        ? context.blockInConsumerGroup(
            member.group(), options.keys(), options.timeoutMillis(), Reply.NULL_ARRAY, arguments)
        : Reply.NULL_ARRAY;
  }

  private void read(ByteString key, ByteString id) {
    TreeStream stream = TreeStream.open(context, key);
    OpenConsumerGroup group = OpenConsumerGroup.find(stream, member.group());
    if (group == null && context.isDiscarded()) {
      // The command will be rerun. Continue, so that the other streams' pages are fetched too.
      return;
    }
    if (group == null) {
      throw OpenConsumerGroup.noKeyOrGroup(key, member.group(), " in XREADGROUP with GROUP option");
    }
    Id after = parseAfter(id);
    long now = context.now();
    Consumer consumer = group.getOrCreateConsumer(context, key, member.consumer(), now);
    Delivery delivery =
        after.equals(Id.MAX)
            ? deliver(key, group, consumer, now)
            : redeliver(key, group, consumer, after, now);
    // A blocked command runs again whenever the stream changes. If that was a change too, idle
    // consumers would keep waking each other.
    if (delivery == Delivery.NOTHING && context.isRetry()) {
      stream.purgeDestroyedGroupsAndSave();
    } else {
      group.save(consumer, delivery, now);
    }
  }

  /** Parses the ID after which to read. As in Redis, the maximum ID is equivalent to {@code >}. */
  private static Id parseAfter(ByteString argument) {
    if (StreamIds.isSymbol(argument, '$') || StreamIds.isSymbol(argument, '+')) {
      throw new CommandError(
          ("ERR The %1$s ID is meaningless in the context of XREADGROUP: you want to read the history"
                  + " of this consumer by specifying a proper ID, or use the > ID to get new messages."
                  + " The %1$s ID would just return an empty result set.")
              .formatted(argument.toStringUtf8()));
    }
    return StreamIds.isSymbol(argument, '>') ? Id.MAX : StreamIds.parse(argument, 0);
  }

  private long count() {
    return options.count() == 0 ? Long.MAX_VALUE : options.count();
  }

  /** Delivers new entries. */
  private Delivery deliver(ByteString key, OpenConsumerGroup group, Consumer consumer, long now) {
    Id last = group.group().lastId();
    if (last.compareTo(group.header.lastId()) >= 0) {
      return Delivery.NOTHING;
    }
    List<TreeStream.Item> entries = group.stream.after(last, count());
    if (group.stream.hasMissingPages() && !options.noAck()) {
      // Also fetch the pages in which the repeated run will record the entries as pending.
      group.pending.prefetch(consumer, last);
    }
    if (entries.isEmpty()) {
      return Delivery.NOTHING;
    }
    replyBuilder.add(key, replyBuilder.entries(entries));
    group.advancePast(entries);
    if (options.noAck()) {
      return Delivery.ENTRIES;
    }
    for (TreeStream.Item entry : entries) {
      group.pending.put(new Pending(entry.id(), consumer.number(), now, 1));
    }
    return Delivery.PENDING_ENTRIES;
  }

  private Delivery redeliver(
      ByteString key, OpenConsumerGroup group, Consumer consumer, Id after, long now) {
    List<Reply> entries = new ArrayList<>();
    Delivery delivery = Delivery.NOTHING;
    for (Pending pending : group.pending.between(after.next(), Id.MAX, count(), consumer)) {
      TreeStream.Item entry = group.stream.get(pending.id());
      entries.add(
          entry == null ? replyBuilder.deletedEntry(pending.id()) : replyBuilder.entry(entry));
      if (entry != null) {
        group.pending.put(
            new Pending(pending.id(), pending.consumer(), now, pending.deliveries() + 1));
        delivery = Delivery.ENTRIES;
      }
      // Estimate the reply's size from the requested leaf pages, which may not be loaded yet.
      context.limits().checkElementLimits(entries.size(), group.stream.requestedLeafBytes());
    }
    replyBuilder.add(key, Reply.array(entries));
    return delivery;
  }
}
