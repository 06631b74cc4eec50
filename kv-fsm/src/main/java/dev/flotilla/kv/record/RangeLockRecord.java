package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.KeyPattern;
import java.util.ArrayList;
import java.util.List;

/**
 * An attempt's lock on the keys that match some patterns, in all slots of its group.
 *
 * @param number the revision of the slot that stores the lock, when the lock was taken
 * @param startMillis the attempt's age for {@link WaitDie}
 * @param lockedAtMillis the time of the grant, by which the matching keys expire while the lock
 *     lasts, or {@link #NEVER} before the grant
 * @param leaseUntilMillis when the group ends the lock, or {@link #NEVER} once it is prepared
 */
public record RangeLockRecord(
    long number,
    long createdAtMillis,
    long startMillis,
    long lockedAtMillis,
    long leaseUntilMillis,
    List<KeyPattern> patterns)
    implements RecordValue {
  public static final long NEVER = Long.MAX_VALUE;

  public boolean isGranted() {
    return lockedAtMillis != NEVER;
  }

  public boolean isPrepared() {
    return leaseUntilMillis == NEVER;
  }

  public RangeLockRecord grantedAt(long nowMillis) {
    return new RangeLockRecord(
        number, createdAtMillis, startMillis, nowMillis, leaseUntilMillis, patterns);
  }

  /** Returns a copy whose lease lasts at least until then, so a late step shortens none. */
  public RangeLockRecord leasedUntil(long untilMillis) {
    long until = Math.max(leaseUntilMillis, untilMillis);
    return new RangeLockRecord(
        number, createdAtMillis, startMillis, lockedAtMillis, until, patterns);
  }

  static RangeLockRecord parse(byte[] bytes) {
    RecordReader in = new RecordReader(bytes, RecordFormat.VERSION);
    return new RangeLockRecord(
        in.readNumber(),
        in.readNumber(),
        in.readNumber(),
        in.readNumber(),
        in.readNumber(),
        readPatterns(in));
  }

  private static List<KeyPattern> readPatterns(RecordReader in) {
    List<KeyPattern> patterns = new ArrayList<>();
    while (!in.atEnd()) {
      patterns.add(
          KeyPatterns.of(ByteString.copyFrom(in.readBytes()), ByteString.copyFrom(in.readBytes())));
    }
    return patterns;
  }

  @Override
  public byte[] bytes() {
    RecordWriter out =
        new RecordWriter(64)
            .writeByte(RecordFormat.VERSION)
            .writeNumber(number)
            .writeNumber(createdAtMillis)
            .writeNumber(startMillis)
            .writeNumber(lockedAtMillis)
            .writeNumber(leaseUntilMillis);
    for (KeyPattern pattern : patterns) {
      out.writeNumber(pattern.getPrefix().size()).writeBytes(pattern.getPrefix());
      out.writeNumber(pattern.getInfix().size()).writeBytes(pattern.getInfix());
    }
    return out.toArray();
  }
}
