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

  /**
   * Takes the answer to a request with the present cursor.
   *
   * @param stamp higher than that of any record
   * @return whether it continues the cursor
   */
  boolean advance(Reply reply, JournalPage page, long stamp, long sentNanos) {
    boolean continues =
        page.getContinues()
            && leadership != null
            && leadership.getNumber() == reply.getLeadership().getNumber();
    if (continues) {
      for (int i = 0; i < page.getChangedHashesCount(); i++) {
        dropChanged(page.getChangedHashes(i), page.getChangedRevisions(i));
      }
    } else {
      minStamp = stamp;
      if (leadership != null) {
        events.emptied();
      }
    }
    leadership = reply.getLeadership();
    term = reply.getTerm();
    journal = page.getJournal();
    position = page.getPosition();
    groupMillis = reply.getGroupMillis();
    askedNanos = sentNanos;
    hasClaims = page.getHasClaims();
    return continues;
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
