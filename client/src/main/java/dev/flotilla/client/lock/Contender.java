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
 * One attempt to get a lock with one lease. The caller performs {@link #step} and reports the
 * result; after a failure it performs the same step again. Not thread-safe.
 *
 * <p>An attempt that gives up removes its key. But a client that lost its connection may have tried
 * again with the same lease, and so with the same key. Therefore an attempt that finds its key
 * writes it again, and only the attempt that wrote it last removes it. A key that held the lock
 * before the attempt is never removed, because its client may rely on it.
 */
public final class Contender {
  /** Small enough to need no memory reserved for the answer. */
  private static final int PAGE_BYTES = 12 << 10;

  /** What to do next. */
  public sealed interface Step {
    /** Execute the transaction, then call {@link #wrote}. */
    record Write(TxnRequest txn) implements Step {}

    /** Read linearizably, then call {@link #read}. */
    record Read(Query query) implements Step {}

    /** Call {@link #recheck} when the key may have been deleted at this revision or later. */
    record Await(ByteString predecessor, long revision) implements Step {}

    record Acquired() implements Step {}
  }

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

  /** Revision at which this attempt wrote the key; 0 = it did not, or must leave the key alone. */
  private long writtenAt;

  // The scan of the queue.
  private ByteString nextKey = ByteString.EMPTY;
  private long scannedAt;
  private boolean foundOwnKey;
  private @Nullable KeyValue predecessor;

  /**
   * @param wasGranted whether the key with this create revision is known to have got the lock. It
   *     then needs no second write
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

  /** The fencing token, once the lock is acquired. */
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
      case DELETE_PLAIN_KEY -> new Step.Write(LockKeys.deleteIfWrittenAt(key, plainKeyRevision));
      case SCAN -> {
        RangeRequest.Builder page = LockKeys.candidates(name).setMaxCreateRevision(createRevision);
        yield new Step.Read(query(nextKey.isEmpty() ? page : page.setKey(nextKey)));
      }
      case CONFIRM -> new Step.Read(ownKeyQuery());
      case REWRITE -> {
        TxnRequest.Builder txn = putIfCreatedAt(createRevision);
        if (predecessor != null) {
          // Proves that the key does not hold the lock when it is written.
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

  /** The query for {@link #hasOwnKey}. */
  public Query ownKeyQuery() {
    return query(RangeRequest.newBuilder().setKey(key).setKeysOnly(true));
  }

  /** Whether the answer shows that this attempt still has its place. */
  public boolean hasOwnKey(QueryResult result) {
    return result.getRange().getResponse().getKvsList().stream()
        .anyMatch(kv ->
            kv.getKey().equals(key)
                && kv.getCreateRevision() == createRevision
                && kv.getLease() == lease);
  }

  public void wrote(CommandResult result) {
    switch (phase) {
      case JOIN -> joined(result);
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

  private void joined(CommandResult result) {
    if (result.getTxn().getSucceeded()) {
      createRevision = result.getRevision();
      writtenAt = createRevision;
      mustRewrite = false;
      recheck();
      return;
    }
    KeyValue present = result.getTxn().getResponses(0).getResponseRange().getKvs(0);
    if (present.getLease() != lease) {
      // The others ignore this key. With its old create revision it would overtake the holder.
      plainKeyRevision = present.getModRevision();
      phase = Phase.DELETE_PLAIN_KEY;
      return;
    }
    createRevision = present.getCreateRevision();
    mustRewrite = !present.getValue().equals(value) || !wasGranted.test(createRevision);
    recheck();
  }

  /** Reads the queue again. */
  public void recheck() {
    phase = Phase.SCAN;
    nextKey = ByteString.EMPTY;
    foundOwnKey = false;
    predecessor = null;
  }

  public void read(QueryResult result) {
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
      // Pages need no common revision, because older keys only go. But the own key may have gone.
      phase = Phase.CONFIRM;
    }
  }

  private void decide(boolean hasPlace) {
    if (!hasPlace) {
      writtenAt = 0;
      phase = Phase.JOIN; // fails if the lease has ended
    } else if (mustRewrite) {
      phase = Phase.REWRITE;
    } else {
      phase = predecessor == null ? Phase.ACQUIRED : Phase.AWAIT;
    }
  }

  /**
   * Gives up. Returns the transaction that removes the key, once, if that is this attempt's job.
   */
  public Optional<TxnRequest> leave() {
    long revision = writtenAt;
    writtenAt = 0;
    return revision == 0
        ? Optional.empty()
        : Optional.of(LockKeys.deleteIfWrittenAt(key, revision));
  }
}
