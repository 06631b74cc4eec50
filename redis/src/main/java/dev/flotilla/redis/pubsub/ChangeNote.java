package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.redis.view.KeyEvent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * An attachment to a committed write of one key, which reports the write's keyspace events to the
 * watching balancers. The encoding is a flag byte that indicates whether an origin follows, the
 * origin, and one byte per event.
 *
 * @param origin identifies the CLIENT TRACKING connection that made all these changes, so that
 *     NOLOOP can skip its invalidations, or is 0 if there is none
 */
public record ChangeNote(long origin, List<KeyEvent> events) {

  private static final List<KeyEvent> EVENTS_BY_ORDINAL = List.of(KeyEvent.values());
  private static final int MAX_EVENTS = TxnLimits.MAX_NOTE_BYTES - 1 - Long.BYTES;

  /** Encodes this note. If the events do not all fit, only the latest are kept. */
  @SuppressWarnings("EnumOrdinal") // the ordinals of KeyEvent are its wire format
  public ByteString encode() {
    List<KeyEvent> kept = events.subList(Math.max(0, events.size() - MAX_EVENTS), events.size());
    ByteBuffer bytes = ByteBuffer.allocate(1 + Long.BYTES + kept.size());
    bytes.put((byte) (origin == 0 ? 0 : 1));
    if (origin != 0) {
      bytes.putLong(origin);
    }
    kept.forEach(event -> bytes.put((byte) event.ordinal()));
    return ByteString.copyFrom(bytes.flip());
  }

  /** Decodes a note, skipping unknown events. An unknown format yields an empty note. */
  public static ChangeNote decode(ByteString note) {
    ByteBuffer bytes = note.asReadOnlyByteBuffer();
    int format = bytes.hasRemaining() ? bytes.get() : 0;
    if (format != 0 && (format != 1 || bytes.remaining() < Long.BYTES)) {
      return new ChangeNote(0, List.of());
    }
    long origin = format == 0 ? 0 : bytes.getLong();
    List<KeyEvent> events = new ArrayList<>(bytes.remaining());
    while (bytes.hasRemaining()) {
      int ordinal = Byte.toUnsignedInt(bytes.get());
      if (ordinal < EVENTS_BY_ORDINAL.size()) {
        events.add(EVENTS_BY_ORDINAL.get(ordinal));
      }
    }
    return new ChangeNote(origin, events);
  }
}
