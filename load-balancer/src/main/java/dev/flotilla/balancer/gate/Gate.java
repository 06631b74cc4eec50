package dev.flotilla.balancer.gate;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.KvAnswer.FailureCode;
import dev.flotilla.client.routing.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.client.routing.KvService;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.client.routing.ValueReader;
import dev.flotilla.range.KeyInterval;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Admission control: checks permissions, sizes and quotas of all requests. Thread-safe. */
public final class Gate {
  /** Requests and values up to this size are limited by their number only. */
  public static final int SMALL_BYTES = KvRequest.Get.INLINE_BYTES;

  /** The minimum memory quota per caller. It fits the largest request of any protocol. */
  private static final long MIN_SHARE_BYTES = 16 << 20;

  private static final int MAX_CALLER_QUERIES = 64;

  /** Extra queries per caller, reserved for public endpoints such as health probes. */
  private static final int PROBE_RESERVE = 16;

  /** Limit of long-lived calls, such as watches. Each uses a few kilobytes. */
  private static final int MAX_WAITING = 40_000;

  private static final long SWEEP_NANOS = 1_000_000_000L;

  final KvService service;
  final ValueReader values;
  final MemoryBudget memory;
  final BulkPacer pacer = new BulkPacer(System::nanoTime);
  private final GateLimits limits;
  private final AtomicInteger operations = new AtomicInteger();
  private final AtomicInteger waiting = new AtomicInteger();

  private final AccessControl access;
  private final AuditTrail audit;

  /** Usage by caller name, kept while it has connections or rate state. Guarded by itself. */
  private final Map<String, Usage> usages = new HashMap<>();

  /** When idle usages were last removed. Guarded by {@link #usages}. */
  private long sweptNanos = System.nanoTime();

  public Gate(
      KvService service,
      GateLimits limits,
      AccessControl access,
      AuditTrail audit,
      MeterRegistry registry) {
    this.access = access;
    this.audit = audit;
    this.service = service;
    this.values = new ValueReader(service, System::nanoTime);
    this.limits = limits;
    this.memory = new MemoryBudget(limits.maxMemoryBytes(), Permit.COPIES * MIN_SHARE_BYTES);
    Gauge.builder("flotilla_balancer_in_flight", operations, AtomicInteger::get)
        .description("Operations in flight.")
        .register(registry);
    Gauge.builder("flotilla_balancer_waiting", waiting, AtomicInteger::get)
        .description("Calls that mostly wait: watches, lease renewals, waits for a lock.")
        .register(registry);
    Gauge.builder("flotilla_balancer_memory_bytes", this, Gate::memoryBytes)
        .description("Memory of large requests and responses in flight.")
        .register(registry);
  }

  public GateLimits limits() {
    return limits;
  }

  /** Memory of large requests and responses in flight. */
  public long memoryBytes() {
    return memory.usedBytes();
  }

  public AccessControl access() {
    return access;
  }

  public AuditTrail audit() {
    return audit;
  }

  /**
   * Registers the anonymous caller of a new connection. Call {@link #disconnect} when it closes.
   */
  public Caller connect(String address) {
    return connect(address, null);
  }

  /**
   * Registers a caller. All addresses of a user share one quota.
   *
   * @param principal null = not authenticated
   */
  public Caller connect(String address, @Nullable Principal principal) {
    String name = principal == null ? address : "user " + principal.user();
    synchronized (usages) {
      Usage usage = usages.computeIfAbsent(name, Usage::new);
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
      if (now - sweptNanos > SWEEP_NANOS) {
        sweptNanos = now;
        usages.values().removeIf(usage -> usage.isIdle(now));
      }
    }
  }

  /**
   * Whether the caller has this level. A non-admin certificate never gets {@code OPERATE} or higher
   * while authentication is disabled.
   */
  public boolean permits(Caller caller, Level needed) {
    AccessRules rules = access.rules();
    return rules.isOpen()
        ? !needed.includes(Level.OPERATE) || !caller.hasNonAdminCertificate()
        : caller.permissions(rules).includes(needed);
  }

  /** Checks permissions and the rate limit. Returns the refusal, or null if allowed. */
  KvAnswer.@Nullable Failed authorise(Caller caller, KvRequest request) {
    AccessRules rules = access.rules();
    boolean audited = audit.wants(request.command());
    return rules.isOpen() && !audited
        ? null
        : authorise(
            caller,
            rules,
            granted -> OperationRules.permits(granted, request),
            audited,
            request.op().text(),
            () -> OperationKeys.of(request));
  }

  KvAnswer.@Nullable Failed authorise(Caller caller, MvccRequest request) {
    AccessRules rules = access.rules();
    // Compaction is an administrative action, so it is always checked and audited.
    boolean compacts = request instanceof MvccRequest.Execute write && write.command().hasCompact();
    if (compacts && !permits(caller, Level.OPERATE)) {
      audit.denied(caller, OperationKeys.name(request), OperationKeys.of(request));
      return refused(FailureCode.FORBIDDEN, "permission denied");
    }
    boolean audited = compacts || audit.wants(request instanceof MvccRequest.Execute);
    return rules.isOpen() && !audited
        ? null
        : authorise(
            caller,
            rules,
            granted -> OperationRules.permits(granted, request),
            audited,
            OperationKeys.name(request),
            () -> OperationKeys.of(request));
  }

