package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The range tombstones that flushes have left in one slot. A key counts as deleted if its change
 * revision is at most its database's revision here.
 */
public final class Tombstone implements RecordValue {
  public static final Tombstone NONE = new Tombstone(new long[0], 0, ByteString.EMPTY);

  /** One revision for each database in {@link #databases}, in ascending order of database. */
  private final long[] revisions;

  private final int databases;
  private final ByteString cursor;

  private Tombstone(long[] revisions, int databases, ByteString cursor) {
    this.revisions = revisions;
    this.databases = databases;
    this.cursor = cursor;
  }

  public static Tombstone parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, RecordFormat.VERSION);
    int databases = reader.readInt();
    long[] revisions = new long[Integer.bitCount(databases)];
    Arrays.setAll(revisions, _ -> reader.readNumber());
    return new Tombstone(revisions, databases, ByteString.copyFrom(reader.readRest()));
  }

  @Override
  public byte[] bytes() {
    RecordWriter writer = new RecordWriter(24).writeByte(RecordFormat.VERSION);
    writer.writeNumber(databases);
    for (long revision : revisions) {
      writer.writeNumber(revision);
    }
    return writer.writeBytes(cursor).toArray();
  }

  /** Returns the {@linkplain Databases#bit mask} of the databases that have not been swept. */
  public int databases() {
    return databases;
  }

  /** Returns the revision of the database's flush, or 0 if there is none. */
  public long revision(int database) {
    int bit = Databases.bit(database);
    return (databases & bit) == 0 ? 0 : revisions[Integer.bitCount(databases & (bit - 1))];
  }

  /** Returns whether a flush has deleted the record. */
  public boolean covers(byte[] key, DataRecord record) {
    return databases != 0 && record.changeRevision() <= revision(Databases.of(key));
  }

  /** Returns the keys that the sweep visits next, which all belong to the lowest database. */
  public KeyInterval unswept() {
    KeyInterval keys =
        KeyInterval.ofPrefix(Databases.prefix(Integer.numberOfTrailingZeros(databases)));
    return cursor.isEmpty() ? keys : keys.startingAt(cursor);
  }

  /** Adds a flush, which restarts the slot's sweep. */
  Tombstone withFlush(int flushed, long revision) {
    long[] merged = new long[Integer.bitCount(databases | flushed)];
    for (int database = 0, next = 0; next < merged.length; database++) {
      long newest = (flushed & Databases.bit(database)) != 0 ? revision : revision(database);
      if (newest != 0) {
        merged[next++] = newest;
      }
    }
    return new Tombstone(merged, databases | flushed, ByteString.EMPTY);
  }

  /**
   * Records the progress of the sweep.
   *
   * @param next the key at which it resumes, or null if it has finished {@link #unswept}
   */
  public Tombstone sweptUntil(@Nullable ByteString next) {
    return next != null
        ? new Tombstone(revisions, databases, next)
        : new Tombstone(
            Arrays.copyOfRange(revisions, 1, revisions.length),
            databases & (databases - 1),
            ByteString.EMPTY);
  }
}
