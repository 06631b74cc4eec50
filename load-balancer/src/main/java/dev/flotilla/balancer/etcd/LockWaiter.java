package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.watch.Watcher;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;
import dev.flotilla.range.KeyInterval;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A call that waits for a lock or an election. It puts its key, then waits until no older key is
 * left. State is confined to the event loop.
 *
 * <p>The key is deleted when the call ends without success. But a client that lost its connection
 * may have retried with the same lease and acquired the lock with the same key. So every call that
 * finds its key present writes it again, and only the call that wrote it last removes it. The
 * rewrite is skipped if this balancer has already granted the lock to that key. A key that held the
 * lock before the call is never deleted, because its client may rely on it.
 */
final class LockWaiter<A> extends OpenCall<A> {
  /**
   * @param key exists for as long as the lock is held
   * @param createRevision the fencing token: each holder has a greater one than those before
   */
  record Acquired(ByteString key, long createRevision, long lease, ResponseHeader header) {}

  /** Attempts of a write whose outcome is unknown, one second apart. */
  private static final int MAX_ATTEMPTS = 60;

  /** Time to live of the lease created for a call without one. It is never renewed. */
  private static final int LEASE_SECONDS = 60;

  private final LockQueues queues;
  private final ByteString name;
  private final ByteString value;
  private final String expiredMessage;
  private final Function<Acquired, A> response;
  private final List<Watcher> watchers = new ArrayList<>();
  private long lease;
  private ByteString key;
  private long createRevision;

  /** Revision at which this call wrote the key; 0 = it did not, or must leave the key alone. */
  private long writtenAt;

  /** Whether another call created the key and may hold the lock with it. */
  private boolean shared;

  /** Whether the last write was retried. Its result may then be stale. */
  private boolean retried;

  private boolean waited;

  /**
   * Must be called from the gRPC service method.
   *
   * @param lease 0 = create a lease
   * @param expiredMessage text of the error when the lease ends while the call waits
   */
  LockWaiter(
      LockQueues queues,
      EtcdCall call,
      StreamObserver<A> client,
      ByteString name,
      ByteString value,
      long lease,
      String expiredMessage,
      Function<Acquired, A> response) {
    super(queues.calls, call, client);
    this.queues = queues;
    this.name = name;
    this.key = QueueRequests.key(name, lease);
    this.value = value;
    this.lease = lease;
    this.expiredMessage = expiredMessage;
    this.response = response;
    loop.execute(() -> {
      queues.calls.add(this);
      start();
    });
  }

  private void start() {
    if (lease != 0 || ended) {
      enqueue();
      return;
    }
    GrantLease grant = GrantLease.newBuilder().setTtlSeconds(LEASE_SECONDS).build();
    loop.whenDone(
        store.execute(Command.newBuilder().setGrantLease(grant).build(), call),
        (answer, error) -> {
          if (error == null) {
            lease = answer.result().getLease();
            key = QueueRequests.key(name, lease);
            enqueue();
          } else {
            recover(EtcdErrors.statusOf(error), this::start);
          }
        });
  }

  private void enqueue() {
    RequestOp oldest = QueueRequests.range(QueueRequests.oldest(name));
    write(
        QueueRequests.ifCreatedAt(key, 0)
            .addSuccess(QueueRequests.put(key, value, lease))
            .addSuccess(oldest)
            .addFailure(QueueRequests.get(key))
            .addFailure(oldest),
        (txn, header) -> {
          if (txn.getSucceeded()) {
            createRevision = header.getRevision();
            shared = false;
            wrote(txn, header);
            return;
          }
          KeyValue present = txn.getResponses(0).getResponseRange().getKvs(0);
          createRevision = present.getCreateRevision();
          shared = true;
          if (present.getValue().equals(value) && queues.wasGranted(key, createRevision)) {
            checkOldest(txn, header);
          } else {
            claim();
          }
        });
  }

  private void claim() {
    write(
        QueueRequests.ifCreatedAt(key, createRevision)
            .addSuccess(QueueRequests.put(key, value, lease))
            .addSuccess(QueueRequests.range(QueueRequests.oldest(name))),
        (txn, header) -> {
          if (txn.getSucceeded()) {
            wrote(txn, header);
          } else {
            enqueue();
          }
        });
  }

  private void write(TxnRequest.Builder txn, BiConsumer<TxnResponse, ResponseHeader> then) {
    if (ended) {
      removeKey();
      return;
    }
    // Authorised only once: a permission revoked later must not hide the first attempt's outcome.
    loop.whenDone(
        store.authorise(Command.newBuilder().setTxn(txn).build(), call),
        (_, error) -> {
          if (ended) {
            removeKey();
          } else if (error != null) {
            recover(EtcdErrors.statusOf(error), this::enqueue);
          } else if (queues.session.begin() instanceof CallerIdentity identity) {
            write(txn.build(), identity, MAX_ATTEMPTS, then);
          } else {
            loop.retry(() -> write(txn, then)); // too many writes in flight
          }
        });
  }

