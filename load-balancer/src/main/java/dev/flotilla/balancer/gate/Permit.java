package dev.flotilla.balancer.gate;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.load.CallerProtocol;
import dev.flotilla.balancer.load.OperationRecorder;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.client.routing.TimePart;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.ValueReader;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.proto.audit.MassDeletions;
import dev.flotilla.range.KeyInterval;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A permit from {@link Gate} to run one operation at a time. The permit authorises and executes a
 * caller's operations, and tracks the memory reserved for the request and response. Close it after
 * writing the response.
 *
 * <p>A keyspace request ({@link MvccRequest}) addresses the ordered keys of an etcd group. All
 * other requests address the hash-sharded keys.
 */
public final class Permit implements AutoCloseable {
  /** Data is in memory twice: as received and as forwarded. */
  static final int COPIES = 2;

  private static final int UNPACED_BYTES = 1 << 20;

  private final Gate gate;
  private final Caller caller;
  private final Reservation bodies;
  private final Reservation watches;
  private final Reservation largeAnswers;
  private final Reservation largeTurn;

  /**
   * The kind of in-flight request that this permit counts as, or null if it is not counted, for
   * example because its batch's permit is.
   */
  private @Nullable RequestKind counted;

  private long receivedBytes;
  private long bulkBytes;
  private volatile @Nullable Object context;
  private volatile boolean hasRefused;

  Permit(Gate gate, Caller caller) {
    this.gate = gate;
    this.caller = caller;
    this.bodies = new Reservation(gate.memory, caller.usage);
    this.watches = new Reservation(gate.watchMemory, caller.usage);
    this.largeAnswers = new Reservation(gate.largeMemory, caller.usage);
    this.largeTurn = new Reservation(gate.largeTurn, caller.usage);
  }

  // ---- requests in flight ----

  /**
   * Counts this permit as an in-flight request of the given kind, replacing any previous kind.
   *
   * @return false, without changing anything, if too many such requests are in flight
   */
  public boolean countAs(RequestKind kind) {
    if (kind == RequestKind.OPERATION) {
      gate.pacer.countRequest();
    }
    if (!gate.requests.tryReserve(caller.usage, kind)) {
      return false;
    }
    stopCounting();
    counted = kind;
    return true;
  }

  /** Stops counting this permit as a request in flight. Reserved memory is kept. */
  public void stopCounting() {
    if (counted != null) {
      gate.requests.release(caller.usage, counted);
      counted = null;
    }
  }

  /**
   * Returns a child permit that is covered by this batch's own count, for running one operation at
   * a time.
   */
  public Permit sequentialChild() {
    Permit child = gate.uncounted(caller);
    child.context = context;
    return child;
  }

  /**
   * Returns a permit for another concurrent operation of this batch, or null if too many are in
   * flight.
   */
  public @Nullable Permit tryConcurrentChild() {
    Permit child = sequentialChild();
    return child.countAs(RequestKind.BATCHED) ? child : null;
  }

  // ---- memory ----

  /**
   * Counts bytes of the request as they arrive.
   *
   * @return false when there is no memory for them
   */
  public boolean receive(int bytes) {
    receivedBytes += bytes;
    long needed = receivedBytes <= Gate.SMALL_BYTES ? 0 : COPIES * receivedBytes;
    long missing = needed - bodies.heldBytes();
    return missing <= 0 || bodies.tryAdd(missing);
  }

  /**
   * Returns the memory reservation for requests and responses, for a connection that has many of
   * them in flight.
   */
  public Reservation bodies() {
    return bodies;
  }

  /** Returns the memory reservation for this call's watches. */
  public Reservation watches() {
    return watches;
  }

  /**
   * Reserves memory for a response, waiting up to the timeout.
   *
   * @return a future of whether the memory was reserved, which is false once the permit is closed
   */
  public CompletableFuture<Boolean> reserve(int bytes, long timeoutNanos) {
    return bodies.add((long) COPIES * bytes, timeoutNanos);
  }

  /** Reserves memory for a response without waiting, and returns whether that succeeded. */
  public boolean tryReserve(int bytes) {
    return bodies.tryAdd((long) COPIES * bytes);
  }

