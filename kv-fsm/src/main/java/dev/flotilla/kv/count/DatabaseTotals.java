package dev.flotilla.kv.count;

import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import java.util.Arrays;

/** Each Redis database's number of keys and of keys with a TTL, and the sum of their expiries. */
final class DatabaseTotals {
  private final long[] keys = new long[Databases.COUNT];
  private final long[] keysWithTtl = new long[Databases.COUNT];

  /** Deadlines are summed in seconds, because milliseconds would overflow at five million keys. */
  private final long[] deadlineSeconds = new long[Databases.COUNT];

  /** Adds (sign 1) or subtracts (-1) one key, whose expiry time is 0 if it has no TTL. */
  void add(int sign, int database, long expiresAtMillis) {
    keys[database] += sign;
    if (expiresAtMillis != 0) {
      keysWithTtl[database] += sign;
      deadlineSeconds[database] += sign * (expiresAtMillis / 1_000);
    }
  }

  void addAll(int sign, DatabaseTotals other) {
    for (int database = 0; database < Databases.COUNT; database++) {
      keys[database] += sign * other.keys[database];
      keysWithTtl[database] += sign * other.keysWithTtl[database];
      deadlineSeconds[database] += sign * other.deadlineSeconds[database];
    }
  }

  void clear(int database) {
    keys[database] = 0;
    keysWithTtl[database] = 0;
    deadlineSeconds[database] = 0;
  }

  long keys(int database) {
    return keys[database];
  }

  long allKeys() {
    return Arrays.stream(keys).sum();
  }

  boolean isEmpty() {
    for (long count : keys) {
      if (count != 0) {
        return false;
      }
    }
    return true;
  }

  DatabaseCount toProto(int database, long nowMillis) {
    long ttlSeconds = deadlineSeconds[database] - keysWithTtl[database] * (nowMillis / 1_000);
    return DatabaseCount.newBuilder()
        .setDatabase(database)
        .setKeys(keys[database])
        .setKeysWithTtl(keysWithTtl[database])
        .setTtlSeconds(Math.max(0, ttlSeconds))
        .build();
  }

  /**
   * Writes the totals as fixed-width numbers. The writer throws on a negative varint, so with
   * varints, a counting bug that made a total negative would crash the replica.
   */
  void writeTo(RecordWriter writer) {
    for (int database = 0; database < Databases.COUNT; database++) {
      if (keys[database] != 0) {
        writer.writeByte(database).writeFixedLong(keys[database]);
        writer.writeFixedLong(keysWithTtl[database]).writeFixedLong(deadlineSeconds[database]);
      }
    }
  }

  /** Reads the totals that {@link #writeTo} wrote. They must be the last part of the record. */
  void readFrom(RecordReader reader) {
    while (!reader.atEnd()) {
      int database = reader.readByte();
      keys[database] = reader.readFixedLong();
      keysWithTtl[database] = reader.readFixedLong();
      deadlineSeconds[database] = reader.readFixedLong();
    }
  }
}
