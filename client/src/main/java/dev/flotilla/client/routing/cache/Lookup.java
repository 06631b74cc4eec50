package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * A single-use read of some keys through a balancer's cache. For each group of its keys, the read
 * waits for a round of the {@linkplain GroupRollCaller roll call}.
 */
public abstract class Lookup {
  /** The number of keys above which the read falls back to an uncached read at the leaders. */
  public static final int MAX_KEYS = 1_024;

  /** The total size of values above which the read falls back to an uncached read. */
  static final int MAX_VALUE_BYTES = 1 << 20;

  final List<ByteString> keys;
  final boolean atomic;
  final long[] hashes;

  /** For each key, the object that runs the roll calls of the key's group. */
  final GroupRollCaller[] groups;

  final CachedRecord[] records;

  /**
   * Whether the records must have been cached before the read began to wait for its roll calls, as
   * an atomic read of several groups requires. Each group's roll call ends at a different time. But
   * all records that were cached before the wait, and that the roll calls do not invalidate, were
   * current at one instant: when the wait began.
   */
  boolean needsOlderRecords;

  /** The cache's fill number when the read arrived. Records with a higher one came later. */
  long fillNumberAtArrival;

  /** The cache's fill number when the read last began to wait. */
  long fillNumberAtWait;

  int awaitedGroups;
  int rounds;

  /** Whether a record was missing in this round. */
  boolean lacksRecord;

  boolean ended;

  /** The number of cache misses: the keys that were fetched after the read arrived. */
  int fetchedKeys;

  int valueBytes;
  long wallMillis;

  /** Unless {@code atomic} is set, each group may be read at a different instant. */
  protected Lookup(List<ByteString> keys, boolean atomic) {
    this.keys = keys;
    this.atomic = atomic;
    this.hashes = new long[keys.size()];
    this.groups = new GroupRollCaller[keys.size()];
    this.records = new CachedRecord[keys.size()];
  }

  public final List<ByteString> keys() {
    return keys;
  }

  /** If this returns false, the read gets only the current time of the key's group. */
  protected boolean needsRecord(int index) {
    return true;
  }

  /** Called on the event loop when all records are available. */
  protected abstract void onFound();

  /** Called on the event loop when the keys need an uncached read at the leaders. */
  protected abstract void onFallback();

  /** Returns the record of the key at this index. */
  public final CachedRecord record(int index) {
    return records[index];
  }

  /** Returns the latest time among the keys' groups, on the wall clock. */
  public final long wallMillis() {
    return wallMillis;
  }

  /** Returns the last reported clock of one key's group. Call on the event loop. */
  public final long groupMillis(int index) {
    return groups[index].groupCache.groupMillis();
  }

  /** Returns how far that clock is ahead of the wall clock. Call on the event loop. */
  public final long aheadMillis(int index) {
    return groups[index].groupCache.aheadMillis();
  }

  public final int group(int index) {
    return groups[index].id;
  }

  /** Returns the term of the leader that confirmed the record at this index. */
  public final long term(int index) {
    return groups[index].groupCache.term();
  }
}
