package dev.flotilla.mvcc;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.common.level.Levels;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.ListLeases;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangePage;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.StoreState;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;

/** Executes the read-only queries of the MVCC store, each with a bounded amount of work. */
final class MvccQueryExecutor {
  private static final int MAX_PAGE_KEYS = 10_000;
  private static final int MAX_PAGE_BYTES = 1 << 20;

  private final MvccState state;
  private final RangeReader ranges;
  private final Transactions transactions;
  private final EventReader events;
  private final LeaseTable leases;
  private final KvEngine engine;

  MvccQueryExecutor(
      MvccState state,
      RangeReader ranges,
      Transactions transactions,
      EventReader events,
      LeaseTable leases,
      KvEngine engine) {
    this.engine = engine;
    this.state = state;
    this.ranges = ranges;
    this.transactions = transactions;
    this.events = events;
    this.leases = leases;
  }

  /** Executes a query at the group's time, which may be later than the last applied entry's. */
  QueryResult execute(byte[] bytes, long groupMillis) {
    long nowMillis = Math.max(state.clockMillis(), groupMillis);
    QueryResult.Builder result =
        QueryResult.newBuilder()
            .setStatus(Status.STATUS_OK)
            .setRevision(state.revision())
            .setCompactRevision(state.compactRevision());
    try {
      Query query = Query.parseFrom(bytes);
      switch (query.getOpCase()) {
        case RANGE -> result.setRange(range(query.getRange(), query.getPageBytes()));
        case TXN -> result.setTxn(read(query.getTxn()));
        case EVENTS -> result.setEvents(events.read(query.getEvents()));
        case LEASE -> {
          GetLease lease = query.getLease();
          result.setLease(
              leases.describe(lease.getId(), lease.getKeys(), lease.getAfterKey(), nowMillis));
        }
        case LEASES -> {
          ListLeases list = query.getLeases();
          result.setLeases(
              leases.list(
                  list.getAfter() ? MvccKeys.afterLease(list.getAfterId()) : MvccKeys.lease(0)));
        }
        // "Removing" refers to compacted history, and "reclaiming" to disk space.
        case STATE ->
            result.setState(
                StoreState.newBuilder()
                    .setKeys(state.keys())
                    .setBytes(state.keyAndValueBytes())
                    .setHash(state.keyspaceHash())
                    .setClockMillis(nowMillis)
                    .setDiskBytes(engine.usage().diskBytes())
                    .setRemoving(state.hasHistoryToRemove())
                    .setReclaiming(engine.usage().reclaiming()));
        case OP_NOT_SET ->
            throw new RefusedException(Status.STATUS_INVALID, "no query this version knows");
      }
    } catch (InvalidProtocolBufferException e) {
      result.setStatus(Status.STATUS_INVALID).setMessage("not a query");
    } catch (RefusedException e) {
      result.setStatus(e.status()).setMessage(String.valueOf(e.getMessage()));
    }
    return result.build();
  }

  /** Reads one page of a range. A requested size that is 0 or too large means the maximum. */
  private RangePage range(RangeRequest range, int requestedBytes) {
    int bytes = requestedBytes > 0 ? Math.min(requestedBytes, MAX_PAGE_BYTES) : MAX_PAGE_BYTES;
    RangeReader.Chunk chunk =
        ranges.readPage(range, new RangeReader.ReadBudget(MAX_PAGE_KEYS, bytes));
    RangePage.Builder page =
        RangePage.newBuilder().setResponse(chunk.response()).setRevision(chunk.revision());
    return (chunk.next() == null ? page : page.setNextKey(chunk.next())).build();
  }

  private TxnResponse read(TxnRequest txn) {
    if (!TxnCheck.isReadOnly(txn)) {
      throw new RefusedException(Status.STATUS_INVALID, "a query cannot write");
    }
    return transactions.execute(txn, Levels.NEWEST);
  }
}
