package dev.flotilla.redis.stream;

import static dev.flotilla.redis.stream.StreamInfo.put;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.GroupConsumers;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.PendingEntries.Pending;
import dev.flotilla.redis.tree.StreamGroups;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.JobLimits;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the descriptions of consumer groups and consumers for one XINFO reply, and checks their
 * total size against the {@link JobLimits}.
 */
final class GroupInfo {
  private long elements;
  private long bytes;
  private final JobLimits limits;

  GroupInfo(JobLimits limits) {
    this.limits = limits;
  }

  /** Describes a group for XINFO GROUPS. */
  Reply describe(OpenConsumerGroup group) {
    List<Reply> info = new ArrayList<>();
    put(info, "name", name(group.group().name()));
    put(info, "consumers", Reply.integer(group.consumers.count()));
    put(info, "pending", Reply.integer(group.pending.count()));
    putPosition(info, group);
    return Reply.map(info);
  }

  /** Describes a consumer for XINFO CONSUMERS. */
  Reply describe(OpenConsumerGroup group, Consumer consumer, long now) {
    long active = consumer.activeAtMillis();
    List<Reply> info = new ArrayList<>();
    put(info, "name", name(consumer.name()));
    put(info, "pending", Reply.integer(group.pending.countOf(consumer)));
    put(info, "idle", Reply.integer(Math.max(0, now - consumer.seenAtMillis())));
    put(
        info,
        "inactive",
        Reply.integer(active == GroupConsumers.NEVER ? -1 : Math.max(0, now - active)));
    return Reply.map(info);
  }

  /**
   * Describes a group for XINFO STREAM FULL, with up to {@code count} pending entries for the group
   * and for each consumer.
   */
  Reply describeFully(OpenConsumerGroup group, long count) {
    List<Reply> pending = new ArrayList<>();
    for (Pending entry : group.pending.between(Id.MIN, Id.MAX, count)) {
      pending.add(
          Reply.array(
              StreamIds.reply(entry.id()),
              name(group.consumers.nameOf(entry.consumer())),
              Reply.integer(entry.deliveredAtMillis()),
              Reply.integer(entry.deliveries())));
    }
    List<Reply> info = new ArrayList<>();
    put(info, "name", name(group.group().name()));
    putPosition(info, group);
    put(info, "pel-count", Reply.integer(group.pending.count()));
    put(info, "pending", Reply.array(pending));
    put(
        info,
        "consumers",
        Reply.array(
            group.consumers.all().stream()
                .map(consumer -> describeFully(group, consumer, count))
                .toList()));
    return Reply.map(info);
  }

  private Reply describeFully(OpenConsumerGroup group, Consumer consumer, long count) {
    List<Reply> pending = new ArrayList<>();
    for (Pending entry : group.pending.between(Id.MIN, Id.MAX, count, consumer)) {
      limits.checkElementLimits(++elements, bytes);
      pending.add(
          Reply.array(
              StreamIds.reply(entry.id()),
              Reply.integer(entry.deliveredAtMillis()),
              Reply.integer(entry.deliveries())));
    }
    List<Reply> info = new ArrayList<>();
    put(info, "name", name(consumer.name()));
    put(info, "seen-time", Reply.integer(consumer.seenAtMillis()));
    put(info, "active-time", Reply.integer(consumer.activeAtMillis()));
    put(info, "pel-count", Reply.integer(group.pending.countOf(consumer)));
    put(info, "pending", Reply.array(pending));
    return Reply.map(info);
  }

  private static void putPosition(List<Reply> info, OpenConsumerGroup group) {
    long read = group.group().entriesRead();
    put(info, "last-delivered-id", StreamIds.reply(group.group().lastId()));
    put(info, "entries-read", read == StreamGroups.UNKNOWN ? Reply.NULL : Reply.integer(read));
    put(info, "lag", group.lag());
  }

  private Reply name(ByteString name) {
    bytes += name.size();
    limits.checkElementLimits(++elements, bytes);
    return Reply.bulk(name);
  }
}
