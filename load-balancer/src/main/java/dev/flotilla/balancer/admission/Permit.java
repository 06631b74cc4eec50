package dev.flotilla.balancer.admission;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.load.CallerProtocol;
import dev.flotilla.balancer.load.OperationRecord;
import dev.flotilla.balancer.load.OperationRecorder;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.ValueReader;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.audit.MassDeletions;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.Holdings;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.memory.Reserve;
import dev.flotilla.memory.SharedBuffers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A permit from {@link AdmissionControl} to run one operation at a time. The permit authorises and
 * executes the operations of one {@link Caller}, and tracks the memory reserved for the request and
 * response. Close it after writing the response. A batch has one permit, and a child permit for
 * each running operation. A keyspace request is an {@link MvccRequest}.
 */
public final class Permit implements AutoCloseable {
  /** Data is in memory twice: as received and as forwarded. */
  public static final int COPIES = 2;

  /** The estimated heap of an operation that waits, without its request and response. */
  private static final int OPERATION_BYTES = 4 << 10;

  /** The estimated heap of a small response that may contain a value. */
  public static final int VALUE_BYTES = AdmissionControl.SMALL_BYTES / 2;

  /** The estimated heap of a status query with its response. */
  public static final int QUERY_BYTES = 512 << 10;

  /** The operations that a batch may run together although memory is getting short. */
  private static final int MIN_CONCURRENT_CHILDREN = 64;

  final AdmissionControl admission;
  private ClientWait clientWait = new ClientWait();
  private final Caller caller;
  private final Holdings holdings = new Holdings();

  /** What stands for this permit in the reserve: itself, or its batch if that has the reserve. */
  private Permit root = this;

  // Opened at their first use, because most requests are small.
  private volatile @Nullable Reservation bodyMemory;
  private @Nullable Reservation watchMemory;
  private Reserve.@Nullable Claim responseClaim;

  // Guarded by this.
  private boolean closed;
  private long meteredBytes;
  private @Nullable AtomicInteger gauge;
  private int children;

  volatile @Nullable LargeBody largeBody;
  private volatile @Nullable Object context;
  private volatile boolean isLongLived;

  /** Whether this is one of the {@link AdmissionLimits#UNMETERED_REQUESTS}. Written under this. */
  private volatile boolean isUnmetered;

  private volatile boolean wasLastRefused;

  Permit(AdmissionControl admission, Caller caller) {
    this.admission = admission;
    this.caller = caller;
  }

  // ---- requests in flight ----

  /** Admits an operation with a request of this size, or returns false for lack of memory. */
  public boolean tryStart(int requestBytes) {
    return (requestBytes <= AdmissionControl.SMALL_BYTES && tryStartUnmetered())
        || tryStartMetered(requestBytes);
  }

  private synchronized boolean tryStartUnmetered() {
    int max = AdmissionLimits.UNMETERED_REQUESTS;
    boolean fitsCaller =
        caller.usage.unmetered.incrementAndGet() <= max / AdmissionLimits.CALLER_SHARE;
    boolean fitsBalancer = admission.unmetered.incrementAndGet() <= max;
    isUnmetered = true;
    if (closed || !fitsCaller || !fitsBalancer) {
      endUnmetered();
      return false;
    }
    return hold(0, admission.inFlight);
  }

  /** Returns whether this request was unmetered. */
  private synchronized boolean endUnmetered() {
    boolean was = isUnmetered;
    if (was) {
      isUnmetered = false;
      caller.usage.unmetered.decrementAndGet();
      admission.unmetered.decrementAndGet();
    }
    return was;
  }

  private boolean tryStartMetered(int requestBytes) {
    long bytes = OPERATION_BYTES + Math.min(requestBytes, AdmissionControl.SMALL_BYTES);
    return caller.usage.operations.tryAdd(bytes, 0) && hold(bytes, admission.inFlight);
  }

  /** Adds the small part of a request or response whose size was unknown, or returns false. */
  public boolean tryCharge(int messageBytes) {
    long bytes = Math.min(messageBytes, AdmissionControl.SMALL_BYTES);
    return isLongLived
        || isUnmetered
        || (caller.usage.operations.tryAdd(bytes, OPERATION_BYTES) && hold(bytes, null));
  }

