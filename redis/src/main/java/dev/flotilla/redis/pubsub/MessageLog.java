package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.syntax.PackedStrings;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * How messages are written. All of a batch's are one value of the key {@code redis/{pubsub}#0},
 * which goes on in {@code #1} and so on if it is too large. Only the history of these keys matters.
 *
 * <p>With one key for all channels, messages keep their order across channels, and its revision
 * says how far a watch must have come. That key is the anchor of its transactions, so it is never
 * locked, and a message appears at the very commit. No right to a channel covers it.
 */
public final class MessageLog {
  private static final ByteString PREFIX = ByteString.copyFromUtf8("redis/{pubsub}#");
  private static final ByteString RIGHTS_PREFIX = ByteString.copyFromUtf8("redis/{pubsub}/");
  private static final long TTL_MILLIS = TimeUnit.MINUTES.toMillis(1);

  static final KeyInterval KEYS = KeyInterval.ofPrefix(PREFIX);

  /** Every batch with messages writes this key. */
  public static final ByteString HEAD = key(0);

  private MessageLog() {}

  /** The key whose rights are those of a channel. Nothing is stored there. */
  public static ByteString rightsKey(ByteString channel) {
    return RIGHTS_PREFIX.concat(channel);
  }

  /**
   * The operations that must come first in the transaction.
   *
   * @param messages a channel, its message, the next channel and so on; not empty
   */
  public static List<Command> writes(List<ByteString> messages, int maxValueBytes) {
    ByteString packed = PackedStrings.pack(messages);
    List<Command> writes = new ArrayList<>(1);
    for (int from = 0; from < packed.size(); from += maxValueBytes) {
      Put.Builder put =
          Put.newBuilder()
              .setKey(key(writes.size()))
              .setValue(packed.substring(from, Math.min(packed.size(), from + maxValueBytes)))
              .setTtlMillis(TTL_MILLIS);
      writes.add(Command.newBuilder().setPut(put).build());
    }
    return writes;
  }

  /**
   * The messages of one transaction.
   *
   * @param revision of {@link #HEAD}
   * @param messages as in {@link #writes}
   */
  record Entry(long revision, List<ByteString> messages) {}

  /**
   * @param events of whole log entries
   */
  static List<Entry> read(List<Event> events) {
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < events.size(); i++) {
      if (isPiece(events.get(i), 0)) {
        ByteString packed = events.get(i).getKv().getValue();
        for (int n = 1; i + n < events.size() && isPiece(events.get(i + n), n); n++) {
          packed = packed.concat(events.get(i + n).getKv().getValue());
        }
        entries.add(new Entry(events.get(i).getKv().getVersion(), unpack(packed)));
      }
    }
    return entries;
  }

  private static boolean isPiece(Event event, int number) {
    return event.getType() == Event.EventType.PUT
        && event.getKv().getKey().equals(number == 0 ? HEAD : key(number));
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

  private static ByteString key(int number) {
    return PREFIX.concat(ByteString.copyFromUtf8(Integer.toString(number)));
  }
}
