package dev.flotilla.transfer.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.Compare.CompareTarget;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Batches the writes of a migration from etcd into transactions on the destination (the target),
 * and tracks which of its revisions they created, to tell them from other clients' writes.
 */
final class TargetWriter {
  /** The batch size, below etcd's limit of 128 operations, which includes nested transactions. */
  private static final int MAX_OPERATIONS = 120;

  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_REVISION_RANGES = 100_000;

  private final EtcdEndpoint target;
  private final List<RequestOp> batch = new ArrayList<>();
  private final Set<ByteString> batchKeys = new HashSet<>();
  private int batchBytes;

  /** This writer's ranges of revisions, from first to last. The oldest ranges are evicted. */
  private final NavigableMap<Long, Long> ownRevisions = new TreeMap<>();

  TargetWriter(EtcdEndpoint target) {
    this.target = target;
  }

  /** Returns whether this writer created the given revision. */
  boolean wrote(long revision) {
    Map.Entry<Long, Long> range = ownRevisions.floorEntry(revision);
    return range != null && revision <= range.getValue();
  }

  void put(KeyValue kv) throws CopyException, InterruptedException {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(kv.getKey()).setValue(kv.getValue());
    add(kv.getKey(), RequestOp.newBuilder().setRequestPut(put).build());
  }

  /**
   * Deletes the key unless it has a lease in the target. Leased keys are never copied, so such a
   * key was written by a client that has already switched to the target. Copying the delete that
   * follows the expiry of its old lease in the source would remove the new key.
   */
  void deleteUnlessLeased(ByteString key) throws CopyException, InterruptedException {
    deleteIf(Compare.newBuilder().setKey(key).setTarget(CompareTarget.LEASE).setLease(0));
  }

  void deleteUnlessChanged(KeyValue kv) throws CopyException, InterruptedException {
    deleteIf(
        Compare.newBuilder()
            .setKey(kv.getKey())
            .setTarget(CompareTarget.MOD)
            .setModRevision(kv.getModRevision()));
  }

  private void deleteIf(Compare.Builder condition) throws CopyException, InterruptedException {
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setKey(condition.getKey());
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(condition)
            .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete));
    add(condition.getKey(), RequestOp.newBuilder().setRequestTxn(txn).build());
  }

  private void add(ByteString key, RequestOp operation) throws CopyException, InterruptedException {
    // etcd rejects a transaction that writes the same key twice.
    if (batch.size() == MAX_OPERATIONS
        || batchBytes + operation.getSerializedSize() > MAX_BYTES
        || batchKeys.contains(key)) {
      flush();
    }
    batch.add(operation);
    batchKeys.add(key);
    batchBytes += operation.getSerializedSize();
  }

  void flush() throws CopyException, InterruptedException {
    if (!batch.isEmpty()) {
      commit(batch);
      batch.clear();
      batchKeys.clear();
      batchBytes = 0;
    }
  }

  /**
   * Commits the operations. The destination's limits are configurable, so a transaction that
   * exceeds them is split in half.
   */
  private void commit(List<RequestOp> operations) throws CopyException, InterruptedException {
    TxnRequest txn = TxnRequest.newBuilder().addAllSuccess(operations).build();
    try {
      long revision =
          target.call(to -> KVGrpc.newBlockingV2Stub(to).txn(txn)).getHeader().getRevision();
      // A transaction of only deletes may change nothing, and return another writer's revision.
      if (operations.stream().anyMatch(RequestOp::hasRequestPut)) {
        recordRevision(revision);
      }
    } catch (CopyException e) {
      if (e.isTooLarge() && operations.size() > 1) {
        commit(operations.subList(0, operations.size() / 2));
        commit(operations.subList(operations.size() / 2, operations.size()));
      } else if (e.isTooLarge() && operations.getFirst().hasRequestPut()) {
        PutRequest put = operations.getFirst().getRequestPut();
        throw new CopyException(
            "the key %s has a value of %,d bytes, more than this cluster takes"
                .formatted(formatKey(put.getKey()), put.getValue().size()),
            e);
      } else {
        throw e;
      }
    }
  }

  private void recordRevision(long revision) {
    Map.Entry<Long, Long> last = ownRevisions.lastEntry();
    ownRevisions.put(
        last != null && last.getValue() == revision - 1 ? last.getKey() : revision, revision);
    if (ownRevisions.size() > MAX_REVISION_RANGES) {
      ownRevisions.pollFirstEntry();
    }
  }

  static String formatKey(ByteString key) {
    return TextFormat.escapeBytes(key.substring(0, Math.min(key.size(), 200)));
  }
}
