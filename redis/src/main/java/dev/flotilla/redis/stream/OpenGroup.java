package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.redis.command.CommandTrait;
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

/** One consumer group of a stream, as one command works on it. */
final class OpenGroup {
  /** The stored form of groups is new in this level. */
  static final CommandTrait LEVEL = new CommandTrait.Level(Levels.V0_5);

  /** A consumer that finds nothing is noted as seen this often, so that most polls only read. */
  private static final long SEEN_EVERY_MILLIS = 10_000;

  final TreeStream stream;
  final StreamHeader header;
  final GroupConsumers consumers;
  final PendingEntries pending;

  private Group group;
  private @Nullable Id firstId;

  OpenGroup(TreeStream stream, Group group) {
    this.stream = stream;
    this.group = group;
    this.header = StreamHeader.decode(stream.header());
    this.consumers = stream.groups().consumers(group);
    this.pending = stream.groups().pending(group);
  }

  /** Null if the stream or the group is absent. */
  static @Nullable OpenGroup find(TreeStream stream, ByteString name) {
    Group group = stream.groups().find(name);
    return group == null ? null : new OpenGroup(stream, group);
  }

  static OpenGroup of(CommandContext context, ByteString key, ByteString name) {
    OpenGroup group = find(TreeStream.open(context, key), name);
    if (group == null) {
      throw noKeyOrGroup(key, name, "");
    }
    return group;
  }

  static CommandError noKeyOrGroup(ByteString key, ByteString name, String ending) {
    return noGroup("No such key '", key, "' or consumer group '", name, "'" + ending);
  }

  /** For the subcommands of XGROUP and XINFO, which have opened a stream that exists. */
  static OpenGroup ofSubcommand(TreeStream stream, List<ByteString> arguments) {
    ByteString name = arguments.get(3);
    OpenGroup group = find(stream, name);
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
            shortened(first),
            ByteString.copyFromUtf8(between),
            shortened(second),
            ByteString.copyFromUtf8(after));
    return new CommandError(new Reply.Failure(ByteString.copyFrom(parts)));
  }

  private static ByteString shortened(ByteString name) {
    return name.substring(0, Math.min(name.size(), StreamGroups.MAX_NAME_BYTES));
  }

  Group group() {
    return group;
  }

  void moveTo(Id lastId, long entriesRead) {
    group = group.at(lastId, entriesRead);
    stream.groups().update(group);
  }

  /** Moves the group past entries that follow its last one. */
  void pass(List<TreeStream.Item> entries) {
    long read = group.entriesRead();
    Id last = group.lastId();
    if (header.entriesAdded() != 0 && stream.countBelow(last, true) == 0) {
      // A trim may have taken entries that the group was never given.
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
    moveTo(last, read);
  }

  /** The number of entries that the group has not been given, or nil if that is unknown. */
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

  /** It is created if it is new. */
  Consumer consumer(CommandContext context, ByteString key, ByteString name, long nowMillis) {
    Consumer known = consumers.find(name);
    if (known != null) {
      return known;
    }
    context.report(key, KeyEvent.XGROUP_CREATECONSUMER);
    return consumers.create(name, nowMillis);
  }

  /** What a consumer's attempt to read or claim has brought it. */
  enum Gain {
    NOTHING,
    ENTRIES,
    /** Entries have become its own, which makes it active. */
    PENDING_ENTRIES
  }

  /** Notes a consumer's attempt, and saves the stream if anything has changed. */
  void save(Consumer consumer, Gain gain, long nowMillis) {
    if (gain != Gain.NOTHING || nowMillis - consumer.seenAtMillis() >= SEEN_EVERY_MILLIS) {
      long active = gain == Gain.PENDING_ENTRIES ? nowMillis : consumer.activeAtMillis();
      consumers.update(consumer.withTimes(nowMillis, active));
    }
    stream.tidyAndSave();
  }
}
