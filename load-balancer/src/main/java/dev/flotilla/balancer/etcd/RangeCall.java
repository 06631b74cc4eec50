package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangePages;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.memory.Reserve;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import io.grpc.Status;
import java.util.BitSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Executes one etcd {@code Range} request. The range is read in pages, all at the same revision,
 * and memory is reserved as the response grows.
 */
final class RangeCall {
  /** Size limit of a page. Its last value may exceed the limit. */
  private static final int PAGE_BYTES = 1 << 20;

  /** Size limit of the first page, which needs no memory reservation. Most ranges fit in it. */
  private static final int FIRST_PAGE_BYTES = 16 << 10;

  /** The keys of a page that count as one unit of bulk work, because a scan reads them cheaply. */
  private static final int KEYS_PER_BULK_UNIT = 16;

  /** A JSON response needs this much more memory, because of base64 and growing buffers. */
  private static final int JSON_FACTOR = 4;

  /** The response size that is always allowed, even in JSON and with a small memory budget. */
  private static final int MIN_RESPONSE_LIMIT_BYTES = 16 << 20;

  private static final long MAX_WAIT_NANOS = 60_000_000_000L;
  private static final int MAX_ATTEMPTS = 3;

  private final EtcdStore store;
  private final EtcdCall call;
  private final RangeRequest range;

  // The memory of the response, which is held until the call ends. A small response has none.
  private @Nullable Reservation share;
  private Reserve.@Nullable Claim claim;
  private long reservedBytes;

  private final int memoryFactor = AdmissionInterceptor.IN_JSON.get() ? JSON_FACTOR : 1;
  private RangePages pages;

  /** The header of the first page, which fixes the revision of the whole response. */
  private @Nullable ResponseHeader header;

  private long firstPageIndex;
  private int bytesPerKey;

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
    RangeCall reading = new RangeCall(store, call, range);
    return reading.attempt(MAX_ATTEMPTS).whenComplete((_, _) -> reading.finish());
  }

  private CompletableFuture<Boolean> growTo(long bytes, boolean isComplete) {
    if (share == null || claim == null) {
      share = call.permit().open(Account.REQUESTS);
      claim = call.permit().newClaim(Account.RANGES);
    }
    long headroom = isComplete ? 0 : MemoryPlan.HEADROOM_BYTES;
    MemoryPool pool = call.permit().pool();
    reservedBytes = bytes;
    // With all that a range may have, it never waits again, so it need not queue for the reserve.
    if (claim.memory.bytes() == 0
        && share.bytes() > 0
        && !share.tryResize(Permit.COPIES * bytes, headroom)
        && pool.reserve().requests() > 0
        && claim.memory.tryResize(pool.plan().limit(Account.RANGES), 0)) {
      share.resize(0);
    }
    return call.permit()
        .clientWait()
        .within(
            Math.min(call.remainingNanos(), MAX_WAIT_NANOS),
            claim.grow(share, Permit.COPIES * bytes, headroom, bytes));
  }

  private void finish() {
    if (claim != null) {
      claim.memory.resize(Math.min(claim.memory.bytes(), reservedBytes));
      claim.leave();
    }
  }

  /** Restarts a read of the current state if its revision is compacted between two pages. */
  private CompletableFuture<RangeResponse> attempt(int attemptsLeft) {
    return readPage(pages.first())
        .exceptionallyCompose(error -> {
          boolean compacted =
              header != null
                  && range.getRevision() <= 0
                  && EtcdErrors.statusOf(error).getCode() == Status.Code.OUT_OF_RANGE;
          if (!compacted || attemptsLeft == 1) {
            return CompletableFuture.failedFuture(error);
          }
          pages = new RangePages(range);
          header = null;
          return attempt(attemptsLeft - 1);
        });
  }

  private CompletableFuture<RangeResponse> readPage(RangeRequest request) {
    Consistency consistency =
        range.getSerializable() ? Consistency.STALE : Consistency.LINEARIZABLE;
    // Another replica may answer the next page. It must have reached the revision of the first.
    long minIndex = range.getSerializable() ? firstPageIndex : 0;
    // Reads flagged as large are throttled: only a few may be in flight to each node.
    boolean large = header != null && !request.getCountOnly();
    Query query =
        Query.newBuilder()
            .setRange(request)
            .setPageBytes(large ? pageBytes() : FIRST_PAGE_BYTES)
            .build();
    return store
        .read(new MvccRequest.Read(store.group(), query, consistency, minIndex, large), call)
        .thenCompose(this::onPage);
  }

  /** Returns a size at which a page has few keys while small requests wait for their group. */
  private int pageBytes() {
    BitSet group = new BitSet();
    group.set(store.group());
    long keys = (long) KEYS_PER_BULK_UNIT * call.permit().admission().queue().bulkUnits(group);
    return Math.clamp(keys * bytesPerKey, FIRST_PAGE_BYTES, PAGE_BYTES);
  }

  private CompletableFuture<RangeResponse> onPage(MvccAnswer.Read answer) {
    RangeResponse page = answer.result().getRange().getResponse();
    bytesPerKey =
        page.getKvsCount() == 0 ? PAGE_BYTES : page.getSerializedSize() / page.getKvsCount();
    if (header == null) {
      header = store.header(answer);
      firstPageIndex = answer.index();
    }
    Optional<RangeRequest> more = pages.add(answer.result().getRange());
    long maxMemory = call.permit().pool().plan().limit(Account.RANGES);
    long maxBytes = Math.max(MIN_RESPONSE_LIMIT_BYTES, maxMemory / memoryFactor);
    // Near the size limit, truncate() ends the response early and sets its "more" flag, if the
    // request has a limit and is in key order. A client that sends such a request is paginating,
    // and will request the remaining keys.
    if (pages.bytes() + PAGE_BYTES > maxBytes && !pages.truncate() && pages.bytes() > maxBytes) {
      return CompletableFuture.failedFuture(
          EtcdErrors.error(
              Status.RESOURCE_EXHAUSTED,
              "the answer has more than " + maxBytes + " bytes; use a limit"));
    }
    boolean isComplete = more.isEmpty() || more.get().getCountOnly();
    long neededBytes = pages.bytes() + (isComplete ? 0 : PAGE_BYTES);
    CompletableFuture<Boolean> reserved =
        neededBytes <= FIRST_PAGE_BYTES
            ? CompletableFuture.completedFuture(true)
            : growTo(Math.min(neededBytes * memoryFactor, maxMemory), isComplete);
    return reserved.thenCompose(inTime ->
        inTime
            ? more.map(this::readPage)
                .orElseGet(() -> CompletableFuture.completedFuture(response()))
            : CompletableFuture.failedFuture(EtcdErrors.tooManyRequests()));
  }

  private RangeResponse response() {
    return pages.response().toBuilder().setHeader(header).build();
  }

  /** Returns a request for the keys that begin with the prefix. */
  static RangeRequest.Builder prefix(ByteString prefix) {
    return RangeRequest.newBuilder().setKey(prefix).setRangeEnd(KeyInterval.afterPrefix(prefix));
  }
}
