package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.GroupConsumers;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.PendingEntries;
import dev.flotilla.redis.tree.StreamGroups;
import dev.flotilla.redis.tree.StreamGroups.Group;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A consumer group of a stream, opened for reading and modification by one command. */
final class OpenConsumerGroup {

  /**
   * The minimum interval between updates of the seen time of a consumer that receives nothing, so
   * that a busy consumer's empty polls need no write.
   */
  private static final long SEEN_UPDATE_INTERVAL_MILLIS = 100;

  final TreeStream stream;

  final StreamHeader header;

  final GroupConsumers consumers;
  final PendingEntries pending;

  private Group group;
  private @Nullable Id firstId;

  OpenConsumerGroup(TreeStream stream, Group group) {
    this.stream = stream;
    this.group = group;
    this.header = StreamHeader.decode(stream.header());
    this.consumers = stream.groups().consumers(group);
    this.pending = stream.groups().pending(group);
  }

  /** Opens a group, or returns null if the stream or the group does not exist. */
  static @Nullable OpenConsumerGroup find(TreeStream stream, ByteString name) {
    Group group = stream.groups().find(name);
    return group == null ? null : new OpenConsumerGroup(stream, group);
  }

  static OpenConsumerGroup of(CommandContext context, ByteString key, ByteString name) {
    OpenConsumerGroup group = find(TreeStream.open(context, key), name);
    if (group == null) {
      throw noKeyOrGroup(key, name, "");
    }
    return group;
  }

  static CommandError noKeyOrGroup(ByteString key, ByteString name, String suffix) {
    return noGroup("No such key '", key, "' or consumer group '", name, "'" + suffix);
  }

  /** Opens the group that XGROUP or XINFO names, or throws NOGROUP. The stream must exist. */
  static OpenConsumerGroup ofSubcommand(TreeStream stream, List<ByteString> arguments) {
    ByteString name = arguments.get(3);
    OpenConsumerGroup group = find(stream, name);
    if (group == null) {
      throw noGroup("No such consumer group '", name, "' for key name '", arguments.get(2), "'");
    }
    return group;
  }

  private static CommandError noGroup(
      String before, ByteString first, String between, ByteString second, String after) {
    List<ByteString> parts =
        List.of(
            ByteString.copyFromUtf8("NOGROUP " + before),
            truncate(first),
            ByteString.copyFromUtf8(between),
            truncate(second),
            ByteString.copyFromUtf8(after));
    return new CommandError(new Reply.Failure(ByteString.copyFrom(parts)));
  }

  private static ByteString truncate(ByteString name) {
    return name.substring(0, Math.min(name.size(), StreamGroups.MAX_NAME_BYTES));
  }

  Group group() {
    return group;
  }

  void setPosition(Id lastId, long entriesRead) {
    group = group.withPosition(lastId, entriesRead);
    stream.groups().update(group);
  }

  /**
   * Advances the group's last delivered ID and entries-read counter past the given entries, which
   * must directly follow that ID.
   */
  void advancePast(List<TreeStream.Item> entries) {
    long read = group.entriesRead();
    Id last = group.lastId();
    if (header.entriesAdded() != 0 && stream.countBelow(last, /* orEqual= */ true) == 0) {
      // No entry up to the last delivered ID remains, so trimming may also have removed later
      // entries that were never delivered. The counter must include those, so it is recomputed
      // below instead of incremented.
      read = StreamGroups.UNKNOWN;
    }
    for (TreeStream.Item entry : entries) {
      if (read != StreamGroups.UNKNOWN && !hasDeletionsFrom(last)) {
        read++;
      } else if (header.entriesAdded() != 0) {
        read = header.entriesUpTo(entry.id(), stream.size(), firstId());
      }
      last = entry.id();
    }
    setPosition(last, read);
  }

  /** Returns the number of entries not yet delivered to the group, or nil if that is unknown. */
  Reply lag() {
    if (header.entriesAdded() == 0 || stream.isEmpty()) {
      return Reply.ZERO;
    }
    if (group.lastId().compareTo(firstId()) < 0 && header.maxDeletedId().compareTo(firstId()) < 0) {
      return Reply.integer(stream.size());
    }
    long read = group.entriesRead();
    if (read == StreamGroups.UNKNOWN || hasDeletionsFrom(group.lastId())) {
      read = header.entriesUpTo(group.lastId(), stream.size(), firstId());
    }
    return read == StreamGroups.UNKNOWN ? Reply.NULL : Reply.integer(header.entriesAdded() - read);
  }

  private boolean hasDeletionsFrom(Id id) {
    Id deleted = header.maxDeletedId();
    return !deleted.equals(Id.MIN) && id.compareTo(deleted) <= 0;
  }

  private Id firstId() {
    if (firstId == null) {
      firstId = stream.range(0, 1).stream().map(TreeStream.Item::id).findFirst().orElse(Id.MIN);
    }
    return firstId;
  }

  Consumer getOrCreateConsumer(
      CommandContext context, ByteString key, ByteString name, long nowMillis) {
    Consumer existing = consumers.find(name);
    if (existing != null) {
      return existing;
    }
    context.notifyKeyEvent(key, KeyEvent.XGROUP_CREATECONSUMER);
    return consumers.create(name, nowMillis);
  }

  /**
   * What a consumer received from an attempt to read or claim entries. {@code ENTRIES} means that
   * none became newly pending, as with NOACK or a redelivery.
   */
  enum Delivery {
    NOTHING,
    ENTRIES,
    /** The consumer became the owner of pending entries, which updates its active time. */
    PENDING_ENTRIES
  }

  /**
   * Updates the consumer's seen and active times after an attempt to read or claim, and saves the
   * stream if anything has changed. The same write deletes some leftover data of groups that XGROUP
   * DESTROY has removed.
   */
  void save(Consumer consumer, Delivery delivery, long nowMillis) {
    if (delivery != Delivery.NOTHING
        || nowMillis - consumer.seenAtMillis() >= SEEN_UPDATE_INTERVAL_MILLIS) {
      long active = delivery == Delivery.PENDING_ENTRIES ? nowMillis : consumer.activeAtMillis();
      consumers.update(consumer.withTimes(nowMillis, active));
    }
    stream.purgeDestroyedGroupsAndSave();
  }
}
