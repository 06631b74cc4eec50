package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.client.StoredKey;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests access to Redis collections through HTTP, the Java client and the CLI. The JSON in these
 * tests uses single quotes.
 */
@Tag("slow")
@Timeout(180)
final class TypedKeysTest {
  private static final String HASH = "'type':'hash','elements':{'f':'v'}";
  private static final String REASON = "the key holds a Redis hash";
  private static final long IN_A_DAY = System.currentTimeMillis() + Duration.ofDays(1).toMillis();

  @TempDir private static Path temp;
  private static GuardedCluster cluster;
  private static FlotillaClient ann;
  private static HttpApi http;

  @BeforeAll
  static void start() throws IOException {
    cluster = new GuardedCluster(temp, 1);
    ann = cluster.connectAs("ann");
    http = new HttpApi(URI.create(cluster.url()), GuardedCluster.TIMEOUT, null, "ann");
    Files.writeString(temp.resolve("token"), "ann\n");
  }

  @AfterAll
  static void stop() {
    ann.close();
    cluster.close();
  }

  private static CommandRun run(int exitCode, String... command) {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(
        List.of(
            "-c",
            cluster.url(),
            "--token-file",
            temp.resolve("token").toString(),
            "--timeout",
            "1m"));
    CommandRun run = new CommandRun();
    assertThat(run.run(arguments.toArray(String[]::new))).as(run.err()).isEqualTo(exitCode);
    return run;
  }

  private static CommandRun load(int exitCode, List<String> lines, String... options)
      throws IOException {
    Path file =
        Files.writeString(temp.resolve("lines"), String.join("\n", lines).replace('\'', '"'));
    return run(
        exitCode,
        Stream.concat(
                Stream.of("import", file.toString(), "--skip-quota-check"), Stream.of(options))
            .toArray(String[]::new));
  }

  private static String line(String key, String fields) {
    return "{'key':'" + key + "'," + fields + "}";
  }

  private static void create(String key, String fields) throws IOException {
    load(ExitCode.DONE, List.of(line(key, fields)));
  }

  private static String numbers(int count) {
    return IntStream.range(0, count)
        .mapToObj(number -> "'" + number + "'")
        .collect(Collectors.joining(",", "'elements':[", "]"));
  }

  private static List<String> export(String prefix) {
    return run(ExitCode.DONE, "export", prefix).out().replace('"', '\'').lines().toList();
  }

  private static List<String> withoutRevisions(List<String> lines) {
    return lines.stream().map(line -> line.replaceAll(",'(export_)?revision':\\d+", "")).toList();
  }