  /** Watches are not rate-limited, because etcd's clients never retry a refused watch. */
  KvAnswer.@Nullable Failed authoriseWatch(Caller caller, KeyInterval keys) {
    AccessRules rules = access.rules();
    List<ByteString> first = List.of(keys.start());
    if (!rules.isOpen() && !caller.permissions(rules).mayRead(keys)) {
      audit.denied(caller, "watch", first);
      return refused(FailureCode.FORBIDDEN, "permission denied");
    }
    return audit.wants(false) ? auditOperation(caller, "watch", first) : null;
  }

  private KvAnswer.@Nullable Failed authorise(
      Caller caller,
      AccessRules rules,
      Predicate<Permissions> permits,
      boolean audited,
      String text,
      Supplier<List<ByteString>> keys) {
    if (!rules.isOpen()) {
      Permissions granted = caller.permissions(rules);
      if (!permits.test(granted)) {
        audit.denied(caller, text, keys.get());
        return refused(FailureCode.FORBIDDEN, "permission denied");
      }
      int perSecond = granted.operationsPerSecond();
      if (perSecond > 0 && !caller.usage.rate.tryTake(perSecond, System.nanoTime())) {
        return refused(
            FailureCode.OVERLOADED,
            caller.usage.name + " may execute " + perSecond + " operations a second");
      }
    }
    return audited ? auditOperation(caller, text, keys.get()) : null;
  }

  private KvAnswer.@Nullable Failed auditOperation(
      Caller caller, String text, List<ByteString> keys) {
    return audit.operation(caller, text, keys)
        ? null
        : refused(FailureCode.UNAVAILABLE, "the audit log cannot be written");
  }

  /** Admits one operation; null when too many are in flight. */
  public @Nullable Permit enter(Caller caller) {
    pacer.countRequest();
    return enter(caller, limits.maxOperations());
  }

  /** Admits one more operation of a batch. Batches may use only half of the limit. */
  @Nullable Permit enterBatch(Caller caller) {
    return enter(caller, limits.maxOperations() / 2);
  }

  private @Nullable Permit enter(Caller caller, int maxOperations) {
    int share = Math.max(1, maxOperations / GateLimits.CALLER_SHARE);
    if (caller.usage.operations.incrementAndGet() > share) {
      caller.usage.operations.decrementAndGet();
      return null;
    }
    if (operations.incrementAndGet() > maxOperations) {
      end(caller);
      return null;
    }
    return new Permit(this, caller, Permit.Counted.OPERATION);
  }

  /**
   * Admits a long-lived call, such as a watch; null when too many are open. It does not count
   * against the operation limit, because clients never retry a refused watch.
   */
  public @Nullable Permit enterToWait(Caller caller) {
    Permit permit = new Permit(this, caller, Permit.Counted.NOTHING);
    return permit.becomeWaiting() ? permit : null;
  }

  /**
   * Admits a request about the cluster, which executes no operation. These are limited for each
   * caller only, so that probes and operators are served however many operations are in flight.
   *
   * @param level that the request needs
   */
  public boolean enterQuery(Caller caller, Level level) {
    int max = MAX_CALLER_QUERIES + (level == Level.ANYONE ? PROBE_RESERVE : 0);
    if (caller.usage.queries.incrementAndGet() > max) {
      leaveQuery(caller);
      return false;
    }
    return true;
  }

  public void leaveQuery(Caller caller) {
    caller.usage.queries.decrementAndGet();
  }

  boolean enterWaiting(Caller caller) {
    boolean admitted =
        caller.usage.waiting.incrementAndGet() <= MAX_WAITING / GateLimits.CALLER_SHARE
            & waiting.incrementAndGet() <= MAX_WAITING;
    if (!admitted) {
      leaveWaiting(caller);
    }
    return admitted;
  }

  void leaveWaiting(Caller caller) {
    waiting.decrementAndGet();
    caller.usage.waiting.decrementAndGet();
  }

  void end(Caller caller) {
    operations.decrementAndGet();
    caller.usage.operations.decrementAndGet();
  }

  /** Validates key and value sizes. Returns the refusal, or null if the request is valid. */
  public KvAnswer.@Nullable Failed check(KvRequest request) {
    return switch (request) {
      case KvRequest.Put put -> {
        KvAnswer.Failed failed = checkKey(put.key());
        yield failed != null ? failed : checkSize("value", put.value(), limits.maxValueBytes());
      }
      case KvRequest.Delete delete -> checkKey(delete.key());
      case KvRequest.Add add -> checkKey(add.key());
      case KvRequest.Get get -> checkKey(get.key());
      case KvRequest.Scan scan ->
          scan.range().start().size() <= limits.maxKeyBytes()
              ? null
              : refused(FailureCode.TOO_LARGE, "the range begins after a key that is too long");
      case KvRequest.Touch touch -> checkKey(touch.key());
      case KvRequest.Probe _ -> null;
    };
  }

  private KvAnswer.@Nullable Failed checkKey(byte[] key) {
    return key.length == 0
        ? refused(FailureCode.BAD_REQUEST, "the key is empty")
        : checkSize("key", key, limits.maxKeyBytes());
  }

  private static KvAnswer.@Nullable Failed checkSize(String what, byte[] bytes, int max) {
    return bytes.length <= max
        ? null
        : refused(
            FailureCode.TOO_LARGE,
            "the " + what + " has " + bytes.length + " bytes, more than " + max);
  }

  private static KvAnswer.Failed refused(FailureCode code, String message) {
    return new KvAnswer.Failed(0, 0, code, OutcomeCode.NOT_APPLIED, message);
  }
}
