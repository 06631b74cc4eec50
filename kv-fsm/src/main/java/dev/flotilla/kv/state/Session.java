package dev.flotilla.kv.state;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A client's session, which stores the encoded responses to its commands by sequence number in
 * order to deduplicate retries (RIFL, SOSP'15; Raft thesis, section 6.3).
 *
 * <p>Commands below {@code floor} are never executed again, which makes it safe to drop their
 * responses. The floor only rises: when the client acknowledges responses, when the window of
 * stored responses overflows, and when an idle session is retired.
 */
public final class Session {
  private static final int VERSION = 2;

  /**
   * The limit on the total size of the stored responses, although the newest is always kept. The
   * window limits their number, so only responses with keys and values can reach this size.
   */
  private static final int MAX_BYTES = 1 << 20;

  private final NavigableMap<Long, byte[]> responses = new TreeMap<>();
  private long lastActiveMillis;
  private long indexedAtMillis;
  private long floor = 1;
  private long bytes;

  public Session(long clockMillis, long indexedAtMillis) {
    lastActiveMillis = clockMillis;
    this.indexedAtMillis = indexedAtMillis;
  }

  public static Session decode(byte[] record) {
    RecordReader reader = new RecordReader(record, VERSION);
    Session session = new Session(reader.readNumber(), reader.readNumber());
    session.floor = reader.readNumber();
    int count = reader.readInt();
    long seq = session.floor;
    for (int i = 0; i < count; i++) {
      seq += reader.readNumber();
      session.put(seq, reader.readBytes());
    }
    return session;
  }

  /** Reads {@link #indexedAtMillis()} from a record without decoding its responses. */
  public static long indexedAtMillis(byte[] record) {
    RecordReader reader = new RecordReader(record, VERSION);
    reader.readNumber();
    return reader.readNumber();
  }

  public byte[] encode() {
    RecordWriter writer =
        new RecordWriter(24 + 8 * responses.size())
            .writeByte(VERSION)
            .writeNumber(lastActiveMillis)
            .writeNumber(indexedAtMillis)
            .writeNumber(floor)
            .writeNumber(responses.size());
    long previous = floor;
    for (Map.Entry<Long, byte[]> response : responses.entrySet()) {
      writer.writeNumber(response.getKey() - previous);
      writer.writeNumber(response.getValue().length).writeBytes(response.getValue());
      previous = response.getKey();
    }
    return writer.toArray();
  }

  long lastActiveMillis() {
    return lastActiveMillis;
  }

  /**
   * Returns the time under which the session is listed in the expiry index. That time may be
   * earlier than the actual expiry, because commands do not update the index.
   */
  public long indexedAtMillis() {
    return indexedAtMillis;
  }

  void setIndexedAtMillis(long atMillis) {
    indexedAtMillis = atMillis;
  }

  /** Returns whether the command's response has been acknowledged or dropped. */
  public boolean isBelowFloor(long seq) {
    return seq < floor;
  }

  public byte @Nullable [] response(long seq) {
    return responses.get(seq);
  }

  /**
   * Stores a response. When the window overflows, the oldest response is dropped and the floor
   * rises above it. A client avoids this by acknowledging responses or sending fewer at once.
   */
  public void addResponse(
      long seq, byte[] response, long ackedBelow, int window, long clockMillis) {
    lastActiveMillis = clockMillis;
    put(seq, response);
    raiseFloor(ackedBelow);
    while (responses.size() > window || (bytes > MAX_BYTES && responses.size() > 1)) {
      raiseFloor(responses.firstKey() + 1);
    }
  }

  /**
   * Drops the responses but keeps the highest sequence number, so that earlier commands are
   * rejected and later ones are executed.
   */
  void retire() {
    if (!responses.isEmpty()) {
      raiseFloor(responses.lastKey() + 1);
    }
  }

  private void put(long seq, byte[] response) {
    responses.put(seq, response);
    bytes += response.length;
  }

  private void raiseFloor(long to) {
    if (to > floor) {
      floor = to;
      while (!responses.isEmpty() && responses.firstKey() < to) {
        bytes -= responses.pollFirstEntry().getValue().length;
      }
    }
  }
}
