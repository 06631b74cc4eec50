package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.JournalRecord;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.slot.KeyHash;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A single group's records in a balancer's read cache, and the position in the leader's
 * invalidation log ("journal" on the wire) up to which they are current. The position advances with
 * each roll call (the balancer's ReadIndex-style quorum check, which confirms the leader and
 * returns the invalidated keys). A fill number identifies a leader's response, and is stored with
 * the records that the response brought.
 */
final class GroupCache {
  record Cursor(long journalStamp, long position) {}

  /**
   * How a response relates to the cache, which other roll calls may have advanced since the request
   * was sent.
   */
  enum Fit {
    CONTINUES,
    /** The leader did not recognise the cursor, so all records are dropped. */
    BEGINS_ANEW,
    /**
     * The cache is further ahead in the same log. The response's records may have changed since.
     */
    OVERTAKEN,
    /** The response cannot be ordered relative to the cache, so it is ignored. */
    OUTDATED
  }

  final ServedSlots servedSlots;

  private final int group;
  private final RecordCache cache;
  private final CacheEvents events;

  /** The leadership reported by the last response, or null before the first. */
  private @Nullable Leadership leadership;

  private long term;
  private long journal;
  private long position;

  /** The lowest valid fill number. Records with a lower one were stored before the last reset. */
  private long minStamp;

  private long groupMillis;
  private boolean hasClaims;

  /** The time at which the roll call that reported {@link #groupMillis} was sent. */
  private long askedNanos;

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

  /** Returns the leader's clock, as last reported. */
  long groupMillis() {
    return groupMillis;
  }

  /** Returns an upper estimate of the leader's current clock. */
  long latestMillis(long nowNanos) {
    return groupMillis + 1 + TimeUnit.NANOSECONDS.toMillis(nowNanos - askedNanos);
  }

  /**
   * Returns whether the last response belongs to a roll call that was sent after the given time.
   */
  boolean wasAskedAfter(long nanos) {
    return leadership != null && askedNanos - nanos > 0;
  }

  /**
   * Returns whether the leader last reported any reservations (advisory holds on contended keys,
   * "claims" on the wire).
   */
  boolean hasClaims() {
    return hasClaims;
  }

  ReadJournal.Builder cursor() {
    // An empty request would ask only for the term.
    return servedSlots.tell(
        ReadJournal.newBuilder().setJournal(journal).setPosition(journal == 0 ? 1 : position),
        askedNanos);
  }

  /** Returns the position that a request built now would carry. */
  Cursor place() {
    return new Cursor(minStamp, position);
  }

  /**
   * Returns a number that changes whenever the records are dropped because of an unknown cursor.
   */
  long journalStamp() {
    return minStamp;
  }

  /**
   * Applies a leader's response.
   *
   * @param asked the cursor that the request carried
   * @param stamp the response's fill number, higher than that of any record
   */
  Fit advance(Cursor asked, Reply reply, JournalPage page, long stamp, long sentNanos) {
    boolean continues =
        page.getContinues()
            && leadership != null
            && leadership.getNumber() == reply.getLeadership().getNumber();
    if (asked.journalStamp != minStamp || (!continues && asked.position != position)) {
      return Fit.OUTDATED;
    }
    if (continues) {
      // Each log position has one change. Skip those that overlapping roll calls have already
      // applied.
      for (long i = position - asked.position; i < page.getChangedHashesCount(); i++) {
        dropChanged(page.getChangedHashes((int) i), page.getChangedRevisions((int) i));
      }
    } else {
      minStamp = stamp;
      if (leadership != null) {
        events.emptied();
      }
    }
    if (!continues || sentNanos - askedNanos >= 0) {
      leadership = reply.getLeadership();
      term = reply.getTerm();
      groupMillis = reply.getGroupMillis();
      askedNanos = sentNanos;
      hasClaims = page.getHasClaims();
    }
    if (continues && page.getPosition() < position) {
      return Fit.OVERTAKEN;
    }
    journal = page.getJournal();
    position = page.getPosition();
    return continues ? Fit.CONTINUES : Fit.BEGINS_ANEW;
  }

  /**
   * Invalidates a changed record. A speculative record (the result of this balancer's own commit)
   * survives the invalidations caused by that commit and earlier ones.
   */
  private void dropChanged(long hash, long changeRevision) {
    long address = cache.find(hash);
    if (address == RecordCache.NONE) {
      return;
    }
    long cached = cache.changeRevision(address);
    boolean isKnown = changeRevision == 0 ? cached == 0 : changeRevision <= cached;
    if (cache.standing(address) != RecordCache.Standing.GUESS || !isKnown) {
      cache.drop(address);
    }
  }

  /**
   * Stores a record of the response that was just applied. Returns false if the leader omitted the
   * record.
   */
  boolean fill(ByteString key, JournalRecord given, long stamp) {
    long hash = KeyHash.of(key);
    CachedRecord record =
        given.getState() == JournalRecord.State.STATE_PRESENT
            ? recordOf(given)
            : CachedRecord.ABSENT;
    if (given.getState() == JournalRecord.State.STATE_TOO_LARGE) {
      cache.put(hash, key, group, stamp, RecordCache.Standing.TOO_LARGE, record);
      return false;
    }
    if (given.getType() == ValueType.UNRECOGNIZED
        || (!record.isPresent() && given.getState() != JournalRecord.State.STATE_ABSENT)) {
      return false;
    }
    long address = find(hash, key);
    RecordCache.Standing standing =
        address == RecordCache.NONE ? RecordCache.Standing.DROPPED : cache.standing(address);
    boolean isOvertaken =
        standing == RecordCache.Standing.GUESS
            && record.isPresent()
            && cache.changeRevision(address) > record.changeRevision();
    // An already cached record keeps its fill number, because a read of several groups may use only
    // records that were cached before it began.
    if (standing != RecordCache.Standing.FILLED && !isOvertaken) {
      cache.put(hash, key, group, stamp, RecordCache.Standing.FILLED, record);
    }
    return true;
  }

  private static CachedRecord recordOf(JournalRecord given) {
    return new CachedRecord(
        given.getType(),
        given.getValue(),
        given.getRevision(),
        given.getChangeRevision(),
        given.getExpiresAtMillis(),
        given.getHasParts());
  }

  /**
   * Returns the address of the key's record, whether or not it may serve reads, or {@link
   * RecordCache#NONE}.
   */
  long find(long hash, ByteString key) {
    return cache.find(hash, key, group, minStamp);
  }

  /** Like {@link #find}, but only for a record that may serve a read. */
  long findFilled(long hash, ByteString key) {
    long address = find(hash, key);
    return address != RecordCache.NONE && cache.standing(address) == RecordCache.Standing.FILLED
        ? address
        : RecordCache.NONE;
  }
}