  /**
   * Retries a write until its outcome is known, even after the call has ended. Otherwise an
   * orphaned key could acquire the lock.
   */
  private void write(
      TxnRequest txn,
      CallerIdentity identity,
      int attemptsLeft,
      BiConsumer<TxnResponse, ResponseHeader> then) {
    CallOptions options = new CallOptions(ended ? 0 : call.options().timeoutNanos(), identity);
    loop.whenDone(
        store.execute(txn, options),
        (answer, error) -> {
          Status status = error == null ? Status.OK : EtcdErrors.statusOf(error);
          if (status.getCode() == Status.Code.UNAVAILABLE && attemptsLeft > 1) {
            if (call.needsLeader()) {
              fail(status);
            }
            loop.after(LockQueues.RETRY_NANOS, () -> write(txn, identity, attemptsLeft - 1, then));
            return;
          }
          queues.session.end(identity.seq());
          retried = attemptsLeft < MAX_ATTEMPTS;
          if (error == null) {
            then.accept(answer.result().getTxn(), store.header(answer));
          } else {
            recover(status, this::enqueue);
          }
        });
  }

  /**
   * Retries while there is no leader, unless the client wants an error. A call that is already
   * queued also retries under overload, and keeps its place.
   */
  private void recover(Status error, Runnable retry) {
    if ((error.getCode() == Status.Code.UNAVAILABLE && !call.needsLeader())
        || (error.getCode() == Status.Code.RESOURCE_EXHAUSTED && waited)) {
      loop.after(LockQueues.RETRY_NANOS, retry);
    } else if (waited && error.getCode() == Status.Code.NOT_FOUND) {
      fail(Status.UNKNOWN.withDescription(expiredMessage));
    } else {
      fail(EtcdErrors.ofLock(error.asRuntimeException(), call).getStatus());
    }
  }

  private void wrote(TxnResponse txn, ResponseHeader header) {
    writtenAt = shared && isOldest(txn) ? 0 : header.getRevision();
    checkOldest(txn, header);
  }

  private boolean isOldest(TxnResponse txn) {
    KeyValue oldest = txn.getResponses(1).getResponseRange().getKvs(0);
    return oldest.getCreateRevision() == createRevision;
  }

  private void checkOldest(TxnResponse txn, ResponseHeader header) {
    if (isOldest(txn) && !retried) {
      succeed(header);
    } else {
      findPredecessor();
    }
  }

  private void findPredecessor() {
    if (ended) {
      removeKey();
      return;
    }
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addSuccess(QueueRequests.get(key))
            .addSuccess(QueueRequests.range(QueueRequests.before(name, createRevision)))
            .build();
    loop.whenDone(
        store.read(Query.newBuilder().setTxn(txn).build(), call),
        (answer, error) -> {
          if (ended) {
            removeKey();
          } else if (error == null) {
            decide(answer);
          } else {
            recover(EtcdErrors.statusOf(error), this::findPredecessor);
          }
        });
  }

  private void decide(MvccAnswer.Read answer) {
    TxnResponse txn = answer.result().getTxn();
    List<KeyValue> own = txn.getResponses(0).getResponseRange().getKvsList();
    List<KeyValue> before = txn.getResponses(1).getResponseRange().getKvsList();
    waited = true;
    if (own.isEmpty() || own.getFirst().getCreateRevision() != createRevision) {
      writtenAt = 0;
      enqueue(); // fails if the lease has expired
    } else if (before.isEmpty()) {
      succeed(store.header(answer));
    } else {
      awaitDelete(before.getFirst().getKey(), answer);
      awaitDelete(key, answer);
    }
  }

  private void awaitDelete(ByteString awaited, MvccAnswer.Read now) {
    Watcher watcher =
        new Watcher(KeyInterval.ofKey(awaited), false, now.result().getRevision() + 1) {
          @Override
          protected boolean isReady() {
            return true;
          }

          @Override
          protected boolean take(List<Event> events, long upTo) {
            if (events.stream().anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
              recheck();
            }
            return true;
          }

          @Override
          protected void failed() {
            recheck();
          }

          @Override
          protected void compacted(long compactRevision) {
            recheck();
          }
        };
    watchers.add(watcher);
    feed.add(watcher, now);
  }

  private void recheck() {
    stopWatching();
    findPredecessor();
  }

  private void stopWatching() {
    watchers.forEach(feed::remove);
    watchers.clear();
  }

  private void succeed(ResponseHeader header) {
    if (ended || client.isCancelled()) {
      end();
      removeKey();
      return;
    }
    writtenAt = 0; // the client now owns the key
    end();
    queues.noteGranted(key, createRevision);
    client.onNext(response.apply(new Acquired(key, createRevision, lease, header)));
    client.onCompleted();
  }

  @Override
  void release() {
    stopWatching();
    removeKey();
  }

  private void removeKey() {
    if (writtenAt != 0) {
      queues.removeKey(key, writtenAt);
      writtenAt = 0;
    }
  }
}
