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
 * @param isCutShort whether further events followed, which did not fit
 */
public record ChangeNote(long origin, List<KeyEvent> events, boolean isCutShort) {
  /** The last byte of a note that is cut short. No event has this ordinal. */
  private static final int CUT_SHORT = 0xFF;

  private static final List<KeyEvent> EVENTS_BY_ORDINAL = List.of(KeyEvent.values());
  private static final int MAX_EVENTS = TxnLimits.MAX_NOTE_BYTES - 2 - Long.BYTES;

  public ChangeNote(long origin, List<KeyEvent> events) {
    this(origin, events, /* isCutShort= */ false);
  }

  /** Returns whether the note has this event, and no other. */
  public boolean hasOnly(KeyEvent event) {
    return !events.isEmpty() && !isCutShort && events.stream().allMatch(event::equals);
  }

  /** Encodes this note. If the events do not all fit, it is cut short. */
  @SuppressWarnings("EnumOrdinal") // the ordinals of KeyEvent are its wire format
  public ByteString encode() {
    List<KeyEvent> kept = events.subList(0, Math.min(events.size(), MAX_EVENTS));
    ByteBuffer bytes = ByteBuffer.allocate(2 + Long.BYTES + kept.size());
    bytes.put((byte) (origin == 0 ? 0 : 1));
    if (origin != 0) {
      bytes.putLong(origin);
    }
    kept.forEach(event -> bytes.put((byte) event.ordinal()));
    if (isCutShort || kept.size() < events.size()) {
      bytes.put((byte) CUT_SHORT);
    }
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
    int ordinal = 0;
    while (bytes.hasRemaining()) {
      ordinal = Byte.toUnsignedInt(bytes.get());
      if (ordinal < EVENTS_BY_ORDINAL.size()) {
        events.add(EVENTS_BY_ORDINAL.get(ordinal));
      }
    }
    return new ChangeNote(origin, events, ordinal == CUT_SHORT);
  }
}
