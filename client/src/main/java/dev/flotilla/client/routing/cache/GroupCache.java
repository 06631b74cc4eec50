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
 * One group's records in the cache, and the position of its leader's journal at which they hold.
 */
final class GroupCache {
  record Cursor(long journalStamp, long position) {}

  /** What an answer is to the cache, which other rounds may have advanced since it was asked. */
  enum Fit {
    CONTINUES,
    /** Its cursor was unknown, so all records are dropped. */
    BEGINS_ANEW,
    /** The cache is further in the same journal. The answer's records may have changed since. */
    OVERTAKEN,
    /** It cannot be told whether it is older than the cache, so it counts for nothing. */
    OUTDATED
  }

  final ServedSlots servedSlots;

  private final int group;
  private final RecordCache cache;
  private final CacheEvents events;

  /** Of the last answer; null before the first. */
  private @Nullable Leadership leadership;

  private long term;
  private long journal;
  private long position;

  /** Records with a lower stamp were stored before the cursor was lost. */
  private long minStamp;

  private long groupMillis;
  private boolean hasClaims;

  /** When the roll call left that has told this time. */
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

  /** The leader's time, as it has last told it. */
  long groupMillis() {
    return groupMillis;
  }

  /** The leader's time now, or a little more. */
  long latestMillis(long nowNanos) {
    return groupMillis + 1 + TimeUnit.NANOSECONDS.toMillis(nowNanos - askedNanos);
  }

  /** Whether the last answer is to a roll call that left after this time. */
  boolean wasAskedAfter(long nanos) {
    return leadership != null && askedNanos - nanos > 0;
  }

  boolean hasClaims() {
    return hasClaims;
  }

  ReadJournal.Builder cursor() {
    // An empty request would ask only for the term.
    return servedSlots.tell(
        ReadJournal.newBuilder().setJournal(journal).setPosition(journal == 0 ? 1 : position),
        askedNanos);
  }

  /** The place that {@link #cursor} names now. */
  Cursor place() {
    return new Cursor(minStamp, position);
  }

  /** It changes whenever the records are dropped for an unknown cursor. */
  long journalStamp() {
    return minStamp;
  }

  /**
   * Takes the answer to a request that was sent at this place.
   *
   * @param stamp higher than that of any record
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
      // Each position has one change, and other rounds have brought the first ones.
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

  /** A guess outlasts the commit that has made it, and earlier ones. */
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

  /** Stores a record of the answer that it has just taken. False if the leader has left it out. */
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
    // A record that is there already keeps its stamp, which a read of several groups may need.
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

  /** The address of the key's record of any standing, or {@link RecordCache#NONE}. */
  long find(long hash, ByteString key) {
    return cache.find(hash, key, group, minStamp);
  }

  /** The same for a record that may answer a read. */
  long findFilled(long hash, ByteString key) {
    long address = find(hash, key);
    return address != RecordCache.NONE && cache.standing(address) == RecordCache.Standing.FILLED
        ? address
        : RecordCache.NONE;
  }
}
