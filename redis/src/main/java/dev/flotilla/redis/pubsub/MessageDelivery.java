package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Hands the entries of the message logs to the subscribers in order. While the text of a large
 * message is being read, the messages behind it wait. Confined to the engine loop.
 */
public final class MessageDelivery {
  private static final long MAX_WAITING_BYTES = 16 << 20;
  private static final int ENTRY_OVERHEAD_BYTES = 128;

  /** Reads the internal key of a large message. */
  public interface TextReader {
    /** Passes the text to the callback on the engine loop, or null if it cannot be read. */
    void read(ByteString key, Consumer<@Nullable ByteString> callback);
  }

  /** Knows how far each log has been delivered. */
  interface Positions {
    boolean isDelivered(MessageLog.Entry entry);

    void onDelivered(MessageLog.Entry entry);

    /** Reports that the waiting entries are about to be skipped. */
    void onDropped();

    /** Reports that no further message can be delivered for now. */
    void onPause();
  }

  private final Subscriptions subscriptions;
  private final TextReader reader;
  private final Positions positions;
  private final boolean isSharded;
  private final Deque<MessageLog.Entry> waiting = new ArrayDeque<>();
  private final MemoryPool.Reservation memory;
  private long waitingBytes;

  /** The index of the next message in the first entry. */
  private int next;

  /** Identifies the read in progress, or is null. */
  private @Nullable Object currentRead;

  MessageDelivery(
      Subscriptions subscriptions,
      TextReader reader,
      Positions positions,
      MemoryPool pool,
      boolean isSharded) {
    this.memory = pool.open(Account.EVENTS);
    this.subscriptions = subscriptions;
    this.reader = reader;
    this.positions = positions;
    this.isSharded = isSharded;
  }

  /** Queues an entry for the next call of {@link #deliver}. */
  void add(MessageLog.Entry entry) {
    if (currentRead != null && waitingBytes > MAX_WAITING_BYTES) {
      disconnectAll();
    }
    waiting.add(entry);
    waitingBytes += weight(entry);
  }

  private static long weight(MessageLog.Entry entry) {
    return entry.bytes() + ENTRY_OVERHEAD_BYTES * (1L + entry.messages().size());
  }

  /** Drops the waiting messages, and tells the subscribers that they have missed some. */
  void disconnectAll() {
    subscriptions.all(isSharded).forEach(Subscriber::disconnectForMissedMessages);
    positions.onDropped();
    currentRead = null;
    while (!waiting.isEmpty()) {
      endEntry();
    }
    memory.resize(0);
  }

  void deliver() {
    while (currentRead == null && !waiting.isEmpty()) {
      MessageLog.Entry entry = waiting.getFirst();
      if (next == entry.messages().size() || positions.isDelivered(entry)) {
        endEntry();
        continue;
      }
      MessageLog.Message message = entry.messages().get(next++);
      if (!message.isReference()) {
        send(message.channel(), message.text());
      } else if (message.text().isEmpty()) {
        send(message.channel(), null);
      } else if (!subscriptions.receiversOf(message.channel(), isSharded).isEmpty()) {
        read(message);
      }
    }
    memory.resize(waitingBytes);
    subscriptions.flush();
    positions.onPause();
  }

  private void endEntry() {
    MessageLog.Entry entry = waiting.removeFirst();
    waitingBytes -= weight(entry);
    next = 0;
    positions.onDelivered(entry);
  }

  @SuppressWarnings("ReferenceEquality") // the object is only a token
  private void read(MessageLog.Message message) {
    Object read = new Object();
    currentRead = read;
    reader.read(
        message.text(),
        text -> {
          if (currentRead == read) {
            currentRead = null;
            memory.resize(0); // the receivers need room in the same account to share the text
            send(message.channel(), text);
            deliver();
          }
        });
  }

  /** Sends a message, or disconnects its receivers if there is no text. */
  private void send(ByteString channel, @Nullable ByteString text) {
    if (text == null) {
      subscriptions.flush();
      subscriptions
          .receiversOf(channel, isSharded)
          .forEach(Subscriber::disconnectForMissedMessages);
    } else if (isSharded) {
      subscriptions.deliverSharded(channel, text);
    } else {
      subscriptions.deliver(channel, text, /* revealedKey= */ null);
    }
  }
}
