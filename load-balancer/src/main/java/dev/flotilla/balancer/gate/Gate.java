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

/** Admits requests of callers and passes their operations to the groups. Thread-safe. */
public final class Gate {
  /** Requests and values up to this size are limited by their number only. */
  public static final int SMALL_BYTES = KvRequest.Get.INLINE_BYTES;

  /** Every caller's share has room for the largest request of any protocol. */
  private static final long MIN_SHARE_BYTES = 16 << 20;

  private static final int MAX_CALLER_QUERIES = 64;

  /** More queries of a caller, but only for pages that everybody may see: health probes. */
  private static final int PROBE_RESERVE = 16;

  /** Calls that mostly wait, such as watches. Each takes some kilobytes. */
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

  /** Of callers with open connections or a rate in use, by name. Guarded by itself. */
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
    this.memory = new MemoryBudget(limits.maxMemoryBytes(), Pass.COPIES * MIN_SHARE_BYTES);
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

  /** The caller behind a new connection. Call {@link #disconnect} when it closes. */
  public Caller connect(String address) {
    return connect(address, null);
  }

  /**
   * A caller that has logged in, or not. A user's share is the same from all addresses.
   *
   * @param principal null = has not logged in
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
   * Whether a caller may use a service that needs this level. With certificates, only those of
   * operators open the higher levels, also while no user needs a token.
   */
  public boolean permits(Caller caller, Level needed) {
    AccessRules rules = access.rules();
    return rules.isOpen()
        ? !needed.includes(Level.OPERATE) || !caller.isByLesserCertificate()
        : caller.permissions(rules).includes(needed);
  }

  /** Why a caller may not execute an operation now; null = it may. */
  KvAnswer.@Nullable Failed authorise(Caller caller, KvRequest request) {
    AccessRules rules = access.rules();
    boolean noted = audit.wants(request.command());
    return rules.isOpen() && !noted
        ? null
        : authorise(
            caller,
            rules,
            may -> OperationRules.permits(may, request),
            noted,
            request.op().text(),
            () -> OperationKeys.of(request));
  }

  KvAnswer.@Nullable Failed authorise(Caller caller, MvccRequest request) {
    AccessRules rules = access.rules();
    // A compaction is an administrative action, and those are always written down.
    boolean noted =
        request instanceof MvccRequest.Execute write
            ? write.command().hasCompact() || audit.wants(true)
            : audit.wants(false);
    return rules.isOpen() && !noted
        ? null
        : authorise(
            caller,
            rules,
            may -> OperationRules.permits(may, request),
            noted,
            OperationKeys.name(request),
            () -> OperationKeys.of(request));
  }

  /** A watch counts against no rate: etcd's clients give up for good a watch that is refused. */
  KvAnswer.@Nullable Failed authoriseWatch(Caller caller, KeyInterval keys) {
    AccessRules rules = access.rules();
    List<ByteString> first = List.of(keys.start());
    if (!rules.isOpen() && !caller.permissions(rules).mayRead(keys)) {
      audit.denied(caller, "watch", first);
      return refused(FailureCode.FORBIDDEN, "permission denied");
    }
    return audit.wants(false) ? note(caller, "watch", first) : null;
  }

  private KvAnswer.@Nullable Failed authorise(
      Caller caller,
      AccessRules rules,
      Predicate<Permissions> permits,
      boolean noted,
      String text,
      Supplier<List<ByteString>> keys) {
    if (!rules.isOpen()) {
      Permissions may = caller.permissions(rules);
      if (!permits.test(may)) {
        audit.denied(caller, text, keys.get());
        return refused(FailureCode.FORBIDDEN, "permission denied");
      }
      int perSecond = may.operationsPerSecond();
      if (perSecond > 0 && !caller.usage.rate.tryTake(perSecond, System.nanoTime())) {
        return refused(
            FailureCode.OVERLOADED,
            caller.usage.name + " may execute " + perSecond + " operations a second");
      }
    }
    return noted ? note(caller, text, keys.get()) : null;
  }

  private KvAnswer.@Nullable Failed note(Caller caller, String text, List<ByteString> keys) {
    return audit.operation(caller, text, keys)
        ? null
        : refused(FailureCode.UNAVAILABLE, "the audit log cannot be written");
  }

  /** Admits one operation; null when too many are in flight. */
  public @Nullable Pass enter(Caller caller) {
    pacer.countRequest();
    return enter(caller, limits.maxOperations());
  }

  /** Admits one more operation of a batch. Batches leave room for requests that come meanwhile. */
  @Nullable Pass enterBatch(Caller caller) {
    return enter(caller, limits.maxOperations() / 2);
  }

  private @Nullable Pass enter(Caller caller, int maxOperations) {
    int share = Math.max(1, maxOperations / GateLimits.CALLER_SHARE);
    if (caller.usage.operations.incrementAndGet() > share) {
      caller.usage.operations.decrementAndGet();
      return null;
    }
    if (operations.incrementAndGet() > maxOperations) {
      end(caller);
      return null;
    }
    return new Pass(this, caller, Pass.Counted.OPERATION);
  }

  /**
   * Admits a call that mostly waits, such as a watch; null when too many do. It needs none of the
   * caller's operations: clients that are refused a watch give up.
   */
  public @Nullable Pass enterToWait(Caller caller) {
    Pass pass = new Pass(this, caller, Pass.Counted.NOTHING);
    return pass.becomeWaiting() ? pass : null;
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

  /** Why an operation cannot be executed, whatever the state of its key; null = it can. */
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
