package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.redis.view.Item;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One key of a batch: its stored state, and the current run's changes to it and its parts. */
final class BatchKey {
  /**
   * The key after the run's writes so far.
   *
   * @param item null = deleted
   * @param ttlMillis not 0 = the item's expiry is unknown, and is this long after the commit
   * @param valueChanged false if only the expiry has
   * @param partsDropped whether the stored parts are gone
   * @param edits by the parts' numbers. Later versions share the map until the parts are dropped.
   * @param copyOf the key whose stored parts lie under the edits; only a large job has one
   * @param job the number of the job that has written this version
   */
  record Version(
      @Nullable Item item,
      long ttlMillis,
      boolean valueChanged,
      boolean partsDropped,
      @Nullable Map<Long, Edit> edits,
      @Nullable BatchKey copyOf,
      int job) {}

  /**
   * @param before the part as it is stored; empty if it is new or unknown
   * @param after empty = deleted
   */
  record Edit(ByteString before, ByteString after, int job) {}

  final ByteString name;

  /** The number of the request that read the key, from 1; 0 = not read yet. */
  int request;

  /** The stored item, or null if absent. Its value is empty if the read omitted it. */
  @Nullable Item stored;

  /** The size of a value that the read has left out; 0 = none. */
  int leftOutBytes;

  /** The size above which a read may omit a string value. */
  int wantedStringBytes = ReadSet.SHORT_STRING_BYTES;

  long changeRevision;

  /** The time of the key's group at the first read that has told it; 0 = unknown. */
  long clockMillis;

  /** An estimate of the group's time for a speculative read. It errs on the late side. */
  long estimatedMillis;

  /** Whether a large job has asked for the lock of the key. */
  boolean isLocked;

  /** The change revision after the commit; 0 = unknown. */
  long committedRevision;

  /** Whether the record is a speculative read, which the commit must validate if it is used. */
  boolean speculative;

  /** False only if the stored key certainly has no parts (the pages of a collection). */
  boolean mayHaveParts = true;

  /** The parts that were read; empty = absent. */
  Map<Long, ByteString> parts = Map.of();

  /** The parts to read next; null = no read of the key is pending. */
  @Nullable Set<Long> wantedParts;

  // The remaining fields belong to the current run.

  @Nullable Version version;

  /** Whether the commit must validate that the key is unchanged. */
  boolean checked;

  /** Whether a client's command has read the key's stored state. */
  boolean seen;

  /** Whether a client that tracks keys has read a version that this run wrote. */
  boolean trackedAfterWrite;

  /** Whether a job has written the key without recording its events. */
  boolean hasUntracedWrite;

  /** How many jobs have used the key. */
  int uses;

  int lastJob;

  BatchKey(ByteString name) {
    this.name = name;
  }

  boolean isRead() {
    return request > 0;
  }

  /** The first time stays, so that no field expires in the middle of a MULTI or script. */
  void noteClock(long groupMillis) {
    clockMillis = clockMillis == 0 ? groupMillis : clockMillis;
  }

  /** {@link #clockMillis} if known, or else its estimate; 0 = neither. */
  long roughMillis() {
    return clockMillis != 0 ? clockMillis : estimatedMillis;
  }

  /** Takes a record of the cache in place of a read. */
  void take(CachedRecord record, int number) {
    request = number;
    changeRevision = record.changeRevision();
    mayHaveParts = record.mayHaveParts();
    stored =
        record.isPresent()
            ? Item.ofStored(record.type(), record.value(), record.expiresAtMillis())
            : null;
  }

  /** Whether the key may have parts after the run's writes. */
  boolean mayKeepParts() {
    return version == null
        ? mayHaveParts
        : (mayHaveParts && !version.partsDropped)
            || (version.edits != null && !version.edits.isEmpty());
  }

  /** The key whose stored parts this one has, apart from its edits; null = none. */
  @Nullable BatchKey partsOwner() {
    return version == null || !version.partsDropped ? this : version.copyOf;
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

  /** Whether the run has not replaced the stored value, and that value has not been read. */
  boolean lacksValue() {
    return (version == null || !version.valueChanged) && (!isRead() || leftOutBytes > 0);
  }

  void forgetRun() {
    version = null;
    checked = false;
    seen = false;
    trackedAfterWrite = false;
    hasUntracedWrite = false;
    uses = 0;
    lastJob = 0;
  }
}
