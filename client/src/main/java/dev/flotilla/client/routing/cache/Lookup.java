package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import java.util.List;

/** A read of some keys through the cache. It is used once. */
public abstract class Lookup {
  /** More keys are left to an ordinary read. */
  public static final int MAX_KEYS = 1_024;

  /** And so are more bytes of values. */
  static final int MAX_VALUE_BYTES = 1 << 20;

  final List<ByteString> keys;
  final boolean atOneInstant;
  final long[] hashes;

  /** The group of each key. */
  final GroupRoll[] groups;

  final CachedRecord[] records;

  /** Whether its records must have been cached when it began to wait. */
  boolean needsOlderRecords;

  /** The stamp of the last answer before it arrived, and before it last began to wait. */
  long arrival;

  long since;

  int awaitedGroups;
  int rounds;

  /** Whether a record was missing in this round. */
  boolean lacksRecord;

  boolean ended;
  int fetchedKeys;
  int valueBytes;
  long groupMillis;

  /**
   * @param atOneInstant false if each group may be read at an instant of its own
   */
  protected Lookup(List<ByteString> keys, boolean atOneInstant) {
    this.keys = keys;
    this.atOneInstant = atOneInstant;
    this.hashes = new long[keys.size()];
    this.groups = new GroupRoll[keys.size()];
    this.records = new CachedRecord[keys.size()];
  }

  /** False for a key of whose group it needs only the time. It then gets no record. */
  protected boolean needsRecord(int index) {
    return true;
  }

  /** All records are there. It is called on the loop. */
  protected abstract void found();

  /** The keys need an ordinary read. It is called on the loop. */
  protected abstract void missed();

  /** In the order of the keys. */
  public final CachedRecord record(int index) {
    return records[index];
  }

  /** The latest time of their groups. */
  public final long groupMillis() {
    return groupMillis;
  }

  /** The time of one key's group, as its leader has last told it. Call it on the loop. */
  public final long groupMillis(int index) {
    return groups[index].view.groupMillis();
  }

  public final int group(int index) {
    return groups[index].id;
  }

  /** The term of the leader that has vouched for a record. */
  public final long term(int index) {
    return groups[index].view.term();
  }
}
