package dev.flotilla.system.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.AddResult;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import dev.flotilla.client.TxnResult;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.LoopbackNetwork;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests transactions across two groups through HTTP, the Java client (directly and through a
 * balancer), and the CLI.
 */
@Tag("slow")
final class EveryWayInTest {
  @TempDir private static Path temp;
  private static InJvmCluster cluster;
  private static String url;
  private static FlotillaClient direct;
  private static FlotillaClient relayed;

  /** Hash tags of the two groups. */
  private static String here;

  private static String there;

  @BeforeAll
  static void start() throws Exception {
    LoopbackNetwork ports = new LoopbackNetwork("it runs in this JVM");
    var config =
        ClusterBuilder.in(temp).network(ports).nodes(1).group("g1", "n1").group("g2", "n1").write();
    cluster = ClusterBuilder.inThisJvm(config);
    url = config.scheme() + config.balancer().advertise();
    direct = GuardedCluster.patient(ports.grpcAddress(1)).connect();
    relayed = GuardedCluster.patient(url).throughBalancers().connect();
    assertThat(relayed.unavailableGroups()).isEmpty();
    here = tagOf("g1");
    there = tagOf("g2");
  }

  private static String tagOf(String group) throws Exception {
    for (int tag = 0; tag < 100; tag++) {
      if (http(HttpRequest.newBuilder(URI.create(url + "/v1/kv/" + tag)))
          .headers()
          .allValues("X-Flotilla-Group")
          .contains(group)) {
        return "{" + tag + "}";
      }
    }
    throw new AssertionError("no key is in " + group);
  }

  @AfterAll
  static void stop() {
    relayed.close();
    direct.close();
    cluster.close();
  }

  private static HttpResponse<String> http(HttpRequest.Builder request) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  /**
   * Replaces single quotes with double quotes, and {@code <} and {@code >} with the two hash tags.
   */
  private static String json(String text) {
    return text.replace('\'', '"').replace("<", here).replace(">", there);
  }

  private static HttpResponse<String> post(int seq, String ops) throws Exception {
    return http(
        HttpRequest.newBuilder(URI.create(url + "/v1/kv:txn"))
            .headers("Content-Type", "application/json")
            .headers("X-Client-Id", "every-way-in", "X-Request-Seq", Integer.toString(seq))
            .POST(HttpRequest.BodyPublishers.ofString(json("{'ops':[" + ops + "]}"))));
  }

  private static FlotillaClient client(String path) {
    return path.equals("direct") ? direct : relayed;
  }

  private static String text(String key) {
    return direct.get(key).map(StoredValue::text).orElse("absent");
  }

  @Test
  void overHttpATransferIsWholeAndTakesEffectOnce() throws Exception {
    direct.put(here + "http", "15");
    String transfer =
        "{'op':'check','key':'<closed','if_change_revision':0},"
            + "{'op':'add','key':'>http','delta':10},{'op':'add','key':'<http','delta':-10,'min':0}";

    HttpResponse<String> first = post(1, transfer);
    assertThat(first.body().replaceAll("(revision\":)\\d+", "$1R"))
        .isEqualTo(
            json(
                "{'results':[{'status':200},{'status':201,'revision':R,'sum':10},"
                    + "{'status':200,'revision':R,'sum':5}]}"));
    assertThat(post(1, transfer).body()).isEqualTo(first.body());
    assertThat(post(2, transfer).body())
        .contains(json("'status':412"), "OUT_OF_BOUNDS", json("'op':2"));
    assertThat(
            post(3, "{'op':'put','key':'>x','value':'x'},{'op':'add','key':'>x','delta':1}").body())
        .contains(json("'status':409"), "NOT_A_NUMBER", json("'op':1"));
    assertThat(List.of(text(here + "http"), text(there + "http"), text(there + "x")))
        .containsExactly("5", "10", "absent");
  }

  @ParameterizedTest
  @ValueSource(strings = {"direct", "relayed"})
  void aRequestHasTypedResultsOrNamesItsFailure(String path) {
    FlotillaClient client = client(path);
    String a = here + path;
    byte[] b = (there + path + "\0").getBytes(UTF_8);
    Request<AddResult> add = Request.add(a, 2).between(0, 3);
    Request<TxnResult> txn =
        Request.txn(
            Request.check("none").ifAbsent(), Request.put(b, new byte[] {-1}), add, Request.get(b));
    FlotillaClient once = client.withIdentity("every-way-in-" + path, 1);

    TxnResult done = once.execute(txn);
    assertThat(done.of(add).sum()).isEqualTo(2);
    assertThat(done.value(3).orElseThrow().bytes()).containsExactly(-1);
    assertThat(once.execute(txn).sum(2)).isEqualTo(2);

    Outcome.NotApplied<TxnResult> refused =
        (Outcome.NotApplied<TxnResult>) client.submit(txn).join();
    assertThat(refused.reason()).isEqualTo(Outcome.Reason.CONDITION);
    assertThat(refused.failedOperation()).hasValue(2);
    assertThat(client.execute(Request.get(b)).orElseThrow().revision()).isEqualTo(done.revision(1));
    assertThat(client.execute(Request.txn()).orElseThrow().size()).isZero();
    assertThat(
            client.executeAll(List.of(Request.txn(Request.add(a, 1)), Request.txn(Request.get(b)))))
        .allMatch(Outcome.Applied.class::isInstance);
    assertThatThrownBy(() -> once.transact(_ -> 1)).hasMessageContaining("no identity");
  }

