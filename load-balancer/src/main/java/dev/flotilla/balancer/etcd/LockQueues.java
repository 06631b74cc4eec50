package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.ClientSession;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** What the calls that wait for locks and elections share. Used on the loop only. */
final class LockQueues {
  private static final int MAX_GRANTED = 10_000;
  private static final int MAX_REMOVALS = 60;

  /** Writes under way; the group remembers the results of so many. */
  private static final int MAX_WRITES = 1_024;

  static final long RETRY_NANOS = 1_000_000_000L;

  final EtcdStore store;
  final OpenCalls calls;

  /** Numbers the writes. One whose answer was lost is sent again, and takes effect once. */
  final ClientSession session;

  /** Ends when every removal so far was tried once. */
  private CompletableFuture<Void> removals = CompletableFuture.allOf();

  /** Keys whose call has succeeded here, with their create_revision; the newest ones. */
  private final Map<ByteString, Long> granted = new LinkedHashMap<>();

  LockQueues(OpenCalls calls) {
    this.store = calls.store;
    this.calls = calls;
    this.session = new ClientSession(calls.loop.environment().random(), MAX_WRITES);
  }

  void noteGranted(ByteString key, long createRevision) {
    granted.remove(key);
    granted.put(key, createRevision);
    if (granted.size() > MAX_GRANTED) {
      granted.remove(granted.keySet().iterator().next());
    }
  }

  boolean wasGranted(ByteString key, long createRevision) {
    return granted.getOrDefault(key, 0L) == createRevision;
  }

  /**
   * Removes the key of a call that has given up, unless another call has claimed it since. Repeated
   * for a while, because such a key would get the lock and nobody would know.
   */
  void removeKey(ByteString key, long writtenAt) {
    removeKey(key, writtenAt, MAX_REMOVALS);
  }

  private void removeKey(ByteString key, long writtenAt, int attemptsLeft) {
    CompletableFuture<?> removal =
        store
            .execute(
                QueueRequests.ifWrittenAt(key, writtenAt)
                    .addSuccess(QueueRequests.delete(key))
                    .build(),
                CallOptions.DEFAULT)
            .handle((answer, error) -> {
              if (error != null && attemptsLeft > 1) {
                calls.loop.after(RETRY_NANOS, () -> removeKey(key, writtenAt, attemptsLeft - 1));
              }
              return error == null;
            });
    removals = CompletableFuture.allOf(removals, removal);
  }

  /** Ends when every removal so far was tried once. */
  CompletableFuture<Void> removals() {
    return removals;
  }
}
