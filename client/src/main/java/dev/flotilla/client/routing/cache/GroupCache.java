package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.KeyHash;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.JournalRecord;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A single group's records in a balancer's {@link RecordCache}. The group's leader keeps an
 * invalidation log ("journal" on the wire) of the keys that have changed, and this class tracks the
 * position in that log up to which the records are current. It builds the roll calls' requests for
 * the newly changed keys and for uncached records, and applies the responses.
 */
final class GroupCache {
  /** A position in the invalidation log, with the {@link GroupCache#logEpoch} at that time. */
  record Cursor(long logEpoch, long position) {}

  /** How a response relates to the cache, which other roll calls may have advanced meanwhile. */
  enum AdvanceResult {
    /** The response continues from the cache's position, so only changed records are dropped. */
    CONTINUES,
    /** The leader did not recognise the cursor, so all records are dropped. */
    RESET,
    /** The cache is further ahead in the same log, so the response's records may be stale. */
    OVERTAKEN,
    /** The response cannot be ordered relative to the cache, so it is ignored. */
    OUTDATED
  }

  /** A sample of the slots of cache hits, which lets the leader detect hot slots. */
  final ServedSlots servedSlots;

  private final int group;
  private final RecordCache cache;
  private final CacheEvents events;

  /**
   * The voters that the leader named in its last response, and a random number that uniquely
   * identifies its term, or null before the first response.
   */
  private @Nullable Leadership leadership;

  private long term;
  private long logId;
  private long position;

  /** The lowest valid fill number. Records with a lower one were stored before the last reset. */
  private long minFillNumber;

  private long groupMillis;
  private long aheadMillis;
  private boolean hasReservations;

  /** The time at which the newest of the answered roll calls was sent. */
  private long lastSentNanos;

  GroupCache(int group, RecordCache cache, CacheEvents events) {
    this.servedSlots = new ServedSlots(group);
    this.group = group;
    this.cache = cache;
    this.events = events;
  }

  @Nullable Leadership leadership() {
    return leadership;
  }

  long term() {
    return term;
  }

  /** Returns the group's time, against which keys expire, as the leader last reported it. */
  long groupMillis() {
    return groupMillis;
  }

  /** Returns how far {@link #groupMillis} is ahead of the wall clock. */
  long aheadMillis() {
    return aheadMillis;
  }

  /** Returns an upper estimate of the leader's current clock. */
  long latestMillis(long nowNanos) {
    return groupMillis + 1 + TimeUnit.NANOSECONDS.toMillis(nowNanos - lastSentNanos);
  }

  /** Returns whether the last response belongs to a roll call sent after the given time. */
  boolean wasRefreshedAfter(long nanos) {
    return leadership != null && lastSentNanos - nanos > 0;
  }

  /** Returns whether the leader last reported any reservations. */
  boolean hasReservations() {
    return hasReservations;
  }

  ReadJournal.Builder newRequest() {
    // Before the first response, send the dummy position 1. A message of only zeros is empty on the
    // wire, and a node answers an empty request with only its term.
    return servedSlots.addTo(
        ReadJournal.newBuilder().setJournal(logId).setPosition(logId == 0 ? 1 : position),
        lastSentNanos);
  }

  /** Returns the position that a request built now would carry. */
  Cursor currentCursor() {
    return new Cursor(minFillNumber, position);
  }

  /** Returns a number that changes whenever an unknown cursor makes the cache drop all records. */
  long logEpoch() {
    return minFillNumber;
  }

