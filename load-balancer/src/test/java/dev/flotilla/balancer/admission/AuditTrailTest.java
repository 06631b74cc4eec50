package dev.flotilla.balancer.admission;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.admission.AuditTrail.Operations;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compact;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

final class AuditTrailTest {
  private final BlockingQueue<String> written = new LinkedBlockingQueue<>();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

  @Test
  void aDenialHasTheCallerAndTheKeyAndNoValue() throws InterruptedException {
    AdmissionControl gate = gate(new AuditTrail.Options(Operations.NONE, false), written::add);
    Caller reader =
        gate.connect("10.0.0.1", gate.access().identify(gate.access().rules(), "reader").get());
    KvAnswer answer = put(gate, reader);
    assertThat(answer)
        .isInstanceOfSatisfying(
            KvAnswer.Failed.class,
            failed -> assertThat(failed.code()).isEqualTo(FailureCode.FORBIDDEN));
    assertThat(written.poll(10, TimeUnit.SECONDS))
        .contains("\"event\":\"denied\"", "\"reader@10.0.0.1\"", "\"put\"", "[\"app/k\"]")
        .doesNotContain("secret");
  }

  @Test
  void aCompactionIsAuditedByDefault() throws InterruptedException {
    AdmissionControl gate = gate(AuditTrail.Options.DEFAULT, written::add);
    Caller operator =
        gate.connect("10.0.0.1", gate.access().identify(gate.access().rules(), "operator").get());
    Command compact = Command.newBuilder().setCompact(Compact.getDefaultInstance()).build();
    assertThat(gate.tryAdmit(operator).authorize(new MvccRequest.Execute(1, compact))).isNull();
    assertThat(written.poll(10, TimeUnit.SECONDS)).contains("operator@10.0.0.1", "compact");
  }

  @Test
  void withoutAuthenticationOnlyAnAdminsCertificateCompacts() {
    AdmissionControl gate = TestGates.open(new NoGroups(), TestGates.LIMITS, meters);
    MvccRequest compact =
        new MvccRequest.Execute(
            1, Command.newBuilder().setCompact(Compact.getDefaultInstance()).build());
    Principal user = new Principal("ann", Set.of(), ByteString.EMPTY);
    Principal admin = new Principal("admin", Set.of(AccessRules.ROOT), ByteString.EMPTY);
    assertThat(gate.tryAdmit(gate.connect("10.0.0.1", user)).authorize(compact))
        .isInstanceOfSatisfying(
            KvAnswer.Failed.class,
            failed -> assertThat(failed.code()).isEqualTo(FailureCode.FORBIDDEN));
    assertThat(gate.tryAdmit(gate.connect("10.0.0.1", admin)).authorize(compact)).isNull();
    assertThat(gate.tryAdmit(gate.connect("10.0.0.1")).authorize(compact))
        .as("without TLS")
        .isNull();
  }

  private static KvAnswer put(AdmissionControl gate, Caller caller) {
    byte[] key = "app/k".getBytes(StandardCharsets.US_ASCII);
    byte[] value = "secret".getBytes(StandardCharsets.US_ASCII);
    try (Permit permit = gate.tryAdmit(caller)) {
      return permit
          .operations()
          .execute(Writes.put(key, value, Conditions.NONE, 0), CallOptions.DEFAULT)
          .join();
    }
  }

  private AdmissionControl gate(AuditTrail.Options options, AuditTrail.Sink sink) {
    return new AdmissionControl(
        new NoGroups(),
        TestGates.LIMITS,
        TestGates.queue(),
        new AccessControl(new TestAccess(), null),
        new AuditTrail(options, sink, meters),
        meters);
  }

  /** The log keeps its newest files only, so long lines would push all others out in seconds. */
  @Test
  void theLogLineOfADenialIsBoundedInSize() throws InterruptedException {
    try (AuditTrail trail = new AuditTrail(AuditTrail.Options.DEFAULT, written::add, meters)) {
      List<ByteString> keys = Collections.nCopies(200, ByteString.copyFrom(new byte[1_000]));
      trail.logDenial(
          new Caller(new Usage("a", new MemoryPool(MemoryPlan.SMALLEST)), "a", null),
          "/".repeat(10_000),
          keys);
      assertThat(written.poll(10, TimeUnit.SECONDS))
          .hasSizeLessThan(4_000)
          .contains("\"more_keys\":196");
    }
  }

  @Test
  void aWriteIsRefusedIfTheRequiredAuditLogFails() {
    AuditTrail.Sink full =
        line -> {
          throw new IOException("no space left");
        };
    AdmissionControl gate = gate(new AuditTrail.Options(Operations.WRITES, true), full);
    gate.audit().logAdminAction(gate.connect("10.0.0.1"), "first", "done");
    Awaitility.await().until(gate.audit()::mustRejectActions);
    Caller writer =
        gate.connect("10.0.0.1", gate.access().identify(gate.access().rules(), "writer").get());
    assertThat(put(gate, writer))
        .isInstanceOfSatisfying(
            KvAnswer.Failed.class,
            failed -> assertThat(failed.message()).contains("audit log cannot be written"));
  }

  @Test
  void aFloodOnAStalledDiskDisplacesNoActionAndTheLogCountsWhatItLacks() {
    CompletableFuture<Boolean> diskIsBack = new CompletableFuture<>();
    AuditTrail.Sink stalled =
        line -> {
          diskIsBack.join();
          written.add(line);
        };
    try (AuditTrail trail =
        new AuditTrail(new AuditTrail.Options(Operations.ALL, false), stalled, meters)) {
      Caller caller = new Caller(new Usage("a", new MemoryPool(MemoryPlan.SMALLEST)), "a", null);
      for (int i = 0; i < 10_000; i++) {
        trail.logOperation(caller, "get", List.of());
      }
      trail.logAdminAction(caller, "step-down g1", "done");
      diskIsBack.complete(true);
      Awaitility.await().until(() -> written.stream().anyMatch(line -> line.contains("step-down")));
    }
    long kept = written.stream().filter(line -> line.contains("\"operation\"")).count();
    Awaitility.await()
        .until(
            () -> written.stream().anyMatch(line -> line.contains("left out: " + (10_000 - kept))));
  }

  @Test
  void linesDroppedFromAFullQueueAreCounted() {
    CountDownLatch never = new CountDownLatch(1);
    AuditTrail.Sink stuck =
        line -> {
          try {
            never.await();
          } catch (InterruptedException e) {
            throw new IOException(e);
          }
        };
    try (AuditTrail trail =
        new AuditTrail(new AuditTrail.Options(Operations.ALL, false), stuck, meters)) {
      Caller caller = new Caller(new Usage("a", new MemoryPool(MemoryPlan.SMALLEST)), "a", null);
      for (int i = 0; i < 10_000; i++) {
        assertThat(trail.logOperation(caller, "get", List.of(ByteString.EMPTY))).isTrue();
      }
      assertThat(meters.get("flotilla_balancer_audit_dropped").counter().count())
          .isBetween(1_000.0, 2_000.0);
    }
  }

  @Test
  void aRateAllowsItsBurstAndThenAnEvenFlow() {
    RateLimit limit = new RateLimit();
    long now = 5_000_000_000L;
    int taken = 0;
    while (limit.tryAcquire(100, now)) {
      taken++;
    }
    assertThat(taken).isEqualTo(100);
    assertThat(limit.tryAcquire(100, now + 10_000_000)).isTrue();
    assertThat(limit.tryAcquire(100, now + 10_000_000)).isFalse();
  }
}
