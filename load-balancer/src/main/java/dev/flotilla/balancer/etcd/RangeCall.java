package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangePage;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.range.RangePages;
import io.grpc.Status;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads a range in pages, all at one revision, each with memory reserved for it. */
final class RangeCall {
  /** Size limit of a page. Its last value may exceed the limit. */
  private static final int PAGE_BYTES = 1 << 20;

  /** Size limit of the first page, which needs no memory reservation. Most ranges fit in it. */
  private static final int SMALL_BYTES = 16 << 10;

  private static final int MAX_ATTEMPTS = 3;

  private final EtcdStore store;
  private final EtcdCall call;
  private final RangeRequest range;
  private final RangePages pages;
  private long bytes;
  private long reservedBytes;

  /** The header of the first page, which fixes the revision of the whole response. */
  private @Nullable ResponseHeader header;

  private long index;

  private RangeCall(EtcdStore store, EtcdCall call, RangeRequest range) {
    this.store = store;
    this.call = call;
    this.range = range;
    this.pages = new RangePages(range);
  }

  static CompletableFuture<RangeResponse> read(EtcdStore store, EtcdCall call, RangeRequest range) {
    if (range.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED) {
      return CompletableFuture.failedFuture(
          EtcdErrors.error(Status.INVALID_ARGUMENT, "invalid sort option"));
    }
    return read(store, call, range, MAX_ATTEMPTS);
  }

  /** Restarts a read of the current state if its revision is compacted between two pages. */
  private static CompletableFuture<RangeResponse> read(
      EtcdStore store, EtcdCall call, RangeRequest range, int attemptsLeft) {
    RangeCall reading = new RangeCall(store, call, range);
    return reading
        .next(reading.pages.first())
        .exceptionallyCompose(error -> {
          boolean compacted =
              reading.header != null
                  && range.getRevision() <= 0
                  && EtcdErrors.statusOf(error).getCode() == Status.Code.OUT_OF_RANGE;
          return compacted && attemptsLeft > 1
              ? read(store, call, range, attemptsLeft - 1)
              : CompletableFuture.failedFuture(error);
        });
  }

  private CompletableFuture<RangeResponse> next(RangeRequest request) {
    Consistency consistency =
        range.getSerializable() ? Consistency.STALE : Consistency.LINEARIZABLE;
    // Another replica may answer the next page. It must have reached the revision of the first.
    long minIndex = range.getSerializable() ? index : 0;
    boolean large = header != null;
    Query query =
        Query.newBuilder().setRange(request).setPageBytes(large ? PAGE_BYTES : SMALL_BYTES).build();
    return store
        .read(new MvccRequest.Read(store.group(), query, consistency, minIndex, large), call)
        .thenCompose(this::add);
  }

  private CompletableFuture<RangeResponse> add(MvccAnswer.Read answer) {
    if (header == null) {
      header = store.header(answer);
      index = answer.index();
    }
    RangePage page = answer.result().getRange();
    Optional<RangeRequest> more = pages.add(page);
    bytes += page.getSerializedSize();
    long wanted = bytes + (more.isPresent() ? PAGE_BYTES : 0);
    if (wanted > call.maxAnswerBytes()) {
      return CompletableFuture.failedFuture(
          EtcdErrors.error(
              Status.RESOURCE_EXHAUSTED,
              "the answer has more than "
                  + (call.maxAnswerBytes() - PAGE_BYTES)
                  + " bytes; use a limit"));
    }
    long needed = wanted - reservedBytes;
    if (more.isEmpty() && (bytes <= SMALL_BYTES || needed <= 0)) {
      return CompletableFuture.completedFuture(response());
    }
    reservedBytes += needed;
    return call.reserve((int) needed)
        .thenCompose(reserved ->
            more.map(this::next).orElseGet(() -> CompletableFuture.completedFuture(response())));
  }

  private RangeResponse response() {
    return pages.response().toBuilder().setHeader(header).build();
  }

  /** The keys that begin with a prefix. */
  static RangeRequest.Builder prefix(ByteString prefix) {
    return RangeRequest.newBuilder().setKey(prefix).setRangeEnd(KeyInterval.afterPrefix(prefix));
  }
}
