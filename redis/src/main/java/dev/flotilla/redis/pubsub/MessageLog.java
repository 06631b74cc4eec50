package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The storage format of published messages. All messages of one batch (the Redis commands that
 * commit as one transaction) form one value of the <i>head</i> key {@code redis/{pubsub}#0}. A
 * value that is too large continues in {@code #1} and so on. Balancers watch these keys and deliver
 * the messages to their subscribers. A watch reports every write, so overwriting the previous value
 * loses no message.
 *
 * <p>Because all channels share one head, messages are ordered across channels, and a watch that
 * has reached the head's current revision has seen all of them. The head is the primary key of each
 * two-phase commit that writes it. The primary key is written in the same step as the commit
 * decision, so the head is never locked, and a message becomes visible exactly at the commit point.
 * Channel permissions are checked on separate keys ({@link #permissionKey}), so that access to one
 * channel does not expose the head, which has the messages of all channels.
 *
 * <p>Sharded channels have one such log per slot, with the head {@code redis/shards/{SLOT}#0}.
 * Their messages are therefore spread over all groups, and are ordered only within a slot.
 */
public final class MessageLog {
  private static final ByteString PREFIX = ByteString.copyFromUtf8("redis/{pubsub}#");
  private static final ByteString PERMISSION_PREFIX = ByteString.copyFromUtf8("redis/{pubsub}/");
  private static final long TTL_MILLIS = TimeUnit.MINUTES.toMillis(1);

  static final KeyInterval KEYS = KeyInterval.ofPrefix(PREFIX);

  private static final ByteString SHARDED_PREFIX = ByteString.copyFromUtf8("redis/shards/");

  static final KeyInterval SHARDED_KEYS = KeyInterval.ofPrefix(SHARDED_PREFIX);

  private static final ByteString HEAD_SUFFIX = ByteString.copyFromUtf8("#0");

  /** The head key that all channels share, except the sharded channels of SPUBLISH. */
  public static final ByteString HEAD = PREFIX.concat(ByteString.copyFromUtf8("0"));

  /** A message to publish. */
  public record Message(
      ByteString channel, ByteString text, boolean isSharded, boolean isReference) {
    /**
     * Returns a message for the log. A large one is stored as an internal key with a short life,
     * whose name then replaces the text. The name is empty if no subscriber could hold the message.
     */
    public static Message of(
        CommandContext context, ByteString channel, ByteString text, boolean isSharded) {
      if (text.size() <= context.valueSizes().inlineBytes()) {
        return new Message(channel, text, isSharded, /* isReference= */ false);
      }
      // Balancers before 0.7.0 skip a whole entry with references, so other jobs must not share it.
      if (!context.limits().isLarge()) {
        throw context.limits().exceeded("ERR a large message needs a transaction of its own");
      }
      ByteString name = ByteString.EMPTY;
      if (text.size() <= Subscriber.MAX_UNREAD_BYTES) {
        name = ByteString.copyFromUtf8("messages/" + Long.toHexString(context.newStamp()));
        StoredString.put(context.internalKeys(), name, text, context.now() + 2 * TTL_MILLIS);
      }
      return new Message(channel, name, isSharded, /* isReference= */ true);
    }
  }

  private MessageLog() {}

  /**
   * Returns the key that represents a channel in permission checks. Nothing is stored under this
   * key.
   */
  public static ByteString permissionKey(ByteString channel) {
    return PERMISSION_PREFIX.concat(channel);
  }

  static ByteString shardedHead(ByteString channel) {
    return SHARDED_PREFIX
        .concat(ByteString.copyFromUtf8("{" + Slots.of(channel) + "}"))
        .concat(HEAD_SUFFIX);
  }

  /**
   * Returns the writes that publish the messages. These writes must come first in the transaction,
   * which makes the head its primary key.
   *
   * @param maxValueBytes the size above which a value is split into chunks
   */
  public static List<Command> writes(List<Message> messages, int maxValueBytes) {
    Map<ByteString, List<Message>> byHead = new LinkedHashMap<>();
    byHead.put(HEAD, new ArrayList<>()); // comes first, to become the primary key if it is written
    for (Message message : messages) {
      ByteString head = message.isSharded ? shardedHead(message.channel) : HEAD;
      byHead.computeIfAbsent(head, _ -> new ArrayList<>()).add(message);
    }
    List<Command> writes = new ArrayList<>(1);
    byHead.forEach((head, headMessages) -> {
      if (!headMessages.isEmpty()) {
        writes.addAll(writes(head, headMessages, maxValueBytes));
      }
    });
    return writes;
  }

  /**
   * Returns the writes for one log.
   *
   * @param messages alternating channels and messages; not empty
   */
  private static List<Command> writes(ByteString head, List<Message> messages, int maxValueBytes) {
    List<ByteString> strings = new ArrayList<>(2 * messages.size());
    BitSet references = new BitSet(0);
    for (Message message : messages) {
      references.set(strings.size() / 2, message.isReference);
      Collections.addAll(strings, message.channel, message.text);
    }
    // An odd string at the end has a bit for each message, which is set for a reference.
    if (!references.isEmpty()) {
      strings.add(ByteString.copyFrom(references.toByteArray()));
    }
    ByteString packed = PackedStrings.pack(strings);
    List<Command> writes = new ArrayList<>(1);
    for (int from = 0; from < packed.size(); from += maxValueBytes) {
      Put.Builder put =
          Put.newBuilder()
              .setKey(chunkKey(head, writes.size()))
              .setValue(packed.substring(from, Math.min(packed.size(), from + maxValueBytes)))
              .setTtlMillis(TTL_MILLIS);
      writes.add(Command.newBuilder().setPut(put).build());
    }
    return writes;
  }

  /**
   * The messages that one transaction wrote to one log.
   *
   * @param revision the revision of the head key
   * @param messages alternating channels and messages
   */
  record Entry(ByteString head, long revision, List<Message> messages, int bytes) {}

  /** Extracts the messages from watch events, which must cover complete Raft log entries. */
  static List<Entry> read(List<Event> events) {
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < events.size(); i++) {
      ByteString head = events.get(i).getKv().getKey();
      if (head.endsWith(HEAD_SUFFIX) && isPut(events.get(i), head)) {
        ByteString packed = events.get(i).getKv().getValue();
        for (int n = 1; i + n < events.size() && isPut(events.get(i + n), chunkKey(head, n)); n++) {
          packed = packed.concat(events.get(i + n).getKv().getValue());
        }
        // In these events, the version field holds the key's revision.
        entries.add(
            new Entry(
                head,
                events.get(i).getKv().getVersion(),
                unpack(packed, !head.equals(HEAD)),
                packed.size()));
      }
    }
    return entries;
  }

  private static boolean isPut(Event event, ByteString key) {
    return event.getType() == Event.EventType.PUT && event.getKv().getKey().equals(key);
  }

  /**
   * Decodes a value, or returns an empty list if it is malformed. A client of another protocol may
   * have written arbitrary bytes to the key.
   */
  private static List<Message> unpack(ByteString packed, boolean isSharded) {
    try {
      List<ByteString> strings = PackedStrings.unpack(packed);
      BitSet references =
          BitSet.valueOf(strings.size() % 2 == 0 ? new byte[0] : strings.getLast().toByteArray());
      List<Message> messages = new ArrayList<>(strings.size() / 2);
      for (int i = 0; i + 1 < strings.size(); i += 2) {
        messages.add(
            new Message(strings.get(i), strings.get(i + 1), isSharded, references.get(i / 2)));
      }
      return messages;
    } catch (IllegalArgumentException malformed) {
      return List.of();
    }
  }

  private static ByteString chunkKey(ByteString head, int number) {
    return number == 0
        ? head
        : head.substring(0, head.size() - 1)
            .concat(ByteString.copyFromUtf8(Integer.toString(number)));
  }

  public static boolean isHead(ByteString key) {
    return key.endsWith(HEAD_SUFFIX);
  }
}
