package dev.flotilla.launcher.data;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.KeyspaceEntry;
import dev.flotilla.client.Lease;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import dev.flotilla.launcher.ExitCode;
import dev.flotilla.launcher.client.SmallCluster;
import dev.flotilla.launcher.commands.CommandRun;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** From an export, and from one store that speaks etcd's API to another. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("slow")
class ImportCommandTest {
  /** The keyspace refuses commands of a client that 1,024 newer ones have overtaken. */
  private static final int MAX_UNDER_WAY = 500;

  @TempDir private static Path temp;
  private static SmallCluster source;
  private static SmallCluster target;
  private static FlotillaClient sourceClient;
  private static FlotillaClient targetClient;
  private static Keyspace from;
  private static Keyspace to;

  @BeforeAll
  static void start() throws Exception {
    source = new SmallCluster(temp.resolve("source"));
    target = new SmallCluster(temp.resolve("target"));
    sourceClient = connect(source);
    targetClient = connect(target);
    from = sourceClient.keyspace();
    to = targetClient.keyspace();
  }

  private static FlotillaClient connect(SmallCluster cluster) {
    return FlotillaClient.builder(cluster.node).timeout(Duration.ofSeconds(30)).connect();
  }

  @AfterAll
  static void stop() {
    sourceClient.close();
    targetClient.close();
    source.close();
    target.close();
  }

  private static List<String> texts(Keyspace keyspace, String prefix) {
    return keyspace.list(prefix).stream()
        .map(KeyspaceEntry::toString)
        .map(ImportCommandTest::plain)
        .toList();
  }

  /** Revisions are the store's own. */
  private static String plain(String entry) {
    return entry.replaceFirst(" at revision.*", "");
  }

  @Test
  void allKeysButThoseWithALeaseAreCopied() {
    for (int i = 0; i < 300; i++) {
      from.put("once/" + i, "v" + i);
    }
    from.put("else/where", "x");
    try (Lease lease = from.lease(Duration.ofSeconds(60))) {
      from.put("once/alive", "x", lease);
      CommandRun run = new CommandRun();
      int exit =
          run.run(
              "import", "--etcd", source.etcd, "--to", target.etcd, "--prefix", "once/", "--once");
      assertThat(exit).as(run.err()).isZero();
      assertThat(run.out()).startsWith("300 keys copied, as of revision ").contains("; 1 with");
    }
    assertThat(texts(to, "once/")).hasSize(300).isEqualTo(texts(from, "once/"));
    assertThat(to.get("once/7").orElseThrow().text()).isEqualTo("v7");
    assertThat(to.list("else/")).isEmpty();
  }

  @Test
  void changesFollow() throws Exception {
    from.put("live/a", "1");
    from.put("live/b", "1");
    withCopy(
        "live/",
        copy -> {
          EtcdCopy.Follower follower = copy.new Follower(copy.copyAll(() -> {}));
          from.put("live/a", "2");
          from.put("live/a", "3");
          from.delete("live/b");
          long last = from.put("live/c", "4");
          assertThat(follower.finish(Duration.ofMillis(100))).isGreaterThanOrEqualTo(last);
          assertThat(copy.changes()).isEqualTo(4);
        });
    assertThat(to.get("live/a").orElseThrow().text()).isEqualTo("3");
    assertThat(texts(to, "live/")).containsExactly("live/a", "live/c");
  }

  @Test
  void programsThatHaveMovedKeepTheirKeys() throws Exception {
    try (Lease old = from.lease(Duration.ofSeconds(60));
        Lease moved = to.lease(Duration.ofSeconds(60))) {
      from.put("moved/web", "old", old);
      withCopy(
          "moved/",
          copy -> {
            EtcdCopy.Follower follower = copy.new Follower(copy.copyAll(() -> {}));
            to.put("moved/web", "new", moved);
            old.close();
            follower.finish(Duration.ofMillis(100));
            assertThat(copy.changes()).isEqualTo(1);
          });
      assertThat(to.get("moved/web").orElseThrow().text()).isEqualTo("new");
    }
  }

  /** The first message of a watch names the newest revision, long before its events are here. */
  @Test
  void whatWasSeenIsCopied() throws Exception {
    withCopy(
        "many/",
        copy -> {
          long revision = copy.copyAll(() -> {});
          putAll("many/", 3_000, "x");
          long last = from.put("many/last", "x");
          EtcdCopy.Follower follower = copy.new Follower(revision);
          while (follower.seen() < last) {
            follower.follow(Duration.ofMillis(1));
          }
          assertThat(copy.changes()).isEqualTo(3_001);
        });
  }