  private static HttpApi.Response post(String path, String type, String body) {
    return http.send(
        "POST",
        path,
        Map.of("Content-Type", type),
        body.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
  }

  private static String text(HttpApi.Response response) {
    return response.status()
        + " "
        + new String(response.body(), StandardCharsets.UTF_8).replace('"', '\'');
  }

  @Test
  void httpRefusesEveryReadAndNamesTheType() throws IOException {
    create("shop/http", HASH + ",'ttl':'1h'");
    String get = "{'ops':[{'op':'get','key':'shop/http'}]}";
    HttpApi.Response read = http.send("GET", "/v1/kv/shop/http");

    assertThat(
            List.of(
                read,
                http.send("POST", "/v1/kv/shop/http?add=1"),
                http.send("DELETE", "/v1/kv/shop/http?include=value"),
                post("/v1/kv:txn", "application/json", get),
                post(
                    "/request",
                    "application/x-www-form-urlencoded",
                    "key=shop/http&request=GET%7Cshop/http%7C")))
        .allSatisfy(
            answer -> assertThat(text(answer)).startsWith("409").contains("WRONG_TYPE", REASON));
    assertThat(text(post("/v1/kv:batch", "application/json", get)))
        .contains("'status':409", "WRONG_TYPE", REASON);
    assertThat(read.expiresIn()).matches("3[56]\\d{5}ms");
    assertThat(text(http.send("GET", "/v1/kv?prefix=shop/http&values=true")))
        .contains("'revision':" + read.revision() + ",'size':0,'type':'hash'")
        .doesNotContain("value");
  }

  @Test
  void duAndListsCountACollectionWithItsParts() throws IOException {
    create("shop/du/jobs:open", "'type':'list'," + numbers(20_000));
    ann.put("shop/du/\u001b[31m:x", "red");
    cluster.direct.put("hidden/secret", "x");
    long bytes = ann.scan("shop/du/jobs:").findFirst().orElseThrow().storedBytes();

    // Each element is stored as its digits plus two length fields.
    assertThat(bytes).isBetween(128_890L, 132_000L);
    assertThat(text(http.send("GET", "/v1/kv?prefix=shop/du/jobs")))
        .contains("'type':'list','bytes':" + bytes);
    assertThat(run(ExitCode.DONE, "scan", "shop/du/jobs").out()).contains("list " + bytes);
    assertThat(run(ExitCode.DONE, "du", "shop/du/", "-o", "json").out().replace('"', '\''))
        .contains("{'key':'shop/du/jobs:open','type':'list','bytes':" + bytes + "}");
    assertThat(run(ExitCode.DONE, "du", "shop/du/").outLines())
        .containsExactly(
            "  BYTES  SHARE                        KEYS  WITH TTL  FOLDER",
            "128 KiB  100 %  ####################     1         0  shop/du/jobs:",
            "   18 B    0 %                           1         0  base64:c2hvcC9kdS8bWzMxbTo=",
            "128 KiB                                  2         0  (total)",
            "",
            "  BYTES  TYPE    LARGEST KEYS",
            "128 KiB  list    shop/du/jobs:open",
            "   18 B  string  base64:c2hvcC9kdS8bWzMxbTp4");
    CommandRun all = run(ExitCode.DONE, "du");
    assertThat(all.out()).contains("shop/").doesNotContain("hidden", "ready");
    assertThat(all.err()).contains("only the keys that you may read");
    assertThat(run(ExitCode.FAILED, "du", "hidden/").err()).contains("permission denied");
  }

  @Test
  void anHttpWatchShowsTheTypeAndNoValue() throws Exception {
    HttpRequest watch =
        HttpRequest.newBuilder(URI.create(cluster.url() + "/v1/kv:watch?key=shop/events"))
            .header("Authorization", "Bearer ann")
            .build();
    try (HttpClient client = HttpClient.newHttpClient();
        Stream<String> lines = client.send(watch, HttpResponse.BodyHandlers.ofLines()).body()) {
      Iterator<String> data = lines.filter(line -> line.startsWith("data:")).iterator();
      data.next();
      create("shop/events", HASH);

      assertThat(data.next().replace('"', '\''))
          .contains("'type':'put'")
          .endsWith("'value_type':'hash'}]}");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theJavaClientSeesTheTypeAndNeverAnEmptyValue(boolean direct) throws IOException {
    FlotillaClient client = direct ? cluster.direct : ann;
    String key = "shop/java/" + direct;
    try (ShardedWatch watch = client.watch(key)) {
      create(key, HASH);
      Change.Put put = (Change.Put) watch.next(GuardedCluster.TIMEOUT).getFirst();
      assertThat(put.entry().type()).isEqualTo("hash");
      assertThatThrownBy(put.entry()::text).hasMessageContaining(REASON);
      assertThatThrownBy(put.entry()::bytes).hasMessageContaining(REASON);
    }
    StoredKey listed = client.scan(Request.scan(key).withValues()).findFirst().orElseThrow();
    assertThat(listed.type()).isEqualTo("hash");
    assertThat(listed.value()).isEmpty();
    assertThatThrownBy(() -> client.get(key))
        .isInstanceOfSatisfying(
            NotAppliedException.class,
            e -> assertThat(e.reason()).isEqualTo(Outcome.Reason.INVALID))
        .hasMessageContaining(REASON);
    assertThatThrownBy(() -> client.transact(tx -> tx.get(key))).hasMessageContaining(REASON);

    assertThat(client.execute(Request.touch(key, Duration.ofHours(1))).existed()).isTrue();
    assertThat(client.execute(Request.put(key, "v").ifRevision(listed.revision()))).isPresent();
    assertThat(client.get(key).orElseThrow().text()).isEqualTo("v");
  }

  @Test
  void theCommandsNameTheType() throws IOException {
    create("shop/cli", HASH);

    assertThat(run(ExitCode.FAILED, "get", "shop/cli").err()).contains(REASON);
    assertThat(run(ExitCode.DONE, "scan", "shop/cli").out())
        .containsPattern("shop/cli +\\d+ +hash");
    assertThat(run(ExitCode.DONE, "ttl", "shop/cli").out()).startsWith("none");
    run(ExitCode.DONE, "expire", "shop/cli", "1h");
    assertThat(run(ExitCode.DONE, "ttl", "shop/cli").out()).matches("3[56]\\d{5}ms\\s+");
    List<String> scanned =
        run(ExitCode.FAILED, "scan", "shop/cli", "--values", "-o", "json").outLines();
    assertThat(load(ExitCode.FAILED, scanned).err()).contains("a hash needs elements");
    run(ExitCode.DONE, "delete", "--prefix", "shop/cli");
    run(ExitCode.NOT_FOUND, "get", "shop/cli");
  }

  @Test
  void anExportKeepsEveryTypeExpiryAndByte() throws IOException {
    List<String> small =
        List.of(
            line(
                "shop/all/a",
                "'type':'hash','elements':[{'field_base64':'/w==','value_base64':'AP4='}],'expires_at_millis':"
                    + IN_A_DAY),
            line("shop/all/b", "'type':'set','elements':[{'value_base64':'/w=='}]"),
            line(
                "shop/all/c",
                "'type':'zset','elements':[{'member':'a','score':'-inf'},{'member':'','score':0.1}]"),
            line(
                "shop/all/d",
                "'type':'stream','elements':[{'id':'5-0','fields':[{'field':'f','value':''}]}],'last_id':'7-0','entries_added':2,'max_deleted_id':'7-0'"),
            line("shop/all/e", "'value':'for centuries','expires_at_millis':99999999999999"));
    load(ExitCode.DONE, small);
    create(
        "shop/all/list", "'type':'list'," + numbers(11_500) + ",'expires_at_millis':" + IN_A_DAY);

    List<String> first = export("shop/all/");
    assertThat(
            withoutRevisions(first.subList(0, 5)).stream()
                .map(line -> line.replace(",'export':true", "")))
        .containsExactlyElementsOf(small);
    assertThat(first).hasSize(5 + 12);
    assertThat(first.getLast())
        .contains("['11000',", "'11499']", "'export_keys':6", ":" + IN_A_DAY);

    ann.deletePrefix("shop/all/");
    assertThat(load(ExitCode.DONE, first.stream().sorted().toList()).out())
        .startsWith("6 keys written");
    assertThat(withoutRevisions(export("shop/all/"))).isEqualTo(withoutRevisions(first));
    assertThat(load(ExitCode.DONE, first).out()).startsWith("0 keys written, 6 equal");
    assertThat(load(ExitCode.DONE, first, "--overwrite").out()).startsWith("6 keys written");
    assertThat(load(ExitCode.DONE, first, "--if-absent").out())
        .startsWith("0 keys written, 6 equal");
    assertThat(withoutRevisions(export("shop/all/"))).isEqualTo(withoutRevisions(first));
  }

  @Test
  void noCollectionLosesALineUnnoticed() throws IOException {
    create("shop/cut", "'type':'list'," + numbers(2_500));
    List<String> lines = export("shop/cut");
    ann.delete("shop/cut");

    assertThat(load(ExitCode.FAILED, lines.subList(0, 2)).err())
        .contains("ends within a collection", "Nothing was written");
    assertThat(load(ExitCode.FAILED, lines.subList(1, 3)).err()).contains("Line 1", "offset 1000");
    assertThat(load(ExitCode.FAILED, List.of(lines.get(0), lines.get(2))).err())
        .contains("Line 2 does not continue the list of line 1 at the offset 1000");
    assertThat(ann.scan("shop/cut")).isEmpty();

    assertThat(load(ExitCode.FAILED, lines.subList(0, 1), "--partial").err())
        .contains("not imported: shop/cut");
    assertThat(ann.scan("shop/cut")).isEmpty();
  }

  @Test
  void theLastLineOfAKeyWinsAndAnExpiredOneIsSkipped() throws IOException {
    CommandRun run =
        load(
            ExitCode.DONE,
            List.of(
                line("shop/last/a", HASH),
                line("shop/last/a", "'value':'v'"),
                line("shop/last/b", "'value':'v'"),
                line("shop/last/b", "'type':'set'," + numbers(1_500)),
                line("shop/last/c", HASH + ",'expires_at_millis':0")));

    assertThat(run.out()).startsWith("2 keys written, 1 expired");
    assertThat(ann.scan("shop/last/").map(StoredKey::type)).containsExactly("string", "set");
  }

  @Test
  void anImportNeedsTheRightToWrite() throws IOException {
    for (String fields : List.of(HASH, "'type':'set'," + numbers(1_500))) {
      assertThat(load(ExitCode.FAILED, List.of(line("other", fields))).err())
          .contains("permission denied");
    }
    assertThat(cluster.direct.scan("other")).isEmpty();
  }
}
