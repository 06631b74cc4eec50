package dev.flotilla.simulation.model;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compact;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RenewLeases;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.RevokeLease;
import dev.flotilla.proto.mvcc.v1.Tick;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.List;

/** Factory methods for the commands of the etcd-compatible MVCC store. */
public final class MvccRequests {
  /**
   * A single zero byte, which in etcd's API stands for an unbounded start or end of a key range.
   */
  public static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  private MvccRequests() {}

  public static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  public static RequestOp put(String key, String value) {
    return put(key, value, 0);
  }

  public static RequestOp put(String key, String value, long lease) {
    return put(PutRequest.newBuilder().setKey(utf8(key)).setValue(utf8(value)).setLease(lease));
  }

  public static RequestOp put(PutRequest.Builder put) {
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  public static RequestOp delete(String key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(utf8(key)))
        .build();
  }

  public static RequestOp deleteAll() {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL))
        .build();
  }

  public static RequestOp range(RangeRequest.Builder range) {
    return RequestOp.newBuilder().setRequestRange(range).build();
  }

  public static RangeRequest.Builder allKeys() {
    return RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL);
  }

  public static Compare.Builder compareCreateRevision(String key, long revision) {
    return Compare.newBuilder()
        .setKey(utf8(key))
        .setTarget(Compare.CompareTarget.CREATE)
        .setCreateRevision(revision);
  }

  public static Command txn(RequestOp... operations) {
    return txn(TxnRequest.newBuilder().addAllSuccess(List.of(operations)));
  }

  public static Command txn(TxnRequest.Builder txn) {
    return Command.newBuilder().setTxn(txn).build();
  }

  public static Command compact(long revision) {
    return Command.newBuilder().setCompact(Compact.newBuilder().setRevision(revision)).build();
  }

  public static Command grant(long id, long seconds) {
    return Command.newBuilder()
        .setGrantLease(GrantLease.newBuilder().setId(id).setTtlSeconds(seconds))
        .build();
  }

  public static Command revoke(long id) {
    return Command.newBuilder().setRevokeLease(RevokeLease.newBuilder().setId(id)).build();
  }

  public static Command renew(long... ids) {
    RenewLeases.Builder renew = RenewLeases.newBuilder();
    for (long id : ids) {
      renew.addIds(id);
    }
    return Command.newBuilder().setRenewLeases(renew).build();
  }

  /** Returns a no-op command, whose log entry advances the store's clock so that leases expire. */
  public static Command tick() {
    return Command.newBuilder().setTick(Tick.getDefaultInstance()).build();
  }
}
