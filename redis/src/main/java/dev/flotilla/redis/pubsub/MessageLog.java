package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * How messages are written. All of a batch's are one value of the key {@code redis/{pubsub}#0},
 * which goes on in {@code #1} and so on if it is too large. Only the history of these keys matters.
 *
 * <p>With one key for all channels, messages keep their order across channels, and its revision
 * says how far a watch must have come. That key is the anchor of its transactions, so it is never
 * locked, and a message appears at the very commit. No right to a channel covers it.
 *
 * <p>Sharded channels have such a log for each slot, from {@code redis/shards/{SLOT}#0} on. So all
 * groups carry them, and only the messages of one slot have an order.
 */
public final class MessageLog {
  private static final ByteString PREFIX = ByteString.copyFromUtf8("redis/{pubsub}#");
  private static final ByteString RIGHTS_PREFIX = ByteString.copyFromUtf8("redis/{pubsub}/");
  private static final long TTL_MILLIS = TimeUnit.MINUTES.toMillis(1);

  static final KeyInterval KEYS = KeyInterval.ofPrefix(PREFIX);

  private static final ByteString SHARDED_PREFIX = ByteString.copyFromUtf8("redis/shards/");

  static final KeyInterval SHARDED_KEYS = KeyInterval.ofPrefix(SHARDED_PREFIX);

  private static final ByteString FIRST_PIECE = ByteString.copyFromUtf8("#0");

  /** Every batch with messages to ordinary channels writes this key. */
  public static final ByteString HEAD = PREFIX.concat(ByteString.copyFromUtf8("0"));

  /** One that is to be published. */
  public record Message(ByteString channel, ByteString text, boolean isSharded) {}

  private MessageLog() {}

  /** The key whose rights are those of a channel. Nothing is stored there. */
  public static ByteString rightsKey(ByteString channel) {
    return RIGHTS_PREFIX.concat(channel);
  }

  static ByteString shardedHead(ByteString channel) {
    return SHARDED_PREFIX
        .concat(ByteString.copyFromUtf8("{" + Slots.of(channel) + "}"))
        .concat(FIRST_PIECE);
  }

  /**
   * The operations that must come first in the transaction.
   *
   * @param maxValueBytes larger values are cut into pieces
   */
  public static List<Command> writes(List<Message> messages, int maxValueBytes) {
    Map<ByteString, List<ByteString>> byHead = new LinkedHashMap<>();
    byHead.put(HEAD, new ArrayList<>()); // the anchor, if it is written
    for (Message message : messages) {
      ByteString head = message.isSharded ? shardedHead(message.channel) : HEAD;
      Collections.addAll(
          byHead.computeIfAbsent(head, _ -> new ArrayList<>()), message.channel, message.text);
    }
    List<Command> writes = new ArrayList<>(1);
    byHead.forEach((head, ofHead) -> {
      if (!ofHead.isEmpty()) {
        writes.addAll(writes(head, ofHead, maxValueBytes));
      }
    });
    return writes;
  }

  /**
   * @param messages a channel, its message, the next channel and so on; not empty
   */
  private static List<Command> writes(
      ByteString head, List<ByteString> messages, int maxValueBytes) {
    ByteString packed = PackedStrings.pack(messages);
    List<Command> writes = new ArrayList<>(1);
    for (int from = 0; from < packed.size(); from += maxValueBytes) {
      Put.Builder put =
          Put.newBuilder()
              .setKey(key(head, writes.size()))
              .setValue(packed.substring(from, Math.min(packed.size(), from + maxValueBytes)))
              .setTtlMillis(TTL_MILLIS);
      writes.add(Command.newBuilder().setPut(put).build());
    }
    return writes;
  }

  /**
   * The messages of one transaction.
   *
   * @param revision of the head
   * @param messages a channel, its message, the next channel and so on
   */
  record Entry(ByteString head, long revision, List<ByteString> messages) {}

  /**
   * @param events of whole log entries
   */
  static List<Entry> read(List<Event> events) {
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < events.size(); i++) {
      ByteString head = events.get(i).getKv().getKey();
      if (head.endsWith(FIRST_PIECE) && isPut(events.get(i), head)) {
        ByteString packed = events.get(i).getKv().getValue();
        for (int n = 1; i + n < events.size() && isPut(events.get(i + n), key(head, n)); n++) {
          packed = packed.concat(events.get(i + n).getKv().getValue());
        }
        entries.add(new Entry(head, events.get(i).getKv().getVersion(), unpack(packed)));
      }
    }
    return entries;
  }

  private static boolean isPut(Event event, ByteString key) {
    return event.getType() == Event.EventType.PUT && event.getKv().getKey().equals(key);
  }

  /** Another protocol may have written anything to the key. That is no message. */
  private static List<ByteString> unpack(ByteString packed) {
    try {
      List<ByteString> messages = PackedStrings.unpack(packed);
      return messages.size() % 2 == 0 ? messages : List.of();
    } catch (IllegalArgumentException notMessages) {
      return List.of();
    }
  }

  private static ByteString key(ByteString head, int number) {
    return number == 0
        ? head
        : head.substring(0, head.size() - 1)
            .concat(ByteString.copyFromUtf8(Integer.toString(number)));
  }

  public static boolean isFirstPiece(ByteString key) {
    return key.endsWith(FIRST_PIECE);
  }
}
