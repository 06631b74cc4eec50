package dev.flotilla.common.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.admin.v1.MassDeletion;
import java.time.Instant;
import java.util.Objects;

/** Creates and formats the audit records of mass deletions: flushes, prefixes and ranges. */
public final class MassDeletions {
  /** The event's name in audit logs. */
  public static final String EVENT = "mass-deletion";

  private static final int MAX_KEY_BYTES = 128;

  private MassDeletions() {}

  /** Returns the record for a deletion by prefix among the sharded keys. */
  public static MassDeletion.Builder ofPrefix(KeyInterval keys) {
    return of(isEverything(keys) ? "a delete of all sharded keys" : "a delete by prefix", keys);
  }

  /** Returns the record for a range delete in an etcd keyspace. */
  public static MassDeletion.Builder ofRange(String keyspace, KeyInterval keys) {
    String operation = isEverything(keys) ? "a delete of all keys" : "a range delete";
    return of(operation + " in the keyspace " + keyspace, keys);
  }

  private static MassDeletion.Builder of(String operation, KeyInterval keys) {
    MassDeletion.Builder deletion = MassDeletion.newBuilder().setOperation(operation);
    if (isEverything(keys)) {
      return deletion;
    }
    if (!keys.equals(KeyInterval.ofPrefix(keys.start()))) {
      deletion.setRangeEnd(truncate(Objects.requireNonNullElse(keys.end(), KeyInterval.UNBOUNDED)));
    }
    return deletion.setKey(truncate(KeyInterval.firstOf(keys.start())));
  }

  private static boolean isEverything(KeyInterval keys) {
    return keys.covers(KeyInterval.ofPrefix(ByteString.EMPTY));
  }

  /** Copies the bytes, so that a record does not keep a large request in memory. */
  private static ByteString truncate(ByteString key) {
    return ByteString.copyFrom(key.substring(0, Math.min(key.size(), MAX_KEY_BYTES)).toByteArray());
  }

  /**
   * Returns the timestamp to record for a deletion that starts now. A point-in-time restore to this
   * timestamp undoes the whole deletion. The current millisecond would be too late: the first key
   * may be deleted within it, and a restore replays all writes of the given millisecond.
   */
  public static long restorePoint(long nowMillis) {
    return nowMillis - 1;
  }

  /** Describes a deletion for the audit log. A record with repeats summarizes similar ones. */
  public static String describe(MassDeletion deletion) {
    String text = deletion.getCaller() + " began " + deletion.getOperation() + keys(deletion);
    return deletion.getRepeats() == 0
        ? text
        : text
            + ", and "
            + deletion.getRepeats()
            + " more until "
            + Instant.ofEpochMilli(deletion.getLastMillis());
  }

  /** Describes a deletion for users who may observe the cluster but not read the keys. */
  public static String describeWithoutKeys(MassDeletion deletion) {
    return describe(deletion.toBuilder().clearKey().build());
  }

  private static String keys(MassDeletion deletion) {
    if (deletion.getKey().isEmpty()) {
      return "";
    }
    ByteString end = deletion.getRangeEnd();
    if (end.isEmpty()) {
      return " (keys that begin with " + quote(deletion.getKey()) + ")";
    }
    String until = end.equals(KeyInterval.UNBOUNDED) ? " on" : " up to " + quote(end);
    return " (keys from " + quote(deletion.getKey()) + until + ")";
  }

  private static String quote(ByteString key) {
    String text = key.toStringUtf8();
    boolean printable = key.isValidUtf8() && text.chars().noneMatch(Character::isISOControl);
    return "'"
        + (printable ? text : TextFormat.escapeBytes(key))
        + (key.size() < MAX_KEY_BYTES ? "'" : "...'");
  }
}
