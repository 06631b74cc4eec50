package dev.flotilla.system.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.flotilla.client.AddResult;
import dev.flotilla.client.Change;
import dev.flotilla.client.Counter;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.KeyPage;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.client.StoredKey;
import dev.flotilla.client.StoredValue;
import dev.flotilla.client.WriteResult;
import dev.flotilla.client.shedlock.FlotillaLockProvider;
import dev.flotilla.history.Bank;
import dev.flotilla.history.RecordedTransaction.Append;
import dev.flotilla.history.RecordedTransaction.Read;
import dev.flotilla.history.SerializabilityChecker;
import dev.flotilla.history.TransactionRecorder;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Java client against real nodes of two groups, in this JVM. */
@Tag("slow")
class FlotillaClientTest {
  @TempDir private static Path temp;

  private static ClusterConfig config;
  private static InJvmCluster cluster;
  private static FlotillaClient client;

  @BeforeAll
  static void start() throws Exception {
    config =
        new DataDirectory(Files.createDirectory(temp.resolve("data")))
            .prepare(new LocalLayout(FreePorts.base(), 2, 3), Overrides.none());
    // The client starts first, and waits.
    CompletableFuture<FlotillaClient> connecting =
        CompletableFuture.supplyAsync(() ->
            FlotillaClient.builder(node(1))
                .connectTimeout(Duration.ofMinutes(1))
                .timeout(Duration.ofSeconds(30))
                .connect());
    cluster = ClusterBuilder.inThisJvm(config);
    client = connecting.join();
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  private static String node(int id) {
    return config.node(id).grpc().advertise().toString();
  }

  private static String balancer() {
    return "http://" + config.balancer().advertise();
  }

  @Test
  void theCommandLineWatchesShardedKeys() {
    CommandRun run = new CommandRun();
    CompletableFuture<Integer> watching =
        CompletableFuture.supplyAsync(
            () -> run.run("watch", "--sharded", "printed/", "--count", "1", "-c", balancer()),
            Thread::startVirtualThread);
    Awaitility.await().until(() -> client.put("printed/a", "1") > 0 && watching.isDone());
    assertThat(watching.join()).as(run.err()).isZero();
    assertThat(run.out()).contains(" put printed/a 1");
  }

  @Test
  void aCounterStaysWithinItsLimitUnderConcurrentCallers() {
    Counter seats = client.counter("counter/seats").ttl(Duration.ofHours(1));
    assertThat(seats.get()).isZero();
    assertThat(seats.decrementDownTo(0)).isFalse();
    assertThat(IntStream.range(0, 20).parallel().filter(_ -> seats.incrementUpTo(7)).count())
        .isEqualTo(7);
    assertThat(seats.decrementDownTo(0)).isTrue();
    assertThat(seats.add(4)).isEqualTo(10).isEqualTo(seats.get());
    assertThat(client.get("counter/seats").orElseThrow().timeToLive()).isPresent();
    client.put("counter/seats", "many");
    assertThatThrownBy(seats::get).isInstanceOf(NotAppliedException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"+5", "\u0665", "+\uff15", "000000000000000000005"})
  void aCounterReadsSpellingsThatAnAddRefuses(String five) {
    String key = "counter/spelled";
    client.put(key, five);

    assertThat(client.counter(key).get()).isEqualTo(5);
    assertThatThrownBy(() -> client.counter(key).add(1)).isInstanceOf(NotAppliedException.class);
    assertThatThrownBy(() ->
            client.transact(tx -> {
              tx.add(key, 1);
              return tx.get(key);
            }))
        .isInstanceOf(NotAppliedException.class);
    assertThat(client.get(key).orElseThrow().text()).isEqualTo(five);
  }

  @Test
  void aNodeOfAnyGroupOrABalancerLeadsToTheWholeCluster() {
    for (String address : List.of(node(2), node(6), balancer())) {
      try (FlotillaClient other = FlotillaClient.connect(address)) {
        for (int i = 0; i < 10; i++) {
          other.put("found-" + i, address);
          assertThat(client.get("found-" + i)).map(StoredValue::text).contains(address);
        }
      }
    }
  }

  @Test
  void oneGoodAddressIsEnough() {
    try (FlotillaClient other =
        FlotillaClient.connect("127.0.0.1:1", "http://127.0.0.1:1", node(4))) {
      assertThat(other.get("nothing")).isEmpty();
    }
  }

  @Test
  void aScheduledTaskRunsOnOneServer() {
    FlotillaLockProvider locks = new FlotillaLockProvider(client);
    SimpleLock lock = locks.lock(task(Duration.ZERO)).orElseThrow();
    assertThat(locks.lock(task(Duration.ZERO))).isEmpty();
    lock.extend(Duration.ofMinutes(9), Duration.ZERO).orElseThrow().unlock();

    locks.lock(task(Duration.ofMinutes(4))).orElseThrow().unlock();
    assertThat(locks.lock(task(Duration.ZERO))).as("it lasts four minutes at least").isEmpty();
  }

  private static LockConfiguration task(Duration atLeast) {
    return new LockConfiguration(Instant.now(), "report", Duration.ofMinutes(5), atLeast);
  }

  @Test
  void aFailedConnectReportsTheReasonForEachAddress() {
    assertThatThrownBy(() ->
            FlotillaClient.builder("127.0.0.1:1", "http://127.0.0.1:1")
                .connectTimeout(Duration.ofSeconds(2))
                .connect())
        .isInstanceOf(NotAppliedException.class)
        .hasMessage(
            "no cluster was found within 2000 ms. 127.0.0.1:1: nothing listens there;"
                + " http://127.0.0.1:1: nothing listens there");
    assertThatThrownBy(() -> FlotillaClient.connect("localhost"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("'localhost' is not host:port");
  }

  @Test
  void addressesOfTheWrongKindAreToldApart() {
    String http = config.balancer().advertise().toString();
    assertThatThrownBy(() ->
            FlotillaClient.builder(http, "http://" + node(1))
                .connectTimeout(Duration.ofSeconds(2))
                .connect())
        .isInstanceOf(NotAppliedException.class)
        .hasMessageContaining(http + ": this is not a Flotilla node")
        // The message varies: a node either ignores non-HTTP/2 traffic or disconnects.
        .hasMessageContaining("http://" + node(1) + ": ");
  }

  @Test
  void anotherClusterIsRefusedAtOnce() {
    assertThatThrownBy(() ->
            FlotillaClient.builder(node(1))
                .clusterId("production")
                .connectTimeout(Duration.ofMinutes(5))
                .connect())
        .isInstanceOf(NotAppliedException.class)
        .hasMessage(
            node(1) + " belongs to cluster '" + config.clusterId() + "', not to 'production'");
  }

  @Test
  void conditionsThatDoNotHoldAreAnswers() {
    assertThat(client.execute(Request.put("lock", "me").ifAbsent())).isPresent();
    assertThat(client.execute(Request.put("lock", "you").ifAbsent())).isEmpty();
    long revision = client.get("lock").orElseThrow().revision();
    assertThat(client.execute(Request.put("lock", "me again").ifRevision(revision))).isPresent();
    assertThat(client.execute(Request.delete("lock").ifRevision(revision))).isEmpty();
    Outcome<WriteResult> outcome =
        client.submit(Request.put("lock", "you").ifRevision(revision)).join();
    assertThat(outcome)
        .isInstanceOfSatisfying(
            Outcome.NotApplied.class,
            not -> assertThat(not.reason()).isEqualTo(Outcome.Reason.CONDITION));
    assertThat(client.delete("lock")).isTrue();
    assertThat(client.delete("lock")).isFalse();
    assertThat(client.execute(Request.put("lock", "you").ifPresent())).isEmpty();
  }

  @Test
  void countersCountWithinTheirBounds() {
    assertThat(client.add("stock", 3)).isEqualTo(3);
    Request.Add sale = Request.add("stock", -2);
    assertThat(client.execute(sale.between(0, 10)).map(AddResult::sum)).contains(1L);
    assertThat(client.execute(sale.between(0, 10))).isEmpty();
    assertThat(client.get("stock")).map(StoredValue::text).contains("1");
    client.put("stock", "none");
    assertThatThrownBy(() -> client.add("stock", 1))
        .isInstanceOfSatisfying(
            NotAppliedException.class,
            e -> assertThat(e.reason()).isEqualTo(Outcome.Reason.INVALID));
  }

  @Test
  void aTouchedSessionLivesOnAndAnInvitationIsTakenOnce() {
    Duration hour = Duration.ofHours(1);
    assertThat(client.touch("session", hour)).isFalse();
    assertThat(client.getAndTouch("session", hour)).isEmpty();
    long revision = client.put("session", "alice");
    assertThat(client.touch("session", hour)).isTrue();
    StoredValue session = client.getAndTouch("session", hour).orElseThrow();
    assertThat(session.text()).isEqualTo("alice");
    assertThat(session.revision()).isEqualTo(revision);
    assertThat(session.timeToLive()).contains(hour);
    assertThat(client.get("session").orElseThrow().timeToLive()).isPresent();
    Request.Touch renewal = Request.touch("session", hour);
    assertThat(client.execute(renewal.ifRevision(revision))).isPresent();
    assertThat(client.execute(renewal.ifRevision(revision + 1))).isEmpty();
    assertThat(client.getAndDelete("session").map(StoredValue::text)).contains("alice");
    assertThat(client.getAndDelete("session")).isEmpty();
  }

  @Test
  void bytesAreBytesAndKeysExpire() {
    byte[] key = {0, -1, 7};
    client.execute(Request.put(key, new byte[] {1, 2, 3}).ttl(Duration.ofHours(1)));
    StoredValue value = client.execute(Request.get(key)).orElseThrow();
    assertThat(value.bytes()).containsExactly(1, 2, 3);
    assertThat(value.timeToLive().orElseThrow())
        .isBetween(Duration.ofMinutes(59), Duration.ofHours(1));
    assertThat(client.execute(Request.get(key).byLease())).isPresent();
    assertThat(client.execute(Request.delete(key)).existed()).isTrue();
  }

  @Test
  void valuesOfEverySizeAreRead() {
    for (int size : new int[] {0, 32 << 10, (32 << 10) + 1, 1 << 20}) {
      byte[] value = new byte[size];
      Arrays.fill(value, (byte) size);
      client.execute(Request.put("large", value));
      assertThat(client.get("large").orElseThrow().bytes()).isEqualTo(value);
    }
  }

  /**
   * The transaction checkers must flag a half-applied batch, whether it is recorded as committed or
   * as refused.
   */
  @Test
  void theTransactionCheckersDetectAHalfAppliedBatch() {
    Bank bank = new Bank(Map.of("ann", 5L, "bob", 5L));
    client.executeAll(List.of(Request.add("ann", 5), Request.add("bob", 5)));
    client.executeAll(List.of(Request.add("ann", -10).between(0, 99), Request.add("bob", 10)));
    assertThat(bank.audit(Map.of("ann", client.add("ann", 0), "bob", client.add("bob", 0))))
        .containsExactly("the total is 20 instead of 10: {ann=5, bob=15}");

    for (boolean committed : List.of(true, false)) {
      TransactionRecorder recorder = new TransactionRecorder(System::nanoTime);
      List<String> keys = List.of("taken-" + committed, "free-" + committed);
      var first = recorder.begin(List.of(new Append(keys.getFirst(), "a")));
      client.put(keys.getFirst(), "a");
      first.committed();
      var batch = recorder.begin(keys.stream().map(key -> new Append(key, "b")).toList());
      client.executeAll(keys.stream().map(key -> Request.put(key, "b").ifAbsent()).toList());
      Runnable end = committed ? batch::committed : batch::refused;
      end.run();
      for (String key : keys) {
        var read = recorder.begin(List.of());
        read.committed(List.of(new Read(key, List.of(client.get(key).orElseThrow().text()))));
      }
      assertThat(SerializabilityChecker.check(recorder.history()).toString())
          .startsWith(committed ? "LOST: taken-true lacks b" : "FROM_REFUSED: free-false has b");
    }
  }

  /** The reader and the writer use one client, so they share its connections to the nodes. */
  @Test
  void aReaderOfManyLargeValuesDisturbsNobody() {
    client.execute(Request.put("large-read", new byte[1 << 20]));
    CompletableFuture<List<Outcome<Optional<StoredValue>>>> large =
        CompletableFuture.supplyAsync(
            () -> client.executeAll(Collections.nCopies(150, Request.get("large-read"))));
    int small = 0;
    do {
      List<Request.Put> puts =
          IntStream.range(0, 20).mapToObj(i -> Request.put("{large-read}" + i, "v")).toList();
      assertThat(client.withTimeout(Duration.ofSeconds(10)).executeAll(puts))
          .allMatch(Outcome.Applied.class::isInstance);
      small++;
    } while (!large.isDone());
    assertThat(small).isPositive();
    assertThat(large.join())
        .hasSize(150)
        .allMatch(outcome -> outcome.orElseThrow().orElseThrow().bytes().length == 1 << 20);
  }

  @Test
  void aScanGoesOverAllPagesOfAllGroups() {
    List<Request.Put> puts =
        IntStream.range(0, 2_500).mapToObj(i -> Request.put("scan-" + i, "v")).toList();
    assertThat(client.executeAll(puts)).hasSize(2_500).allMatch(Outcome.Applied.class::isInstance);
    assertThat(client.scan("scan-").map(StoredKey::text))
        .containsExactlyElementsOf(
            IntStream.range(0, 2_500).mapToObj(i -> "scan-" + i).sorted().toList());
    assertThat(client.scan(Request.scan("scan-").from("scan-42").to("scan-421").withValues()))
        .extracting(key -> key.text() + "=" + new String(key.value().orElseThrow(), UTF_8))
        .containsExactly("scan-42=v", "scan-420=v");
    assertThat(client.scan("scan-").limit(3)).hasSize(3);
    List<StoredKey> keys = new ArrayList<>();
    Request.Scan scan = Request.scan("scan-1").limit(100);
    Optional<KeyPage> page = Optional.of(client.execute(scan));
    while (page.isPresent()) {
      assertThat(page.get().keys()).hasSizeLessThanOrEqualTo(100);
      keys.addAll(page.get().keys());
      page = page.get().cursor().map(cursor -> client.execute(scan.after(cursor)));
    }
    assertThat(keys).hasSize(1_111);
    assertThat(client.scan("no such prefix")).isEmpty();
  }

  @Test
  void aWatchSeesEachChangeOnceAlsoWhenItIsContinued() {
    ShardedWatch watch = client.watch("watched-");
    List<String> seen = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      client.put("watched-" + i, "v" + i);
      client.put("unwatched-" + i, "v");
      client.delete("watched-" + i);
      if (i % 7 == 0) {
        watch.next(Duration.ofSeconds(10)).forEach(change -> seen.add(text(change)));
        watch = client.watch("watched-", watch.position());
      }
    }
    while (seen.size() < 40) {
      List<Change> changes = watch.next(Duration.ofSeconds(10));
      assertThat(changes).as("after %s", seen).isNotEmpty();
      changes.forEach(change -> seen.add(text(change)));
    }
    assertThat(watch.next(Duration.ofMillis(1))).isEmpty();
    for (int i = 0; i < 20; i++) {
      String key = "watched-" + i;
      assertThat(seen.stream().filter(change -> change.startsWith(key + " ")))
          .containsExactly(key + " v" + i, key + " deleted");
    }
  }

  @Test
  void aClosedWatchEndsAndCanBeContinued() {
    ShardedWatch watch = client.watch("closed-");
    assertThat(watch.next(Duration.ZERO)).isEmpty();
    watch.close();
    client.put("closed-1", "v");

    assertThatThrownBy(() -> watch.next(Duration.ZERO))
        .isInstanceOf(NotAppliedException.class)
        .hasMessageContaining("the watch is closed");
    assertThat(client.watch("closed-", watch.position()).next(Duration.ofSeconds(10))).hasSize(1);
  }

  private static String text(Change change) {
    return change.key()
        + (change instanceof Change.Put put ? " " + put.entry().text() : " deleted");
  }

  @Test
  void aBalancerSendsChangesAsEvents() throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI uri = URI.create(balancer() + "/v1/kv:watch?prefix=sent-");
      HttpResponse<Stream<String>> response =
          http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofLines());
      Iterator<String> lines = response.body().iterator();
      String id = lineWith("id: ", lines);
      // Libraries such as npm's eventsource drop a message without data, and its id with it.
      assertThat(lines.next()).isEqualTo("data: {\"changes\":[]}");
      client.put("sent-1", "one");
      assertThat(changes(lines))
          .contains("\"type\":\"put\",\"key\":\"sent-1\"", "\"value\":\"one\"");
      response.body().close();
      client.delete("sent-1");
      HttpRequest again = HttpRequest.newBuilder(uri).header("Last-Event-ID", id).build();
      HttpResponse<Stream<String>> resumed = http.send(again, HttpResponse.BodyHandlers.ofLines());
      Iterator<String> more = resumed.body().iterator();
      String changes = changes(more);
      if (!changes.contains("delete")) {
        changes += changes(more);
      }
      assertThat(changes).containsSubsequence("one", "\"type\":\"delete\",\"key\":\"sent-1\"");
      resumed.body().close();
      http.shutdownNow();
    }
  }

  private static String changes(Iterator<String> lines) {
    lineWith("event: changes", lines);
    return lineWith("data: ", lines);
  }

  private static String lineWith(String field, Iterator<String> lines) {
    while (true) {
      String line = lines.next();
      if (line.startsWith(field)) {
        return line.substring(field.length());
      }
    }
  }

  @Test
  void aScanThatIsNotConsumedReadsNoMorePages() {
    // The hash tag puts all keys in one slot, so each page takes one request.
    client.executeAll(
        IntStream.range(0, 2_500).mapToObj(i -> Request.put("{unread}" + i, "v")).toList());
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    Metrics.addRegistry(registry);
    try {
      Timer scans =
          registry.get("flotilla.client.requests").tags("op", "scan", "outcome", "applied").timer();
      Iterator<StoredKey> keys = client.scan("{unread}").iterator();
      for (int i = 0; i < 900; i++) {
        keys.next();
      }
      assertThat(scans.count()).isEqualTo(1);
      keys.forEachRemaining(key -> {});
      assertThat(scans.count()).isGreaterThan(2);
    } finally {
      Metrics.removeRegistry(registry);
    }
  }

  @Test
  void aWriteWithAnIdentityOfItsOwnTakesEffectOnceFromAnyClient() {
    assertThat(client.withIdentity("orders", 1).add("orders", 5)).isEqualTo(5);
    try (FlotillaClient other = FlotillaClient.connect(balancer())) {
      assertThat(other.withIdentity("orders", 2).add("orders", 5)).isEqualTo(10);
      assertThat(other.withIdentity("orders", 1).add("orders", 5)).isEqualTo(5);
    }
    assertThat(client.get("orders")).map(StoredValue::text).contains("10");
    List<Request.Add> twice = List.of(Request.add("orders", 1), Request.add("orders", 1));
    client.withIdentity("orders", 3).executeAll(twice);
    client.withIdentity("orders", 3).executeAll(twice);
    assertThat(client.get("orders")).map(StoredValue::text).contains("12");
  }

  @Test
  void aBlockingCallWhereAFutureCompletesIsRefusedBeforeItHasAnEffect() {
    Keyspace keyspace = client.keyspace();
    ShardedWatch watch = client.watch("refused");
    for (Runnable call :
        List.<Runnable>of(
            () -> client.add("refused", 1),
            () -> client.execute(Request.put("refused", "1").ifAbsent()),
            () -> client.executeAll(List.of(Request.add("refused", 1))),
            () -> keyspace.put("refused", "1"),
            () -> watch.next(Duration.ofSeconds(1)))) {
      CompletableFuture<Throwable> thrown = new CompletableFuture<>();
      onClientThread(() -> thrown.complete(catchThrowable(call::run)));
      assertThat(thrown.join()).isInstanceOf(IllegalStateException.class);
    }
    // Checks with writes, because the log orders them after any earlier write.
    assertThat(client.add("refused", 5)).isEqualTo(5);
    assertThat(keyspace.delete("refused")).isFalse();
  }

  @Test
  void aWatchThatResumesAheadOfTheLogSaysSo() {
    ShardedWatch watch = client.watch("ahead", "1:5000000,2:5000000");
    assertThatThrownBy(() -> watch.next(Duration.ofSeconds(30)))
        .isInstanceOf(NotAppliedException.class)
        .hasMessageContaining("ahead of the log");
    assertThatThrownBy(() -> client.keyspace().watch("ahead", 50_000).next(Duration.ofSeconds(30)))
        .isInstanceOf(NotAppliedException.class)
        .hasMessageContaining("ahead of the keyspace");
  }

  @Test
  void keysAreDeletedByPrefixInJavaAndOnTheCommandLine() {
    client.executeAll(
        IntStream.range(0, 2_400).mapToObj(i -> Request.put("gone/" + i % 2 + i, "v")).toList());
    client.put("gone", "stays");
    assertThatThrownBy(() -> client.deletePrefix("")).isInstanceOf(IllegalArgumentException.class);
    for (List<String> unclear : List.of(List.of("--prefix", ""), List.of("--all", "gone/"))) {
      assertThat(new CommandRun().run("delete", unclear.get(0), unclear.get(1), "-c", balancer()))
          .isEqualTo(ExitCode.USAGE);
    }

    assertThat(client.deletePrefix("gone/0")).isEqualTo(1_200);
    CommandRun run = new CommandRun();
    assertThat(run.run("delete", "--prefix", "gone/", "-c", balancer())).as(run.err()).isZero();
    assertThat(run.out()).isEqualTo("deleted 1200 keys\n");
    assertThat(client.scan("gone").map(StoredKey::text)).containsExactly("gone");
  }

  /**
   * Runs the action on a client thread. Retries if the future has already completed, because the
   * callback then runs on the caller's thread.
   */
  private static void onClientThread(Runnable action) {
    Thread caller = Thread.currentThread();
    client
        .submit(Request.get("k"))
        .thenRun(() -> {
          if (Thread.currentThread().equals(caller)) {
            onClientThread(action);
          } else {
            action.run();
          }
        });
  }

  @Test
  void aClosedClientSaysSo() {
    FlotillaClient closed = FlotillaClient.connect(node(1));
    closed.withTimeout(Duration.ofSeconds(1)).close();
    closed.put("k", "v");
    closed.close();
    assertThatThrownBy(() -> closed.withTimeout(Duration.ofMillis(200)).get("k"))
        .isInstanceOf(NotAppliedException.class);
  }

  @Test
  void requestsAreTimedInMicrometersGlobalRegistry() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    Metrics.addRegistry(registry);
    try {
      client.put("measured", "1");
      assertThat(
              registry
                  .get("flotilla.client.requests")
                  .tags("op", "put", "outcome", "applied")
                  .timer()
                  .count())
          .isPositive();
    } finally {
      Metrics.removeRegistry(registry);
    }
  }
}
