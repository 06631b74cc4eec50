package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.LimitExceeded;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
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
 *
 * <p>A large message is a reference: its index in the batch, its channel, and the key of its text.
 * The references are in the key {@code redis/{pubsub}#references}, which is written after the
 * chunks. A sharded log cannot always write two keys at once. It ends with a message to a channel
 * whose name is too long for a subscription, which no pattern can match there either.
 *
 * <p>A write of a log's key {@code #marker} holds no message, but a token by which a balancer
 * recognizes the place of its own commit among the messages.
 */
public final class MessageLog {
  private static final ByteString PREFIX = ByteString.copyFromUtf8("redis/{pubsub}#");
  private static final ByteString PERMISSION_PREFIX = ByteString.copyFromUtf8("redis/{pubsub}/");
  static final long TTL_MILLIS = TimeUnit.MINUTES.toMillis(1);

  static final KeyInterval KEYS = KeyInterval.ofPrefix(PREFIX);

  private static final ByteString SHARDED_PREFIX = ByteString.copyFromUtf8("redis/shards/");

  static final KeyInterval SHARDED_KEYS = KeyInterval.ofPrefix(SHARDED_PREFIX);

  private static final ByteString HEAD_SUFFIX = ByteString.copyFromUtf8("#0");

  private static final ByteString MARKER_SUFFIX = ByteString.copyFromUtf8("#marker");

  /** The head key that all channels share, except the sharded channels of SPUBLISH. */
  public static final ByteString HEAD = PREFIX.concat(ByteString.copyFromUtf8("0"));

  private static final ByteString REFERENCES_KEY =
      PREFIX.concat(ByteString.copyFromUtf8("references"));

  private static final ByteString REFERENCES_CHANNEL =
      ByteString.copyFrom(new byte[Topic.MAX_NAME_BYTES + 1]);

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
      // The text rarely fits an ordinary transaction, so it is not tried in one.
      if (!context.limits().isLarge()) {
        throw LimitExceeded.needsLargeJob();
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

  /** Returns the key that represents a channel in permission checks, and stores nothing. */
  public static ByteString permissionKey(ByteString channel) {
    return PERMISSION_PREFIX.concat(channel);
  }

  static ByteString markerOf(ByteString head) {
    return head.substring(0, head.size() - HEAD_SUFFIX.size()).concat(MARKER_SUFFIX);
  }

  static ByteString shardedHead(ByteString channel) {
    return SHARDED_PREFIX
        .concat(ByteString.copyFromUtf8("{" + Slots.of(channel) + "}"))
        .concat(HEAD_SUFFIX);
  }

  /**
   * Returns the writes that publish the messages, in chunks of up to {@code maxValueBytes}. They
   * must come first in the transaction, which makes the head its primary key.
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

  /** Returns the writes for one log. */
  private static List<Command> writes(ByteString head, List<Message> messages, int maxValueBytes) {
    List<ByteString> strings = new ArrayList<>(2 * messages.size());
    List<ByteString> references = new ArrayList<>(0);
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      if (message.isReference) {
        Collections.addAll(references, Integers.format(i), message.channel, message.text);
      } else {
        Collections.addAll(strings, message.channel, message.text);
      }
    }
    if (!references.isEmpty() && !head.equals(HEAD)) {
      Collections.addAll(strings, REFERENCES_CHANNEL, PackedStrings.pack(references));
    }
    ByteString packed = PackedStrings.pack(strings);
    List<Command> writes = new ArrayList<>(1);
    for (int from = 0; from == 0 || from < packed.size(); from += maxValueBytes) {
      int to = Math.min(packed.size(), from + maxValueBytes);
      writes.add(put(chunkKey(head, writes.size()), packed.substring(from, to)));
    }
    if (!references.isEmpty() && head.equals(HEAD)) {
      writes.add(put(REFERENCES_KEY, PackedStrings.pack(references)));
    }
    return writes;
  }

  private static Command put(ByteString key, ByteString value) {
    return Command.newBuilder()
        .setPut(Put.newBuilder().setKey(key).setValue(value).setTtlMillis(TTL_MILLIS))
        .build();
  }

  /**
   * The messages that one transaction wrote to one log.
   *
   * @param revision the revision of the head key
   * @param token the value of a marker, whose key is then the {@code head}, or else empty
   */
  record Entry(
      ByteString head, long revision, List<Message> messages, int bytes, ByteString token) {}

  /** Extracts the messages from watch events, which must cover complete Raft log entries. */
  static List<Entry> read(List<Event> events) {
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < events.size(); i++) {
      ByteString head = events.get(i).getKv().getKey();
      if (head.endsWith(HEAD_SUFFIX) && isPut(events.get(i), head)) {
        ByteString packed = events.get(i).getKv().getValue();
        int n = 1;
        for (; i + n < events.size() && isPut(events.get(i + n), chunkKey(head, n)); n++) {
          packed = packed.concat(events.get(i + n).getKv().getValue());
        }
        ByteString references =
            i + n < events.size() && isPut(events.get(i + n), REFERENCES_KEY)
                ? events.get(i + n).getKv().getValue()
                : ByteString.EMPTY;
        // In these events, the version field holds the key's revision.
        entries.add(
            new Entry(
                head,
                events.get(i).getKv().getVersion(),
                unpack(packed, references, !head.equals(HEAD)),
                packed.size() + references.size(),
                ByteString.EMPTY));
      } else if (head.endsWith(MARKER_SUFFIX) && isPut(events.get(i), head)) {
        KeyValue marker = events.get(i).getKv();
        entries.add(
            new Entry(
                head, marker.getVersion(), List.of(), marker.getValue().size(), marker.getValue()));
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
  private static List<Message> unpack(ByteString packed, ByteString references, boolean isSharded) {
    try {
      List<ByteString> strings = PackedStrings.unpack(packed);
      List<Message> small = new ArrayList<>(strings.size() / 2);
      for (int i = 0; strings.size() % 2 == 0 && i < strings.size(); i += 2) {
        if (strings.get(i).equals(REFERENCES_CHANNEL)) {
          return merge(small, strings.get(i + 1), isSharded);
        }
        small.add(
            new Message(strings.get(i), strings.get(i + 1), isSharded, /* isReference= */ false));
      }
      return references.isEmpty() ? small : merge(small, references, isSharded);
    } catch (IllegalArgumentException malformed) {
      return List.of();
    }
  }

  /** Puts the large messages at their places among the small ones. */
  private static List<Message> merge(
      List<Message> small, ByteString references, boolean isSharded) {
    List<ByteString> fields = PackedStrings.unpack(references);
    List<Message> all = new ArrayList<>();
    Iterator<Message> rest = small.iterator();
    for (int i = 0; i + 2 < fields.size(); i += 3) {
      int index = Integer.parseInt(fields.get(i).toStringUtf8());
      while (all.size() < index && rest.hasNext()) {
        all.add(rest.next());
      }
      all.add(
          new Message(fields.get(i + 1), fields.get(i + 2), isSharded, /* isReference= */ true));
    }
    rest.forEachRemaining(all::add);
    return all;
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
