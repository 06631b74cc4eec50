package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.redis.view.KeyEvent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * What a commit tells other balancers of one key: a byte that says whether an origin follows, the
 * origin, and a byte for each event.
 *
 * @param origin of the tracking connection that has made all these changes; 0 = none
 */
public record ChangeNote(long origin, List<KeyEvent> events) {

  private static final List<KeyEvent> ALL = List.of(KeyEvent.values());
  private static final int MAX_EVENTS = TxnLimits.MAX_NOTE_BYTES - 1 - Long.BYTES;

  /** Of too many events it keeps the last. */
  @SuppressWarnings("EnumOrdinal") // see KeyEvent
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

  /** It leaves out what it does not know. */
  public static ChangeNote decode(ByteString note) {
    ByteBuffer bytes = note.asReadOnlyByteBuffer();
    int form = bytes.hasRemaining() ? bytes.get() : 0;
    if (form != 0 && (form != 1 || bytes.remaining() < Long.BYTES)) {
      return new ChangeNote(0, List.of());
    }
    long origin = form == 0 ? 0 : bytes.getLong();
    List<KeyEvent> events = new ArrayList<>(bytes.remaining());
    while (bytes.hasRemaining()) {
      int ordinal = Byte.toUnsignedInt(bytes.get());
      if (ordinal < ALL.size()) {
        events.add(ALL.get(ordinal));
      }
    }
    return new ChangeNote(origin, events);
  }
}