  /** Adds what a request has received while it waits for the memory of its body. */
  public boolean tryHoldWaiting(long bytes) {
    // A call of gRPC shows only now that it is not small.
    if (endUnmetered() && !tryHoldWaiting(OPERATION_BYTES)) {
      return false;
    }
    return caller.usage.operations.tryAdd(bytes, 0) && hold(bytes, null);
  }

  /** Admits a request for the cluster's status, or returns false for lack of memory. */
  public boolean tryStartQuery() {
    MemoryPool.Meter queries = caller.usage.queries;
    boolean fits = queries.tryAdd(QUERY_BYTES, 0);
    if (fits) {
      holdings.onClose(() -> queries.release(QUERY_BYTES));
    }
    return fits;
  }

  /**
   * Admits a long-lived call, such as a watch, or returns false. Its memory is that of watches, so
   * operations cannot keep it out. It must not keep the reserve from others.
   */
  public boolean tryStartWaiting(long heapBytes) {
    if (admission.memory.reserve().isHeldBy(root) || !watchMemory().tryAdd(heapBytes)) {
      return false;
    }
    isLongLived = true;
    endOperation(/* closes= */ false);
    return hold(0, admission.waiting);
  }

  /** Keeps metered bytes, and a place in a gauge, unless this permit is closed. */
  private boolean hold(long bytes, @Nullable AtomicInteger newGauge) {
    synchronized (this) {
      if (!closed) {
        meteredBytes += bytes;
        if (newGauge != null) {
          gauge = newGauge;
          newGauge.incrementAndGet();
        }
        return true;
      }
    }
    caller.usage.operations.release(bytes);
    return false;
  }

  private void endOperation(boolean closes) {
    long bytes;
    synchronized (this) {
      closed |= closes;
      endUnmetered();
      bytes = meteredBytes;
      meteredBytes = 0;
      if (gauge != null) {
        gauge.decrementAndGet();
        gauge = null;
      }
    }
    if (bytes > 0) {
      caller.usage.operations.release(bytes); // the pool may call back other requests
    }
  }

  public ClientWait clientWait() {
    return clientWait;
  }

  /**
   * Returns a child that this batch's own admission covers, for running one operation at a time.
   */
  public Permit sequentialChild() {
    Permit child = admission.newUncountedPermit(caller);
    LargeBody body = largeBody;
    // If all children entered the reserve together, one batch could fill it.
    child.root = body != null && body.hasReserve() ? root : child;
    child.context = context;
    child.largeBody = body;
    child.clientWait = clientWait;
    return child;
  }

  /** Returns a permit for another concurrent operation, or null if memory is short. */
  public @Nullable Permit tryConcurrentChild() {
    Permit child = sequentialChild();
    child.holdings.onClose(() -> addChildren(-1));
    if ((addChildren(1) <= MIN_CONCURRENT_CHILDREN || admission.hasSpareWaitingMemory())
        && child.tryStartMetered(VALUE_BYTES)) {
      return child;
    }
    child.close();
    return null;
  }

  private synchronized int addChildren(int count) {
    children += count;
    return children;
  }

  // ---- memory ----

  public boolean hasLargeBody() {
    return largeBody != null;
  }

  /** Returns the reservation for requests and responses, for a connection with many in flight. */
  public Reservation bodyMemory() {
    Reservation known = bodyMemory;
    return known != null ? known : openBodyMemory();
  }

  private synchronized Reservation openBodyMemory() {
    if (bodyMemory == null) {
      bodyMemory = open(Account.REQUESTS);
    }
    return bodyMemory;
  }

  /** Opens a reservation that counts against the caller's share, and closes with this permit. */
  public Reservation open(Account account) {
    Reservation opened = admission.memory.open(account, caller.shareName());
    return holdings.add(opened.overtaking(hasLargeBody()));
  }

