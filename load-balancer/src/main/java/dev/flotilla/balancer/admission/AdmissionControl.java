package dev.flotilla.balancer.admission;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.load.LimitMonitor;
import dev.flotilla.balancer.load.OperationRecorder;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.ValueReader;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.SharedBuffers;
import dev.flotilla.proto.kv.v1.Command;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The balancer's admission control, which checks the permissions, sizes and quotas of the requests
 * of all protocols. A {@link Caller}'s quota is its share of the balancer's memory. An admitted
 * request gets a {@link Permit}. Thread-safe.
 */
public final class AdmissionControl {
  /** Requests and values up to this size never wait for memory. */
  public static final int SMALL_BYTES = KvRequest.SMALL_RESPONSE_BYTES;

  private static final long SWEEP_NANOS = 1_000_000_000L;

  final KvService service;

  final ValueReader valueReader;

  final MemoryPool memory;

  private final SharedBuffers<byte[]> encodedEvents;

  /** The number of open connections on all ports. */
  final AtomicInteger connections = new AtomicInteger();

  /** The {@link AdmissionLimits#UNMETERED_REQUESTS} in flight. */
  final AtomicInteger unmetered = new AtomicInteger();

  // These counts are only shown, and limit nothing.
  public final AtomicInteger inFlight = new AtomicInteger();
  public final AtomicInteger waiting = new AtomicInteger();

  private final OperationRecorder recorder = new OperationRecorder();
  private final LimitMonitor limitMonitor;
  private final AdmissionLimits limits;
  private final AdmissionQueue queue;
  private final AccessControl access;
  private final AuditTrail audit;

  /**
   * Until {@link #updateValueLimit} supplies the cluster-wide setting, this is the highest possible
   * limit, which is safe because the groups enforce the setting too.
   */
  private volatile int maxValueBytes;

  private volatile boolean knowsValueLimit;

  /**
   * Each caller's resource usage by name, kept while the caller has connections or rate limiter
   * state. Guarded by the map's own lock.
   */
  private final Map<String, Usage> usages = new HashMap<>();

  /** When idle usages were last removed. Guarded by {@link #usages}. */
  private long lastSweepNanos = System.nanoTime();

  public AdmissionControl(
      KvService service,
      AdmissionLimits limits,
      AdmissionQueue queue,
      AccessControl access,
      AuditTrail audit,
      MeterRegistry registry) {
    this.queue = queue;

    this.access = access;
    this.audit = audit;
    this.service = service;
    this.valueReader = new ValueReader(service, System::nanoTime);
    this.limits = limits;
    this.maxValueBytes = limits.maxValueBytes();
    this.knowsValueLimit = !limits.usesClusterValueLimit();
    this.memory = new MemoryPool(limits.memory());
    this.encodedEvents = new SharedBuffers<>(memory, bytes -> bytes.length);
    Gauge.builder("flotilla_balancer_in_flight", inFlight, AtomicInteger::get)
        .description("Operations in flight.")
        .register(registry);
    Gauge.builder("flotilla_balancer_waiting", waiting, AtomicInteger::get)
        .description("Long-lived calls: watches, lease renewals and lock waits.")
        .register(registry);
    Gauge.builder("flotilla_balancer_memory_bytes", this, AdmissionControl::memoryBytes)
        .description("Memory of large requests and responses in flight, and of watches.")
        .register(registry);
    this.limitMonitor = new LimitMonitor(registry);
  }

  public LimitMonitor limitMonitor() {
    return limitMonitor;
  }

  public AdmissionLimits limits() {
    return limits;
  }

  /** Returns the limit on value sizes that is currently in effect. */
  public int maxValueBytes() {
    return maxValueBytes;
  }

  public boolean knowsValueLimit() {
    return knowsValueLimit;
  }

  /**
   * Returns the size limit for values that the groups do not check, such as the elements of a Redis
   * collection. Until the cluster's limit is known, this is the lowest, that of older releases.
   */
  public int conservativeMaxValueBytes() {
    return knowsValueLimit ? maxValueBytes : ValueLimits.LEGACY_MAX_BYTES;
  }

  /** Adopts the cluster-wide limit on value sizes, unless this balancer has a fixed limit. */
  public void updateValueLimit(int bytes) {
    if (limits.usesClusterValueLimit()) {
      maxValueBytes = Math.min(bytes, limits.maxValueBytes());
      knowsValueLimit = true;
    }
  }

  /** Returns the memory used by large requests and responses in flight, and by watches. */
  public long memoryBytes() {
    return Stream.of(Account.REQUESTS, Account.LARGE, Account.RANGES, Account.WATCHES)
        .mapToLong(memory::usedBytes)
        .sum();
  }

  public AdmissionQueue queue() {
    return queue;
  }

  public MemoryPool memory() {
    return memory;
  }

  SharedBuffers<byte[]> encodedEvents() {
    return encodedEvents;
  }

  public AccessControl access() {
    return access;
  }

  /** Returns the recorder to which every finished operation is reported. */
  public OperationRecorder recorder() {
    return recorder;
  }

