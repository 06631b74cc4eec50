package dev.flotilla.client.lock;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one attempt to acquire a lock by etcd's recipe: each contender writes a key
 * with its lease, and the oldest key holds the lock. This class does no I/O: its user sends the
 * request that {@link #step} returns, reports the result, and repeats the step after a failure. Not
 * thread-safe.
 *
 * <p>An attempt that gives up removes its key. But a client that lost its connection may have
 * started a second attempt with the same lease, and so with the same key, which the first attempt
 * must then leave in place. The second attempt therefore writes the key again, and an attempt
 * removes the key only if its own write is still the latest. A key that held the lock before the
 * attempt is never removed, because the client may still be using the lock.
 */
public final class Contender {
  /** A scan's page is below 16 KiB, so that it need not wait for the balancer's memory. */
  private static final int PAGE_BYTES = 12 << 10;

  /** What to do next. */
  public sealed interface Step {
    /** Execute the transaction, then call {@link #onWriteResult}. */
    record Write(TxnRequest txn) implements Step {}

    /** Read linearizably, then call {@link #onReadResult}. */
    record Read(Query query) implements Step {}

    /** Call {@link #recheck} when the key may have been deleted at this revision or later. */
    record Await(ByteString predecessor, long revision) implements Step {}

    record Acquired() implements Step {}
  }

  // JOIN creates this contender's key, and SCAN finds its predecessor. CONFIRM checks after a scan
  // of several pages that the key still exists. REWRITE takes over a key that an earlier attempt
  // wrote.
  private enum Phase {
    JOIN,
    DELETE_PLAIN_KEY,
    SCAN,
    CONFIRM,
    REWRITE,
    AWAIT,
    ACQUIRED
  }

  private final ByteString name;
  private final ByteString key;
  private final ByteString value;
  private final long lease;
  private final LongPredicate wasGranted;

  private Phase phase = Phase.JOIN;
  private long createRevision;
  private long plainKeyRevision;
  private boolean mustRewrite;

  /**
   * The revision at which this attempt wrote the key, or 0 if it did not or must not remove the
   * key.
   */
  private long writtenAt;

  // The state of the scan of the contenders' keys.
  private ByteString nextKey = ByteString.EMPTY;
  private long scannedAt;
  private boolean foundOwnKey;
  private @Nullable KeyValue predecessor;

  /**
   * Creates a contender. {@code wasGranted} tests whether the key with a given create revision is
   * known to have acquired the lock, in which case the key need not be rewritten.
   */
  public Contender(ByteString name, ByteString value, long lease, LongPredicate wasGranted) {
    this.name = name;
    this.key = LockKeys.key(name, lease);
    this.value = value;
    this.lease = lease;
    this.wasGranted = wasGranted;
  }

  public ByteString key() {
    return key;
  }

  /** Returns the fencing token, once the lock is acquired. */
  public long createRevision() {
    return createRevision;
  }

  public Step step() {
    return switch (phase) {
      case JOIN ->
          new Step.Write(
              putIfCreatedAt(0)
                  .addFailure(
                      RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
                  .build());
      // A plain key has the same name as this contender's key, but lacks its lease.
      case DELETE_PLAIN_KEY -> new Step.Write(LockKeys.deleteIfWrittenAt(key, plainKeyRevision));
      case SCAN -> {
        RangeRequest.Builder page = LockKeys.candidates(name).setMaxCreateRevision(createRevision);
        yield new Step.Read(query(nextKey.isEmpty() ? page : page.setKey(nextKey)));
      }
      case CONFIRM -> new Step.Read(ownKeyQuery());
      case REWRITE -> {
        TxnRequest.Builder txn = putIfCreatedAt(createRevision);
        if (predecessor != null) {
          // After the rewrite, this attempt may remove the key, so the key must not hold the lock
          // already. An existing predecessor proves that.
          txn.addCompare(LockKeys.createdAt(predecessor.getKey(), predecessor.getCreateRevision()));
        }
        yield new Step.Write(txn.build());
      }
      case AWAIT ->
          new Step.Await(Optional.ofNullable(predecessor).orElseThrow().getKey(), scannedAt + 1);
      case ACQUIRED -> new Step.Acquired();
    };
  }

  private TxnRequest.Builder putIfCreatedAt(long revision) {
    return LockKeys.ifCreatedAt(key, revision).addSuccess(LockKeys.put(key, value, lease));
  }

  private static Query query(RangeRequest.Builder range) {
    return Query.newBuilder().setRange(range).setPageBytes(PAGE_BYTES).build();
  }

  /** Returns the query for {@link #hasOwnKey}. */
  public Query ownKeyQuery() {
    return query(RangeRequest.newBuilder().setKey(key).setKeysOnly(true));
  }

  /** Returns whether the result shows that this attempt's key is still in the queue. */
  public boolean hasOwnKey(QueryResult result) {
    return result.getRange().getResponse().getKvsList().stream()
        .anyMatch(kv ->
            kv.getKey().equals(key)
                && kv.getCreateRevision() == createRevision
                && kv.getLease() == lease);
  }

  public void onWriteResult(CommandResult result) {
    switch (phase) {
      case JOIN -> onJoinResult(result);
      case DELETE_PLAIN_KEY -> phase = Phase.JOIN;
      case REWRITE -> {
        if (result.getTxn().getSucceeded()) {
          mustRewrite = false;
          writtenAt = predecessor == null ? 0 : result.getRevision();
        }
        recheck();
      }
      default -> throw new IllegalStateException("no write is due in " + phase);
    }
  }

  private void onJoinResult(CommandResult result) {
    if (result.getTxn().getSucceeded()) {
      createRevision = result.getRevision();
      writtenAt = createRevision;
      mustRewrite = false;
      recheck();
      return;
    }
    KeyValue existing = result.getTxn().getResponses(0).getResponseRange().getKvs(0);
    if (existing.getLease() != lease) {
      // The existing key lacks the lease, so other contenders have ignored it, and a younger one
      // may hold the lock. Overwriting the key would keep its old create revision and make it a
      // second holder, so it is deleted first.
      plainKeyRevision = existing.getModRevision();
      phase = Phase.DELETE_PLAIN_KEY;
      return;
    }
    createRevision = existing.getCreateRevision();
    mustRewrite = !existing.getValue().equals(value) || !wasGranted.test(createRevision);
    recheck();
  }

  /** Reads the queue again. */
  public void recheck() {
    phase = Phase.SCAN;
    nextKey = ByteString.EMPTY;
    foundOwnKey = false;
    predecessor = null;
  }

  public void onReadResult(QueryResult result) {
    if (phase == Phase.CONFIRM) {
      decide(hasOwnKey(result));
      return;
    }
    boolean isFirstPage = nextKey.isEmpty();
    if (isFirstPage) {
      scannedAt = result.getRevision();
    }
    foundOwnKey |= hasOwnKey(result);
    for (KeyValue kv : result.getRange().getResponse().getKvsList()) {
      if (kv.getCreateRevision() < createRevision
          && (predecessor == null || kv.getCreateRevision() > predecessor.getCreateRevision())
          && LockKeys.isContender(name, kv)) {
        predecessor = kv;
      }
    }
    nextKey = result.getRange().getNextKey();
    if (!nextKey.isEmpty()) {
      return;
    }
    if (isFirstPage) {
      decide(foundOwnKey);
    } else {
      // The pages were read at different revisions. No predecessor was missed, because keys created
      // meanwhile are younger than this attempt's key. But that key itself may have been deleted
      // since its page was read.
      phase = Phase.CONFIRM;
    }
  }

  private void decide(boolean isQueued) {
    if (!isQueued) {
      writtenAt = 0;
      phase = Phase.JOIN; // fails if the lease has ended
    } else if (mustRewrite) {
      phase = Phase.REWRITE;
    } else {
      phase = predecessor == null ? Phase.ACQUIRED : Phase.AWAIT;
    }
  }

  /** Gives up. The first call returns the removal of the key, if this attempt is responsible. */
  public Optional<TxnRequest> leave() {
    long revision = writtenAt;
    writtenAt = 0;
    return revision == 0
        ? Optional.empty()
        : Optional.of(LockKeys.deleteIfWrittenAt(key, revision));
  }
}
