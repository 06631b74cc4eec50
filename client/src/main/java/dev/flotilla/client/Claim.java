package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.Compare.CompareTarget;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.range.KeyInterval;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A place in the queue for a lock or an election. Each contender writes a key {@code NAME/LEASE},
 * and the oldest key wins. etcd's clients use the same keys, so they share the queue.
 */
final class Claim implements AutoCloseable {
  /** How often a waiter checks that its lease is alive. */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

  private final KeyspaceCalls calls;
  private final Lease lease;
  private final ByteString key;
  private final long createRevision;

  private Claim(KeyspaceCalls calls, Lease lease, ByteString key, long createRevision) {
    this.calls = calls;
    this.lease = lease;
    this.key = key;
    this.createRevision = createRevision;
  }

  /** The prefix of all keys in the queue. */
  private static ByteString queue(String name) {
    return ByteString.copyFromUtf8(name + "/");
  }

  private static RangeRequest.Builder claims(String name) {
    return RangeRequest.newBuilder()
        .setKey(queue(name))
        .setRangeEnd(KeyInterval.afterPrefix(queue(name)))
        .setSortTarget(RangeRequest.SortTarget.CREATE);
  }

  /** Reads the queue. Skips claims for the lock {@code NAME/OTHER}, which has the same prefix. */
  private static List<KeyValue> read(KeyspaceCalls calls, String name, RangeRequest claims) {
    int begin = queue(name).size();
    return calls.range(claims).getKvsList().stream()
        .filter(kv -> !kv.getKey().substring(begin).toStringUtf8().contains("/"))
        .toList();
  }

  /** The key of the present holder; empty when there is none. */
  static Optional<KeyValue> holder(KeyspaceCalls calls, String name) {
    return read(calls, name, claims(name).build()).stream().findFirst();
  }

  /**
   * Waits until this process is the holder. If the lease ends while it waits, it queues again.
   *
   * @return empty on timeout; the claim is then removed from the queue
   */
  static Optional<Claim> await(
      KeyspaceCalls calls, String name, String value, Duration ttl, Duration timeout) {
    long startNanos = System.nanoTime();
    Claim claim = join(calls, name, value, ttl);
    while (true) {
      try {
        if (!claim.isHeld()) {
          claim = join(calls, name, value, ttl);
        }
        if (claim.awaitTurn(name, startNanos, timeout)) {
          return Optional.of(claim);
        }
        claim.close();
        return Optional.empty();
      } catch (FlotillaException e) {
        if (!remaining(startNanos, timeout).isPositive() || !calls.mayRetry(e)) {
          claim.close();
          throw e;
        }
      } catch (RuntimeException | Error e) {
        claim.close();
        throw e;
      }
    }
  }

  private static Duration remaining(long startNanos, Duration timeout) {
    return timeout.minusNanos(System.nanoTime() - startNanos);
  }

  private static Claim join(KeyspaceCalls calls, String name, String value, Duration ttl) {
    Lease lease = Lease.grant(calls, ttl);
    ByteString key = queue(name).concat(ByteString.copyFromUtf8(Long.toHexString(lease.id())));
    try {
      return new Claim(calls, lease, key, calls.put(key, value, lease.id()));
    } catch (RuntimeException | Error e) {
      lease.close();
      throw e;
    }
  }

  private boolean awaitTurn(String name, long startNanos, Duration timeout) {
    while (true) {
      // Read before the queue: the watch then sees every key that is deleted later.
      long revision = calls.revision();
      List<KeyValue> ahead = ahead(name);
      if (ahead.isEmpty() || ahead.getLast().getCreateRevision() != createRevision) {
        close();
      }
      requireHeld();
      if (ahead.size() == 1) {
        return true;
      }
      ByteString before = ahead.get(ahead.size() - 2).getKey();
      Watch predecessor =
          new Watch(calls, before, ByteString.EMPTY, revision + 1, /* sharded= */ false);
      Duration left;
      do {
        left = remaining(startNanos, timeout);
        if (!left.isPositive()) {
          return false;
        }
        requireHeld();
      } while (!mayHaveChanged(
          predecessor, left.compareTo(CHECK_INTERVAL) < 0 ? left : CHECK_INTERVAL));
    }
  }

  private static boolean mayHaveChanged(Watch predecessor, Duration time) {
    try {
      return !predecessor.next(time).isEmpty();
    } catch (NotAppliedException e) {
      if (e.reason() == Outcome.Reason.INVALID) {
        return true; // the history has just been compacted
      }
      throw e;
    }
  }

  /** The claims up to and including this one, oldest first. */
  private List<KeyValue> ahead(String name) {
    return read(
        calls, name, claims(name).setMaxCreateRevision(createRevision).setKeysOnly(true).build());
  }

  private void requireHeld() {
    if (!isHeld()) {
      throw new NotAppliedException(
          Outcome.Reason.UNAVAILABLE, "the lease ended while waiting, and the place is lost");
    }
  }

  long token() {
    return createRevision;
  }

  boolean isHeld() {
    return lease.isAlive();
  }

  CompletableFuture<Void> ended() {
    return lease.ended();
  }

  /** Replaces the value, if the place is still held. */
  void put(String value) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(key)
                    .setTarget(CompareTarget.CREATE)
                    .setCreateRevision(createRevision))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestPut(
                        PutRequest.newBuilder()
                            .setKey(key)
                            .setValue(ByteString.copyFromUtf8(value))
                            .setIgnoreLease(true)));
    if (!calls.commit(txn).getTxn().getSucceeded()) {
      throw new NotAppliedException(Outcome.Reason.CONDITION, "the leadership is lost");
    }
  }

  @Override
  public void close() {
    lease.close();
  }
}
