package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.watch.Watcher;
import dev.flotilla.client.lock.Contender;
import dev.flotilla.client.lock.Contender.Step;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * An etcd {@code Lock} or {@code Campaign} call that waits to acquire a lock. It performs the reads
 * and writes that its {@link Contender} requests. If the call ends without success, the waiter
 * deletes its key from the lock's queue. State is confined to the event loop.
 */
final class LockWaiter<A> extends OpenCall<A> {
  /**
   * An acquired lock.
   *
   * @param key the key that exists for as long as the lock is held
   * @param createRevision the fencing token, which is greater than that of every earlier holder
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
  private Contender contender;

  /** Whether the call has read its position in the lock's queue at least once. */
  private boolean queued;

  private boolean granted;

  /**
   * Starts waiting. This constructor must be called from the gRPC service method.
   *
   * @param lease the lease for the lock's key, or 0 to create one
   * @param expiredMessage the error text to use if the lease ends while the call waits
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
    this.value = value;
    this.lease = lease;
    this.expiredMessage = expiredMessage;
    this.response = response;
    this.contender = contender();
    loop.execute(() -> {
      queues.calls.add(this);
      start();
    });
  }

  private Contender contender() {
    ByteString key = LockKeys.key(name, lease);
    // A client that retries with the same lease finds the key of its earlier call, which that call
    // may be about to delete. The contender prevents that by writing the key again, because only
    // the last writer deletes it. The callback avoids this write if the earlier call got the lock,
    // and so will not delete the key.
    return new Contender(name, value, lease, created -> queues.wasGranted(key, created));
  }

  private void start() {
    if (lease != 0 || ended) {
      advance();
      return;
    }
    GrantLease grant = GrantLease.newBuilder().setTtlSeconds(LEASE_SECONDS).build();
    loop.whenDone(
        store.execute(Command.newBuilder().setGrantLease(grant).build(), call),
        (answer, error) -> {
          if (error == null) {
            lease = answer.result().getLease();
            contender = contender();
            advance();
          } else {
            recover(EtcdErrors.statusOf(error), this::start);
          }
        });
  }

  /**
   * Sends the contender's next write or read. The other steps, waiting and acquiring, only ever
   * follow a read, so {@link #read} handles them.
   */
  private void advance() {
    if (ended) {
      removeKey();
    } else if (contender.step() instanceof Step.Write write) {
      write(write.txn());
    } else if (contender.step() instanceof Step.Read read) {
      read(read.query());
    }
  }

  private void write(TxnRequest txn) {
    // Check permissions only before the first attempt. If a retry were denied, it would stay
    // unknown whether the first attempt wrote the key. All attempts carry one sequence number from
    // the session, so the write takes effect only once.
    loop.whenDone(
        store.authorise(Command.newBuilder().setTxn(txn).build(), call),
        (_, error) -> {
          if (ended) {
            removeKey();
          } else if (error != null) {
            recover(EtcdErrors.statusOf(error), this::advance);
          } else if (queues.session.begin() instanceof CallerIdentity identity) {
            write(txn, identity, MAX_ATTEMPTS);
          } else {
            loop.retry(this::advance); // too many writes in flight
          }
        });
  }

  /**
   * Retries a write until its outcome is known, even after the call has ended. A key that was
   * written unnoticed would stay, and could acquire the lock for a client that no longer waits.
   */
  private void write(TxnRequest txn, CallerIdentity identity, int attemptsLeft) {
    CallOptions options = new CallOptions(ended ? 0 : call.options().timeoutNanos(), identity);
    loop.whenDone(
        store.execute(txn, options),
        (answer, error) -> {
          Status status = error == null ? Status.OK : EtcdErrors.statusOf(error);
          if (status.getCode() == Status.Code.UNAVAILABLE && attemptsLeft > 1) {
            if (call.needsLeader()) {
              fail(status);
            }
            loop.after(LockQueues.RETRY_NANOS, () -> write(txn, identity, attemptsLeft - 1));
            return;
          }
          queues.session.end(identity.seq());
          if (error == null) {
            contender.onWriteResult(answer.result());
            advance();
          } else {
            recover(status, this::advance);
          }
        });
  }

  /**
   * Retries while there is no Raft leader, unless the client has set etcd's require-leader option.
   * A call that is already queued also retries under overload, and keeps its place.
   */
  private void recover(Status error, Runnable retry) {
    if ((error.getCode() == Status.Code.UNAVAILABLE && !call.needsLeader())
        || (error.getCode() == Status.Code.RESOURCE_EXHAUSTED && queued)) {
      loop.after(LockQueues.RETRY_NANOS, retry);
    } else if (queued && error.getCode() == Status.Code.NOT_FOUND) {
      fail(Status.UNKNOWN.withDescription(expiredMessage));
    } else {
      // etcd's Lock and Election services report most failures with the code UNKNOWN.
      fail(EtcdErrors.ofLock(error.asRuntimeException(), call).getStatus());
    }
  }

  private void read(Query query) {
    loop.whenDone(
        store.read(query, call),
        (answer, error) -> {
          if (ended) {
            removeKey();
          } else if (error != null) {
            recover(EtcdErrors.statusOf(error), this::advance);
          } else {
            queued = true;
            contender.onReadResult(answer.result());
            switch (contender.step()) {
              case Step.Await await -> {
                awaitDelete(await.predecessor(), await.revision(), answer);
                awaitDelete(contender.key(), await.revision(), answer);
              }
              case Step.Acquired _ -> succeed(store.header(answer));
              case Step.Write _, Step.Read _ -> advance();
            }
          }
        });
  }

  /** Watches a key, and rechecks the lock's queue when the key is deleted. */
  private void awaitDelete(ByteString awaited, long from, MvccAnswer.Read storeState) {
    Watcher watcher =
        new Watcher(KeyInterval.ofKey(awaited), false, from) {
          @Override
          protected boolean isReady() {
            return true;
          }

          @Override
          protected boolean onEvents(List<Event> events, long upTo) {
            if (events.stream().anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
              recheck();
            }
            return true;
          }

          @Override
          protected void onFailure() {
            recheck();
          }

          @Override
          protected void onCompacted(long compactRevision) {
            recheck();
          }
        };
    watchers.add(watcher);
    feed.add(watcher, storeState);
  }

  private void recheck() {
    stopWatching();
    contender.recheck();
    advance();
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
    granted = true; // the key belongs to the client
    end();
    ByteString key = contender.key();
    long createRevision = contender.createRevision();
    queues.recordGranted(key, createRevision);
    client.onNext(response.apply(new Acquired(key, createRevision, lease, header)));
    client.onCompleted();
  }

  @Override
  void release() {
    stopWatching();
    removeKey();
  }

  private void removeKey() {
    if (!granted) {
      // Only the call that is responsible for the key deletes it.
      contender.leave().ifPresent(queues::removeKey);
    }
  }
}
