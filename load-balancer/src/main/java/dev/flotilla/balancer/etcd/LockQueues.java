package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.call.ClientSession;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state that all {@link LockWaiter}s share. A lock's queue is the set of its contenders' keys
 * in the store. This class is confined to the event loop.
 */
final class LockQueues {
  private static final Logger LOG = LoggerFactory.getLogger(LockQueues.class);
  private static final int MAX_TRACKED_GRANTS = 10_000;
  private static final int MAX_REMOVAL_ATTEMPTS = 60;

  /** Maximum number of writes in flight: the group keeps this many results for deduplication. */
  private static final int MAX_WRITES = 1_024;

  static final long RETRY_NANOS = 1_000_000_000L;

  final EtcdStore store;

  final OpenCalls calls;

  /** Assigns sequence numbers, so that a retried write takes effect once. */
  final ClientSession session;

  private CompletableFuture<Void> pendingKeyRemovals = CompletableFuture.allOf();

  /** The create_revision of each lock key that this balancer granted recently. */
  private final Map<ByteString, Long> granted = new LinkedHashMap<>();

  LockQueues(OpenCalls calls) {
    this.store = calls.store;
    this.calls = calls;
    this.session = new ClientSession(calls.loop.environment().random(), MAX_WRITES);
  }

  void recordGranted(ByteString key, long createRevision) {
    granted.remove(key);
    granted.put(key, createRevision);
    if (granted.size() > MAX_TRACKED_GRANTS) {
      granted.remove(granted.keySet().iterator().next());
    }
  }

  boolean wasGranted(ByteString key, long createRevision) {
    return granted.getOrDefault(key, 0L) == createRevision;
  }

  /**
   * Removes the key of an abandoned call. Retries on failure, because an orphaned key would acquire
   * the lock and block other waiters.
   */
  void removeKey(TxnRequest delete) {
    removeKey(delete, MAX_REMOVAL_ATTEMPTS);
  }

  private void removeKey(TxnRequest delete, int attemptsLeft) {
    CompletableFuture<?> removal =
        store
            .execute(delete, CallOptions.DEFAULT)
            .handle((answer, error) -> {
              if (error != null && attemptsLeft > 1) {
                calls.loop.after(RETRY_NANOS, () -> removeKey(delete, attemptsLeft - 1));
              } else if (error != null) {
                LOG.warn("event=lock-key-not-removed why=\"{}\"", error.toString());
              }
              return error == null;
            });
    pendingKeyRemovals = CompletableFuture.allOf(pendingKeyRemovals, removal);
  }

  /**
   * Reads the key that holds a lock, with its value, at the revision (0 for the current one). The
   * response has no key if there is no holder.
   */
  static CompletableFuture<RangeResponse> readHolder(
      EtcdStore store, EtcdCall call, ByteString name, long revision) {
    return RangeCall.read(store, call, LockKeys.candidates(name).setRevision(revision).build())
        .thenCompose(contenders -> {
          Optional<ByteString> key = LockKeys.holder(name, contenders.getKvsList());
          if (key.isEmpty()) {
            return CompletableFuture.completedFuture(contenders.toBuilder().clearKvs().build());
          }
          long readAt = revision == 0 ? contenders.getHeader().getRevision() : revision;
          RangeRequest holderRequest =
              RangeRequest.newBuilder().setKey(key.get()).setRevision(readAt).build();
          return RangeCall.read(store, call, holderRequest)
              .thenApply(found -> found.toBuilder().setHeader(contenders.getHeader()).build());
        });
  }

  /** Completes when every removal started so far has been attempted once. */
  CompletableFuture<Void> pendingKeyRemovals() {
    return pendingKeyRemovals;
  }
}