  /** Returns a claim of this request on the reserve, which closes with this permit. */
  public Reserve.Claim newClaim(Account account) {
    Reservation memory = admission.memory.open(account, caller.shareName());
    return holdings.add(admission.memory.reserve().newClaim(root, memory));
  }

  /** Returns the memory reservation for this call's watches. */
  public synchronized Reservation watchMemory() {
    if (watchMemory == null) {
      watchMemory = open(Account.WATCHES);
    }
    return watchMemory;
  }

  /** Returns what this request holds, which is released when the permit closes. */
  public Holdings holdings() {
    return holdings;
  }

  public AdmissionControl admission() {
    return admission;
  }

  public MemoryPool pool() {
    return admission.memory;
  }

  /** Returns the encoded events that all receivers over HTTP share. */
  public SharedBuffers<byte[]> encodedEvents() {
    return admission.encodedEvents();
  }

  /**
   * Reserves memory for a response, waiting up to the timeout. The future says whether it was
   * reserved, and is false once the permit is closed or the client has given up.
   */
  public CompletableFuture<Boolean> reserve(int bytes, long timeoutNanos) {
    return clientWait.within(timeoutNanos, reserve(bytes));
  }

  /** Like {@link #reserve(int, long)}, but the wait lasts until its future is completed. */
  public CompletableFuture<Boolean> reserve(int bytes) {
    long more = (long) COPIES * bytes;
    if (more == 0) {
      return bodyMemory().add(0); // this waits while responses have overdrawn the share
    }
    Reserve.Claim claim = responseClaim();
    long total = bodyMemory().bytes() + claim.memory.bytes() + more;
    return claim.grow(bodyMemory(), total, 0, total);
  }

  private synchronized Reserve.Claim responseClaim() {
    if (responseClaim == null) {
      responseClaim = newClaim(Account.LARGE);
    }
    return responseClaim;
  }

  /** A read that waits for memory is no load on its group, so it must not keep others queued. */
  private ValueReader.MemoryQuota quotaOf(CallOptions sent) {
    return (bytes, timeoutNanos) -> {
      CompletableFuture<Boolean> granted = reserve(bytes, timeoutNanos);
      QueuedCall.onReserve(sent, /* waits= */ !granted.isDone());
      return granted;
    };
  }

  /** Reserves memory for a response without waiting, and returns whether that succeeded. */
  public boolean tryReserve(int bytes) {
    return bodyMemory().tryAdd((long) COPIES * bytes);
  }

  /**
   * Adjusts a reservation to the actual size of a response that cannot be discarded, even if that
   * exceeds the limits. Later reservations then wait until the response has been sent.
   */
  public void adjustReservation(int reservedBytes, int bytes) {
    if (bytes != reservedBytes) {
      bodyMemory().adjust((long) COPIES * (bytes - reservedBytes));
    }
  }

  // ---- operation statistics ----

  /** Starts tracking an operation that this permit does not execute. It must be ended. */
  public TrackedOperation beginOperation(CallerProtocol protocol, String command, boolean writes) {
    return new TrackedOperation(this, protocol, command, writes, null);
  }

  /** Starts tracking a keyspace request that arrived over HTTP. The operation must be ended. */
  public TrackedOperation beginOperation(MvccRequest request) {
    return TrackedOperation.of(this, request);
  }

  /** Sets the {@link OperationRecord#context} for this permit and for later child permits. */
  public void setContext(@Nullable Object value) {
    context = value;
  }

  @Nullable Object context() {
    return context;
  }

  OperationRecorder recorder() {
    return admission.recorder();
  }

  /** Runs and records an operation, unless it is refused. */
  private CompletableFuture<KvAnswer> runUnlessRefused(
      @Nullable KvAnswer refused,
      KvRequest request,
      CallOptions options,
      Function<CallOptions, CompletableFuture<KvAnswer>> run) {
    TrackedOperation tracked = TrackedOperation.of(this, request, null);
    return refused == null
        ? tracked.endWith(QueuedCalls.send(this, request, tracked.withTimer(options), run))
        : tracked.refuse(refused);
  }

  // ---- operations ----

