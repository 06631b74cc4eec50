package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.redis.view.Item;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of one key in an optimistically executed batch of jobs (Redis commands or MULTI
 * blocks): what was read from the cluster, and what the current run has written. The batch comes
 * from a lane, a queue of jobs that share keys or connections. A run is one execution of the jobs,
 * which is repeated if they need data that has not been read yet.
 *
 * <p>An {@link Item} is a key's type, value and expiry time. A key may also have parts, which are
 * numbered sub-records such as the pages of a collection's B+tree. A large job is too big to commit
 * in one step, and locks its keys instead of validating them at commit.
 */
final class BatchKey {
  /**
   * The uncommitted state of the key after the run's writes so far.
   *
   * @param item the new item, or null if the key is deleted
   * @param ttlMillis if not 0, the key expires this long after the commit, and the item's absolute
   *     expiry time is unknown
   * @param valueChanged false if only the expiry has changed
   * @param partsDropped whether the stored parts are discarded
   * @param edits the edits by part number; later versions share this map until the parts are
   *     dropped
   * @param copyOf the key whose stored parts the edits apply to if a large job has copied that key,
   *     or null
   * @param job the number of the job that wrote this version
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
   * An uncommitted change to one part.
   *
   * @param before the stored content, or empty if the part is new or its content is unknown
   * @param after the new content, or empty if the part is deleted
   */
  record Edit(ByteString before, ByteString after, int job) {}

  final ByteString name;

  /**
   * Which of the batch's read requests fetched the key, counted from 1, or 0 if the key has not
   * been read.
   */
  int requestNumber;

  /** The stored item, or null if absent. Its value is empty if the read omitted it. */
  @Nullable Item stored;

  /** The size of the value if the read omitted it, and otherwise 0. */
  int omittedValueBytes;

  /** The size above which a read may omit a string value. */
  int maxStringBytes = ReadSet.SHORT_STRING_BYTES;

  /** The revision of the last change to the key's value or expiry, or 0 if the key is absent. */
  long changeRevision;

  /**
   * The clock of the key's Raft group, against which expiry times are compared, as first reported
   * by a read, or 0 if unknown.
   */
  long clockMillis;

  /**
   * An estimate of {@link #clockMillis} for a record that came from a cache. The estimate errs on
   * the late side.
   */
  long estimatedMillis;

  /** Whether a large job has requested the lock on the key. */
  boolean isLocked;

  /** The change revision after the commit, or 0 if unknown. */
  long committedRevision;

  /**
   * Whether the record came from a possibly stale cache, so that the commit must validate it if it
   * is used.
   */
  boolean speculative;

  /** False only if the stored key certainly has no parts. */
  boolean mayHaveParts = true;

  /** The parts that were read, by number. Empty content means that the part does not exist. */
  Map<Long, ByteString> parts = Map.of();

  /** The numbers of the parts to read next, or null if no read of the key is pending. */
  @Nullable Set<Long> pendingParts;

  // The remaining fields belong to the current run.

  @Nullable Version version;

  /** Whether the commit must validate that the key is unchanged. */
  boolean needsValidation;

  /**
   * Whether a client's command has read the key's stored state. A read-only batch need not check
   * for concurrent changes if all such keys were read from one snapshot.
   */
  boolean observed;

  /**
   * Whether a client with CLIENT TRACKING enabled has read a version that this run wrote, so that
   * the commit must obtain that version's revision. Only changes above that revision invalidate the
   * client's copy.
   */
  boolean trackedAfterWrite;

  /**
   * Whether a job has written the key without tracing, that is, without recording which Redis
   * keyspace notifications the write causes.
   */
  boolean hasUntracedWrite;

  /** The number of jobs that have accessed the key. */
  int accessingJobs;

  int lastAccessingJob;

  BatchKey(ByteString name) {
    this.name = name;
  }

  boolean isRead() {
    return requestNumber > 0;
  }

  /**
   * Records the group's clock. Only the first value is kept, so that no hash field expires in the
   * middle of a MULTI or script.
   */
  void recordClock(long groupMillis) {
    clockMillis = clockMillis == 0 ? groupMillis : clockMillis;
  }

  /**
   * Returns {@link #clockMillis} if it is known, otherwise the estimate, or 0 if there is neither.
   */
  long approximateClockMillis() {
    return clockMillis != 0 ? clockMillis : estimatedMillis;
  }

  /** Loads the stored state from a cached record instead of from a read. */
  void loadFromCache(CachedRecord record, int number) {
    requestNumber = number;
    changeRevision = record.changeRevision();
    mayHaveParts = record.mayHaveParts();
    stored =
        record.isPresent()
            ? Item.ofStored(record.type(), record.value(), record.expiresAtMillis())
            : null;
  }

  /** Returns whether the key may have parts after the run's writes. */
  boolean mayKeepParts() {
    return version == null
        ? mayHaveParts
        : (mayHaveParts && !version.partsDropped)
            || (version.edits != null && !version.edits.isEmpty());
  }

  /**
   * Returns the key whose stored parts underlie this key's edits: this key, the source of a copy,
   * or null if there is none.
   */
  @Nullable BatchKey partsOwner() {
    return version == null || !version.partsDropped ? this : version.copyOf;
  }

  @Nullable Item current() {
    if (version == null) {
      return stored;
    }
    Item item = version.item;
    // If only the expiry has changed, take the value from the stored item: the version may have
    // been created before the value was loaded.
    return item == null || stored == null || version.valueChanged
        ? item
        : new Item(item.type(), stored.value(), item.expiresAtMillis());
  }

  /**
   * Returns whether the current value is unknown, because it has been neither read nor overwritten.
   */
  boolean lacksValue() {
    return (version == null || !version.valueChanged) && (!isRead() || omittedValueBytes > 0);
  }

  void resetRunState() {
    version = null;
    needsValidation = false;
    observed = false;
    trackedAfterWrite = false;
    hasUntracedWrite = false;
    accessingJobs = 0;
    lastAccessingJob = 0;
  }
}
