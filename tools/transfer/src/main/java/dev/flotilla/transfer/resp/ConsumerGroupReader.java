package dev.flotilla.transfer.resp;

import static dev.flotilla.transfer.resp.RedisReplies.bytes;
import static dev.flotilla.transfer.resp.RedisReplies.integer;
import static dev.flotilla.transfer.resp.RedisReplies.item;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeStream;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Reads a Redis stream's consumer groups, each followed by its consumers and pending entries. */
final class ConsumerGroupReader {
  private static final int PAGE_SIZE = 1_000;

  private final RedisLink link;
  private final ByteString key;
  private final LongSupplier clockMillis;
  private final Consumer<Reply> errorHandler;

  /** Creates a reader, whose clock converts idle times to delivery times. */
  ConsumerGroupReader(
      RedisLink link, ByteString key, LongSupplier clockMillis, Consumer<Reply> errorHandler) {
    this.link = link;
    this.key = key;
    this.clockMillis = clockMillis;
    this.errorHandler = errorHandler;
  }

  void read(long entriesAdded, Consumer<Element> elements) {
    for (Reply groupInfo : list("XINFO", "GROUPS", key)) {
      Map<String, Reply> fields = RedisReplies.fields(groupInfo);
      ByteString group = bytes(fields.getOrDefault("name", Reply.NULL));
      // Redis 8.8 caps entries-read at entries-added, so a higher value could not be copied.
      long read =
          fields.get("entries-read") instanceof Reply.Int count
              ? Math.min(count.value(), entriesAdded)
              : -1;
      elements.accept(
          new Element.Group(
              group,
              RedisReplies.streamId(fields.getOrDefault("last-delivered-id", Reply.NULL)),
              read));
      if (!Reply.ZERO.equals(fields.get("consumers"))) {
        readConsumers(group, elements);
      }
      if (!Reply.ZERO.equals(fields.get("pending"))) {
        readPending(
            group,
            fields.get("pending") instanceof Reply.Int count ? count.value() : Long.MAX_VALUE,
            elements);
      }
    }
  }

  private void readConsumers(ByteString group, Consumer<Element> elements) {
    for (Reply consumer : list("XINFO", "CONSUMERS", key, group)) {
      ByteString name = bytes(RedisReplies.fields(consumer).getOrDefault("name", Reply.NULL));
      // A stream that a migration has written assigns the pending entries that XNACK has released
      // to a placeholder consumer with an empty name, which is skipped here.
      if (!name.isEmpty()) {
        // The consumer counts as seen just now, and its active time is unset (-1).
        elements.accept(new Element.Consumer(group, name, clockMillis.getAsLong(), -1));
      }
    }
  }

  private void readPending(ByteString group, long expected, Consumer<Element> elements) {
    long remaining = expected;
    for (String from = "-"; from != null; ) {
      List<? extends Reply> entries = list("XPENDING", key, group, from, "+", PAGE_SIZE);
      long now = clockMillis.getAsLong();
      TreeStream.Id id = TreeStream.Id.MIN;
      for (Reply entry : entries) {
        id = RedisReplies.streamId(item(entry, 0));
        ByteString owner =
            item(entry, 1) instanceof Reply.Bulk name ? name.value() : ByteString.EMPTY;
        // Redis reports a negative idle time for an entry that XNACK has released. Such an entry
        // gets the delivery time 0, so that its copy can be claimed immediately too.
        long idle = integer(item(entry, 2));
        elements.accept(
            new Element.Pending(
                group, id, owner, idle < 0 ? 0 : now - idle, integer(item(entry, 3))));
      }
      // A server may return fewer entries than were asked for.
      remaining -= entries.size();
      boolean hasMore = entries.size() >= PAGE_SIZE || (remaining > 0 && !entries.isEmpty());
      String next = ElementPage.after(id);
      from = hasMore && !from.equals(next) ? next : null;
    }
  }

  private List<? extends Reply> list(Object... arguments) {
    Reply reply = link.tryCall(arguments);
    if (!(reply instanceof Reply.Failure)) {
      return RedisReplies.items(reply);
    }
    // A group that is destroyed during this read counts as empty. The migration is notified that
    // the stream has changed, and reads the stream again.
    if (!reply.isError("NOGROUP")) {
      errorHandler.accept(reply);
    }
    return List.of();
  }
}