  /**
   * Adjusts a reservation to the actual size of a response that cannot be discarded, even if that
   * exceeds the limits. Later reservations then wait until the response has been sent.
   */
  public void settle(int reservedBytes, int bytes) {
    if (bytes > reservedBytes) {
      bodies.overdraw((long) COPIES * (bytes - reservedBytes));
    } else if (bytes < reservedBytes) {
      bodies.release((long) COPIES * (reservedBytes - bytes));
    }
  }

  /** Returns a new memory tracker for a response whose size is not known in advance. */
  public AnswerMemory answerMemory() {
    return new AnswerMemory(bodies, largeAnswers, largeTurn, gate.largeMemory.maxCallerBytes());
  }

  // ---- operation statistics ----

  /**
   * Starts tracking an operation that this permit does not execute itself. The caller must end it.
   */
  public OpenOperation begin(CallerProtocol protocol, String command, boolean writes) {
    return new OpenOperation(this, protocol, command, writes, null);
  }

  /** Starts tracking a keyspace request that arrived over HTTP. The caller must end it. */
  public OpenOperation begin(MvccRequest request) {
    return OpenOperation.of(this, request);
  }

  /**
   * Sets the {@link OperationRecord#context}, such as a trace context, for this permit and for
   * child permits created later.
   */
  public void attach(@Nullable Object value) {
    context = value;
  }

  @Nullable Object context() {
    return context;
  }

  OperationRecorder recorder() {
    return gate.recorder();
  }

  /** Runs and records an operation, unless it is refused. */
  private CompletableFuture<KvAnswer> unless(
      @Nullable KvAnswer refused,
      KvRequest request,
      CallOptions options,
      Function<CallOptions, CompletableFuture<KvAnswer>> run) {
    OpenOperation open = OpenOperation.of(this, request, null);
    return refused == null ? open.endWith(run.apply(open.timed(options))) : open.refuse(refused);
  }

  // ---- operations ----