  public AuditTrail audit() {
    return audit;
  }

  /** Registers a new connection's anonymous caller. Call {@link #disconnect} when it closes. */
  public Caller connect(String address) {
    return connect(address, null);
  }

  /** Registers a caller, with a null principal if anonymous. A user's addresses share a quota. */
  public Caller connect(String address, @Nullable Principal principal) {
    String name = principal == null ? address : "user " + principal.user();
    synchronized (usages) {
      Usage usage = usages.computeIfAbsent(name, _ -> new Usage(name, memory));
      usage.connections++;
      return new Caller(usage, address, principal);
    }
  }

  public void disconnect(Caller caller) {
    long now = System.nanoTime();
    synchronized (usages) {
      caller.usage.connections--;
      if (caller.usage.isIdle(now)) {
        usages.remove(caller.usage.name);
      }
      if (now - lastSweepNanos > SWEEP_NANOS) {
        lastSweepNanos = now;
        usages.values().removeIf(usage -> usage.isIdle(now));
      }
    }
  }

  public boolean permits(Caller caller, Privilege needed) {
    return caller.permissions(access.rules()).includes(needed);
  }

  /** Admits one operation, or returns null if there is no memory for it. */
  public @Nullable Permit tryAdmit(Caller caller) {
    Permit permit = newUncountedPermit(caller);
    return permit.tryStart(0) ? permit : null;
  }

  /** Returns whether under half of the memory for small requests is in use. */
  boolean hasSpareWaitingMemory() {
    return memory.usedBytes(Account.OPERATIONS) < memory.freeBytes(Account.OPERATIONS);
  }

  /** Returns a permit that holds nothing, and does not count as in flight yet. */
  public Permit newUncountedPermit(Caller caller) {
    return new Permit(this, caller);
  }

  /** Validates key and value sizes. Returns the refusal, or null if the request is valid. */
  public KvAnswer.@Nullable Failed check(KvRequest request) {
    return switch (request) {
      case KvRequest.SingleKey singleKey ->
          checkSizes(singleKey.key().size(), singleKey.valueBytes());
      case KvRequest.Scan scan ->
          scan.range().start().size() <= limits.maxKeyBytes()
              ? null
              : refused(FailureCode.TOO_LARGE, "the range begins after a key that is too long");
      case KvRequest.Pinning pinning -> checkPinned(pinning.group(), pinning.pin().getPrefix());
      case KvRequest.PinnedRead read -> checkPinned(read.group(), read.read().getPrefix());
      case KvRequest.WriteProbe _,
          KvRequest.RevisionRaise _,
          KvRequest.Sizes _,
          KvRequest.Count _,
          KvRequest.ExpiredFieldKeys _ ->
          null;
      case KvRequest.Txn _ ->
          refused(FailureCode.BAD_REQUEST, "a transaction cannot be a part of another request");
    };
  }

  /** The caller names the group, and another kind of group would misread the request. */
  private KvAnswer.@Nullable Failed checkPinned(int group, ByteString prefix) {
    if (service.layout().group(group).filter(view -> view.kind() != GroupKind.KV).isPresent()) {
      return refused(FailureCode.BAD_REQUEST, "the group has no sharded keys");
    }
    return prefix.isEmpty() ? null : checkKey(prefix.size());
  }

  /** Validates a transaction and its sizes. Returns the first error, or null if there is none. */
  KvAnswer.@Nullable OpFailed checkOperations(KvRequest.Txn txn) {
    KvAnswer.OpFailed invalid = txn.validate();
    for (int i = 0; invalid == null && i < txn.ops().size(); i++) {
      Command op = txn.ops().get(i);
      CommandOperation operation = CommandOperation.of(op);
      KvAnswer.Failed refused = checkSizes(operation.key(op).size(), operation.valueBytes(op));
      invalid = refused == null ? null : new KvAnswer.OpFailed(0, 0, i, refused);
    }
    return invalid;
  }

  private KvAnswer.@Nullable Failed checkSizes(int keyBytes, int valueBytes) {
    KvAnswer.Failed failed = checkKey(keyBytes);
    return failed != null ? failed : checkSize("value", valueBytes, maxValueBytes);
  }

  private KvAnswer.@Nullable Failed checkKey(int bytes) {
    return bytes == 0
        ? refused(FailureCode.BAD_REQUEST, "the key is empty")
        : checkSize("key", bytes, limits.maxKeyBytes());
  }

  private static KvAnswer.@Nullable Failed checkSize(String what, int bytes, int max) {
    return bytes <= max
        ? null
        : refused(
            FailureCode.TOO_LARGE, "the " + what + " has " + bytes + " bytes, more than " + max);
  }

  static KvAnswer.Failed auditFailure() {
    return refused(FailureCode.UNAVAILABLE, "the audit log cannot be written");
  }

  /** Returns a rejection whose group and term are 0, because the request reached no group. */
  static KvAnswer.Failed refused(FailureCode code, String message) {
    return new KvAnswer.Failed(0, 0, code, OutcomeCode.NOT_APPLIED, message);
  }
}
