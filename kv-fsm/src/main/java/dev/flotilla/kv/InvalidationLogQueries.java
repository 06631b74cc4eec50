package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.txn.CommitTurnQueue;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.JournalRecord;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.proto.kv.v1.SlotLock;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Serves the roll calls with which a balancer keeps its read cache current. A response contains the
 * changed keys from the {@link InvalidationLog}, and the records that the balancer has requested.
 * The balancer itself confirms that this replica is the leader.
 *
 * <p>The requests to the {@link CommitTurnQueue} are roll calls too, so that a turn passes to the
 * next balancer without waiting for the log or for the thread that applies it.
 */
final class InvalidationLogQueries {
  /** The largest cacheable value. A larger one would evict many others from a balancer's cache. */
  private static final int MAX_VALUE_BYTES = 16 << 10;

  private static final int MAX_RECORDS = 4_096;
  private static final int MAX_PAGE_VALUE_BYTES = 1 << 20;
  private static final byte[] INVALID = {};
  private static final JournalRecord UNAVAILABLE =
      placeholder(JournalRecord.State.STATE_UNAVAILABLE);
  private static final JournalRecord ABSENT = placeholder(JournalRecord.State.STATE_ABSENT);
  private static final JournalRecord TOO_LARGE = placeholder(JournalRecord.State.STATE_TOO_LARGE);

  /** The maximum size of a request that lists no keys. */
  private static final int MAX_CURSOR_BYTES = 80;

  private final KvState state;
  private final RecordStore records;
  private final BooleanSupplier readsAreSlow;
  private final CommitTurnQueue turns = new CommitTurnQueue();

  InvalidationLogQueries(KvState state, RecordStore records, BooleanSupplier readsAreSlow) {
    this.readsAreSlow = readsAreSlow;
    this.state = state;
    this.records = records;
  }

  private static JournalRecord placeholder(JournalRecord.State reason) {
    return JournalRecord.newBuilder().setState(reason).build();
  }

  /**
   * Serves the request if the log has reached the Raft index {@code minIndex} and no record must be
   * read, or returns empty. A turn is always served. May be called from any thread.
   */
  Optional<byte[]> tryServe(byte[] bytes, long minIndex, long groupMillis) {
    ReadJournal request =
        bytes.length > MAX_CURSOR_BYTES ? null : Messages.parse(ReadJournal.parser(), bytes);
    if (request != null && request.hasTurn()) {
      int ahead = turns.execute(request.getTurn(), groupMillis);
      return Optional.of(JournalPage.newBuilder().setTicketsAhead(ahead).build().toByteArray());
    }
    JournalPage.Builder page =
        request == null || request.getKeysCount() > 0 || request.getServedHashesCount() > 0
            ? null
            : state.invalidationLog().tryRead(request, minIndex);
    if (request == null || page == null) {
      return Optional.empty();
    }
    countCacheHits(request);
    return Optional.of(encode(page));
  }

  byte[] serve(byte[] bytes) {
    ReadJournal request = Messages.parse(ReadJournal.parser(), bytes);
    if (request == null) {
      return INVALID;
    }
    countCacheHits(request);
    JournalPage.Builder page = state.invalidationLog().read(request, state.applied().index());
    // A quota that evicts the least recently used keys must count cache hits as reads.
    for (int i = 0; i < request.getServedHashesCount(); i++) {
      state.quotas().recordCachedRead(request.getServedHashes(i));
    }
    int valueBytes = 0;
    for (ByteString key : request.getKeysList()) {
      if (page.getRecordsCount() == MAX_RECORDS || valueBytes >= MAX_PAGE_VALUE_BYTES) {
        break;
      }
      JournalRecord record = read(key);
      valueBytes += record.getValue().size();
      page.addRecords(record);
    }
    return encode(page);
  }

  /** Adds the cache's hits to the load statistics. Fetches are not counted separately. */
  private void countCacheHits(ReadJournal request) {
    if (request.getServedKeys() > 0) {
      state.countCachedReads(request.getServedKeys(), request.getServedSlotsList());
    }
  }

  private byte[] encode(JournalPage.Builder page) {
    // The flags tell the balancer whether its writes must respect reservations, and whether to
    // report cache hits for LRU eviction.
    return page.setHasClaims(!state.reservations().isEmpty())
        .setSlowReads(readsAreSlow.getAsBoolean())
        .setWantsUses(state.quotas().tracksReads())
        .build()
        .toByteArray();
  }

  /**
   * Reads a key's record. Expiry is judged by the applied log entries' timestamps and not by the
   * local clock. Every later leader has those entries, so its time cannot be earlier, and a key
   * reported as expired never reappears.
   */
  private JournalRecord read(ByteString key) {
    int slot = Slots.of(key);
    if (key.isEmpty() || !state.serves(slot)) {
      return UNAVAILABLE;
    }
    KeyLock lock = state.locks().findLock(slot, key);
    // An unfinished transaction may be about to change the key. The empty SlotLock exempts no lock
    // from this check.
    if (lock != null && lock.blocksRead(SlotLock.getDefaultInstance(), state.clockMillis())) {
      return UNAVAILABLE;
    }
    DataRecord record = records.data(KeyCodec.dataKey(slot, key));
    if (record == null || !record.isLive(state.clockMillis())) {
      return ABSENT;
    }
    state.quotas().recordRead(key, record);
    if (record.valueBytes() > MAX_VALUE_BYTES) {
      return TOO_LARGE;
    }
    return JournalRecord.newBuilder()
        .setState(JournalRecord.State.STATE_PRESENT)
        .setValue(record.value())
        .setType(record.type())
        .setRevision(record.revision())
        .setChangeRevision(record.changeRevision())
        .setExpiresAtMillis(record.expiresAtMillis())
        .setHasParts(record.parts() != null)
        .build();
  }
}
