package dev.flotilla.simulation.model;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.Compare.CompareTarget;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.DeleteRangeResponse;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.PutResponse;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.proto.mvcc.v1.ResponseOp;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A reference model of the etcd-compatible MVCC store, against which tests compare the real state
 * machine. The model keeps a full copy of all keys for every revision. The only limit that it
 * enforces is the number of keys that expire per log entry, and it does not validate transactions.
 */
public final class MvccModel {
  /** The time by which a lease outlives its TTL. */
  private static final long LEASE_GRACE_MILLIS = 500;

  private static final Comparator<ByteString> BYTE_ORDER =
      ByteString.unsignedLexicographicalComparator();

  private static final class Lease {
    long id;
    long ttlMillis;
    long renewedAt;

    /**
     * The time at which {@code beginEntry} next tests the lease for expiry. A renewal does not
     * update this time.
     */
    long nextCheckAt;
  }

  private static final class RejectedException extends RuntimeException {
    private static final long serialVersionUID = 1;
    final Status status;

    RejectedException(Status status) {
      this.status = status;
    }
  }

  private final List<NavigableMap<ByteString, KeyValue>> revisions = new ArrayList<>();

  /** The watch events of each revision, indexed like {@link #revisions}. */
  private final List<List<Event>> events = new ArrayList<>();

  private final Map<Long, Lease> leases = new HashMap<>();
  private NavigableMap<ByteString, KeyValue> current = empty();
  private List<Event> newEvents = new ArrayList<>();

  /** The number of deleted keys after which a log entry stops revoking expired leases. */
  private int expiryBatchKeys = 1_000;

  private long minLeaseSeconds = 2;

  /** The number of revisions that automatic compaction keeps, or 0 if it is disabled. */
  private long keepRevisions;

  private long compactedRevision;
  private long clock;
  private long term;

  /** The time at which the current Raft term began. A new leader restarts every lease's TTL. */
  private long termStart;

  public MvccModel() {
    for (int revision = 0; revision <= 1; revision++) {
      revisions.add(empty());
      events.add(List.of());
    }
  }

  private static NavigableMap<ByteString, KeyValue> empty() {
    return new TreeMap<>(BYTE_ORDER);
  }

  public long revision() {
    return revisions.size() - 1;
  }

  public long compacted() {
    return compactedRevision;
  }

  /** Starts a log entry: advances the clock, compacts, and revokes expired leases. */
  public void beginEntry(long entryTerm, long timestampMillis) {
    clock = Math.max(clock, timestampMillis);
    if (entryTerm > term && timestampMillis > 0) {
      term = entryTerm;
      termStart = clock;
    }
    if (keepRevisions > 0 && revision() - compactedRevision > 2 * keepRevisions) {
      compactedRevision = revision() - keepRevisions;
    }
    List<Lease> due =
        leases.values().stream()
            .filter(lease -> lease.nextCheckAt <= clock)
            .sorted(
                Comparator.<Lease>comparingLong(lease -> lease.nextCheckAt)
                    .thenComparing((one, other) -> Long.compareUnsigned(one.id, other.id)))
            .toList();
    int left = expiryBatchKeys;
    for (Lease lease : due) {
      if (left <= 0) {
        return;
      }
      if (expiresAt(lease) <= clock) {
        left -= revoke(lease.id);
      } else {
        lease.nextCheckAt = expiresAt(lease);
      }
    }
  }

  private long expiresAt(Lease lease) {
    return Math.max(lease.renewedAt, termStart) + lease.ttlMillis + LEASE_GRACE_MILLIS;
  }

  /** Deletes a lease and its keys. Returns the number of keys. */
  private int revoke(long id) {
    leases.remove(id);
    int keys = current.size();
    for (KeyValue kv : List.copyOf(current.values())) {
      if (kv.getLease() == id) {
        delete(kv);
      }
    }
    commit();
    return keys - current.size();
  }

  /** Returns the lease, or null if it is unknown or has expired, even if it is not yet revoked. */
  private @Nullable Lease liveLease(long id) {
    Lease lease = leases.get(id);
    return lease == null || expiresAt(lease) <= clock ? null : lease;
  }

  private void delete(KeyValue kv) {
    current.remove(kv.getKey());
    newEvents.add(
        Event.newBuilder()
            .setType(Event.EventType.DELETE)
            .setKv(KeyValue.newBuilder().setKey(kv.getKey()).setModRevision(revision() + 1))
            .setPrevKv(kv)
            .build());
  }

  private void commit() {
    if (!newEvents.isEmpty()) {
      revisions.add(new TreeMap<>(current));
      events.add(newEvents);
      newEvents = new ArrayList<>();
    }
  }

