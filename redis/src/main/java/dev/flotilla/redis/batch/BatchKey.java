package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.redis.view.Item;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of one key in a {@link JobBatch}: what was read from the cluster, and what the current
 * {@linkplain BatchRun run} has written.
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
   * @param copyOf the key that a large job has copied, to whose parts the edits apply, or null
   * @param isPatched whether the edits are the changed pages of the stored string. The item's value
   *     then has only the right size; see {@code StringPatches}
   * @param job the number of the job that wrote this version
   */
  record Version(
      @Nullable Item item,
      long ttlMillis,
      boolean valueChanged,
      boolean partsDropped,
      @Nullable Map<Long, Edit> edits,
      @Nullable BatchKey copyOf,
      boolean isPatched,
      int job) {}

  /**
   * An uncommitted change to one part. {@code before} is empty if the part is new or its content is
   * unknown, and {@code after} is empty if the part is deleted.
   */
  record Edit(ByteString before, ByteString after, int job) {}

  final ByteString name;

  /** The number, from 1, of the batch's read request that fetched the key, or 0 if none has. */
  int requestNumber;

  /** The stored item, or null if absent. Its value is empty if the read omitted it. */
  @Nullable Item stored;

  /** The size of the value if the read omitted it, and otherwise 0. */
  int omittedValueBytes;

  /** The size above which a read may omit a string value. */
  int maxStringBytes = ReadSet.SHORT_STRING_BYTES;

  /** The revision of the last change to the key's value or expiry, or 0 if the key is absent. */
  long changeRevision;

  /** The clock of the key's group, as first reported by a read, or 0 if unknown. */
  long clockMillis;

  /** How far the clock of the key's group is ahead of the wall clock, or 0 if the key is unread. */
  long aheadMillis;

  /** Whether the next read must ask the key's leader for {@link #absentSince}. */
  boolean wantsAbsentSince;

  /**
   * The revision of its slot since which the key has not been created, 0 if that was not read, or
   * {@link Long#MAX_VALUE} if that read found the key present.
   */
  long absentSince;

  /** Whether a mark keeps {@link #absentSince} the same while other keys are written. */
  boolean isMarked;

  /** An estimate of {@link #clockMillis} for a cached record, which errs on the late side. */
  long estimatedMillis;

  /** Whether a plain SET overwrites the key, so that later commands need not prefetch it. */
  boolean isOverwritten;

  /** Whether a large job has requested the lock on the key. */
  boolean isLocked;

  /** The change revision after the commit, or 0 if unknown. */
  long committedRevision;

  /** Whether the record came from a possibly stale cache, so a commit must validate its use. */
  boolean speculative;

  /** False only if the stored key certainly has no parts. */
  boolean mayHaveParts = true;

  /** The parts that were read, by number. Empty content means that the part does not exist. */
  Map<Long, ByteString> parts = Map.of();

  /** Whether the parts to read are the pages of a string, if the key is one. */
  boolean readsStringPages;

  /** The numbers of the parts to read next, or null if no read of the key is pending. */
  @Nullable Set<Long> pendingParts;

  // The remaining fields belong to the current run.

  @Nullable Version version;

  /** Whether the commit must validate that the key is unchanged. */
  boolean needsValidation;

  /** Whether the commit must also validate {@link #absentSince}, on which an EXEC relies. */
  boolean validatesAbsentSince;

  /** Whether the run has deleted what it wrote before, which a WATCH of the key must notice. */
  boolean wasCreatedAndDeleted;

  /** Whether the run has given the key an expiry before {@link #aheadMillis} was known. */
  boolean gotExpiryUnread;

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

  /** Whether a job has written the key without a {@link JobTrace}. */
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
  void recordClock(long groupMillis, long groupAheadMillis) {
    if (clockMillis == 0) {
      clockMillis = groupMillis;
      aheadMillis = groupAheadMillis;
    }
  }

  /**
   * Returns whether the expiry time of the current version is on the wall clock, so that the key's
   * group must translate it. Any other is on the group's clock, as are those of a hash's fields.
   */
  boolean expiresInUnixTime() {
    return gotExpiryUnread
        && version != null
        && version.partsDropped
        && version.item != null
        && !version.item.type().mayHaveExpiringFields();
  }

  /** Returns {@link #clockMillis} if known, otherwise the estimate, or 0 if there is neither. */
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
    return version == null || version.isPatched
        ? mayHaveParts
        : (mayHaveParts && !version.partsDropped)
            || (version.edits != null && !version.edits.isEmpty());
  }

  /** Returns the key whose stored parts underlie the edits: this, a copy's source, or null. */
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

  /** Returns whether the current value has been neither read nor overwritten. */
  boolean lacksValue() {
    return keepsStoredValue() && (!isRead() || omittedValueBytes > 0);
  }

  /** Returns whether the current value is the stored one, apart from patches. */
  boolean keepsStoredValue() {
    return version == null || !version.valueChanged || version.isPatched;
  }

  boolean isPatched() {
    return version != null && version.isPatched;
  }

  void resetRunState() {
    version = null;
    needsValidation = false;
    validatesAbsentSince = false;
    wasCreatedAndDeleted = false;
    gotExpiryUnread = false;
    observed = false;
    trackedAfterWrite = false;
    hasUntracedWrite = false;
    accessingJobs = 0;
    lastAccessingJob = 0;
  }
}