  /**
   * Executes an operation. Except in a transaction, a large value is omitted from the response. The
   * future never completes exceptionally.
   */
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    if (request instanceof KvRequest.Txn txn) {
      KvAnswer refused = new TxnAdmission(admission, caller, txn).authorize();
      return runUnlessRefused(refused, txn, options, timedOptions -> transact(txn, timedOptions));
    }
    return runUnlessRefused(
        authorize(request), request, options, timedOptions -> send(request, timedOptions));
  }

  /** Sends a request. A write is not combined with others if that could change its timeout. */
  private CompletableFuture<KvAnswer> send(KvRequest request, CallOptions options) {
    return request instanceof KvRequest.Write write && options.timeoutNanos() == 0
        ? admission.service.executeCombined(write, options, Runnable::run)
        : admission.service.execute(request, options);
  }

  /** Executes another attempt of a write that {@link #execute} has already recorded. */
  public CompletableFuture<KvAnswer> executeAgain(KvRequest.Write request, CallOptions options) {
    KvAnswer.Failed refused = authorize(request);
    return refused == null
        ? admission.service.execute(request, options)
        : CompletableFuture.completedFuture(refused);
  }

  private CompletableFuture<KvAnswer> transact(KvRequest.Txn txn, CallOptions options) {
    AtomicInteger reservedBytes = new AtomicInteger();
    ValueReader.MemoryQuota quota =
        (bytes, timeoutNanos) ->
            quotaOf(options)
                .reserve(bytes, timeoutNanos)
                .thenApply(reserved -> {
                  reservedBytes.addAndGet(reserved ? bytes : 0);
                  return reserved;
                });
    return admission
        .valueReader
        .transact(txn, options, quota)
        .thenApply(answer -> {
          int bytes = answer instanceof KvAnswer.Committed done ? done.valueBytes() : 0;
          adjustReservation(reservedBytes.get(), bytes > AdmissionControl.SMALL_BYTES ? bytes : 0);
          return answer;
        });
  }

  /**
   * Executes operations together, each as {@link #execute} does. A child permit must already have
   * been obtained for each. With a client identity, they use consecutive sequence numbers from it.
   */
  public List<CompletableFuture<KvAnswer>> executeAll(
      List<? extends KvRequest> requests, CallOptions options) {
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>(requests.size());
    boolean writes = requests.stream().anyMatch(KvRequest::isWrite);
    PhaseTimer shared =
        new PhaseTimer(writes ? LatencyPhase.COMMITTING : LatencyPhase.READING, System.nanoTime());
    CallOptions timedOptions = new CallOptions(options.timeoutNanos(), options.identity(), shared);
    List<TrackedOperation> tracked =
        requests.stream().map(request -> TrackedOperation.of(this, request, shared)).toList();
    for (int i = 0; i <= requests.size(); i++) {
      KvAnswer.Failed refused = i < requests.size() ? authorize(requests.get(i)) : null;
      int from = answers.size();
      if (from < i && (refused != null || i == requests.size())) {
        QueuedCalls.sendAll(this, requests.subList(from, i), timedOptions.withSeqOffset(from))
            .forEach(answer -> answers.add(tracked.get(answers.size()).endWith(answer)));
      }
      if (refused != null) {
        answers.add(tracked.get(i).refuse(refused));
      }
    }
    return answers;
  }

  /** Lists keys. The answer is {@link KvAnswer.Keys}, or a failure. */
  public CompletableFuture<KvAnswer> list(
      MergingScan scanner, KvRequest.Scan scan, CallOptions options) {
    return runUnlessRefused(
        authorize(scan), scan, options, timedOptions -> scanner.page(scan, timedOptions));
  }

  /** Reads a value of any size. Waits for memory if the value is large. */
  public CompletableFuture<KvAnswer> read(KvRequest.Read get, CallOptions options) {
    return readUnlessRefused(authorize(get), get, options);
  }

  /** Reads like {@link #read}, but does not reject a key that exceeds the size limit. */
  public CompletableFuture<KvAnswer> readWithoutKeyLimit(KvRequest.Read get, CallOptions options) {
    return readUnlessRefused(
        get.key().isEmpty() ? authorize(get) : checkPermissions(get), get, options);
  }

  private CompletableFuture<KvAnswer> readUnlessRefused(
      KvAnswer.@Nullable Failed refused, KvRequest.Read get, CallOptions options) {
    return runUnlessRefused(
        refused,
        get,
        options,
        timedOptions -> admission.valueReader.read(get, timedOptions, quotaOf(timedOptions)));
  }

  /**
   * Reads the revision and expiry of a key of any type, on behalf of a request that has already
   * been admitted. The read is therefore neither audited nor rate-limited.
   */
  public CompletableFuture<KvAnswer> readExpiry(KvRequest.SingleKey request, CallOptions options) {
    return admission.access().rules().isAuthDisabled()
            || permissions().mayRead(KeyInterval.ofKey(request.key()))
        ? admission.service.execute(
            KvRequest.Read.withoutValue(request.key(), KvRequest.Consistency.LEASE), options)
        : CompletableFuture.completedFuture(
            AdmissionControl.refused(FailureCode.FORBIDDEN, "permission denied"));
  }

  /** Reads, as bulk work, a value that {@link #execute} found too large for its answer. */
  public CompletableFuture<KvAnswer> readLarge(
      KvRequest.Read get, KvAnswer.Found seen, CallOptions options) {
    return QueuedCall.run(
        this,
        Demand.ofKey(seen.group(), /* writes= */ false, seen.valueBytes()),
        options,
        sent -> admission.valueReader.readLarge(get, seen, sent, quotaOf(sent)),
        refusal -> refusal);
  }

  // ---- permissions ----

  private KvAnswer.@Nullable Failed authorize(KvRequest request) {
    KvAnswer.Failed refused = admission.check(request);
    return refused != null ? refused : checkPermissions(request);
  }

  private KvAnswer.@Nullable Failed checkPermissions(KvRequest request) {
    boolean audited = audit().logsOperations(request.isWrite());
    return needsNoCheck(audited)
        ? null
        : checkAccess(RequiredAccess.of(request), permissions(), audited, /* rateLimited= */ true);
  }

  /** Authorises a keyspace request. Returns the refusal, or null if allowed. */
  public KvAnswer.@Nullable Failed authorize(MvccRequest request) {
    // Administrative actions are always checked and audited.
    boolean audited =
        request instanceof MvccRequest.Execute write
            ? write.command().hasCompact()
                || write.command().hasRaiseRevision()
                || write.command().hasCopyKeys()
                || audit().logsOperations(/* writes= */ true)
            : audit().logsOperations(/* writes= */ false);
    KvAnswer.Failed refused =
        needsNoCheck(audited)
            ? null
            : checkAccess(
                RequiredAccess.of(request),
                permissionsIn(request.group()),
                audited,
                /* rateLimited= */ true);
    if (refused == null
        && request instanceof MvccRequest.Execute write
        && RequiredAccess.hasRangeDelete(write.command().getTxn())) {
      refused = auditRangeDeletes(write);
    }
    wasLastRefused = refused != null;
    return refused;
  }

  /** Audits both branches' range deletes, because the record must precede the transaction. */
  private KvAnswer.@Nullable Failed auditRangeDeletes(MvccRequest.Execute write) {
    String keyspace =
        admission.service.layout().group(write.group()).map(GroupView::name).orElse("unknown");
    for (KeyInterval keys : RequiredAccess.of(write).deletedRanges()) {
      if (!audit().logMassDeletion(caller, MassDeletions.ofRange(keyspace, keys))) {
        return AdmissionControl.auditFailure();
      }
    }
    return null;
  }

  /** Returns whether this permit rejected the most recent keyspace request. */
  public boolean wasLastRefused() {
    return wasLastRefused;
  }

  /**
   * Authorises a new watch. Returns the refusal, or null if allowed. Watches are not rate-limited,
   * because etcd's clients never retry a refused watch.
   */
  public KvAnswer.@Nullable Failed authorizeWatch(KeyInterval keys) {
    return authorizeWatch(OperationRecord.SHARDED, keys);
  }

  /** Authorises a new watch in the etcd keyspace of a group. */
  public KvAnswer.@Nullable Failed authorizeWatch(int group, KeyInterval keys) {
    return checkAccess(
        RequiredAccess.watch(keys),
        permissionsIn(group),
        audit().logsOperations(/* writes= */ false),
        /* rateLimited= */ false);
  }

  /**
   * Authorises a delete of all keys in a range. Returns the refusal, or null if allowed. A response
   * that reveals keys that are not deleted yet requires read permission.
   */
  public KvAnswer.@Nullable Failed authorizeDelete(KeyInterval keys, boolean revealsKeys) {
    return checkAccess(
        RequiredAccess.delete(keys, revealsKeys),
        permissions(),
        audit().logsOperations(/* writes= */ true),
        /* rateLimited= */ true);
  }

  /** Authorises and audits the start of a delete by prefix. Returns the refusal, or null. */
  public KvAnswer.@Nullable Failed beginDelete(KeyInterval keys, boolean revealsKeys) {
    KvAnswer.Failed refused = authorizeDelete(keys, revealsKeys);
    return refused != null || audit().logMassDeletion(caller, MassDeletions.ofPrefix(keys))
        ? refused
        : AdmissionControl.auditFailure();
  }

  /** Authorises a size report on the keys in these ranges. Returns the refusal, or null. */
  public KvAnswer.@Nullable Failed authorizeSizes(List<KeyInterval> ranges) {
    return checkAccess(
        RequiredAccess.sizes(ranges),
        permissions(),
        audit().logsOperations(/* writes= */ false),
        /* rateLimited= */ true);
  }

  /** Authorises and always audits a copy of a whole keyspace. Returns the refusal, or null. */
  public KvAnswer.@Nullable Failed authorizeSnapshot(int group) {
    return checkAccess(
        RequiredAccess.snapshot(),
        permissionsIn(group),
        /* audited= */ true,
        /* rateLimited= */ true);
  }

  /**
   * Charges a Redis command to the caller's rate limit, audits it, and returns the refusal or null.
   * Key permissions are checked while the command runs, because a script need not declare its keys.
   */
  public KvAnswer.@Nullable Failed countCommand(
      String name, boolean writes, Supplier<List<ByteString>> keys) {
    KvAnswer.Failed rateLimitError = caller.chargeRateLimit(permissions(), 1);
    if (rateLimitError != null) {
      return rateLimitError;
    }
    return !audit().logsOperations(writes) || audit().logOperation(caller, name, keys.get())
        ? null
        : AdmissionControl.auditFailure();
  }

  private boolean needsNoCheck(boolean audited) {
    return !audited && admission.access().rules().isAuthDisabled();
  }

  private KvAnswer.@Nullable Failed checkAccess(
      RequiredAccess operation, Permissions granted, boolean audited, boolean rateLimited) {
    if (!operation.isPermitted(granted)) {
      audit().logDenial(caller, operation.name(), operation.keys());
      return AdmissionControl.refused(
          FailureCode.FORBIDDEN, operation.denialMessage(granted, caller));
    }
    KvAnswer.Failed rateLimitError = rateLimited ? caller.chargeRateLimit(granted, 1) : null;
    if (rateLimitError != null) {
      return rateLimitError;
    }
    return !audited || audit().logOperation(caller, operation.name(), operation.keys())
        ? null
        : AdmissionControl.auditFailure();
  }

  /**
   * Returns the caller's current permissions. Long-lived calls must check them before each event,
   * because a user can be removed, and a credential can be revoked or expire.
   */
  public Permissions permissions() {
    return caller.permissions(admission.access().rules());
  }

  /** Returns the caller's current permissions in the etcd keyspace of a group. */
  public Permissions permissionsIn(int group) {
    return permissions().inKeyspace(group);
  }

  public Caller caller() {
    return caller;
  }

  public AuditTrail audit() {
    return admission.audit();
  }

  @Override
  public void close() {
    endOperation(/* closes= */ true);
    holdings.close();
  }
}