  public CommandResult execute(Command command) {
    CommandResult.Builder result = CommandResult.newBuilder().setStatus(Status.STATUS_OK);
    try {
      switch (command.getOpCase()) {
        case TXN -> {
          TxnResponse response = execute(command.getTxn(), revisions.getLast());
          commit();
          result.setTxn(response);
        }
        case COMPACT -> {
          long revision = command.getCompact().getRevision();
          if (revision <= compactedRevision) {
            throw new RejectedException(Status.STATUS_COMPACTED);
          }
          if (revision > revision()) {
            throw new RejectedException(Status.STATUS_FUTURE_REVISION);
          }
          compactedRevision = revision;
        }
        case GRANT_LEASE -> {
          if (leases.containsKey(command.getGrantLease().getId())) {
            throw new RejectedException(Status.STATUS_LEASE_EXISTS);
          }
          Lease lease = new Lease();
          lease.id = command.getGrantLease().getId();
          long seconds = Math.max(minLeaseSeconds, command.getGrantLease().getTtlSeconds());
          lease.ttlMillis = seconds * 1_000;
          lease.renewedAt = clock;
          lease.nextCheckAt = expiresAt(lease);
          leases.put(lease.id, lease);
          result.setLease(lease.id).addTtlSeconds(seconds);
        }
        case REVOKE_LEASE -> {
          if (liveLease(command.getRevokeLease().getId()) == null) {
            throw new RejectedException(Status.STATUS_LEASE_NOT_FOUND);
          }
          revoke(command.getRevokeLease().getId());
        }
        case RENEW_LEASES -> {
          for (long id : command.getRenewLeases().getIdsList()) {
            Lease lease = liveLease(id);
            if (lease != null) {
              lease.renewedAt = clock;
            }
            result.addTtlSeconds(lease == null ? 0 : lease.ttlMillis / 1_000);
          }
        }
        case CONFIGURE -> {
          // "Step" is the wire name of this limit.
          expiryBatchKeys = command.getConfigure().getSettings().getStep();
          minLeaseSeconds = command.getConfigure().getSettings().getMinLeaseSeconds();
          keepRevisions = command.getConfigure().getSettings().getKeepRevisions();
        }
        default -> {}
      }
    } catch (RejectedException e) {
      current = new TreeMap<>(revisions.getLast());
      newEvents.clear();
      result.clear().setStatus(e.status);
      if (e.status == Status.STATUS_COMPACTED) {
        result.setCompactRevision(compactedRevision);
      }
    }
    return result.setRevision(revision()).build();
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder()
        .setRevision(revision() + (newEvents.isEmpty() ? 0 : 1))
        .build();
  }

