package dev.flotilla.client.meta;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.Compare.CompareResult;
import dev.flotilla.proto.mvcc.v1.Compare.CompareTarget;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;

/**
 * Builds an etcd-style transaction for the metadata group. The writes take effect atomically, and
 * only if all conditions hold. At most 128 conditions and 128 writes are allowed.
 */
public final class MetaTransaction {
  private final TxnRequest.Builder txn = TxnRequest.newBuilder();

  /** Requires that the key was last written at this revision, or is absent if the revision is 0. */
  public MetaTransaction ifRevision(String key, long revision) {
    txn.addCompare(
        Compare.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setTarget(CompareTarget.MOD)
            .setModRevision(revision));
    return this;
  }

  /** Requires that no key with the prefix was written later. Deletes are not detected. */
  public MetaTransaction ifNotWrittenAfter(String prefix, long revision) {
    ByteString start = ByteString.copyFromUtf8(prefix);
    txn.addCompare(
        Compare.newBuilder()
            .setKey(start)
            .setRangeEnd(KeyInterval.afterPrefix(start))
            .setTarget(CompareTarget.MOD)
            .setResult(CompareResult.LESS)
            .setModRevision(revision + 1));
    return this;
  }

  public MetaTransaction put(String key, ByteString value) {
    return put(key, value, 0);
  }

  /** Writes a key that is deleted when the lease expires. */
  public MetaTransaction put(String key, ByteString value, long lease) {
    txn.addSuccess(
        RequestOp.newBuilder()
            .setRequestPut(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(value)
                    .setLease(lease)));
    return this;
  }

  public MetaTransaction delete(String key) {
    txn.addSuccess(
        RequestOp.newBuilder()
            .setRequestDeleteRange(
                DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key))));
    return this;
  }

  public TxnRequest toProto() {
    return txn.build();
  }
}
