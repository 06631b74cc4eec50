package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.stream.OpenConsumerGroup.Delivery;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.PendingEntries.Pending;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.JobLimits;
import java.util.ArrayList;
import java.util.List;

/** The XCLAIM and XAUTOCLAIM commands, with which a consumer takes over pending entries. */
final class ClaimCommands {
  private static final long DEFAULT_COUNT = 100;
  private static final long MAX_COUNT = Long.MAX_VALUE / 16;

  /** The number of pending entries that XAUTOCLAIM examines for each entry that it may claim. */
  private static final int ATTEMPTS_FACTOR = 10;

  /** XAUTOCLAIM also returns its cursor after it has read so much of entries that are not idle. */
  private static final long MAX_SKIPPED_BYTES = 16 << 20;

  private ClaimCommands() {}

  static void register(CommandTable.Builder api) {
    api.define(
            "XCLAIM key group consumer min-idle-time id [id ...] [IDLE milliseconds]"
                + " [TIME unix-time-milliseconds] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID id]",
            "Transfers these pending entries to a consumer, if they are idle.")
        .traits(WRITE, FAST)
        .runs(ClaimCommands::xclaim);
    api.define(
            "XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID]",
            "Transfers the next idle pending entries to a consumer.")
        .traits(WRITE, FAST)
        .runs(ClaimCommands::xautoclaim);
  }

  /** The options of one claiming command, and the entries that it has claimed so far. */
  private static final class Claim {
    final long now;
    final long minIdleMillis;
    final List<Reply> claimed = new ArrayList<>();
    long deliveredAtMillis;

    /** The delivery count set by RETRYCOUNT, or negative to derive it from each entry's count. */
    long deliveries = -1;

    boolean onlyIds;
    private final StreamReplyBuilder replyBuilder;

    Claim(JobLimits limits, long now, long minIdleMillis) {
      this.now = now;
      this.minIdleMillis = minIdleMillis;
      this.deliveredAtMillis = now;
      replyBuilder = new StreamReplyBuilder(limits);
    }

    boolean isIdle(Pending entry) {
      return minIdleMillis <= 0 || now - entry.deliveredAtMillis() >= minIdleMillis;
    }

    void claimEntry(
        OpenConsumerGroup group, Consumer consumer, TreeStream.Item entry, long deliveriesBefore) {
      long count = deliveries >= 0 ? deliveries : deliveriesBefore + (onlyIds ? 0 : 1);
      group.pending.put(new Pending(entry.id(), consumer.number(), deliveredAtMillis, count));
      claimed.add(onlyIds ? StreamIds.reply(entry.id()) : replyBuilder.entry(entry));
    }

    /** Saves the stream, and updates the consumer's active time if it has claimed an entry. */
    void save(OpenConsumerGroup group, Consumer consumer) {
      group.save(consumer, claimed.isEmpty() ? Delivery.NOTHING : Delivery.PENDING_ENTRIES, now);
    }
  }

  private static Reply xclaim(CommandContext context, List<ByteString> arguments) {
    OpenConsumerGroup group = OpenConsumerGroup.of(context, arguments.get(1), arguments.get(2));
    Claim claim =
        new Claim(
            context.limits(),
            context.now(),
            parseInteger(arguments.get(4), "min-idle-time", "XCLAIM"));
    List<Id> ids =
        arguments.stream()
            .skip(5)
            .takeWhile(StreamIds::isId)
            .map(id -> StreamIds.parse(id, 0))
            .toList();
    boolean force = false;
    long time = claim.now;
    Id lastId = Id.MIN;
    Options options = new Options(arguments, 5 + ids.size());
    while (options.hasNext()) {
      if (options.take("FORCE")) {
        force = true;
      } else if (options.take("JUSTID")) {
        claim.onlyIds = true;
      } else if (options.take("IDLE", 1)) {
        time = claim.now - parseInteger(options.next(), "IDLE option", "XCLAIM");
      } else if (options.take("TIME", 1)) {
        time = parseInteger(options.next(), "TIME option", "XCLAIM");
      } else if (options.take("RETRYCOUNT", 1)) {
        claim.deliveries = parseInteger(options.next(), "RETRYCOUNT option", "XCLAIM");
      } else if (options.take("LASTID", 1)) {
        lastId = StreamIds.parse(options.next(), 0);
      } else {
        throw Errors.quoting("ERR Unrecognized XCLAIM option '", options.next(), "'");
      }
    }
    // The client's clock may be wrong.
    claim.deliveredAtMillis = time < 0 || time > claim.now ? claim.now : time;
    if (lastId.compareTo(group.group().lastId()) > 0) {
      group.setPosition(lastId, group.group().entriesRead());
    }
    Consumer consumer =
        group.getOrCreateConsumer(context, arguments.get(1), arguments.get(3), claim.now);
    for (Id id : ids) {
      Pending pending = group.pending.get(id);
      TreeStream.Item entry = pending != null || force ? group.stream.get(id) : null;
      if (entry == null) {
        group.pending.remove(id);
      } else if (pending == null || claim.isIdle(pending)) {
        claim.claimEntry(group, consumer, entry, pending == null ? 1 : pending.deliveries());
      }
    }
    claim.save(group, consumer);
    return Reply.array(claim.claimed);
  }

  private static Reply xautoclaim(CommandContext context, List<ByteString> arguments) {
    long minIdle = parseInteger(arguments.get(4), "min-idle-time", "XAUTOCLAIM");
    Id start = StreamIds.parseStart(arguments.get(5));
    Claim claim = new Claim(context.limits(), context.now(), minIdle);
    long count = DEFAULT_COUNT;
    Options options = new Options(arguments, 6);
    while (options.hasNext()) {
      if (options.take("JUSTID")) {
        claim.onlyIds = true;
      } else {
        count = options.expect("COUNT").integer(1, MAX_COUNT, "ERR COUNT must be > 0");
      }
    }
    OpenConsumerGroup group = OpenConsumerGroup.of(context, arguments.get(1), arguments.get(2));
    Consumer consumer =
        group.getOrCreateConsumer(context, arguments.get(1), arguments.get(3), claim.now);
    List<Reply> deleted = new ArrayList<>();
    long attempts = ATTEMPTS_FACTOR * count;
    long skippedBytes = 0;
    Id next = Id.MIN;
    for (Pending pending : group.pending.between(start, Id.MAX, attempts + 1)) {
      if (attempts-- == 0
          || claim.claimed.size() + deleted.size() == count
          || skippedBytes >= MAX_SKIPPED_BYTES) {
        next = pending.id();
        break;
      }
      long bytesBefore = group.stream.requestedLeafBytes();
      TreeStream.Item entry = group.stream.get(pending.id());
      long bytes = group.stream.requestedLeafBytes();
      skippedBytes += claim.isIdle(pending) ? 0 : bytes - bytesBefore;
      context.limits().checkElementLimits(claim.claimed.size(), bytes - skippedBytes);
      if (entry != null && claim.isIdle(pending)) {
        claim.claimEntry(group, consumer, entry, pending.deliveries());
      } else if (entry == null && !group.stream.hasMissingPages()) {
        group.pending.remove(pending.id());
        deleted.add(StreamIds.reply(pending.id()));
      }
    }
    claim.save(group, consumer);
    return Reply.array(StreamIds.reply(next), Reply.array(claim.claimed), Reply.array(deleted));
  }

  private static long parseInteger(ByteString argument, String name, String command) {
    return Arguments.integer(argument, "ERR Invalid " + name + " argument for " + command);
  }
}