  private static void putAll(String prefix, int count, String value) {
    List<CompletableFuture<Long>> puts = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String key = prefix + i;
      puts.add(
          CompletableFuture.supplyAsync(
              () -> from.put(key, value), task -> Thread.ofVirtual().start(task)));
      if (puts.size() == MAX_UNDER_WAY || i == count - 1) {
        puts.forEach(CompletableFuture::join);
        puts.clear();
      }
    }
  }

  /** Six values of 1 MiB do not fit into one message of this client. */
  @Test
  void largeValuesTakeMorePages() throws Exception {
    putAll("large/", 6, "v".repeat(1 << 20));
    withCopy(
        "large/",
        copy -> {
          copy.copyAll(() -> {});
          assertThat(copy.copied()).isEqualTo(6);
        });
    assertThat(to.list("large/")).hasSize(6);
  }

  @Test
  void aCopyThatBrokeOffGoesOnWhereItWas() {
    from.put("broken/a", "1");
    long copied = from.put("broken/b", "1");
    assertThat(copyOnce("broken/")).startsWith("2 keys copied");
    from.delete("broken/a");
    long last = from.put("broken/c", "1");
    assertThat(copyOnce("broken/", "--after", Long.toString(copied)))
        .startsWith("Equal as of revision " + last);
    assertThat(texts(to, "broken/")).containsExactly("broken/b", "broken/c");
  }

  private static String copyOnce(String prefix, String... more) {
    CommandRun run = new CommandRun();
    List<String> arguments =
        new ArrayList<>(
            List.of("import", "--etcd", source.etcd, "--to", target.etcd, "--prefix", prefix));
    arguments.add("--once");
    arguments.addAll(List.of(more));
    assertThat(run.run(arguments.toArray(new String[0]))).as(run.err()).isZero();
    return run.out();
  }

  @Test
  void anExportBringsEveryKindOfKeyToAnotherCluster() throws IOException {
    byte[] bytes = {(byte) 0xff, 0, '\n'};
    sourceClient.put("sheet/text", "one \"line\"\nand another \u00fc");
    sourceClient.execute(Request.put("sheet/bytes", bytes));
    sourceClient.execute(Request.put("sheet/short", "x").ttl(Duration.ofHours(1)));
    sourceClient.put("other", "x");
    long revision = sourceClient.execute(Request.put("sheet/bytes", bytes)).revision();
    Path file = temp.resolve("export.jsonl");
    Files.writeString(file, exported("sheet/"));
    Files.writeString(
        file, "{\"key\":\"sheet/old\",\"value\":\"\",\"expires_at_millis\":1}", APPEND);

    assertThat(imported(file)).startsWith("3 keys written, 1 expired");
    assertThat(targetClient.scan("sheet/").map(StoredKey::text))
        .containsExactlyInAnyOrder("sheet/text", "sheet/bytes", "sheet/short");
    assertThat(targetClient.get("sheet/bytes").orElseThrow().revision()).isEqualTo(revision);
    assertThat(targetClient.get("sheet/bytes").orElseThrow().bytes()).isEqualTo(bytes);
    assertThat(targetClient.get("sheet/text").orElseThrow().text()).endsWith("another \u00fc");
    assertThat(targetClient.get("sheet/short").orElseThrow().timeToLive().orElseThrow())
        .isBetween(Duration.ofMinutes(30), Duration.ofHours(1));

    targetClient.put("sheet/text", "newer");
    assertThat(imported(file, "--if-absent")).startsWith("0 keys written, 3 kept as they were");
    assertThat(targetClient.get("sheet/text").orElseThrow().text()).isEqualTo("newer");
  }

  private static String exported(String prefix) {
    CommandRun run = new CommandRun();
    assertThat(run.run("export", prefix, "--cluster", source.balancer)).as(run.err()).isZero();
    return run.out();
  }

  private static String imported(Path file, String... more) {
    CommandRun run = new CommandRun();
    List<String> arguments =
        new ArrayList<>(List.of("import", file.toString(), "--cluster", target.balancer));
    arguments.addAll(List.of(more));
    assertThat(run.run(arguments.toArray(new String[0]))).as(run.err()).isZero();
    return run.out();
  }

  @Test
  void aScanWithValuesKeepsItsExpiry() throws IOException {
    sourceClient.execute(Request.put("scanned/a", "x").ttl(Duration.ofHours(1)));
    CommandRun scan = new CommandRun();
    assertThat(scan.run("scan", "scanned/", "--values", "-o", "json", "-c", source.balancer))
        .isZero();
    imported(Files.writeString(temp.resolve("scan.jsonl"), scan.out()));
    assertThat(targetClient.get("scanned/a").orElseThrow().timeToLive()).isPresent();
  }

  @Test
  void aBatchTakesEveryOperationOfTheHttpApi() throws IOException {
    Path file =
        Files.writeString(
            temp.resolve("operations.jsonl"),
            """
            {"op":"add","key":"n","delta":5,"min":0,"max":9}
            {"op":"touch","key":"n","ttl":"1h"}
            {"op":"delete","key":"n","return_value":true}
            """);
    CommandRun run = new CommandRun();
    assertThat(run.run("batch", "--json", file.toString(), "-c", target.balancer)).isZero();
    assertThat(run.out())
        .matches(
            "1: added, revision \\d+, sum 5\n2: touched, revision \\d+\n3: deleted, value 5\n");
  }

  @Test
  void anExportThatWasCutOffSaysWhere() throws IOException {
    Path file = temp.resolve("cut.jsonl");
    Files.writeString(file, "{\"key\":\"cut/a\",\"value\":\"1\"}\n{\"key\":\"cut/b\",\"va");
    CommandRun run = new CommandRun();
    assertThat(run.run("import", file.toString(), "--cluster", target.balancer))
        .isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).startsWith("error: Line 2 is not JSON, or was cut off");
    assertThat(targetClient.get("cut/a")).isPresent();
  }

  private interface Use {
    void of(EtcdCopy copy) throws Exception;
  }

  private static void withCopy(String prefix, Use use) throws Exception {
    ManagedChannel reads = channel(source.etcd);
    ManagedChannel writes = channel(target.etcd);
    try {
      use.of(new EtcdCopy(reads, writes, prefix));
    } finally {
      reads.shutdownNow();
      writes.shutdownNow();
    }
  }

  private static ManagedChannel channel(String url) {
    URI uri = URI.create(url);
    return NettyChannelBuilder.forAddress(uri.getHost(), uri.getPort()).usePlaintext().build();
  }

  @Test
  void aServerThatIsNotThereIsNamed() {
    CommandRun run = new CommandRun();
    assertThat(run.run("import", "--etcd", "http://127.0.0.1:1", "--to", target.etcd, "--once"))
        .isEqualTo(1);
    assertThat(run.err()).contains("error: The copy failed: UNAVAILABLE");
  }
}
