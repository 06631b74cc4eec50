package dev.flotilla.system.client;

import static dev.flotilla.system.client.GuardedCluster.TIMEOUT;
import static dev.flotilla.system.client.GuardedCluster.patient;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.AddResult;
import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.KeyspaceEntry;
import dev.flotilla.client.Leadership;
import dev.flotilla.client.Lease;
import dev.flotilla.client.Lock;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.client.StoredKey;
import dev.flotilla.client.Watch;
import dev.flotilla.client.WriteResult;
import dev.flotilla.client.shedlock.FlotillaLockProvider;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the Java client through balancers, as users with permissions for the prefix {@code shop/}.
 */
@Timeout(180)
@Tag("slow")
final class ClientWithTokenTest {
  @TempDir private static Path temp;
  private static GuardedCluster cluster;
  private static FlotillaClient ann;
  private static FlotillaClient bob;

  @BeforeAll
  static void start() throws IOException {
    cluster = new GuardedCluster(temp, 2);
    // Starts Spring at this balancer. The other balancer initially serves the client without
    // Spring.
    new HttpApi(URI.create(cluster.url()), TIMEOUT).send("GET", "/openapi.yaml");
    ann = cluster.connectAs("ann");
    bob = patient("http://127.0.0.1:" + cluster.port(1)).token("bob").connect();
  }

  @AfterEach
  void restoreRules() {
    cluster.enforce(GuardedCluster.table());
  }

  @AfterAll
  static void stop() {
    ann.close();
    bob.close();
    cluster.close();
  }

