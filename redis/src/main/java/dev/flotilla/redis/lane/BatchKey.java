package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One key of a batch: as it was read, and as the current run has changed it. */
final class BatchKey {
  /**
   * The key after the run's writes so far.
   *
   * @param item null = deleted
   * @param ttlMillis not 0 = the item's expiry is unknown, and is this long after the commit
   * @param valueChanged false if only the expiry has
   * @param partsDropped whether the stored parts are gone
   * @param edits by the parts' numbers. Later versions share the map until the parts are dropped.
   * @param job the number of the job that has written this version
   */
  record Version(
      @Nullable Item item,
      long ttlMillis,
      boolean valueChanged,
      boolean partsDropped,
      @Nullable Map<Long, Edit> edits,
      int job) {}

  /**
   * @param before the part as it is stored; empty if it is new or unknown
   * @param after empty = deleted
   */
  record Edit(ByteString before, ByteString after, int job) {}

  final ByteString name;

  /** The number of the request that has read it, from 1; 0 = not read yet. */
  int request;

  /** Its value is empty if it was left out. */
  @Nullable Item stored;

  /** The size of a string that the read has left out; 0 = none. */
  int leftOutBytes;

  /** Reads may leave out a larger string. */
  int wantedStringBytes = ReadSet.SHORT_STRING_BYTES;

  long changeRevision;

  /** The change revision after the commit; 0 = unknown. */
  long committedRevision;

  /**
   * Whether it was not really read, so that nothing may depend on it without the commit's check.
   */
  boolean speculative;

  /** False only if the stored key certainly has none. */
  boolean mayHaveParts = true;

  /** The parts that were read; empty = absent. */
  Map<Long, ByteString> parts = Map.of();

  /** The parts to read next; null = the key is not among the wanted ones. */
  @Nullable Set<Long> wantedParts;

  // The rest is of the current run.

  @Nullable Version version;

  /** Whether the commit must find it unchanged. */
  boolean checked;

  /** Whether a client's command has looked at it as it is stored. */
  boolean seen;

  /** Whether a client that tracks keys has read a version that this run wrote. */
  boolean trackedAfterWrite;

  /** How many jobs have used it, and the number of the last. */
  int uses;

  int lastJob;

  BatchKey(ByteString name) {
    this.name = name;
  }

  boolean isRead() {
    return request > 0;
  }

  /** Takes a record of the cache in place of a read. */
  void take(CachedRecord record, int number) {
    request = number;
    changeRevision = record.changeRevision();
    mayHaveParts = record.mayHaveParts();
    stored =
        record.isPresent()
            ? new Item(KeyType.of(record.type()), record.value(), record.expiresAtMillis())
            : null;
  }

  /** Whether it may have parts after the run's writes. */
  boolean mayKeepParts() {
    return version == null
        ? mayHaveParts
        : (mayHaveParts && !version.partsDropped)
            || (version.edits != null && !version.edits.isEmpty());
  }

  @Nullable Item current() {
    if (version == null) {
      return stored;
    }
    Item item = version.item;
    // The value may have arrived after the new expiry was set.
    return item == null || stored == null || version.valueChanged
        ? item
        : new Item(item.type(), stored.value(), item.expiresAtMillis());
  }

  /** Whether the current value is the stored one, and that is not known. */
  boolean lacksValue() {
    return (version == null || !version.valueChanged) && (!isRead() || leftOutBytes > 0);
  }

  void forgetRun() {
    version = null;
    checked = false;
    seen = false;
    trackedAfterWrite = false;
    uses = 0;
    lastJob = 0;
  }
}