  /**
   * Applies a leader's response.
   *
   * @param sentCursor the cursor that the request carried
   * @param fillNumber the response's fill number, higher than that of any record
   */
  AdvanceResult advance(
      Cursor sentCursor, Reply reply, JournalPage page, long fillNumber, long sentNanos) {
    boolean continues =
        page.getContinues()
            && leadership != null
            && leadership.getNumber() == reply.getLeadership().getNumber();
    if (sentCursor.logEpoch != minFillNumber || (!continues && sentCursor.position != position)) {
      return AdvanceResult.OUTDATED;
    }
    if (continues) {
      // Each log position has one change. Skip those that other roll calls have applied.
      for (long i = position - sentCursor.position; i < page.getChangedHashesCount(); i++) {
        invalidate(page.getChangedHashes((int) i), page.getChangedRevisions((int) i));
      }
    } else {
      minFillNumber = fillNumber;
      if (leadership != null) {
        events.onGroupInvalidated();
      }
    }
    // The reply to an earlier roll call may be the later one, if it had to wait for the disk.
    groupMillis =
        continues ? Math.max(groupMillis, reply.getGroupMillis()) : reply.getGroupMillis();
    if (!continues || sentNanos - lastSentNanos >= 0) {
      leadership = reply.getLeadership();
      term = reply.getTerm();
      aheadMillis = reply.getAheadMillis();
      lastSentNanos = sentNanos;
      hasReservations = page.getHasClaims();
    }
    if (continues && page.getPosition() < position) {
      return AdvanceResult.OVERTAKEN;
    }
    logId = page.getJournal();
    position = page.getPosition();
    return continues ? AdvanceResult.CONTINUES : AdvanceResult.RESET;
  }

  /**
   * Invalidates a changed record. The balancer also caches what it has written itself, as
   * speculative records. Such a record already reflects that write and all earlier changes, so only
   * a later change drops it.
   *
   * @param changeRevision the revision of the change, or 0 if the key was removed
   */
  private void invalidate(long hash, long changeRevision) {
    long address = cache.find(hash);
    if (address == RecordCache.NONE) {
      return;
    }
    long cached = cache.changeRevision(address);
    boolean isKnown = changeRevision == 0 ? cached == 0 : changeRevision <= cached;
    if (cache.state(address) != RecordCache.State.SPECULATIVE || !isKnown) {
      cache.drop(address);
    }
  }

  /** Stores a record of the response just applied. Returns false if the leader omitted it. */
  boolean fill(ByteString key, JournalRecord fetched, long fillNumber) {
    long hash = KeyHash.of(key);
    CachedRecord record =
        fetched.getState() == JournalRecord.State.STATE_PRESENT
            ? recordOf(fetched)
            : CachedRecord.ABSENT;
    if (fetched.getState() == JournalRecord.State.STATE_TOO_LARGE) {
      cache.put(hash, key, group, fillNumber, RecordCache.State.TOO_LARGE, record);
      return false;
    }
    if (fetched.getType() == ValueType.UNRECOGNIZED
        || (!record.isPresent() && fetched.getState() != JournalRecord.State.STATE_ABSENT)) {
      return false;
    }
    long address = find(hash, key);
    RecordCache.State state =
        address == RecordCache.NONE ? RecordCache.State.DROPPED : cache.state(address);
    boolean isOvertaken =
        state == RecordCache.State.SPECULATIVE
            && record.isPresent()
            && cache.changeRevision(address) > record.changeRevision();
    // Do not store a valid record again, which would raise its fill number. The number shows since
    // when the record has been current, and a read of several groups needs that to prove that all
    // its records were current at one instant.
    if (state != RecordCache.State.FILLED && !isOvertaken) {
      cache.put(hash, key, group, fillNumber, RecordCache.State.FILLED, record);
    }
    return true;
  }

  private static CachedRecord recordOf(JournalRecord fetched) {
    return new CachedRecord(
        fetched.getType(),
        fetched.getValue(),
        fetched.getRevision(),
        fetched.getChangeRevision(),
        fetched.getExpiresAtMillis(),
        fetched.getHasParts());
  }

  /** Returns the address of the key's record, even an invalid one, or {@link RecordCache#NONE}. */
  long find(long hash, ByteString key) {
    return cache.find(hash, key, group, minFillNumber);
  }

  /** Like {@link #find}, but only for a record that may serve a read. */
  long findFilled(long hash, ByteString key) {
    long address = find(hash, key);
    return address != RecordCache.NONE && cache.state(address) == RecordCache.State.FILLED
        ? address
        : RecordCache.NONE;
  }
}
