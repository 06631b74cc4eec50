package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.count.CountQueries;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.quota.QuotaSteps;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.txn.TxnQueries;
import dev.flotilla.proto.kv.v1.DueKeyPage;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.ListDueKeys;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.proto.mvcc.v1.StoreState;
import dev.flotilla.raft.fsm.QueryTime;
import java.util.function.Supplier;

/**
 * Executes the read-only queries of a key-value group. The executor checks slot ownership, because
 * a slot may have migrated to another group since the client sent the read. An expired key is
 * treated as absent even if no log entry has removed it yet, because the group's clock also
 * advances without writes.
 *
 * <p>Results carry the epoch and the flag {@code frozen} (some slots are in handover). A client
 * sets {@code followsMoves} if it checks both, and {@code knowsTypes} if it can handle collections.
 */
final class QueryExecutor {
  private static final String OUTDATED_CLIENT_MESSAGE =
      "slots have moved between groups, which this client cannot follow; update the client jar";

  private final KvEngine engine;
  private final KvState state;
  private final RecordStore records;
  private final TxnQueries transactions;

  private final QuotaSteps quotas;

  private final CountQueries counts;

  QueryExecutor(
      KvEngine engine,
      KvState state,
      RecordStore records,
      TxnQueries transactions,
      QuotaSteps quotas) {
    this.quotas = quotas;
    this.transactions = transactions;
    this.engine = engine;
    this.state = state;
    this.records = records;
    this.counts = new CountQueries(state, records, state.databaseCounters());
  }

  /** Executes a serialized query, at a time that is not behind the clock of the applied state. */
  MessageLite execute(byte[] bytes, boolean fromNode, QueryTime time) {
    long nowMillis = time.nowMillis();
    Query query;
    try {
      query = Query.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return invalid(nowMillis, "not a query");
    }
    return switch (query.getOpCase()) {
      case GET -> WallClockTimes.translate(get(query, time.expiryMillis()), time);
      case LIST -> WallClockTimes.translate(list(query, time), time);
      case READ_PIN -> state.pins().read(query.getReadPin(), time.aheadMillis());
      case EVENTS ->
          queryHistory(query.getEvents().getFollowsMoves(), () -> events(query.getEvents(), time));
      case STATE ->
          queryHistory(
              query.getState().getFollowsMoves(),
              () -> state.watchHistory().resultWithBounds().setState(storeState(nowMillis)));
      case SNAPSHOT ->
          transactions.snapshot(
              query.getSnapshot(), time, result(state, Status.STATUS_OK, nowMillis));
      case UNFINISHED ->
          transactions.listUnfinished(
              query.getUnfinished(), nowMillis, result(state, Status.STATUS_OK, nowMillis));
      case SIZES -> new KeySizes(engine, state, query.getSizes(), time.expiryMillis()).run();
      case COUNT ->
          counts.answer(
              query.getCount(), time.expiryMillis(), result(state, Status.STATUS_OK, nowMillis));
      case PROBE_RANGE ->
          result(state, Status.STATUS_OK, nowMillis)
              .setEvaluated(new RangeSteps(state, records).probe(query.getProbeRange(), nowMillis))
              .build();
      case DUE_KEYS -> dueKeys(query.getDueKeys(), nowMillis);
      // Storage quota queries have a separate message type, so the bytes are parsed again.
      case OP_NOT_SET -> {
        QuotaResult quotaResult = quotas.query(bytes, fromNode, nowMillis);
        yield quotaResult == null ? invalid(nowMillis, "no query this version knows") : quotaResult;
      }
    };
  }

  private StoreState.Builder storeState(long nowMillis) {
    return StoreState.newBuilder()
        .setReclaiming(engine.usage().reclaiming())
        .setClockMillis(nowMillis)
        .setOldestLockMillis(state.locks().oldestOrdinaryMillis(state::serves));
  }

  private QueryResult dueKeys(ListDueKeys query, long nowMillis) {
    DueKeyPage page = state.fieldExpiryIndex().list(query, nowMillis, state::serves);
    DueKeyPage.Builder visible = page.toBuilder().clearKeys();
    for (ByteString name : page.getKeysList()) {
      byte[] key = KeyCodec.dataKey(name);
      if (!records.flushes().mayBeFlushed(key) || records.data(key) != null) {
        visible.addKeys(name);
      }
    }
    return result(state, Status.STATUS_OK, nowMillis).setDueKeys(visible).build();
  }

  /** Lists a page of keys: slot by slot if the query names slots, and otherwise in key order. */
  private QueryResult list(Query query, QueryTime time) {

    long nowMillis = time.expiryMillis();
    if (query.getList().getAsOf() != 0) {
      return listSnapshot(query, nowMillis);
    }
    ByteString end = query.getList().getTo();
    KeyLock flush =
        records
            .flushes()
            .findLock(new KeyInterval(query.getList().getFrom(), end.isEmpty() ? null : end));
    if (flush != null && mustWaitFor(flush, query, nowMillis)) {
      return result(state, Status.STATUS_SLOT_MOVING, nowMillis)
          .setLocked(KeyListing.describeBlockingLock(state, flush))
          .build();
    }
    if (query.getList().hasSlots()) {
      return new SlotListing(engine, state, records, query, nowMillis).run();
    }
    return state.slotMigrations().hasEverMoved() && !query.getList().getFollowsMoves()
        ? invalid(nowMillis, OUTDATED_CLIENT_MESSAGE)
        : new KeyListing(engine, state, records, query, nowMillis).run();
  }

