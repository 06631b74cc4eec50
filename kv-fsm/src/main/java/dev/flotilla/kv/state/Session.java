package dev.flotilla.kv.state;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One client's session: the answers of its commands, as bytes (RIFL, SOSP'15; Raft thesis 6.3).
 *
 * <p>Commands below {@code floor} are never executed again, which makes it safe to drop their
 * answers. The floor only rises: when the client acknowledges answers, when the window overflows,
 * and when the session retires.
 */
public final class Session {
  private static final int VERSION = 2;

  /**
   * Size limit of the stored answers; the newest is always kept. Reached before the window limit
   * only if answers contain keys and values.
   */
  private static final int MAX_BYTES = 1 << 20;

  private final NavigableMap<Long, byte[]> answers = new TreeMap<>();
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

  /** Reads {@link #indexedAtMillis()} from a record without decoding its answers. */
  public static long indexedAtMillis(byte[] record) {
    RecordReader reader = new RecordReader(record, VERSION);
    reader.readNumber();
    return reader.readNumber();
  }

  public byte[] encode() {
    RecordWriter writer =
        new RecordWriter(24 + 8 * answers.size())
            .writeByte(VERSION)
            .writeNumber(lastActiveMillis)
            .writeNumber(indexedAtMillis)
            .writeNumber(floor)
            .writeNumber(answers.size());
    long previous = floor;
    for (Map.Entry<Long, byte[]> answer : answers.entrySet()) {
      writer.writeNumber(answer.getKey() - previous);
      writer.writeNumber(answer.getValue().length).writeBytes(answer.getValue());
      previous = answer.getKey();
    }
    return writer.toArray();
  }

  long lastActiveMillis() {
    return lastActiveMillis;
  }

  /** The session's time in the expiry index, at or before the time it is due. */
  public long indexedAtMillis() {
    return indexedAtMillis;
  }

  void reindexed(long atMillis) {
    indexedAtMillis = atMillis;
  }

  /** Whether the answer was acknowledged or dropped. */
  public boolean isOver(long seq) {
    return seq < floor;
  }

  public byte @Nullable [] answer(long seq) {
    return answers.get(seq);
  }

  /**
   * Stores an answer. When the window overflows, the oldest answer is dropped and the floor rises
   * above it. A client avoids this by acknowledging answers or by having fewer commands in flight.
   */
  public void remember(long seq, byte[] answer, long ackedBelow, int window, long clockMillis) {
    lastActiveMillis = clockMillis;
    put(seq, answer);
    raiseFloor(ackedBelow);
    while (answers.size() > window || (bytes > MAX_BYTES && answers.size() > 1)) {
      raiseFloor(answers.firstKey() + 1);
    }
  }

  /**
   * Drops the answers but keeps the highest number: earlier commands are refused, later ones are
   * new.
   */
  void retire() {
    if (!answers.isEmpty()) {
      raiseFloor(answers.lastKey() + 1);
    }
  }

  private void put(long seq, byte[] answer) {
    answers.put(seq, answer);
    bytes += answer.length;
  }

  private void raiseFloor(long to) {
    if (to > floor) {
      floor = to;
      while (!answers.isEmpty() && answers.firstKey() < to) {
        bytes -= answers.pollFirstEntry().getValue().length;
      }
    }
  }
}
