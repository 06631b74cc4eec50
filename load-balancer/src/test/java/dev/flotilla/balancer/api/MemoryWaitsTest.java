package dev.flotilla.balancer.api;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.exchange.ExchangeApi;
import dev.flotilla.balancer.http.Routes;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.TestConnection;
import dev.flotilla.balancer.sizes.SizesApi;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.memory.Reserve;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How long requests of HTTP wait for memory, and what they hold meanwhile. */
final class MemoryWaitsTest {
  private static final int MIB = 1 << 20;
  private static final AdmissionLimits LIMITS =
      new AdmissionLimits(4_096, 4 * MIB, MemoryPlan.forHeap(368 * MIB), Duration.ofSeconds(5));

  private final FakeKv kv = new FakeKv(1);
  private final AdmissionControl gate = TestGates.openWithoutTimer(kv, LIMITS);
  private final Routes routes = routes(new KvCalls(kv, gate));
  private final List<TestConnection> clients = new ArrayList<>();

  private Routes routes(KvCalls calls) {
    List<Route> all = new ArrayList<>(new KvApi(calls).routes());
    all.add(new BatchApi(calls).route());
    all.add(new ListApi(calls).route());
    all.add(new PrefixDeleteApi(calls).route());
    all.add(new SizesApi(calls).route());
    all.add(new ExchangeApi(kv, null, calls.newScanner(), null).route());
    return new Routes(all);
  }

  @AfterEach
  void close() {
    clients.forEach(TestConnection::close);
  }

  @Test
  void aReadWhoseClientHasGivenUpStopsWaitingAndNeverRuns() {
    startPut(100_000).send(new byte[100_000]);
    Reservation others = fillMemory();
    TestConnection reader = start("GET /v1/kv/k", "");
    int requests = kv.seen.size();

    reader.pass(1);
    reader.endInput();
    others.close();

    assertThat(kv.seen).hasSize(requests);
    assertThat(reader.received()).startsWith("HTTP/1.1 429");
  }

  @Test
  void aReadWhoseClientClosedItsOutputAtOnceKeepsWaiting() {
    startPut(100_000).send(new byte[100_000]);
    Reservation others = fillMemory();
    TestConnection reader = start("GET /v1/kv/k", "");

    reader.endInput();
    others.close();

    assertThat(reader.received()).startsWith("HTTP/1.1 200");
  }

  @Test
  void threeSlowUploadsOfTheLargestValueToOneGroupSucceed() {
    List<TestConnection> uploads = Stream.generate(() -> startPut(4 * MIB)).limit(3).toList();

    for (int part = 0; part < 128; part++) {
      for (TestConnection upload : uploads) {
        upload.pass(1);
        upload.send(new byte[32 << 10]);
      }
    }

    assertThat(uploads).allMatch(upload -> upload.received().startsWith("HTTP/1.1 20"));
  }

  @ParameterizedTest
  @ValueSource(ints = {MIB, 2 * MIB, 3 * MIB, 4 * MIB})
  void partlyReceivedBodiesNeverWaitForEachOther(int bytes) {
    List<TestConnection> uploads = Stream.generate(() -> startPut(bytes)).limit(14).toList();

    for (int part = 0; part < 16; part++) {
      uploads.forEach(upload -> upload.send(new byte[bytes / 16]));
    }

    assertThat(uploads).allMatch(upload -> upload.received().startsWith("HTTP/1.1 20"));
  }

  @Test
  void chunkedBodiesThatTogetherExceedTheirShareAllArrive() {
    List<TestConnection> uploads =
        Stream.generate(() -> start("PUT /v1/kv/k", "Transfer-Encoding: chunked\r\n"))
            .limit(14)
            .toList();
    byte[] chunk = ("40000\r\n" + "x".repeat(0x40000) + "\r\n").getBytes(US_ASCII);

    for (int part = 0; part < 16; part++) {
      uploads.forEach(upload -> upload.send(chunk));
    }
    assertThat(gate.memory().reserve().requests()).isGreaterThan(1);
    uploads.forEach(upload -> upload.send("0\r\n\r\n".getBytes(US_ASCII)));

    Set<TestConnection> served = new HashSet<>();
    for (int round = 0; round < uploads.size(); round++) {
      uploads.stream()
          .filter(upload -> upload.received().startsWith("HTTP/1.1 20"))
          .forEach(served::add);
    }
    assertThat(served).hasSameSizeAs(uploads);
    assertThat(gate.memoryBytes() + gate.memory().reserve().requests()).isZero();
  }