  /**
   * Executes an operation. Except in a transaction, a large value is omitted from the response. The
   * future never completes exceptionally.
   */
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    if (request instanceof KvRequest.Txn txn) {
      KvAnswer refused = new TxnAdmission(gate, caller, txn).decide();
      return unless(refused, txn, options, timed -> transact(txn, timed));
    }
    return unless(decide(request), request, options, timed -> send(request, timed));
  }

  private CompletableFuture<KvAnswer> send(KvRequest request, CallOptions options) {
    return request instanceof KvRequest.Write write
            && options.timeoutNanos() == 0
            && options.identity() == null
            && options.persistence() instanceof PartTimer timer
        ? gate.service.executeCombined(write, timer)
        : gate.service.execute(request, options);
  }

  /**
   * Executes another attempt of a write that {@link #execute} has already recorded in the
   * statistics.
   */
  public CompletableFuture<KvAnswer> executeAgain(KvRequest.Write request, CallOptions options) {
    KvAnswer.Failed refused = decide(request);
    return refused == null
        ? gate.service.execute(request, options)
        : CompletableFuture.completedFuture(refused);
  }

  private CompletableFuture<KvAnswer> transact(KvRequest.Txn txn, CallOptions options) {
    AtomicInteger reservedBytes = new AtomicInteger();
    ValueReader.MemoryQuota quota =
        (bytes, timeoutNanos) ->
            reserve(bytes, timeoutNanos)
                .thenApply(reserved -> {
                  reservedBytes.addAndGet(reserved ? bytes : 0);
                  return reserved;
                });
    return gate.values
        .transact(txn, options, quota)
        .thenApply(answer -> {
          int bytes = answer instanceof KvAnswer.Committed done ? done.valueBytes() : 0;
          settle(reservedBytes.get(), bytes > Gate.SMALL_BYTES ? bytes : 0);
          return answer;
        });
  }

  /**
   * Executes operations together, each as {@link #execute} does. The caller must hold a child
   * permit for each.
   *
   * @param options if these have a client identity, the operations use consecutive sequence numbers
   *     that start at the identity's
   */
  public List<CompletableFuture<KvAnswer>> executeAll(
      List<? extends KvRequest> requests, CallOptions options) {
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>(requests.size());
    boolean writes = requests.stream().anyMatch(KvRequest::command);
    PartTimer shared =
        new PartTimer(writes ? TimePart.COMMITTING : TimePart.READING, System.nanoTime());
    CallOptions timed = new CallOptions(options.timeoutNanos(), options.identity(), shared);
    List<OpenOperation> open =
        requests.stream().map(request -> OpenOperation.of(this, request, shared)).toList();
    for (int i = 0; i <= requests.size(); i++) {
      KvAnswer.Failed refused = i < requests.size() ? decide(requests.get(i)) : null;
      int from = answers.size();
      if (from < i && (refused != null || i == requests.size())) {
        gate.service
            .executeAll(requests.subList(from, i), timed.numbered(from))
            .forEach(answer -> answers.add(open.get(answers.size()).endWith(answer)));
      }
      if (refused != null) {
        answers.add(open.get(i).refuse(refused));
      }
    }
    return answers;
  }

  /** Lists keys. The answer is {@link KvAnswer.Keys}, or a failure. */
  public CompletableFuture<KvAnswer> list(
      MergingScan walk, KvRequest.Scan scan, CallOptions options) {
    return unless(decide(scan), scan, options, timed -> walk.page(scan, timed));
  }

  /** Reads a value of any size. Waits for memory if the value is large. */
  public CompletableFuture<KvAnswer> read(KvRequest.Read get, CallOptions options) {
    return readUnless(decide(get), get, options);
  }

  /** Reads like {@link #read}, but does not reject a key that exceeds the size limit. */
  public CompletableFuture<KvAnswer> lookUp(KvRequest.Read get, CallOptions options) {
    return readUnless(get.key().isEmpty() ? decide(get) : decideRights(get), get, options);
  }

  private CompletableFuture<KvAnswer> readUnless(
      KvAnswer.@Nullable Failed refused, KvRequest.Read get, CallOptions options) {
    return unless(refused, get, options, timed -> gate.values.read(get, timed, this::reserve));
  }

  /**
   * Reads the revision and expiry of a key of any type, on behalf of a request that has already
   * been admitted. The read is therefore neither audited nor rate-limited.
   */
  public CompletableFuture<KvAnswer> readExpiry(KvRequest.OnKey request, CallOptions options) {
    return gate.access().rules().isOpen() || permissions().mayRead(KeyInterval.ofKey(request.key()))
        ? gate.service.execute(
            KvRequest.Read.withoutValue(request.key(), KvRequest.Consistency.LEASE), options)
        : CompletableFuture.completedFuture(
            Gate.refused(FailureCode.FORBIDDEN, "permission denied"));
  }

  /**
   * Reads a value that {@link #execute} found too large for its answer.
   *
   * @param seen the answer that lacks the value
   */
  public CompletableFuture<KvAnswer> readLarge(
      KvRequest.Read get, KvAnswer.Found seen, CallOptions options) {
    return gate.values.readLarge(get, seen, options, this::reserve);
  }

  /**
   * Sleeps if necessary before a batch reads its next large value. The first MiB of a batch is
   * never throttled. This method must be called on the batch's permit, from the batch's thread.
   */
  public void throttleBulk(int bytes) throws InterruptedException {
    bulkBytes += bytes;
    if (bulkBytes > UNPACED_BYTES) {
      TimeUnit.NANOSECONDS.sleep(gate.pacer.delayNanos(caller.usage, bytes));
    }
  }

  // ---- permissions ----

  private KvAnswer.@Nullable Failed decide(KvRequest request) {
    KvAnswer.Failed refused = gate.check(request);
    return refused != null ? refused : decideRights(request);
  }

  private KvAnswer.@Nullable Failed decideRights(KvRequest request) {
    boolean audited = audit().wants(request.command());
    return needsNoCheck(audited) ? null : authorise(RequiredAccess.of(request), audited, true);
  }

  /** Authorises a keyspace request. Returns the refusal, or null if allowed. */
  public KvAnswer.@Nullable Failed decide(MvccRequest request) {
    // Compaction is an administrative action, so it is always checked and audited.
    boolean audited =
        request instanceof MvccRequest.Execute write
            ? write.command().hasCompact()
                || write.command().hasRaiseRevision()
                || audit().wants(true)
            : audit().wants(false);
    KvAnswer.Failed refused =
        needsNoCheck(audited) ? null : authorise(RequiredAccess.of(request), audited, true);
    if (refused == null
        && request instanceof MvccRequest.Execute write
        && RequiredAccess.hasRangeDelete(write.command().getTxn())) {
      refused = auditRangeDeletes(write);
    }
    hasRefused = refused != null;
    return refused;
  }

  /**
   * Audits the range deletes of both branches, because the audit record must precede the
   * transaction, when the branch is not yet known.
   */
  private KvAnswer.@Nullable Failed auditRangeDeletes(MvccRequest.Execute write) {
    String keyspace =
        gate.service.layout().group(write.group()).map(GroupView::name).orElse("unknown");
    for (KeyInterval keys : RequiredAccess.of(write).deletedRanges()) {
      if (!audit().massDeletion(caller, MassDeletions.ofRange(keyspace, keys))) {
        return Gate.unaudited();
      }
    }
    return null;
  }

  /** Returns whether this permit rejected the most recent keyspace request. */
  public boolean hasRefused() {
    return hasRefused;
  }

  /**
   * Authorises a new watch. Returns the refusal, or null if allowed. Watches are not rate-limited,
   * because etcd's clients never retry a refused watch.
   */
  public KvAnswer.@Nullable Failed decideWatch(KeyInterval keys) {
    return authorise(RequiredAccess.watch(keys), audit().wants(false), false);
  }

  /**
   * Authorises a delete of all keys in a range. Returns the refusal, or null if allowed.
   *
   * @param revealsKeys whether the response reveals remaining keys, which requires read permission
   */
  public KvAnswer.@Nullable Failed decideDelete(KeyInterval keys, boolean revealsKeys) {
    return authorise(RequiredAccess.delete(keys, revealsKeys), audit().wants(true), true);
  }

  /** Authorizes and audits the first step of a delete by prefix. */
  public KvAnswer.@Nullable Failed beginDelete(KeyInterval keys, boolean revealsKeys) {
    KvAnswer.Failed refused = decideDelete(keys, revealsKeys);
    return refused != null || audit().massDeletion(caller, MassDeletions.ofPrefix(keys))
        ? refused
        : Gate.unaudited();
  }

  /**
   * Authorises a size report on the keys in these ranges. Returns the refusal, or null if allowed.
   */
  public KvAnswer.@Nullable Failed decideSizes(List<KeyInterval> ranges) {
    return authorise(RequiredAccess.sizes(ranges), audit().wants(false), true);
  }

  /**
   * Authorises a copy of a whole keyspace, which is always audited. Returns the refusal, or null if
   * allowed.
   */
  public KvAnswer.@Nullable Failed decideSnapshot() {
    return authorise(RequiredAccess.snapshot(), true, true);
  }

  /**
   * Charges a Redis command to the caller's rate limit, and audits it. Key permissions are checked
   * later, while the command runs, because a script need not declare its keys. Returns the refusal,
   * or null if allowed.
   */
  public KvAnswer.@Nullable Failed countCommand(
      String name, boolean writes, Supplier<List<ByteString>> keys) {
    KvAnswer.Failed tooFast = caller.count(permissions(), 1);
    if (tooFast != null) {
      return tooFast;
    }
    return !audit().wants(writes) || audit().operation(caller, name, keys.get())
        ? null
        : Gate.unaudited();
  }

  private boolean needsNoCheck(boolean audited) {
    return !audited && gate.access().rules().isOpen();
  }

  private KvAnswer.@Nullable Failed authorise(
      RequiredAccess operation, boolean audited, boolean rateLimited) {
    Permissions granted = permissions();
    if (!operation.isPermitted(granted)) {
      audit().denied(caller, operation.name(), operation.keys());
      return Gate.refused(FailureCode.FORBIDDEN, operation.denial(granted, caller));
    }
    KvAnswer.Failed tooFast = rateLimited ? caller.count(granted, 1) : null;
    if (tooFast != null) {
      return tooFast;
    }
    return !audited || audit().operation(caller, operation.name(), operation.keys())
        ? null
        : Gate.unaudited();
  }

  /**
   * What the caller may do now. Calls that stay open must ask before each event: a user can be
   * removed, and a credential can be revoked or expire.
   */
  public Permissions permissions() {
    return caller.permissions(gate.access().rules());
  }

  public Caller caller() {
    return caller;
  }

  public AuditTrail audit() {
    return gate.audit();
  }

  @Override
  public void close() {
    bodies.close();
    watches.close();
    largeAnswers.close();
    largeTurn.close();
    stopCounting();
  }
}
