package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchProgressRequest;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.Compare.CompareTarget;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.Event.EventType;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.range.KeyInterval;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Copies keys from one etcd-compatible store to another, then replicates later changes.
 *
 * <p>Keys with a lease are skipped: they signal that a process is alive, and that process recreates
 * them when it connects to the target.
 */
final class EtcdCopy {
  private static final long TIMEOUT_SECONDS = 30;
  private static final int PAGE = 1_000;
  private static final int MAX_IDLE_POLLS = 30;

  // etcd's limits for one transaction, with a margin on the size.
  private static final int MAX_OPERATIONS = 128;
  private static final int MAX_BYTES = 1 << 20;

  private final ManagedChannel from;
  private final ManagedChannel to;
  private final ByteString first;
  private final ByteString end;
  private final List<RequestOp> batch = new ArrayList<>();
  private final Set<ByteString> batchKeys = new HashSet<>();
  private int batchBytes;
  private long copied;
  private long leased;
  private long changes;

  EtcdCopy(ManagedChannel from, ManagedChannel to, String prefix) {
    this.from = from;
    this.to = to;
    ByteString bytes = ByteString.copyFromUtf8(prefix);
    this.first = KeyInterval.firstOf(bytes);
    this.end = KeyInterval.afterPrefix(bytes);
  }

  /** Keys copied. */
  long copied() {
    return copied;
  }

  /** Keys left out because they have a lease. */
  long leased() {
    return leased;
  }

  /** Changes copied since {@link #copyAll}. */
  long changes() {
    return changes;
  }

  private static KVGrpc.KVBlockingV2Stub keys(ManagedChannel channel) {
    return KVGrpc.newBlockingV2Stub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** The source's current revision. */
  long revision() throws StatusException {
    RangeRequest countOnly = RangeRequest.newBuilder().setKey(first).setCountOnly(true).build();
    return keys(from).range(countOnly).getHeader().getRevision();
  }

  /**
   * Copies all keys as of one revision.
   *
   * @return the revision
   */
  long copyAll(Runnable progress) throws StatusException {
    long revision = revision();
    RangeRequest.Builder page =
        RangeRequest.newBuilder()
            .setKey(first)
            .setRangeEnd(end)
            .setRevision(revision)
            .setLimit(PAGE);
    boolean more = true;
    while (more) {
      RangeResponse response;
      try {
        response = keys(from).range(page.build());
      } catch (StatusException e) {
        if (e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED && page.getLimit() > 1) {
          page.setLimit(page.getLimit() / 2); // large values: the page does not fit into a message
          continue;
        }
        throw e;
      }
      for (KeyValue kv : response.getKvsList()) {
        if (kv.getLease() == 0) {
          put(kv);
          copied++;
        } else {
          leased++;
        }
      }
      more = response.getMore() && response.getKvsCount() > 0;
      if (more) {
        ByteString last = response.getKvs(response.getKvsCount() - 1).getKey();
        page.setKey(last.concat(ByteString.copyFrom(new byte[1])));
      }
      progress.run();
    }
    flush();
    return revision;
  }

  private void put(KeyValue kv) throws StatusException {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(kv.getKey()).setValue(kv.getValue());
    add(kv, RequestOp.newBuilder().setRequestPut(put));
  }

  /**
   * Deletes the key unless it has a lease in the target. In that case its owner has already
   * migrated, and the event only reports the end of the old lease in the source.
   */
  private void delete(KeyValue kv) throws StatusException {
    Compare.Builder withoutLease =
        Compare.newBuilder().setKey(kv.getKey()).setTarget(CompareTarget.LEASE).setLease(0);
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setKey(kv.getKey());
    add(
        kv,
        RequestOp.newBuilder()
            .setRequestTxn(
                TxnRequest.newBuilder()
                    .addCompare(withoutLease)
                    .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))));
  }

  private void add(KeyValue kv, RequestOp.Builder operation) throws StatusException {
    int bytes = kv.getKey().size() + kv.getValue().size();
    // A transaction may write a key once.
    if (batch.size() == MAX_OPERATIONS
        || batchBytes + bytes > MAX_BYTES
        || batchKeys.contains(kv.getKey())) {
      flush();
    }
    batch.add(operation.build());
    batchKeys.add(kv.getKey());
    batchBytes += bytes;
  }

  private void flush() throws StatusException {
    if (!batch.isEmpty()) {
      keys(to).txn(TxnRequest.newBuilder().addAllSuccess(batch).build());
      batch.clear();
      batchKeys.clear();
      batchBytes = 0;
    }
  }

  /** Copies changes as they happen. */
  final class Follower {
    private final BlockingClientCall<WatchRequest, WatchResponse> watch;
    private long seen;

    /**
     * @param revision the last revision already copied
     */
    Follower(long revision) throws InterruptedException, StatusException {
      seen = revision;
      watch = WatchGrpc.newBlockingV2Stub(from).watch();
      watch.write(
          WatchRequest.newBuilder()
              .setCreateRequest(
                  WatchCreateRequest.newBuilder()
                      .setKey(first)
                      .setRangeEnd(end)
                      .setStartRevision(revision + 1))
              .build());
    }

    /** The source revision up to which the target is in sync. */
    long seen() {
      return seen;
    }

    /**
     * Copies changes for the given time.
     *
     * @throws IllegalStateException when the source cancels the watch
     */
    void follow(Duration time) throws InterruptedException, StatusException {
      long startNanos = System.nanoTime();
      while (true) {
        long leftNanos = time.toNanos() - (System.nanoTime() - startNanos);
        WatchResponse response;
        try {
          response = watch.read(Math.max(1, leftNanos), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
          return;
        }
        if (response == null || response.getCanceled()) {
          throw new IllegalStateException(
              response != null && response.getCompactRevision() > 0
                  ? "its history was compacted before it was copied"
                  : "it ended the watch");
        }
        for (Event event : response.getEventsList()) {
          KeyValue kv = event.getKv();
          if (event.getType() == EventType.DELETE || kv.getLease() != 0) {
            delete(kv);
          } else {
            put(kv);
          }
          changes++;
        }
        flush();
        seen = Math.max(seen, completeUpTo(response));
      }
    }

    /**
     * The revision up to which all events have arrived. The header gives it only in progress
     * notifications; in other responses the header has the source's current revision.
     */
    private static long completeUpTo(WatchResponse response) {
      if (response.getEventsCount() > 0) {
        return response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
      }
      return response.getCreated() ? 0 : response.getHeader().getRevision();
    }

    /**
     * Copies all changes up to the source's current revision, and returns that revision.
     *
     * @param pollTime how long each poll waits for changes
     * @throws IllegalStateException when the source stops sending before that revision
     */
    long finish(Duration pollTime) throws InterruptedException, StatusException {
      long last = revision();
      int idlePolls = 0;
      while (true) {
        // Old etcd versions report progress before the last events, so poll once more.
        boolean isLastPoll = seen >= last;
        long before = changes;
        watch.write(
            WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
        follow(pollTime);
        if (isLastPoll) {
          return last;
        }
        idlePolls = changes == before ? idlePolls + 1 : 0;
        if (idlePolls == MAX_IDLE_POLLS) {
          throw new IllegalStateException("it does not send its last changes");
        }
      }
    }
  }
}
