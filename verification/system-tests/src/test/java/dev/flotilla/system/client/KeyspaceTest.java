package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.KeyspaceEntry;
import dev.flotilla.client.Leadership;
import dev.flotilla.client.Lease;
import dev.flotilla.client.Lock;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Watch;
import dev.flotilla.client.shedlock.FlotillaLockProvider;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.system.cluster.SmallCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Locks, elections, leases and watches of the Java client, on a real group in this JVM. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("slow")
class KeyspaceTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  @TempDir private static Path temp;
  private static SmallCluster cluster;
  private static FlotillaClient client;
  private static Keyspace keyspace;

  @BeforeAll
  static void start() throws Exception {
    cluster = new SmallCluster(temp);
    client = connect();
    keyspace = client.keyspace();
  }

  private static FlotillaClient connect() {
    return connect(Duration.ofSeconds(30));
  }

  private static FlotillaClient connect(Duration timeout) {
    return FlotillaClient.builder(cluster.node).timeout(timeout).connect();
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  private static List<String> texts(List<KeyspaceEntry> entries) {
    return entries.stream().map(entry -> entry.key() + "=" + entry.text()).toList();
  }

  @Test
  void keysAreListedInOrder() {
    keyspace.put("list/b", "2");
    keyspace.put("list/a", "1");
    keyspace.put("lisu", "no");
    assertThat(texts(keyspace.list("list/"))).containsExactly("list/a=1", "list/b=2");
    assertThat(keyspace.get("list/a").orElseThrow().text()).isEqualTo("1");
    assertThat(keyspace.delete("list/a")).isTrue();
    assertThat(keyspace.delete("list/a")).isFalse();
    assertThat(keyspace.get("list/a")).isEmpty();
  }

  @Test
  void aWatchReturnsEachChangeOnceInOrder() {
    Watch watch = keyspace.watch("watch/");
    long first = watch.revision();
    for (int i = 0; i < 50; i++) {
      keyspace.put("watch/k", Integer.toString(i));
      keyspace.put("other", "x");
    }
    keyspace.delete("watch/k");
    for (Watch reader : List.of(watch, keyspace.watch("watch/", first))) {
      List<Change> seen = new ArrayList<>();
      while (seen.size() < 51) {
        seen.addAll(reader.next(TIMEOUT));
      }
      assertThat(seen.subList(0, 50))
          .extracting(change -> ((Change.Put) change).entry().text())
          .containsExactlyElementsOf(
              java.util.stream.IntStream.range(0, 50).mapToObj(Integer::toString).toList());
      assertThat(seen.getLast()).isInstanceOf(Change.Deleted.class);
      assertThat(reader.next(Duration.ofMillis(50))).isEmpty();
      assertThat(reader.revision()).isGreaterThan(seen.getLast().revision());
    }
  }

  @Test
  void aWatchWaits() {
    Watch watch = keyspace.watch("later");
    CompletableFuture<List<Change>> news = CompletableFuture.supplyAsync(() -> watch.next(TIMEOUT));
    long revision = keyspace.put("later", "now");
    assertThat(news.join()).extracting(Change::revision).containsExactly(revision);
  }

  @Test
  void aWatchThatIsFarBehindDoesNotWaitForNews() {
    Watch watch = keyspace.watch("behind/");
    for (int round = 0; round < 3; round++) {
      List<CompletableFuture<Long>> puts = new ArrayList<>();
      for (int i = 0; i < 500; i++) {
        String key = "behind/" + i;
        puts.add(inBackground(() -> keyspace.put(key, "x")));
      }
      puts.forEach(CompletableFuture::join);
    }
    List<Change> seen = new ArrayList<>(watch.next(Duration.ZERO));
    seen.addAll(watch.next(Duration.ZERO));
    assertThat(seen).hasSize(1_500).extracting(Change::revision).isSorted().doesNotHaveDuplicates();
    assertThat(watch.next(Duration.ZERO)).isEmpty();
  }

  @Test
  void aCallerThatWaitsForChangesKeepsNobodyWaiting() {
    try (FlotillaClient crowded = connect(Duration.ofSeconds(4))) {
      Keyspace shared = crowded.keyspace();
      List<CompletableFuture<List<Change>>> news = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        Watch watch = shared.watch("crowd/");
        news.add(inBackground(() -> watch.next(TIMEOUT)));
      }
      for (int i = 0; i < 300; i++) {
        assertThat(shared.get("crowd/a")).isEmpty();
      }
      long revision = shared.put("crowd/a", "x");
      assertThat(news)
          .allSatisfy(
              each -> assertThat(each.join()).extracting(Change::revision).contains(revision));
    }
  }

  private static <T> CompletableFuture<T> inBackground(Supplier<T> action) {
    return CompletableFuture.supplyAsync(action, task -> Thread.ofVirtual().start(task));
  }

  @Test
  void keysGoWithTheirLease() {
    Watch watch = keyspace.watch("leased");
    try (Lease lease = keyspace.lease(Duration.ofSeconds(5))) {
      keyspace.put("leased", "x", lease);
      assertThat(lease.isAlive()).isTrue();
      assertThat(keyspace.get("leased")).isPresent();
    }
    assertThat(keyspace.get("leased")).isEmpty();
    assertThat(watch.next(TIMEOUT)).isNotEmpty();
  }

  @Test
  void aLeaseIsRenewedUntilItsProcessIsGone() {
    FlotillaClient mortal = connect();
    Lease lease = mortal.keyspace().lease(Duration.ofSeconds(2));
    long written = mortal.keyspace().put("mortal", "x", lease);
    Watch watch = keyspace.watch("mortal", written + 1);
    assertThat(watch.next(Duration.ofSeconds(4))).as("renewed").isEmpty();
    mortal.close();
    assertThat(watch.next(TIMEOUT)).singleElement().isInstanceOf(Change.Deleted.class);
    assertThatThrownBy(() -> keyspace.put("mortal", "y", lease))
        .isInstanceOf(NotAppliedException.class)
        .hasMessage("the lease has ended");
  }

  @Test
  void aLockHasOneHolderAndGrowingTokens() {
    List<Long> tokens = Collections.synchronizedList(new ArrayList<>());
    int[] inside = {0};
    List<CompletableFuture<Void>> workers = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      workers.add(
          CompletableFuture.runAsync(
              () -> {
                try (Lock lock = keyspace.lock("locks/a")) {
                  assertThat(++inside[0]).isEqualTo(1);
                  tokens.add(lock.token());
                  assertThat(lock.isHeld()).isTrue();
                  assertThat(keyspace.lock("locks/a", Duration.ZERO)).isEmpty();
                  inside[0]--;
                }
              },
              task -> Thread.ofVirtual().start(task)));
    }
    workers.forEach(CompletableFuture::join);
    assertThat(tokens).hasSize(8).isSorted().doesNotHaveDuplicates();
    assertThat(keyspace.list("locks/a/")).isEmpty();
  }

  @Test
  void aCallerThatGivesUpLeavesTheQueue() {
    try (Lock _ = keyspace.lock("locks/b")) {
      assertThat(keyspace.lock("locks/b", Duration.ofMillis(100))).isEmpty();
      assertThat(keyspace.list("locks/b/")).hasSize(1);
    }
    try (Lock lock = keyspace.lock("locks/b", Duration.ZERO).orElseThrow()) {
      assertThat(lock.isHeld()).isTrue();
    }
  }

  @Test
  void etcdsClientsQueueForTheSameLocks() throws Exception {
    HttpRequest lock =
        HttpRequest.newBuilder(URI.create(cluster.etcd + "/v3/lock/lock"))
            .POST(BodyPublishers.ofString("{\"name\":\"bG9ja3MvYw==\"}"))
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      CompletableFuture<HttpResponse<String>> waiting;
      try (Lock _ = keyspace.lock("locks/c")) {
        CompletableFuture<?> gone = http.sendAsync(lock, BodyHandlers.ofString());
        await().until(() -> keyspace.list("locks/c/").size() == 2);
        gone.cancel(true);
        await().until(() -> keyspace.list("locks/c/").size() == 1);
        waiting = http.sendAsync(lock, BodyHandlers.ofString());
        await().until(() -> keyspace.list("locks/c/").size() == 2);
        assertThat(waiting).isNotDone();
      }
      assertThat(waiting.get().statusCode()).isEqualTo(200);
      assertThat(keyspace.lock("locks/c", Duration.ZERO)).isEmpty();
    }
  }

  @Test
  void aLockIsApartFromThoseWhoseNamesBeginAlike() {
    try (Lock _ = keyspace.lock("locks/i/j");
        Lock lock = keyspace.lock("locks/i", Duration.ZERO).orElseThrow()) {
      assertThat(lock.isHeld()).isTrue();
      assertThat(keyspace.lock("locks/i", Duration.ZERO)).isEmpty();
    }
    try (Leadership _ = keyspace.elect("elections/b/c", "other")) {
      assertThat(keyspace.leader("elections/b")).isEmpty();
    }
  }

  @Test
  void aPlainKeyBelowTheNameIsNeitherHolderNorLeader() {
    keyspace.put("locks/job/last-run", "yesterday");
    keyspace.put("locks/job/2024", "done");
    assertThat(keyspace.leader("locks/job")).isEmpty();
    try (Lock lock = keyspace.lock("locks/job", Duration.ZERO).orElseThrow()) {
      assertThat(lock.timeLeft()).isPositive();
    }
  }

  @Test
  void anInterruptedThreadReleasesItsLockBeforeItsClientCloses() {
    for (int i = 0; i < 5; i++) {
      try (FlotillaClient own = connect();
          Lock _ = own.keyspace().lock("locks/k")) {
        Thread.currentThread().interrupt();
      } finally {
        assertThat(Thread.interrupted()).as("the interrupt is kept").isTrue();
      }
      assertThat(keyspace.list("locks/k/")).isEmpty();
    }
  }

  @Test
  void aClientThatClosesReleasesWhatItHolds() {
    try (FlotillaClient own = connect()) {
      own.keyspace().lock("locks/l");
      own.keyspace().put("locks/l/service", "up", own.keyspace().lease(TIMEOUT));
    }
    assertThat(keyspace.list("locks/l/")).isEmpty();
  }

  @Test
  void aHolderLearnsThatItsKeyWasDeleted() throws Exception {
    try (Lock lock = keyspace.lock("locks/m")) {
      keyspace.delete(queue("locks/m", 1).getFirst());
      lock.ended().get(30, TimeUnit.SECONDS);
      assertThat(lock.isHeld()).isFalse();
      assertThat(lock.timeLeft()).isZero();
    }
  }

  @Test
  void shedLockLocksAndUnlocksOnAnInterruptedThread() {
    LockConfiguration task =
        new LockConfiguration(Instant.now(), "interrupted", Duration.ofHours(1), Duration.ZERO);
    Thread.currentThread().interrupt();
    try {
      new FlotillaLockProvider(client).lock(task).orElseThrow().unlock();
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
    assertThat(client.get("shedlock/interrupted")).isEmpty();
  }

  @Test
  void whatHttpRefusesIsRefusedHereToo() {
    String half = "a\ud83d";
    List<ThrowingCallable> calls =
        List.of(
            () -> client.put(half, "v"),
            () -> client.put("k", half),
            () -> client.scan(half),
            () -> keyspace.put(half, "v"),
            () -> keyspace.put("k", half),
            () -> keyspace.lock(half),
            () -> keyspace.watch(half),
            () -> client.withIdentity("", 1),
            () -> client.withIdentity("user\nid", 1),
            () -> client.withIdentity("n".repeat(257), 1));
    assertThat(calls)
        .allSatisfy(call -> assertThatThrownBy(call).isInstanceOf(IllegalArgumentException.class));
    assertThat(client.get("k".repeat(5_000))).isEmpty();
    assertThatThrownBy(() -> client.delete("k".repeat(5_000))).hasMessageContaining("too long");
    assertThatThrownBy(() -> client.touch("k", Duration.ofSeconds(Long.MAX_VALUE)))
        .hasMessageContaining("out of range");
    assertThat(client.get("\ud83d\ude00")).isEmpty();
  }

  /**
   * Waits until the lock has {@code size} contenders, including its holder, and returns their keys
   * in order of arrival.
   */
  private static List<String> queue(String name, int size) {
    await().atMost(TIMEOUT).until(() -> keyspace.list(name + "/").size() == size);
    return keyspace.list(name + "/").stream()
        .sorted(Comparator.comparing(KeyspaceEntry::createRevision))
        .map(KeyspaceEntry::key)
        .toList();
  }

  @Test
  void anInterruptEndsTheWait() {
    CompletableFuture<Lock> second = new CompletableFuture<>();
    try (Lock _ = keyspace.lock("locks/e")) {
      Thread waiter =
          Thread.ofPlatform()
              .start(() -> {
                try {
                  second.complete(keyspace.lock("locks/e"));
                } catch (NotAppliedException e) {
                  second.completeExceptionally(e);
                }
              });
      queue("locks/e", 2);
      waiter.interrupt();
      assertThatThrownBy(() -> second.get(30, TimeUnit.SECONDS))
          .hasMessageContaining("interrupted");
      assertThat(queue("locks/e", 1)).hasSize(1);
    }
  }

  @Test
  void theEndOfTheClientEndsTheWait() {
    try (Lock _ = keyspace.lock("locks/f")) {
      FlotillaClient other = connect();
      Lock lost = other.keyspace().lock("locks/g");
      CompletableFuture<Lock> second = inBackground(() -> other.keyspace().lock("locks/f"));
      queue("locks/f", 2);
      other.close();
      assertThatThrownBy(() -> second.get(30, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NotAppliedException.class);
      assertThat(lost.ended()).isCompleted();
      assertThat(lost.isHeld()).isFalse();
    }
  }

  @Test
  void aCallerThatLosesThePlaceQueuesAgain() throws Exception {
    CompletableFuture<Lock> second;
    try (Lock _ = keyspace.lock("locks/h")) {
      second = inBackground(() -> keyspace.lock("locks/h"));
      String place = queue("locks/h", 2).getLast();
      revokeLease(Long.parseLong(place.substring("locks/h/".length()), 16));
      await().atMost(TIMEOUT).until(() -> !queue("locks/h", 2).contains(place));
      assertThat(second).isNotDone();
    }
    try (Lock lock = second.get(30, TimeUnit.SECONDS)) {
      assertThat(lock.isHeld()).isTrue();
    }
  }

  /** Revokes the lease through the etcd API, as an operator would. */
  private static void revokeLease(long id) throws Exception {
    HttpRequest revoke =
        HttpRequest.newBuilder(URI.create(cluster.etcd + "/v3/lease/revoke"))
            .POST(BodyPublishers.ofString("{\"ID\":\"" + id + "\"}"))
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      assertThat(http.send(revoke, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
    }
  }

  @Test
  void theNextCandidateIsElectedWhenTheLeaderResigns() {
    CompletableFuture<Leadership> second;
    try (Leadership first = keyspace.elect("elections/a", "one")) {
      assertThat(keyspace.leader("elections/a").orElseThrow().text()).isEqualTo("one");
      second = CompletableFuture.supplyAsync(() -> keyspace.elect("elections/a", "two"));
      first.proclaim("uno");
      assertThat(keyspace.leader("elections/a").orElseThrow().text()).isEqualTo("uno");
      assertThat(first.isHeld()).isTrue();
    }
    try (Leadership next = second.join()) {
      assertThat(keyspace.leader("elections/a").orElseThrow().text()).isEqualTo("two");
      assertThat(next.token())
          .isEqualTo(keyspace.leader("elections/a").orElseThrow().createRevision());
    }
    assertThat(keyspace.leader("elections/a")).isEmpty();
  }

  @Test
  void commandsReadTheSameKeys() {
    CommandRun run = new CommandRun();
    long revision = keyspace.put("command/a", "1");
    keyspace.delete("command/a");
    assertThat(
            run.run(
                "watch",
                "command/",
                "-c",
                cluster.balancer,
                "--from",
                "" + revision,
                "--count",
                "2"))
        .isZero();
    assertThat(run.out())
        .isEqualToNormalizingNewlines(
            "%d put command/a 1%n%d delete command/a%n".formatted(revision, revision + 1));
    int first =
        run.run(
            "watch", "command/", "-c", cluster.balancer, "--from", "" + revision, "--count", "1");
    assertThat(first).isZero();
    assertThat(run.outLines()).endsWith("%d put command/a 1".formatted(revision)).hasSize(3);
    assertThat(run.run("elect", "command", "-c", cluster.balancer)).isEqualTo(ExitCode.NOT_FOUND);
    try (Leadership _ = keyspace.elect("command", "me");
        Lock _ = keyspace.lock("command/lock")) {
      assertThat(run.run("elect", "command", "-c", cluster.balancer)).isZero();
      assertThat(run.outLines()).endsWith("me");
      assertThat(
              run.run(
                  "lock", "--wait", "1ms", "command/lock", "-c", cluster.balancer, "--", "true"))
          .isEqualTo(ExitCode.COMPARE_FAILED);
      assertThat(run.err()).contains("Others hold command/lock.");
    }
  }
}
