package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;

/**
 * Describes the {@linkplain IntentRecord write intents} that one attempt of a large transaction has
 * in one slot. The header in the slot that stores the commit decision is the transaction's primary
 * lock, and carries a renewable lease during which others cannot abort the attempt.
 *
 * @param lockNumber the value of the slot's revision counter when the header was created, which
 *     identifies the locks in the commit decision
 * @param startMillis the transaction's start time, which is its priority under wait-die
 * @param leaseUntilMillis the end of the primary lock's lease, or 0 for any other header
 * @param writtenAtMillis when the first intent received its pending write, or 0 if none has
 * @param databases a bit mask of the Redis databases that the pending writes affect
 * @param cursor the key at which the stepwise commit or rollback of the intents resumes, which
 *     avoids scanning the tombstones of the finished ones
 */
public record IntentHeader(
    long lockNumber,
    long createdAtMillis,
    long startMillis,
    long leaseUntilMillis,
    long writtenAtMillis,
    int databases,
    Outcome outcome,
    int intents,
    ByteString cursor)
    implements RecordValue {
  public enum Outcome {
    UNDECIDED,
    COMMITTED,
    ABORTED
  }

  public static IntentHeader of(long lockNumber, long nowMillis, long startMillis) {
    return new IntentHeader(
        lockNumber, nowMillis, startMillis, 0, 0, 0, Outcome.UNDECIDED, 0, ByteString.EMPTY);
  }

  public boolean isUndecided() {
    return outcome == Outcome.UNDECIDED;
  }

  public IntentHeader withLease(long untilMillis) {
    return new IntentHeader(
        lockNumber,
        createdAtMillis,
        startMillis,
        untilMillis,
        writtenAtMillis,
        databases,
        outcome,
        intents,
        cursor);
  }

  public IntentHeader withFirstWriteAt(long nowMillis) {
    long first = writtenAtMillis == 0 ? Math.max(1, nowMillis) : writtenAtMillis;
    return new IntentHeader(
        lockNumber,
        createdAtMillis,
        startMillis,
        leaseUntilMillis,
        first,
        databases,
        outcome,
        intents,
        cursor);
  }

  public IntentHeader withDatabases(int more) {
    return new IntentHeader(
        lockNumber,
        createdAtMillis,
        startMillis,
        leaseUntilMillis,
        writtenAtMillis,
        databases | more,
        outcome,
        intents,
        cursor);
  }

  /**
   * Returns a copy with the given outcome, unless the header already has one. The intents are
   * committed or rolled back over several requests, and a delayed request with the opposite outcome
   * must not treat the remaining intents differently.
   */
  public IntentHeader withOutcome(boolean commits) {
    Outcome first = !isUndecided() ? outcome : commits ? Outcome.COMMITTED : Outcome.ABORTED;
    return new IntentHeader(
        lockNumber,
        createdAtMillis,
        startMillis,
        leaseUntilMillis,
        writtenAtMillis,
        databases,
        first,
        intents,
        cursor);
  }

  public IntentHeader withIntents(int count, ByteString next) {
    return new IntentHeader(
        lockNumber,
        createdAtMillis,
        startMillis,
        leaseUntilMillis,
        writtenAtMillis,
        databases,
        outcome,
        count,
        next);
  }

  static IntentHeader parse(byte[] bytes) {
    RecordReader in = new RecordReader(bytes, RecordFormat.VERSION);
    return new IntentHeader(
        in.readNumber(),
        in.readNumber(),
        in.readNumber(),
        in.readNumber(),
        in.readNumber(),
        in.readInt(),
        switch (in.readByte()) {
          case 0 -> Outcome.UNDECIDED;
          case 1 -> Outcome.COMMITTED;
          case 2 -> Outcome.ABORTED;
          default -> throw new IllegalStateException("a header has an unknown outcome");
        },
        in.readInt(),
        ByteString.copyFrom(in.readRest()));
  }

  @Override
  public byte[] bytes() {
    return new RecordWriter(48)
        .writeByte(RecordFormat.VERSION)
        .writeNumber(lockNumber)
        .writeNumber(createdAtMillis)
        .writeNumber(startMillis)
        .writeNumber(leaseUntilMillis)
        .writeNumber(writtenAtMillis)
        .writeNumber(databases)
        .writeByte(isUndecided() ? 0 : outcome == Outcome.COMMITTED ? 1 : 2)
        .writeNumber(intents)
        .writeBytes(cursor)
        .toArray();
  }
}