  @Test
  void aSenderThatStallsLosesTheReserveOnceAnotherRequestNeedsIt() {
    TestConnection upload = start("PUT /v1/kv/k", "Transfer-Encoding: chunked\r\n");
    byte[] chunk = ("100000\r\n" + "x".repeat(MIB) + "\r\n").getBytes(US_ASCII);
    upload.send(chunk);
    fillMemory();
    upload.send(chunk);
    upload.pass(45);
    Reserve.Claim other = gate.memory().reserve().newClaim(this, gate.memory().open(Account.LARGE));
    assertThat(other.tryAcquire()).isFalse();
    upload.send("1\r\nx\r\n".getBytes(US_ASCII));

    upload.pass(29);
    assertThat(upload.received()).isEmpty();
    upload.pass(11);

    assertThat(upload.received()).startsWith("HTTP/1.1 408");
    assertThat(other.isHeld()).isTrue();
  }

  @Test
  void aChunkedBatchReservesOnlyWhatHasArrived() {
    start("POST /v1/kv:batch", "Content-Length: " + (MIB + 1) + "\r\n").send(new byte[MIB]);
    long othersBytes = gate.memoryBytes();

    start("POST /v1/kv:batch", "Transfer-Encoding: chunked\r\n")
        .send(("5000\r\n" + " ".repeat(0x5000) + "\r\n").getBytes(US_ASCII));

    assertThat(gate.memoryBytes() - othersBytes).isBetween(1L, 2L * 0x5000);
  }

  @Test
  void anExchangeIsRefusedBeforeItsClientWouldFailOver() {
    fillMemory();
    TestConnection client = start("POST /v1/exchange", "Content-Length: 100000\r\n");
    client.send(new byte[100_000]);

    client.pass(1);

    assertThat(client.received()).startsWith("HTTP/1.1 429").contains("not_applied");
  }

  @Test
  void aBodyIsRefusedIfThereIsNoMemoryEvenToWait() {
    fillMemory();
    TestGates.fillOperationMemory(gate);
    TestConnection client = startPut(MIB);

    client.send(new byte[32 << 10]);

    assertThat(client.received()).startsWith("HTTP/1.1 429").contains("not_applied");
  }

  @Test
  void aThousandPatientClientsAllSucceed() throws IOException {
    List<Socket> sockets = new ArrayList<>();
    try (TestApi api = new TestApi(kv, LIMITS)) {
      Reservation others = api.gate.memory().open(Account.REQUESTS);
      others.resize(others.available());
      String head = "PUT /v1/kv/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 50000\r\n\r\n";
      for (int i = 0; i < 1_000; i++) {
        sockets.add(new Socket("127.0.0.1", api.uri("/").getPort()));
        sockets.getLast().getOutputStream().write((head + "x".repeat(50_000)).getBytes(US_ASCII));
      }
      await().until(() -> api.gate.memory().usedBytes(Account.OPERATIONS) > 1_000 * 45_000);

      others.close();

      for (Socket socket : sockets) {
        assertThat(socket.getInputStream().readNBytes(11)).asString().isEqualTo("HTTP/1.1 20");
        socket.close();
      }
    }
  }

  @Test
  void theDiscardedRestOfARefusedBodyIsNotCounted() {
    TestConnection client = startPut(5 * MIB);
    assertThat(client.received()).startsWith("HTTP/1.1 413");

    client.send(new byte[MIB]);

    assertThat(gate.memory().usedBytes(Account.CONNECTIONS)).isLessThan(32 << 10);
  }

  @ParameterizedTest
  @ValueSource(strings = {"DELETE /v1/kv?prefix=a", "GET /api/sizes"})
  void aScanWaitsForMemory(String line) {
    Reservation others = fillMemory();
    TestConnection client = start(line, "");
    client.pass(50);
    assertThat(client.received()).isEmpty();

    others.close();

    await().pollInSameThread().until(() -> client.received().startsWith("HTTP/1.1 200"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"DELETE /v1/kv?prefix=a", "GET /api/sizes"})
  void aScanWaitsForMemoryNoLongerThanItsTimeout(String line) {
    fillMemory();
    TestConnection client = start(line, "X-Timeout: 2s\r\n");
    client.pass(1);
    assertThat(client.received()).isEmpty();

    client.pass(1);

    assertThat(client.received()).startsWith("HTTP/1.1 429");
  }

  @Test
  void aListSpendsItsTimeoutOnce() throws InterruptedException {
    Reservation others = fillMemory();
    Thread handler = Thread.ofPlatform().start(() -> start("GET /v1/kv", "X-Timeout: 5s\r\n"));
    await().until(() -> handler.getState() == Thread.State.WAITING);
    clients.getFirst().pass(2);

    others.close();
    handler.join();

    assertThat(kv.lastOptions.timeoutNanos()).isBetween(1L, TimeUnit.SECONDS.toNanos(3));
  }

  private Reservation fillMemory() {
    Reservation all = gate.memory().open(Account.REQUESTS);
    all.resize(all.available());
    return all;
  }

  private TestConnection startPut(int bytes) {
    return start("PUT /v1/kv/k", "Content-Length: " + bytes + "\r\n");
  }

  private TestConnection start(String line, String headers) {
    TestConnection client = new TestConnection(routes, gate);
    clients.add(client);
    client.send((line + " HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n").getBytes(US_ASCII));
    return client;
  }
}