  private TxnResponse execute(TxnRequest txn, NavigableMap<ByteString, KeyValue> before) {
    boolean holds = txn.getCompareList().stream().allMatch(compare -> holds(compare, before));
    TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(holds);
    for (RequestOp op : holds ? txn.getSuccessList() : txn.getFailureList()) {
      ResponseOp.Builder result = response.addResponsesBuilder();
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> result.setResponseRange(range(op.getRequestRange()));
        case REQUEST_PUT -> result.setResponsePut(put(op.getRequestPut()));
        case REQUEST_DELETE_RANGE ->
            result.setResponseDeleteRange(delete(op.getRequestDeleteRange()));
        case REQUEST_TXN -> result.setResponseTxn(execute(op.getRequestTxn(), before));
        default -> throw new IllegalStateException("an operation without a request");
      }
    }
    return response.setHeader(header()).build();
  }

  private PutResponse put(PutRequest put) {
    KeyValue old = current.get(put.getKey());
    if (old == null && (put.getIgnoreValue() || put.getIgnoreLease())) {
      throw new RejectedException(Status.STATUS_KEY_NOT_FOUND);
    }
    if (put.getLease() != 0 && liveLease(put.getLease()) == null) {
      throw new RejectedException(Status.STATUS_LEASE_NOT_FOUND);
    }
    long revision = revision() + 1;
    KeyValue kv =
        KeyValue.newBuilder()
            .setKey(put.getKey())
            .setValue(old != null && put.getIgnoreValue() ? old.getValue() : put.getValue())
            .setLease(old != null && put.getIgnoreLease() ? old.getLease() : put.getLease())
            .setVersion(old == null ? 1 : old.getVersion() + 1)
            .setCreateRevision(old == null ? revision : old.getCreateRevision())
            .setModRevision(revision)
            .build();
    current.put(kv.getKey(), kv);
    Event.Builder event = Event.newBuilder().setKv(kv);
    newEvents.add((old == null ? event : event.setPrevKv(old)).build());
    PutResponse.Builder response = PutResponse.newBuilder().setHeader(header());
    return (old != null && put.getPrevKv() ? response.setPrevKv(old) : response).build();
  }

  private DeleteRangeResponse delete(DeleteRangeRequest delete) {
    List<KeyValue> old = within(current, delete.getKey(), delete.getRangeEnd());
    old.forEach(this::delete);
    DeleteRangeResponse.Builder response =
        DeleteRangeResponse.newBuilder().setDeleted(old.size()).setHeader(header());
    return (delete.getPrevKv() ? response.addAllPrevKvs(old) : response).build();
  }

  private RangeResponse range(RangeRequest range) {
    long revision = range.getRevision();
    if (revision > revision() + (newEvents.isEmpty() ? 0 : 1)) {
      throw new RejectedException(Status.STATUS_FUTURE_REVISION);
    }
    if (revision > 0 && revision < compactedRevision) {
      throw new RejectedException(Status.STATUS_COMPACTED);
    }
    return range(
        range, revision <= 0 || revision > revision() ? current : revisions.get((int) revision));
  }

  /** Returns the result of a range query at a revision, even a compacted one. */
  public RangeResponse rangeAt(RangeRequest range, long revision) {
    return range(range, revisions.get((int) revision)).toBuilder().clearHeader().build();
  }

  /**
   * Returns the events at revisions [from, to) for the keys in [key, end), or for all keys if
   * {@code key} is empty.
   */
  public List<Event> events(long from, long to, ByteString key, ByteString end) {
    return events
        .subList((int) Math.min(from, events.size()), (int) Math.clamp(to, from, events.size()))
        .stream()
        .flatMap(List::stream)
        .filter(event -> key.isEmpty() || isWithin(event.getKv().getKey(), key, end))
        .toList();
  }

  private RangeResponse range(RangeRequest range, NavigableMap<ByteString, KeyValue> state) {
    List<KeyValue> all = within(state, range.getKey(), range.getRangeEnd());
    RangeResponse.Builder response =
        RangeResponse.newBuilder().setHeader(header()).setCount(all.size());
    if (range.getCountOnly()) {
      return response.build();
    }
    List<KeyValue> found =
        all.stream()
            .filter(kv -> kv.getModRevision() >= range.getMinModRevision())
            .filter(kv -> kv.getCreateRevision() >= range.getMinCreateRevision())
            .filter(kv -> isWithinMax(kv.getModRevision(), range.getMaxModRevision()))
            .filter(kv -> isWithinMax(kv.getCreateRevision(), range.getMaxCreateRevision()))
            .sorted(order(range))
            .toList();
    if (range.getLimit() > 0 && found.size() > range.getLimit()) {
      found = found.subList(0, (int) range.getLimit());
      response.setMore(true);
    }
    for (KeyValue kv : found) {
      response.addKvs(range.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv);
    }
    return response.build();
  }

  private static boolean isWithinMax(long revision, long max) {
    return max == 0 || revision <= max;
  }

  private static Comparator<KeyValue> order(RangeRequest range) {
    Comparator<KeyValue> order =
        switch (range.getSortTarget()) {
          case VALUE -> Comparator.comparing(KeyValue::getValue, BYTE_ORDER);
          case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
          case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
          case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
          default -> Comparator.comparing(KeyValue::getKey, BYTE_ORDER);
        };
    return range.getSortOrder() == RangeRequest.SortOrder.DESCEND ? order.reversed() : order;
  }

  private static List<KeyValue> within(
      NavigableMap<ByteString, KeyValue> state, ByteString key, ByteString end) {
    if (end.isEmpty()) {
      KeyValue kv = state.get(key);
      return kv == null ? List.of() : List.of(kv);
    }
    return state.values().stream().filter(kv -> isWithin(kv.getKey(), key, end)).toList();
  }

  /**
   * Tests a key against an etcd range. An empty end selects one key, and {@code ALL} (a zero byte)
   * is unbounded.
   */
  private static boolean isWithin(ByteString key, ByteString from, ByteString end) {
    if (end.isEmpty()) {
      return key.equals(from);
    }
    return BYTE_ORDER.compare(key, from) >= 0
        && (end.equals(MvccRequests.ALL) || BYTE_ORDER.compare(key, end) < 0);
  }

  private static boolean holds(Compare compare, NavigableMap<ByteString, KeyValue> before) {
    List<KeyValue> all = within(before, compare.getKey(), compare.getRangeEnd());
    if (all.isEmpty()) {
      return compare.getTarget() != CompareTarget.VALUE
          && holds(compare, KeyValue.getDefaultInstance());
    }
    return all.stream().allMatch(kv -> holds(compare, kv));
  }

  private static boolean holds(Compare compare, KeyValue kv) {
    int order =
        switch (compare.getTarget()) {
          case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
          case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
          case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
          case LEASE -> Long.compare(kv.getLease(), compare.getLease());
          default -> BYTE_ORDER.compare(kv.getValue(), compare.getValue());
        };
    return switch (compare.getResult()) {
      case EQUAL -> order == 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      default -> order != 0;
    };
  }
}
