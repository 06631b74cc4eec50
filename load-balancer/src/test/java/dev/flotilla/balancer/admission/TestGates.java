package dev.flotilla.balancer.admission;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.memory.Account;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Creates {@link AdmissionControl} instances and permits that allow every operation. */
public final class TestGates {
  public static final AdmissionLimits LIMITS =
      AdmissionLimits.of(4_096, 1 << 20, Duration.ofSeconds(5));

  private TestGates() {}

  /** Returns an admission queue on the real clock. */
  public static AdmissionQueue queue() {
    return new AdmissionQueue(
        new Liveness(System::nanoTime),
        (nanos, task) ->
            CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS).execute(task),
        () -> 0);
  }

  public static AdmissionControl open(
      KvService service, AdmissionLimits limits, MeterRegistry registry) {
    return gate(service, limits, queue(), AccessSource.OPEN, registry);
  }

  public static AdmissionControl open(KvService service, AdmissionQueue queue) {
    return gate(service, LIMITS, queue, AccessSource.OPEN, new SimpleMeterRegistry());
  }

  /**
   * Returns a gate whose queue has no time. A real timer would start waiting requests on its own
   * thread, and an embedded channel is not thread-safe.
   */
  public static AdmissionControl openWithoutTimer(KvService service, AdmissionLimits limits) {
    AdmissionQueue queue = new AdmissionQueue(new Liveness(() -> 0), (_, _) -> {}, () -> 0);
    return gate(service, limits, queue, AccessSource.OPEN, new SimpleMeterRegistry());
  }

  private static AdmissionControl gate(
      KvService service,
      AdmissionLimits limits,
      AdmissionQueue queue,
      AccessSource access,
      MeterRegistry registry) {
    AuditTrail audit = new AuditTrail(AuditTrail.Options.DEFAULT, _ -> {}, registry);
    return new AdmissionControl(
        service, limits, queue, new AccessControl(access, null), audit, registry);
  }

  /** Makes every further request cost memory. */
  static void takeUnmeteredRequests(AdmissionControl gate) {
    gate.unmetered.addAndGet(AdmissionLimits.UNMETERED_REQUESTS);
  }

  /** Leaves no memory for operations beyond each caller's first. */
  public static void fillOperationMemory(AdmissionControl gate) {
    takeUnmeteredRequests(gate);
    gate.memory().open(Account.OPERATIONS).resize(gate.memory().freeBytes(Account.OPERATIONS));
  }

  public static Permit permit() {
    return permit(AccessSource.OPEN);
  }

  /**
   * Returns the permit of an anonymous caller, who loses all permissions once access control is
   * enabled.
   */
  public static Permit permit(AccessSource access) {
    AdmissionControl gate =
        gate(new NoGroups(), LIMITS, queue(), access, new SimpleMeterRegistry());
    return gate.tryAdmit(gate.connect("somebody"));
  }
}
