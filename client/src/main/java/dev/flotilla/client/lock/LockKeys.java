package dev.flotilla.client.lock;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Builds the keys and requests of etcd's lock and election recipe. Each contender writes the key
 * {@code NAME/LEASE}, with the lease id in hexadecimal, and the oldest such key holds the lock.
 */
public final class LockKeys {
  private LockKeys() {}

  public static ByteString prefix(ByteString name) {
    return childKey(name, "");
  }

  public static ByteString key(ByteString name, long lease) {
    return childKey(name, Long.toString(lease, 16));
  }

  private static ByteString childKey(ByteString name, String suffix) {
    return name.concat(ByteString.copyFromUtf8("/" + suffix));
  }

  /** Returns whether a key is named after its own lease. Some etcd clients write it in decimal. */
  static boolean isContender(ByteString name, KeyValue kv) {
    long lease = kv.getLease();
    return lease != 0
        && (kv.getKey().equals(key(name, lease))
            || kv.getKey().equals(childKey(name, Long.toString(lease))));
  }

  /** Returns the name of the lock that a key contends for, or empty for any other key. */
  public static Optional<ByteString> nameOf(KeyValue kv) {
    int slash = kv.getKey().size() - 1;
    while (slash >= 0 && kv.getKey().byteAt(slash) != '/') {
      slash--;
    }
    return slash < 0
        ? Optional.empty()
        : Optional.of(kv.getKey().substring(0, slash)).filter(name -> isContender(name, kv));
  }

  /** Returns a request for the keys under {@code NAME/} whose suffix begins like a number. */
  public static RangeRequest.Builder candidates(ByteString name) {
    return RangeRequest.newBuilder()
        .setKey(childKey(name, "-"))
        .setRangeEnd(childKey(name, "g"))
        .setKeysOnly(true);
  }

  /** Returns the key that holds the lock, given the result of {@link #candidates}. */
  public static Optional<ByteString> holder(ByteString name, List<KeyValue> candidates) {
    return candidates.stream()
        .filter(kv -> isContender(name, kv))
        .min(Comparator.comparingLong(KeyValue::getCreateRevision))
        .map(KeyValue::getKey);
  }

  /** Returns a transaction that replaces the value if the key still has this create revision. */
  public static TxnRequest.Builder proclaim(ByteString key, long createRevision, ByteString value) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(key).setValue(value);
    return ifCreatedAt(key, createRevision)
        .addSuccess(RequestOp.newBuilder().setRequestPut(put.setIgnoreLease(true)));
  }

  public static RequestOp put(ByteString key, ByteString value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
        .build();
  }

  public static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }

  /** Returns a transaction conditional on the key's create revision, which is 0 if absent. */
  public static TxnRequest.Builder ifCreatedAt(ByteString key, long revision) {
    return TxnRequest.newBuilder().addCompare(createdAt(key, revision));
  }

  static Compare.Builder createdAt(ByteString key, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.CREATE)
        .setCreateRevision(revision);
  }

  static TxnRequest deleteIfWrittenAt(ByteString key, long revision) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(revision))
        .addSuccess(delete(key))
        .build();
  }
}
