package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.PendingEntries.Pending;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.JobLimits;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** XACK and XPENDING, which acknowledge and list a consumer group's pending entries. */
final class PendingCommands {
  // A search for idle entries examines growing batches, because each may cost a read.
  private static final long INITIAL_BATCH_SIZE = 256;
  private static final long MAX_BATCH_SIZE = 65_536;

  private PendingCommands() {}

  static void register(CommandTable.Builder api) {
    api.define(
            "XACK key group id [id ...]",
            "Acknowledges entries, so that they are no longer pending.")
        .traits(WRITE, FAST)
        .runs(PendingCommands::xack);
    api.define(
            "XPENDING key group [[IDLE min-idle-time] start end count [consumer]]",
            "Counts or lists the entries that a group has not acknowledged.")
        .traits(READONLY)
        .runs(PendingCommands::xpending);
  }

  private static Reply xack(CommandContext context, List<ByteString> arguments) {
    OpenConsumerGroup group =
        OpenConsumerGroup.find(TreeStream.open(context, arguments.get(1)), arguments.get(2));
    if (group == null) {
      return Reply.ZERO;
    }
    long removed = 0;
    for (ByteString argument : arguments.subList(3, arguments.size())) {
      removed += group.pending.remove(StreamIds.parse(argument, 0)) ? 1 : 0;
    }
    group.stream.purgeDestroyedGroupsAndSave();
    return Reply.integer(removed);
  }

  private record Search(
      long minIdleMillis, Id first, Id last, long count, @Nullable ByteString consumer) {
    static Search parse(List<ByteString> arguments) {
      if (arguments.size() < 6 || arguments.size() > 9) {
        throw Errors.syntax();
      }
      Options options = new Options(arguments, 3);
      long minIdle = options.take("IDLE") ? options.integer() : 0;
      List<ByteString> bounds = options.require(3).next(2);
      long count = Math.max(0, options.integer());
      return new Search(
          minIdle,
          StreamIds.parseStart(bounds.getFirst()),
          StreamIds.parseEnd(bounds.getLast()),
          count,
          options.hasNext() ? options.next() : null);
    }
  }

  private static Reply xpending(CommandContext context, List<ByteString> arguments) {
    Search search = arguments.size() == 3 ? null : Search.parse(arguments);
    OpenConsumerGroup group = OpenConsumerGroup.of(context, arguments.get(1), arguments.get(2));
    return search == null ? summary(group) : list(group, search, context.now(), context.limits());
  }

  private static Reply summary(OpenConsumerGroup group) {
    List<Pending> first = group.pending.between(Id.MIN, Id.MAX, 1);
    Id last = group.pending.last();
    if (first.isEmpty() || last == null) {
      return Reply.array(Reply.ZERO, Reply.NULL, Reply.NULL, Reply.NULL_ARRAY);
    }
    List<Reply> owners = new ArrayList<>();
    for (Consumer consumer : group.consumers.all()) {
      long count = group.pending.countOf(consumer);
      if (count > 0) {
        owners.add(Reply.array(Reply.bulk(consumer.name()), Reply.bulk(Long.toString(count))));
      }
    }
    return Reply.array(
        Reply.integer(group.pending.count()),
        StreamIds.reply(first.getFirst().id()),
        StreamIds.reply(last),
        Reply.array(owners));
  }

  private static Reply list(OpenConsumerGroup group, Search search, long now, JobLimits limits) {
    Consumer owner = search.consumer == null ? null : group.consumers.find(search.consumer);
    if (search.consumer != null && owner == null) {
      return Reply.EMPTY_ARRAY;
    }
    List<Reply> found = new ArrayList<>();
    long bytes = 0;
    Id from = search.first;
    long batchSize = search.minIdleMillis > 0 ? INITIAL_BATCH_SIZE : search.count;
    for (; found.size() < search.count; batchSize = Math.min(4 * batchSize, MAX_BATCH_SIZE)) {
      List<Pending> entries =
          owner == null
              ? group.pending.between(from, search.last, batchSize)
              : group.pending.between(from, search.last, batchSize, owner);
      for (Pending entry : entries) {
        long idle = Math.max(0, now - entry.deliveredAtMillis());
        if (idle >= search.minIdleMillis && found.size() < search.count) {
          ByteString name = group.consumers.nameOf(entry.consumer());
          bytes += name.size();
          found.add(
              Reply.array(
                  StreamIds.reply(entry.id()),
                  Reply.bulk(name),
                  Reply.integer(idle),
                  Reply.integer(entry.deliveries())));
        }
      }
      limits.checkElementLimits(found.size(), bytes);
      if (entries.size() < batchSize || entries.getLast().id().equals(search.last)) {
        break;
      }
      from = entries.getLast().id().next();
    }
    return Reply.array(found);
  }
}