  private static void assertDenied(String message, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            NotAppliedException.class,
            refusal -> {
              assertThat(refusal.reason()).isEqualTo(Outcome.Reason.INVALID);
              assertThat(refusal.code()).isEqualTo(Outcome.Code.PERMISSION_DENIED);
            })
        .hasMessageStartingWith("permission denied: ")
        .hasMessageContaining(message);
  }

  @Test
  void aTransactionNeedsTheRightsOfEachOperation() {
    Request<?> txn = Request.txn(Request.put("shop/txn", "1"), Request.check("other").ifAbsent());

    assertThatThrownBy(() -> ann.execute(txn))
        .hasMessageStartingWith("operation 1 (check 'other'): permission denied");
    ann.transact(tx -> {
      tx.put("shop/txn", tx.get("shop/txn").isPresent() ? "half" : "whole");
      return null;
    });

    assertThat(bob.get("shop/txn").orElseThrow().text()).isEqualTo("whole");
  }

  private static List<String> next(int count, Function<Duration, List<Change>> watch) {
    List<String> seen = new ArrayList<>();
    while (seen.size() < count) {
      for (Change change : watch.apply(TIMEOUT)) {
        seen.add(change.key() + (change instanceof Change.Put put ? "=" + put.entry().text() : ""));
      }
    }
    return seen;
  }

  @Test
  void eachOperationOnAKeyWorksInsideThePrefix() {
    long revision = ann.put("shop/k", "1");
    assertThat(cluster.direct.get("shop/k").orElseThrow().revision()).isEqualTo(revision);
    assertThat(ann.execute(Request.put("shop/k", "x").ifAbsent())).isEmpty();
    assertThat(ann.execute(Request.put("shop/k", "x").ifRevision(revision + 1))).isEmpty();
    assertThat(ann.execute(Request.put("shop/none", "x").ifPresent())).isEmpty();
    assertThat(ann.execute(Request.put("shop/k", "2").ifRevision(revision))).isPresent();
    assertThat(ann.add("shop/k", 3)).isEqualTo(5);
    assertThat(ann.execute(Request.add("shop/k", 1).between(0, 5))).isEmpty();
    assertThat(ann.get("shop/k").orElseThrow().timeToLive()).isEmpty();
    assertThat(ann.touch("shop/k", Duration.ofHours(1))).isTrue();
    assertThat(ann.getAndTouch("shop/k", Duration.ofHours(2)).orElseThrow().text()).isEqualTo("5");
    assertThat(ann.execute(Request.get("shop/k").stale()).orElseThrow().timeToLive().orElseThrow())
        .isBetween(Duration.ofMinutes(90), Duration.ofHours(2));
    assertThat(ann.getAndDelete("shop/k").orElseThrow().text()).isEqualTo("5");
    assertThat(ann.delete("shop/k")).isFalse();
    assertThat(ann.get("shop/k")).isEmpty();
    assertThat(ann.unavailableGroups()).isEmpty();
  }

  @Test
  void eachOperationIsRefusedOutsideThePrefixAndAudited() {
    cluster.direct.put("shopping", "1");
    cluster.direct.keyspace().put("shopping", "1");
    Keyspace keyspace = ann.keyspace();
    String write = "the key 'shopping' is outside the prefixes that ann may write";
    String read = "the key 'shopping' is outside the prefixes that ann may read";
    String range = "the keys from 'shop' on reach outside the prefixes that ann may read";
    assertDenied(write, () -> ann.put("shopping", "2"));
    assertDenied(write, () -> ann.delete("shopping"));
    assertDenied(write, () -> ann.add("shopping", 1));
    assertDenied(write, () -> ann.touch("shopping", Duration.ofMillis(1)));
    assertDenied(write, () -> ann.getAndDelete("shopping"));
    assertDenied(write, () -> keyspace.put("shopping", "2"));
    assertDenied(write, () -> keyspace.delete("shopping"));
    assertDenied(read, () -> ann.get("shopping"));
    assertDenied(read, () -> keyspace.get("shopping"));
    assertDenied(range, () -> ann.scan("shop"));
    assertDenied(range, () -> ann.deletePrefix("shop"));
    assertDenied(range, () -> ann.watch("shop"));
    assertDenied(range, () -> ann.watch("shop", "1:1").next(TIMEOUT));
    assertDenied(range, () -> keyspace.list("shop"));
    assertDenied(range, () -> keyspace.watch("shop", 1).next(TIMEOUT));
    assertDenied("a request for all keys reaches outside the prefixes", ann::deleteAll);
    assertDenied("outside the prefixes", () -> keyspace.lock("shopping"));
    assertDenied("outside the prefixes", () -> keyspace.elect("shopping", "me"));
    assertDenied("outside the prefixes", () -> keyspace.leader("shopping"));
    assertThat(cluster.direct.get("shopping").orElseThrow().text()).isEqualTo("1");
    assertThat(cluster.direct.keyspace().list("shopping"))
        .extracting(KeyspaceEntry::text)
        .containsExactly("1");
    ann.put("shop/audited", "");
    Awaitility.await()
        .untilAsserted(() ->
            assertThat(cluster.audit)
                .anyMatch(line -> line.matches(".*\"denied\".*ann@.*shopping.*"))
                .anyMatch(line -> line.matches(".*\"operation\".*ann@.*shop/audited.*")));
  }

  @Test
  void aRoleCanBeDeniedDeletesByPrefix() {
    ann.put("shop/kept/1", "a");
    var table = GuardedCluster.table();
    table.getRolesBuilder(0).setDenyMassDeletion(true);
    cluster.enforce(table);

    assertDenied("a role of ann is denied mass deletion", () -> ann.deletePrefix("shop/kept/"));
    assertThat(ann.get("shop/kept/1")).isPresent();
  }

  @Test
  void deletesByPrefixAreEventsAtAnotherBalancer() throws Exception {
    bob.deletePrefix("shop/gone/");
    cluster.direct.deletePrefix("shop/gone/");

    HttpRequest events =
        HttpRequest.newBuilder(URI.create(cluster.url() + "/api/events"))
            .header("Authorization", "Bearer admin")
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (String caller : List.of("bob@127.0.0.1", "127.0.0.1")) {
        try (Stream<String> lines = http.send(events, HttpResponse.BodyHandlers.ofLines()).body()) {
          String event =
              lines
                  .filter(line -> line.contains("Z " + caller + " began a delete by prefix"))
                  .findFirst()
                  .orElseThrow();
          assertThat(event).contains("mass-deletion").doesNotContain("shop/");
        }
      }
    }
  }

  @Test
  void aReaderReadsAndDoesNotWrite() {
    ann.put("shop/read/1", "a");
    try (FlotillaClient reader = cluster.connectAs("reader")) {
      assertDenied("reader may write", () -> reader.put("shop/read/1", "b"));
      assertDenied("reader may write", () -> reader.deletePrefix("shop/read/"));
      assertThat(reader.get("shop/read/1").orElseThrow().text()).isEqualTo("a");
    }
  }

  @Test
  void batchesScansAndDeletesSpanPages() {
    List<Request.Put> puts = new ArrayList<>();
    IntStream.range(0, 1_200).forEach(i -> puts.add(Request.put("shop/many/" + i, "v" + i)));
    puts.add(600, Request.put("outside", ""));
    List<Outcome<WriteResult>> outcomes = ann.executeAll(puts);
    assertDenied("'outside'", outcomes.remove(600)::orElseThrow);
    assertThat(outcomes).allMatch(Outcome.Applied.class::isInstance);
    List<StoredKey> keys = ann.scan(Request.scan("shop/many/").withValues()).toList();
    assertThat(keys).hasSize(1_200).extracting(StoredKey::text).isSorted();
    assertThat(keys.getFirst().value().orElseThrow()).asString().isEqualTo("v0");
    assertThat(ann.deletePrefix("shop/many/")).isEqualTo(1_200);
  }

  /** Sends more concurrent writes than one client's retry session can hold. */
  @Test
  void manyConcurrentWritesOfOneKeyTakeEffectOnceEach() {
    List<CompletableFuture<Outcome<AddResult>>> adds =
        IntStream.range(0, 2_000).mapToObj(_ -> ann.submit(Request.add("shop/hot", 1))).toList();
    assertThat(adds.stream().map(add -> add.join().orElseThrow().sum()).distinct()).hasSize(2_000);
    assertThat(ann.get("shop/hot").orElseThrow().text()).isEqualTo("2000");
  }

  @Test
  void theLargestValuePassesAndLargerOnesAreInvalid() {
    byte[] largest = new byte[1 << 20];
    largest[largest.length - 1] = 7;
    ann.execute(Request.put("shop/large", largest));
    assertThat(ann.get("shop/large").orElseThrow().bytes()).isEqualTo(largest);
    for (int bytes : List.of(largest.length + 1, 20 << 20)) {
      assertThat(ann.submit(Request.put("shop/large", new byte[bytes])).join())
          .isInstanceOfSatisfying(
              Outcome.NotApplied.class,
              refused -> {
                assertThat(refused.reason()).isEqualTo(Outcome.Reason.INVALID);
                assertThat(refused.code()).isEqualTo(Outcome.Code.TOO_LARGE);
              });
    }
  }

  @Test
  void aRestoredRevisionLeavesRoomForOtherUsersKeys() {
    assertThat(ann.execute(Request.put("shop/old", "").restoreRevision(1 << 20)).revision())
        .isEqualTo(1 << 20);
    assertDenied(
        "2^52", () -> ann.execute(Request.put("shop/old", "").restoreRevision((1L << 53) - 1)));
  }

  @Test
  void theKeyspaceIsWrittenListedAndWatched() {
    Keyspace keyspace = ann.keyspace();
    Watch watch = keyspace.watch("shop/config/");
    assertThat(watch.next(Duration.ofMillis(20))).isEmpty();
    keyspace.put("shop/config/a", "1");
    cluster.direct.keyspace().put("secret", "s");
    try (Lease lease = keyspace.lease(Duration.ofMinutes(5))) {
      keyspace.put("shop/config/b", "2", lease);
      assertThat(keyspace.list("shop/config/"))
          .extracting(KeyspaceEntry::text)
          .containsExactly("1", "2");
    }
    assertThat(keyspace.delete("shop/config/a")).isTrue();
    assertThat(next(4, watch::next))
        .containsExactly("shop/config/a=1", "shop/config/b=2", "shop/config/b", "shop/config/a");
  }

  @Test
  void usersOfTwoBalancersTakeTurnsInLocksAndElections() {
    CompletableFuture<Lock> second;
    long token;
    try (Lock first = ann.keyspace().lock("shop/job")) {
      token = first.token();
      assertThat(bob.keyspace().lock("shop/job", Duration.ZERO)).isEmpty();
      second =
          CompletableFuture.supplyAsync(
              () -> bob.keyspace().lock("shop/job"), Thread::startVirtualThread);
      Awaitility.await().until(() -> ann.keyspace().list("shop/job/").size() == 2);
      assertThat(second).isNotDone();
    }
    try (Lock lock = second.join()) {
      assertThat(lock.token()).isGreaterThan(token);
    }
    try (Leadership leadership = ann.keyspace().elect("shop/boss", "ann")) {
      leadership.proclaim("Ann");
      assertThat(bob.keyspace().leader("shop/boss").orElseThrow().text()).isEqualTo("Ann");
    }
    assertThat(bob.keyspace().leader("shop/boss")).isEmpty();
  }

  @Test
  void shedLockKeepsItsKeysBelowAPrefix() {
    LockConfiguration task =
        new LockConfiguration(Instant.now(), "report", Duration.ofHours(1), Duration.ZERO);
    SimpleLock held = new FlotillaLockProvider(ann, "shop/tasks/").lock(task).orElseThrow();
    assertThat(new FlotillaLockProvider(bob, "shop/tasks/").lock(task)).isEmpty();
    assertThat(ann.get("shop/tasks/report")).isPresent();
    held.unlock();
    assertThat(ann.get("shop/tasks/report")).isEmpty();
    assertDenied("'shedlock/report'", () -> new FlotillaLockProvider(ann).lock(task));
  }

  @Test
  void anIdentityHoldsAtEveryBalancerAndBelongsToItsUser() {
    try (FlotillaClient elsewhere =
        patient("http://127.0.0.1:" + cluster.port(1)).token("ann").connect()) {
      assertThat(ann.withIdentity("order", 7).add("shop/stock", 1)).isEqualTo(1);
      assertThat(bob.withIdentity("order", 7).add("shop/stock", 1)).isEqualTo(2);
      assertThat(elsewhere.withIdentity("order", 7).add("shop/stock", 1)).isEqualTo(1);
      assertThat(ann.get("shop/stock").orElseThrow().text()).isEqualTo("2");
    }
  }

  @ParameterizedTest(name = "the first balancer {0}")
  @ValueSource(strings = {"stops", "hangs"})
  void aWriteWhoseAnswerIsLostIsRepeatedAtAnotherBalancerAndTakesEffectOnce(String fault)
      throws IOException {
    String key = "shop/once/" + fault;
    try (Relay one = new Relay(cluster.port(0));
        Relay two = new Relay(cluster.port(1));
        FlotillaClient client = patient(one.url(), two.url()).token("ann").connect()) {
      one.losesAnswers = true;
      two.losesAnswers = true;
      CompletableFuture<Outcome<AddResult>> add = client.submit(Request.add(key, 1));
      Awaitility.await().until(() -> ann.get(key).isPresent() && (one.hasLost || two.hasLost));
      Relay failed = one.hasLost ? one : two;
      Relay other = failed == one ? two : one;
      other.losesAnswers = false;
      if (fault.equals("stops")) {
        failed.close();
      }
      assertThat(add.join().orElseThrow().sum()).isEqualTo(1);
      assertThat(client.get(key).orElseThrow().text()).isEqualTo("1");
    }
  }

  @Test
  void aWriteWhoseAnswerIsLostIsNotRepeatedAsAnotherUserAndStaysUnknownAfterARefusal()
      throws IOException {
    for (String nextToken : List.of("bob", "withdrawn")) {
      AtomicReference<String> token = new AtomicReference<>("ann");
      String key = "shop/unknown/" + nextToken;
      try (Relay relay = new Relay(cluster.port(0));
          FlotillaClient client = patient(relay.url()).token(token::get).connect()) {
        relay.losesAnswers = true;
        CompletableFuture<Outcome<AddResult>> add = client.submit(Request.add(key, 1));
        Awaitility.await().until(() -> ann.get(key).isPresent() && relay.hasLost);
        token.set(nextToken);
        relay.cut();
        assertThat(add.join()).isInstanceOf(Outcome.Unknown.class);
        token.set("bob");
        assertThat(client.add(key, 1)).isEqualTo(2);
      }
    }
  }

  @Test
  void aWatchContinuesAtAnotherBalancerWithEachChangeOnce() throws IOException {
    try (Relay one = new Relay(cluster.port(0));
        Relay two = new Relay(cluster.port(1));
        FlotillaClient client = patient(one.url(), two.url()).token("ann").connect();
        ShardedWatch watch = client.watch("shop/seen/")) {
      for (int i = 0; i < 3; i++) {
        cluster.direct.put("secret", "s");
        ann.put("shop/seen/k", "v" + i);
        assertThat(next(1, watch::next)).containsExactly("shop/seen/k=v" + i);
        one.cut();
        two.cut();
      }
      ann.delete("shop/seen/k");
      try (ShardedWatch resumed = bob.watch("shop/seen/", watch.position())) {
        assertThat(next(1, resumed::next)).containsExactly("shop/seen/k");
      }
      assertThatThrownBy(() -> bob.watch("shop/seen/", "1:999999999").next(TIMEOUT))
          .hasMessageContaining("ahead of the log");
    }
  }

  @Test
  void watchesAndRequestsEndWithTheToken() {
    cluster.enforce(GuardedCluster.table().addUsers(GuardedCluster.user("guest", "reader")));
    try (FlotillaClient guest = cluster.connectAs("guest");
        ShardedWatch sharded = guest.watch("shop/guest/")) {
      Watch ordered = guest.keyspace().watch("shop/guest/");
      ann.put("shop/guest/1", "a");
      assertThat(next(1, sharded::next)).containsExactly("shop/guest/1=a");
      cluster.enforce(GuardedCluster.table());
      ann.put("shop/guest/2", "b");
      ann.keyspace().put("shop/guest/2", "b");
      assertDenied("the token is unknown", () -> sharded.next(TIMEOUT));
      assertDenied("the token is unknown", () -> ordered.next(TIMEOUT));
      assertDenied("the token is unknown", () -> guest.get("shop/guest/2"));
    }
  }

  @Test
  void aRateLimitSlowsTheClientDown() {
    try (FlotillaClient slow = cluster.connectAs("slow")) {
      long startNanos = System.nanoTime();
      slow.executeAll(IntStream.range(0, 3).mapToObj(_ -> Request.add("shop/slow", 1)).toList())
          .forEach(Outcome::orElseThrow);
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThan(Duration.ofMillis(900));
      assertThat(ann.get("shop/slow").orElseThrow().text()).isEqualTo("3");
    }
  }

  @Test
  void aClientKeepsWorkingWhenAccessIsEnabled() {
    cluster.enforce(GuardedCluster.table().setEnabled(false));
    try (FlotillaClient early = cluster.connectAs("ann");
        FlotillaClient anonymous = patient(cluster.url()).throughBalancers().connect()) {
      assertThat(anonymous.withIdentity("early", 1).add("shop/early", 1)).isEqualTo(1);
      assertThat(cluster.direct.withIdentity("early", 1).add("shop/early", 1)).isEqualTo(1);
      cluster.enforce(GuardedCluster.table());
      assertThat(early.add("shop/early", 1)).isEqualTo(2);
      assertDenied("send a token", () -> anonymous.add("shop/early", 1));
    }
  }

  @Test
  void aWrongTokenAddressOrClusterIsNamedAtOnce() {
    assertDenied("the token is unknown", () -> cluster.connectAs("nobody"));
    assertThatThrownBy(() -> patient(cluster.node()).connect())
        .hasMessageContaining("Log in with a token");
    assertThatThrownBy(() -> patient(cluster.url()).token("ann").clusterId("other").connect())
        .hasMessageContaining("not to 'other'");
    assertThatThrownBy(() -> patient(cluster.url()).token("two secrets"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageNotContaining("secrets");
  }

  @Test
  void commandsNeedOnlyAToken() throws IOException {
    ann.put("shop/export/k", "v");
    Path export = temp.resolve("export.jsonl");
    Files.writeString(export, run(ExitCode.DONE, "export", "shop/export/").out());
    assertThat(run(ExitCode.FAILED, "export").err()).contains("permission denied");
    ann.delete("shop/export/k");
    assertThat(run(ExitCode.FAILED, "import", export.toString()).err())
        .contains("unknown: whether a quota evicts", "--skip-quota-check");
    ann.delete("shop/export/k");
    run(ExitCode.DONE, "import", export.toString(), "--skip-quota-check");
    assertThat(ann.get("shop/export/k").orElseThrow().text()).isEqualTo("v");
    String revision = Long.toString(ann.keyspace().put("shop/cli/k", "w"));
    assertThat(run(ExitCode.DONE, "watch", "shop/cli/", "--from", revision, "--count", "1").out())
        .contains("put shop/cli/k w");
    try (Leadership _ = bob.keyspace().elect("shop/cli/boss", "bob")) {
      assertThat(run(ExitCode.DONE, "elect", "shop/cli/boss").out()).contains("bob");
      run(ExitCode.COMPARE_FAILED, "lock", "--wait", "1ms", "shop/cli/boss");
    }
    for (String command : List.of("export", "watch", "elect", "lock")) {
      assertThat(run(ExitCode.FAILED, command, "other").err()).contains("outside the prefixes");
    }
  }

  private static CommandRun run(int exitCode, String... command) throws IOException {
    Path token = Files.writeString(temp.resolve("token"), "ann\n");
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(
        List.of("-c", cluster.url(), "--token-file", token.toString(), "--timeout", "1m"));
    CommandRun run = new CommandRun();
    assertThat(run.run(arguments.toArray(String[]::new))).as(run.err()).isEqualTo(exitCode);
    return run;
  }

  @Nested
  final class CallsThatTheClientNeverSends extends ExchangeRefusals {
    CallsThatTheClientNeverSends() {
      super(cluster);
    }
  }

  @Nested
  final class InSpringBoot extends StarterWithToken {
    InSpringBoot() {
      super(cluster);
    }
  }
}