  @ParameterizedTest
  @ValueSource(strings = {"direct", "relayed"})
  void aTouchRaisesOnlyTheChangeRevision(String path) {
    FlotillaClient client = client(path);
    String key = there + "touched/" + path;
    client.put(key, "1");
    StoredValue before = client.get(key).orElseThrow();
    client.touch(key, Duration.ofHours(1));
    StoredValue after = client.get(key).orElseThrow();
    Request.Put put = Request.put(key, "2").keepTtl();

    assertThat(after.revision()).isEqualTo(before.revision());
    assertThat(client.execute(Request.check(key).ifChangeRevision(before.changeRevision())))
        .isEmpty();
    assertThat(client.execute(put.ifChangeRevision(before.changeRevision()))).isEmpty();
    assertThat(client.execute(Request.get(key).ifChangeRevision(after.changeRevision())))
        .isPresent();
    assertThat(client.execute(put.ifChangeRevision(after.changeRevision()))).isPresent();
    assertThat(client.get(key).orElseThrow().timeToLive()).isPresent();
  }

  @ParameterizedTest
  @ValueSource(strings = {"direct", "relayed"})
  void theLimitsCanBeReachedAndNotPassed(String path) {
    FlotillaClient client = client(path);
    List<String> keys =
        IntStream.range(0, 1_000)
            .mapToObj(i -> (i == 0 ? here : there) + path + "/large/" + i)
            .toList();
    byte[] value = new byte[4_150];

    client.transact(tx -> {
      tx.getAll(keys);
      keys.forEach(key -> tx.put(key, value));
      return null;
    });

    var values = client.transact(tx -> tx.getAll(keys));
    assertThat(values).allMatch(read -> read.orElseThrow().bytes().length == value.length);
    assertTooLarge(client, Collections.nCopies(1_001, Request.get("a")), 1_000);
    assertTooLarge(client, Collections.nCopies(5, Request.put("a", new byte[1 << 20])), 4);
    assertTooLarge(client, List.of(Request.get("a"), Request.put("b", new byte[(4 << 20) + 1])), 1);
    Request<?> get = Request.get(keys.getLast());
    assertTooLarge(client, List.of(Request.put(here + "a", "1"), get, get, get, get), 4);
    assertThat(text(here + "a")).isEqualTo("absent");
  }

  private static void assertTooLarge(
      FlotillaClient client, List<? extends Request<?>> ops, int op) {
    assertThatThrownBy(() -> client.execute(Request.txn(ops)))
        .isInstanceOfSatisfying(
            NotAppliedException.class,
            e -> {
              assertThat(e.reason()).as(e.getMessage()).isEqualTo(Outcome.Reason.INVALID);
              assertThat(e.failedOperation()).as(e.getMessage()).hasValue(op);
            });
  }

  @Test
  void concurrentFunctionsOnBothPathsLoseNoUpdateAndSeeNoHalf() {
    String from = here + "contended";
    String to = there + "contended";
    direct.execute(Request.txn(Request.put(from, "100"), Request.put(to, "0")));

    List<CompletableFuture<Outcome<Long>>> totals =
        IntStream.range(0, 24)
            .mapToObj(i ->
                (i % 2 == 0 ? direct : relayed)
                    .transactAsync(tx -> {
                      long left = Long.parseLong(tx.get(from).orElseThrow().text());
                      long got = Long.parseLong(tx.get(to).orElseThrow().text());
                      if (i % 3 > 0) {
                        tx.put(from, Long.toString(left - 1));
                        tx.put(to, Long.toString(got + 1));
                      }
                      return left + got;
                    }))
            .toList();

    assertThat(totals).map(total -> total.join().orElseThrow()).containsOnly(100L);
    assertThat(List.of(text(from), text(to))).containsExactly("84", "16");
  }

  @Test
  void theCommandExitsWithFourAndNamesTheLine() throws IOException {
    String file =
        Files.writeString(
                temp.resolve("txn.jsonl"),
                json(
                    "{'op':'add','key':'<cli','delta':1}\n\n{'op':'put','key':'>cli','value':'1','if_absent':true}"))
            .toString();
    CommandRun run = new CommandRun();

    assertThat(run.run("txn", file, "-c", url)).as(run::err).isZero();
    assertThat(run.out()).matches("1: added, revision \\d+, sum 1\\R3: created, revision \\d+\\R");
    assertThat(run.run("txn", file, "-c", url)).isEqualTo(ExitCode.COMPARE_FAILED);
    assertThat(run.err()).contains("Line 3 (put '" + there + "cli'): the key exists");
    assertThat(text(here + "cli")).isEqualTo("1");
  }

  @Test
  void theShellSendsItsCommandsAtTheCommit() {
    String lines =
        """
        begin
        set '<sh' 'two words' --if-absent --ttl 1h
        incr '>sh' -3 --min -3
        {'op':'check','key':'>sh','if_present':true}
        expire '>sh' 60
        del none
        get '<sh'
        commit
        begin
        delete '<sh'
        incr '>sh' -1 --min -3
        commit
        """;
    CommandRun run = new CommandRun();
    InputStream before = System.in;
    System.setIn(new ByteArrayInputStream(json(lines).getBytes(UTF_8)));
    try {
      assertThat(run.run("shell", "-c", url)).as(run::err).isEqualTo(ExitCode.COMPARE_FAILED);
    } finally {
      System.setIn(before);
    }

    assertThat(run.out().replaceAll(", (change )?revision \\d+", "").lines())
        .containsExactly(
            "1: created",
            "2: added, sum -3",
            "3: holds",
            "4: touched",
            "5: absent",
            "6: found, value two words");
    assertThat(direct.get(here + "sh").orElseThrow().timeToLive()).isPresent();
  }
}
