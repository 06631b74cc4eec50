package dev.flotilla.system.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.InJvmCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The deadlines of hash fields survive every way into, through and out of a cluster. */
@Tag("slow")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class FieldDeadlinesTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final long FAR = 4_000_000_000_000L;
  private static final int FIELDS = 1_500;

  @TempDir private static Path shared;
  private static ClusterBuilder builder;
  private static InJvmCluster cluster;
  private static int port;

  @TempDir private Path temp;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    builder = ClusterBuilder.in(shared).nodes(1).group("g1", "n1").redisPort();
    cluster = builder.inThisJvm();
    port = portOf(cluster);
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private static int portOf(InJvmCluster started) throws InterruptedException, IOException {
    int its = started.awaitReady().config().balancer().redis().listen().port();
    await().atMost(TIMEOUT).until(() -> !call(its, "HGETEX none FIELDS 1 a").isError());
    return its;
  }

  private static Frame call(int server, String line) throws IOException {
    try (FrameSocket socket = new FrameSocket(server)) {
      return socket.call(line.split(" ", -1));
    }
  }

  /**
   * Every third field of the hash "mixed" has no deadline. All fields of the other two have one.
   */
  @BeforeEach
  void fill() throws IOException {
    call(port, "FLUSHALL");
    try (FrameSocket socket = new FrameSocket(port)) {
      socket.call(
          "EVAL",
"""
for i = 1, ARGV[1] do
  redis.call('HSET', KEYS[1], i, i)
  if i % 3 > 0 then redis.call('HPEXPIREAT', KEYS[1], ARGV[2] + i, 'FIELDS', 1, i) end
end\
""",
          "1",
          "mixed",
          "" + FIELDS,
          "" + FAR);
    }
    call(port, "HSETEX all PXAT " + FAR + " FIELDS 1 a 1");
    call(port, "COPY all both");
    call(port, "PEXPIREAT both " + (FAR + 7));
  }

  private static void assertDeadlines(int server, long shift) throws IOException {
    String names =
        IntStream.rangeClosed(1, FIELDS).mapToObj(i -> " " + i).collect(Collectors.joining());
    assertThat(call(server, "HPEXPIRETIME mixed FIELDS " + FIELDS + names).texts())
        .isEqualTo(
            IntStream.rangeClosed(1, FIELDS)
                .mapToObj(i -> "" + (i % 3 == 0 ? -1 : FAR + shift + i))
                .toList());
    assertThat(call(server, "HMGET mixed 1 3").texts()).containsExactly("1", "3");
    assertThat(call(server, "PEXPIRETIME all").text()).isEqualTo("-1");
    // An undelete shifts each key by the time at which it copies that key.
    long ofBoth = deadline(server, "both", "a");
    assertThat(Long.signum(ofBoth - FAR)).isEqualTo(Long.signum(shift));
    assertThat(call(server, "PEXPIRETIME both").text()).isEqualTo("" + (ofBoth + 7));
  }

  private static long deadline(int server, String key, String field) throws IOException {
    return Long.parseLong(
        call(server, "HPEXPIRETIME " + key + " FIELDS 1 " + field).texts().getFirst());
  }

  private static void assertShifted(int server) throws IOException {
    long shift = deadline(server, "mixed", "1") - FAR - 1;
    assertThat(shift).isPositive();
    assertDeadlines(server, shift);
  }

  private static CommandRun flotilla(ClusterBuilder at, int exitCode, String line) {
    CommandRun run = new CommandRun();
    assertThat(run.run((line + " -c " + at.file()).split(" "))).as(run::err).isEqualTo(exitCode);
    return run;
  }

  private static CommandRun flotilla(String line) {
    return flotilla(builder, 0, line);
  }

  private static void assertBringsThemBack(String line) throws IOException {
    call(port, "FLUSHALL");
    flotilla(line);
    assertDeadlines(port, 0);
  }

  @Test
  void theySurviveMovesBackupsAndUndeletes() throws Exception {
    flotilla("groups add g2 --nodes n1");
    flotilla("groups remove g1");
    assertDeadlines(port, 0);
    Path backups = temp.resolve("backups");
    flotilla("backup create " + backups);
    assertBringsThemBack("undelete " + backups + " --database 0");
    flotilla("undelete " + backups + " --database 0 --overwrite --shift-ttl");
    assertShifted(port);

    ClusterBuilder second = emptyCluster();
    try (InJvmCluster restored = second.inThisJvm()) {
      flotilla(second, 0, "restore " + backups + " --open --shift-ttl");
      int its = portOf(restored);
      assertShifted(its);
      call(its, "HPEXPIREAT mixed " + FAR + " FIELDS 1 2");
      assertThat(deadline(its, "mixed", "2")).isEqualTo(FAR);
    }
  }

  @Test
  void theyFoundAClusterFromAnRdbFile() throws Exception {
    Path file = Files.write(temp.resolve("dump.rdb"), flotilla("export --format rdb").outBytes());
    ClusterBuilder second = emptyCluster();
    try (InJvmCluster restored = second.inThisJvm()) {
      flotilla(second, 0, "restore " + file + " --open");
      assertDeadlines(portOf(restored), 0);
    }
  }

  private ClusterBuilder emptyCluster() {
    return ClusterBuilder.in(temp).nodes(1).group("g1", "n1").redisPort().withoutBootstrap();
  }

  @Test
  void theySurviveJsonLines() throws IOException {
    assertBringsThemBack(
        "import " + Files.write(temp.resolve("all.jsonl"), flotilla("export redis/0/").outBytes()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"rdb", "valkey"})
  void theyGoThereAndBackByFileAndLive(String format) throws IOException {
    Path file =
        Files.write(temp.resolve("dump.rdb"), flotilla("export --format " + format).outBytes());
    try (ReferenceRedis other =
        format.equals("rdb") ? ReferenceRedis.redis8(temp) : ReferenceRedis.valkeyFromFile(temp)) {
      assertDeadlines(other.port(), 0);
      call(other.port(), "SAVE");
      assertBringsThemBack("import " + file);

      String live = " --once --redis redis://127.0.0.1:" + other.port();
      call(other.port(), "FLUSHALL");
      flotilla("export" + live);
      assertDeadlines(other.port(), 0);
      assertBringsThemBack("import" + live);
    }
  }

  @Test
  void aRedisThatCannotHoldThemLosesNoneSilently() throws IOException {
    try (ReferenceRedis old = new ReferenceRedis(temp)) {
      assertThat(
              flotilla(builder, 1, "export --once --redis redis://127.0.0.1:" + old.port()).err())
          .contains("mixed in database 0", "all in database 0", "Redis 7.4");
    }
    CommandRun export = flotilla("export --format rdb");
    assertThat(export.err()).contains("3 hashes have fields that expire");
    Path file = Files.write(temp.resolve("dump.rdb"), export.outBytes());
    assertThat(HostTools.attempt("redis-check-rdb", file.toString()).exit()).isOne();

    call(port, "DEL mixed both");
    call(port, "HPERSIST all FIELDS 1 a");
    Files.write(file, flotilla("export --format rdb").outBytes());
    try (ReferenceRedis old = new ReferenceRedis(temp)) {
      assertThat(call(old.port(), "HGET all a").text()).isEqualTo("1");
    }
  }
}