  /** Lists the names of an earlier instant, to which no present lock matters. */
  private QueryResult listSnapshot(Query query, long nowMillis) {
    NameSnapshots.Snapshot snapshot = state.nameSnapshots().find(query.getList().getAsOf());
    if (snapshot == null) {
      return invalid(nowMillis, "the listing's snapshot has ended");
    }
    Query unlocked = query.toBuilder().setIgnoresLocks(true).build();
    QueryResult page = new KeyListing(engine, state, records, unlocked, snapshot.millis()).run();
    return page.getStatus() == Status.STATUS_OK ? snapshot.undo(query.getList(), page) : page;
  }

  private dev.flotilla.proto.mvcc.v1.QueryResult.Builder events(ReadEvents query, QueryTime time) {
    var result = state.watchHistory().read(query);
    state.watches().recordDeliveredEvents(query, result.getEvents(), time.nowMillis());
    return WallClockTimes.translate(result, time);
  }

  private MessageLite queryHistory(
      boolean followsMoves, Supplier<dev.flotilla.proto.mvcc.v1.QueryResult.Builder> read) {
    if (state.slotMigrations().hasEverMoved() && !followsMoves) {
      return dev.flotilla.proto.mvcc.v1.QueryResult.newBuilder()
          .setStatus(dev.flotilla.proto.mvcc.v1.Status.STATUS_INVALID)
          .setMessage(OUTDATED_CLIENT_MESSAGE)
          .build();
    }
    return read.get()
        .setEpoch(state.slotTable().epoch())
        .setFrozen(state.slotMigrations().hasSlotsInHandover())
        .build();
  }

  private QueryResult get(Query query, long nowMillis) {
    Get get = query.getGet();
    ByteString key = get.getKey();
    if (key.isEmpty()) {
      return invalid(nowMillis, "the key is empty");
    }
    int slot = Slots.of(key.toByteArray());
    QueryResult.Builder result = result(state, Status.STATUS_OK, nowMillis);
    state.countRequest(slot);
    if (!state.serves(slot)) {
      return result.setStatus(state.notServedStatus(slot)).build();
    }
    KeyLock lock = state.locks().findLock(slot, key);
    if (lock != null && mustWaitFor(lock, query, nowMillis)) {
      // This status also means "retry shortly" for a locked key.
      return result.setStatus(Status.STATUS_SLOT_MOVING).setLocked(lock.toProto()).build();
    }
    DataRecord record = records.data(KeyCodec.dataKey(slot, key));
    if (record != null && !record.isLive(nowMillis) && mayBeRenewed(state, query, slot, key)) {
      result.setClockMillis(record.expiresAtMillis() - 1); // Its time stands still under the lock.
    } else if (record == null || !record.isLive(nowMillis)) {
      return result.setStatus(Status.STATUS_NOT_FOUND).build();
    }
    state.quotas().recordRead(key, record);
    if (record.isCollection() && !query.getKnowsTypes()) {
      result
          .setStatus(Status.STATUS_INVALID)
          .setMessage(ValueTypes.wrongTypeMessage(record.type()));
    } else if (Integer.compareUnsigned(record.valueBytes(), get.getMaxValueBytes()) <= 0) {
      // The comparison is unsigned, because the limit may exceed 2 GiB.
      result.setValue(record.value());
    } else {
      result.setValueBytes(record.valueBytes());
    }
    return result
        .setType(record.type())
        .setRevision(record.revision())
        .setChangeRevision(record.changeRevision())
        .setExpiresAtMillis(record.expiresAtMillis())
        .build();
  }

  /**
   * Returns whether a transaction's lock blocks the query. The client retries a blocked query with
   * the first lock that blocked it ({@code metLock}). Newer locks in that slot are then ignored, so
   * that they cannot starve the read. This is safe because their transactions had not committed
   * when the read began.
   */
  static boolean mustWaitFor(KeyLock lock, Query query, long nowMillis) {
    return !query.getIgnoresLocks() && lock.blocksRead(query.getMetLock(), nowMillis);
  }

  /**
   * Returns whether a read that waits for no lock must show a key whose time has passed, because a
   * transaction locked it before that.
   */
  static boolean mayBeRenewed(KvState state, Query query, int slot, ByteString key) {
    return query.getIgnoresLocks() && state.locks().wasLockedBeforeExpiry(slot, key);
  }

  static QueryResult.Builder result(KvState state, Status status, long nowMillis) {
    return QueryResult.newBuilder()
        .setStatus(status)
        .setEpoch(state.slotTable().epoch())
        .setClockMillis(nowMillis);
  }

  private QueryResult invalid(long nowMillis, String message) {
    return result(state, Status.STATUS_INVALID, nowMillis).setMessage(message).build();
  }
}
