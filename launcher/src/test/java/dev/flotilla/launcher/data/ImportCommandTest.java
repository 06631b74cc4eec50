package dev.flotilla.launcher.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.KeyspaceEntry;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.system.cluster.SmallCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests importing from an export file, and copying between two etcd-compatible stores. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("slow")
class ImportCommandTest {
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
    return keyspace.list(prefix).stream().map(KeyspaceEntry::key).toList();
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
    CommandRun plain = new CommandRun();
    assertThat(plain.run("import", file.toString(), "--cluster", target.balancer)).isOne();
    assertThat(plain.err()).contains("exists already: sheet/text", "--overwrite");
    assertThat(imported(file, "--if-absent"))
        .startsWith("0 keys written, 2 equal, 1 expired, 1 kept as they were");
    assertThat(targetClient.get("sheet/text").orElseThrow().text()).isEqualTo("newer");
    assertThat(imported(file, "--overwrite")).startsWith("3 keys written");
    assertThat(targetClient.get("sheet/text").orElseThrow().text()).startsWith("one");
  }

  @Test
  void anExportHasAllPagesInOrderAndEndsWhenTheShellInterruptsIt() {
    List<String> keys = IntStream.range(1_000, 4_500).mapToObj(i -> "pages/" + i).toList();
    sourceClient
        .executeAll(keys.stream().map(key -> Request.put(key, "v".repeat(100))).toList())
        .forEach(Outcome::orElseThrow);
    assertThat(exported("pages/").lines().map(line -> line.split("\"", -1)[3]))
        .containsExactlyElementsOf(keys);

    ByteArrayOutputStream out =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int offset, int length) {
            super.write(bytes, offset, length);
            Thread.currentThread().interrupt();
          }
        };
    PrintStream err = new PrintStream(OutputStream.nullOutputStream());
    Terminal terminal = new Terminal(new PrintStream(out), err, false, false);
    int exitCode =
        CommandTree.of(terminal).execute("export", "pages/", "--cluster", source.balancer);
    var _ = Thread.interrupted();
    assertThat(exitCode).isEqualTo(ExitCode.INTERRUPTED);
    assertThat(out.toString(UTF_8)).contains(keys.getFirst()).doesNotContain("export_keys");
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
  void fencingTokensGoOnRisingAfterAnImportEvenOfNoKeys() throws IOException {
    long token = 0;
    for (int i = 0; i < 5; i++) {
      token = sourceClient.execute(Request.put("released/lock", "me")).revision();
      sourceClient.delete("released/lock");
    }
    imported(Files.writeString(temp.resolve("released.jsonl"), exported("released/")));

    assertThat(targetClient.execute(Request.put("released/lock", "you")).revision())
        .isGreaterThan(token);
  }

  @Test
  void aFullExportFailsWithoutTheKeysOfEtcdsClientsUnlessThatIsAskedFor() {
    sourceClient.keyspace().put("behind", "1");
    CommandRun run = new CommandRun();

    assertThat(run.run("export", "-c", source.balancer)).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("not exported: the keyspace etcd");
    assertThat(run.run("export", "--without-etcd", "-c", source.balancer)).isZero();
  }

  @Test
  void aCopyFromEtcdGuessesNoPort() {
    CommandRun run = new CommandRun();

    assertThat(run.run("import", "--etcd", source.etcd, "--once", "-c", target.balancer))
        .isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("--to");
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
    assertThat(targetClient.get("cut/a")).isEmpty();
  }
}
