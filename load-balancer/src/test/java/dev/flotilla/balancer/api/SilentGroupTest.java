package dev.flotilla.balancer.api;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.Routes;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.TestConnection;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.slot.Slots;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Large bodies for a group that answers nobody do not keep the memory that others need. */
final class SilentGroupTest {
  private static final String VALUE = "x".repeat(1 << 20);

  private final FakeKv kv = new FakeKv(3);
  private final CompletableFuture<KvAnswer> held = kv.hold();
  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final Queue<Runnable> sweeps = new ArrayDeque<>();
  private long nowNanos;
  private final Liveness liveness = new Liveness(() -> nowNanos);
  private final AdmissionControl gate =
      new AdmissionControl(
          kv,
          TestApi.LIMITS,
          new AdmissionQueue(liveness, (_, sweep) -> sweeps.add(sweep), () -> 0),
          new AccessControl(AccessSource.OPEN, null),
          new AuditTrail(AuditTrail.Options.DEFAULT, _ -> {}, registry),
          registry);
  private final List<Route> kvRoutes = new KvApi(new KvCalls(kv, gate)).routes();
  private Routes routes = new Routes(kvRoutes);
  private final List<TestConnection> clients = new ArrayList<>();

  @BeforeEach
  void shareLiveness() {
    kv.liveness = liveness;
  }

  @AfterEach
  void close() {
    clients.forEach(TestConnection::close);
  }

  @Test
  void bodiesThatWaitForMemoryGetTheUsualErrorWithinTheUsualTime() {
    List<TestConnection> puts = Stream.generate(() -> put(1)).limit(40).toList();

    sweepAfter(3);

    // The others hold memory, so that they wait for their timeout.
    assertThat(puts.stream().map(TestConnection::received).filter(text -> !text.isEmpty()))
        .hasSizeGreaterThanOrEqualTo(32)
        .allMatch(text -> text.startsWith("HTTP/1.1 503"))
        .allMatch(text -> text.contains("NO_LEADER") && text.contains("not_applied"));
    assertThat(kv.seen).as("the first request and a probe").hasSize(2);
  }

  @Test
  void twoSilentGroupsLeaveMemoryForAThird() {
    IntStream.range(0, 20).forEach(i -> put(1 + i % 2));
    sweepAfter(3);
    IntStream.range(0, 20).forEach(i -> put(1 + i % 2));
    kv.reset();

    assertThat(put(3).received()).startsWith("HTTP/1.1 20");
  }

  @Test
  void aRouteWhoseHeadShowsNoGroupStillServesOtherGroups() {
    routes = new Routes(kvRoutes.stream().map(each -> each.withDestination(_ -> "all")).toList());
    IntStream.range(0, 20).forEach(_ -> put(1));
    sweepAfter(3);
    kv.reset();

    assertThat(put(2).received()).startsWith("HTTP/1.1 20");
  }

  @Test
  void bodiesKeepWaitingWhileThereIsMemory() {
    List<TestConnection> puts = List.of(put(1), put(1), put(1));

    sweepAfter(3);
    held.complete(new KvAnswer.Written(1, 1, 1, /* existed= */ false));

    assertThat(puts).allMatch(put -> put.received().startsWith("HTTP/1.1 201"));
  }

  @Test
  void aGroupThatAnswersAgainLosesNoFurtherRequest() {
    List<TestConnection> puts = Stream.generate(() -> put(1)).limit(20).toList();
    nowNanos += TimeUnit.SECONDS.toNanos(3);

    held.complete(new KvAnswer.Written(1, 1, 1, /* existed= */ false));

    assertThat(puts).allMatch(put -> put.received().startsWith("HTTP/1.1 201"));
  }

  private void sweepAfter(int seconds) {
    nowNanos += TimeUnit.SECONDS.toNanos(seconds);
    sweeps.remove().run();
  }

  private String keyIn(int group) {
    return IntStream.range(0, 100)
        .mapToObj(i -> "k" + i)
        .filter(each -> kv.slots().groupOf(Slots.of(ByteString.copyFromUtf8(each))) == group)
        .findFirst()
        .orElseThrow();
  }

  private TestConnection put(int group) {
    TestConnection client = new TestConnection(routes, gate);
    clients.add(client);
    String head = "PUT /v1/kv/%s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n";
    client.send((head.formatted(keyIn(group), VALUE.length()) + VALUE).getBytes(US_ASCII));
    return client;
  }
}
