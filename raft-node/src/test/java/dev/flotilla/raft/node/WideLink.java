package dev.flotilla.raft.node;

import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * One direction of a simulated WAN link between two sites. The streams share the bandwidth, and
 * each is FIFO.
 */
final class WideLink {
  private static final int PACKET_BYTES = 1_500;

  /**
   * A stream's capacity is the real transport's queue limit plus gRPC's 4 MiB flow-control window.
   */
  enum Stream {
    MESSAGES(20 << 20),
    BULK(8 << 20),
    PULSES(1 << 20);

    private final int maxBytes;

    Stream(int maxBytes) {
      this.maxBytes = maxBytes;
    }
  }

  private static final class Backlog {
    private final ArrayDeque<byte[]> messages = new ArrayDeque<>();
    private long bytes;
    private int carriedOfFirst;
  }

  final long roundTripNanos;
  private final int megabits;
  private final Map<Stream, Backlog> backlogs = new EnumMap<>(Stream.class);
  private long lastNanos;
  private long creditBytes;
  private int turn;
  private long overflows;

  WideLink(long roundTripNanos, int megabits, long nowNanos) {
    this.roundTripNanos = roundTripNanos;
    this.megabits = megabits;
    this.lastNanos = nowNanos;
    for (Stream stream : Stream.values()) {
      backlogs.put(stream, new Backlog());
    }
  }

  long overflows() {
    return overflows;
  }

  boolean offer(Stream stream, byte[] message) {
    Backlog backlog = backlogs.get(stream);
    if (backlog.bytes + message.length > stream.maxBytes) {
      overflows++;
      return false;
    }
    backlog.bytes += message.length;
    return backlog.messages.add(message);
  }

  /** Passes to {@code left} each message that has been fully transmitted by {@code nowNanos}. */
  void carry(long nowNanos, BiConsumer<Stream, byte[]> left) {
    creditBytes = Math.min(0, creditBytes) + (nowNanos - lastNanos) * megabits / 8_000;
    lastNanos = nowNanos;
    Stream[] streams = Stream.values();
    for (int idle = 0; creditBytes > 0 && idle < streams.length; idle++) {
      Stream stream = streams[turn++ % streams.length];
      Backlog backlog = backlogs.get(stream);
      byte[] first = backlog.messages.peekFirst();
      if (first != null) {
        idle = -1;
        int size = Math.min(PACKET_BYTES, first.length - backlog.carriedOfFirst);
        creditBytes -= size;
        backlog.bytes -= size;
        backlog.carriedOfFirst += size;
        if (backlog.carriedOfFirst == first.length) {
          backlog.carriedOfFirst = 0;
          left.accept(stream, backlog.messages.removeFirst());
        }
      }
    }
  }
}
