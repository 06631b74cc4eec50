package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest.SortOrder;
import dev.flotilla.proto.mvcc.v1.RangeRequest.SortTarget;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;

/**
 * The keys and transactions of locks and elections, as etcd's client libraries make them. Each
 * contender for the lock NAME writes a key {@code NAME/LEASE}, and the oldest key has the lock.
 */
final class QueueRequests {
  private static final ByteString SLASH = ByteString.copyFromUtf8("/");

  private QueueRequests() {}

  static ByteString prefix(ByteString name) {
    return name.concat(SLASH);
  }

  static ByteString key(ByteString name, long lease) {
    return prefix(name).concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
  }

  /** The key that has the lock. */
  static RangeRequest.Builder oldest(ByteString name) {
    return RangeCall.prefix(prefix(name))
        .setSortTarget(SortTarget.CREATE)
        .setSortOrder(SortOrder.ASCEND)
        .setLimit(1);
  }

  /** The predecessor in the queue: the newest key created before this revision. */
  static RangeRequest.Builder before(ByteString name, long createRevision) {
    return RangeCall.prefix(prefix(name))
        .setSortTarget(SortTarget.CREATE)
        .setSortOrder(SortOrder.DESCEND)
        .setMaxCreateRevision(createRevision - 1)
        .setKeysOnly(true)
        .setLimit(1);
  }

  static RequestOp range(RangeRequest.Builder range) {
    return RequestOp.newBuilder().setRequestRange(range).build();
  }

  static RequestOp get(ByteString key) {
    return range(RangeRequest.newBuilder().setKey(key));
  }

  static RequestOp put(ByteString key, ByteString value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
        .build();
  }

  static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }

  /**
   * @param revision 0 = there is no such key
   */
  static TxnRequest.Builder ifCreatedAt(ByteString key, long revision) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.CREATE)
                .setCreateRevision(revision));
  }

  static TxnRequest.Builder ifWrittenAt(ByteString key, long revision) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(revision));
  }
}
