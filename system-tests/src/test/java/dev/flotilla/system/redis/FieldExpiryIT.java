package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests hash field expiry with real processes, client libraries and the previous release. */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class FieldExpiryIT {
  private static final int MILLION = 1_000_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private static void awaitReply(RespSocket socket, String command, String part) {
    await()
        .atMost(RedisCluster.PATIENCE)
        .untilAsserted(() -> assertThat(socket.call(command)).contains(part));
  }

  @Test
  void librariesKeepNoStaleField() throws IOException {
    try (RedisCluster cluster = RedisCluster.start(RedisCluster.describe(temp, 3));
        RespSocket writer = cluster.connect(1);
        LibraryProgram python =
            new LibraryProgram(
                temp,
                "redis-py",
                List.of(),
                RedisLibraries.newerPython("cached_field.py", cluster.port(0)));
        LibraryProgram jedis =
            new LibraryProgram(
                temp,
                "jedis",
                List.of(),
                RedisLibraries.java("CachedField.java", cluster.port(0)))) {
      List<LibraryProgram> caches = List.of(python, jedis);
      awaitReply(writer, "HSETEX h FIELDS 2 f first other 1", ":1");
      assertThat(HostTools.run(RedisLibraries.java("NativeMapCache.java", cluster.port(0))))
          .contains("all as expected");
      caches.forEach(LibraryProgram::start);
      awaitCached(caches, "first");

      for (String group : List.of("g1", "g2")) {
        cluster.bringBack();
        cluster.node(cluster.awaitLeaderOf(group)).kill();
        awaitReply(writer, "HSETEX h FIELDS 1 f " + group, ":1");
        awaitCached(caches, group);
      }
      // The first expiry leaves the other field, and the second removes the whole key.
      for (int round = 0; round < 2; round++) {
        awaitReply(writer, "HSETEX h FIELDS 1 f brief", ":1");
        awaitCached(caches, "brief");
        assertThat(writer.call("HEXPIRE h 2 FIELDS 1 f")).isEqualTo("*1 :1");
        awaitCached(caches, "nothing");
        writer.call("DEL h");
      }
    }
  }

  private static void awaitCached(List<LibraryProgram> caches, String value) {
    for (LibraryProgram cache : caches) {
      await()
          .atMost(RedisCluster.PATIENCE)
          .until(
              () -> cache.lines().reduce("", (_, last) -> last),
              last -> !cache.isAlive() || last.equals("cached " + value));
      assertThat(cache.isAlive()).as(cache::lastWords).isTrue();
    }
  }

  /** An import stores even the fields that are due already, so its speed does not matter. */
  @Test
  void aMillionUnreadFieldsGiveTheirSpaceBack() throws IOException {
    try (RedisCluster cluster = RedisCluster.start(RedisCluster.describe(temp, 1));
        RespSocket other = cluster.connect(0)) {
      awaitReply(other, "HSETEX other FIELDS 1 count 0", ":1");
      cluster.run("import", writeMillionFields(System.currentTimeMillis() + 15_000).toString());
      await()
          .atMost(RedisCluster.PATIENCE.multipliedBy(3))
          .until(
              () -> {
                for (int i = 0; i < 20; i++) {
                  assertThat(other.call("INCR {" + i + "}")).startsWith(":");
                }
                return SuiteAdmin.replicas(cluster.view(false))
                    .mapToLong(ReplicaStatus::getStateBytes)
                    .sum();
              },
              bytes -> bytes > 0 && bytes < 100_000);
      assertThat(other.call("HGETALL large")).isEqualTo("*2 $5 stays $1 1");
    }
  }

  private Path writeMillionFields(long firstDeadline) throws IOException {
    Path file = temp.resolve("large.jsonl");
    String line =
        "{\"key\":\"redis/0/large\",\"type\":\"hash\",\"offset\":%d,\"more\":%b,\"elements\":[%s]}\n";
    try (Writer out = Files.newBufferedWriter(file)) {
      for (int offset = 0; offset < MILLION; offset += 1_000) {
        String fields =
            IntStream.range(offset, offset + 1_000)
                .mapToObj(i ->
                    "{\"field\":\"f"
                        + i
                        + "\",\"value\":\"v\",\"expires_at_millis\":"
                        + (firstDeadline + i / 100)
                        + "}")
                .collect(Collectors.joining(","));
        out.write(line.formatted(offset, true, fields));
      }
      out.write(line.formatted(MILLION, false, "{\"field\":\"stays\",\"value\":\"1\"}"));
    }
    return file;
  }

  @Test
  void theyNeedLevel7AndABalancerOfTheLastReleaseLeavesThemAlone() throws Exception {
    try (RedisCluster cluster =
            RedisCluster.start(
                RedisCluster.describe(temp, 1, Release.ofFormat6()),
                stopped -> stopped.balancers().getLast().start(Release.THIS));
        RespSocket earlier = cluster.connect(0);
        RespSocket current = cluster.connect(1)) {
      String write =
          "HSETEX h PXAT 4000000000000 FIELDS 900"
              + IntStream.range(0, 900)
                  .mapToObj(i -> " f" + i + " v")
                  .collect(Collectors.joining());
      awaitReply(
          current,
          write,
          "at level 6; once all processes run release 0.6, run `flotilla upgrade finalize`");
      assertThat(current.call("HELLO 2")).contains("7.2.4");
      cluster.node(1).stop();
      cluster.node(1).start(Release.THIS);
      cluster.awaitHealthy();
      cluster.run("upgrade", "finalize", "--force");
      awaitReply(current, write, ":1");
      assertThat(current.call("HELLO 2")).contains("7.4.0");
      String dump = current.call("DUMP h");

      assertThat(earlier.call("INFO server")).contains("flotilla_version:0.5");
      awaitReply(earlier, "EXISTS h", ":1");
      for (String line :
          List.of(
              "HGET h f1",
              "HLEN h",
              "HGETALL h",
              "HSET h a 1",
              "HDEL h f1",
              "HINCRBY h n 1",
              "RENAME h other",
              "COPY h other",
              "MOVE h 1",
              "DUMP h")) {
        assertThat(earlier.call(line)).as(line).startsWith("-ERR").contains("a later release");
      }
      assertThat(earlier.call("PEXPIREAT h 5000000000000")).isEqualTo(":1");
      assertThat(current.call("PEXPIRETIME h")).isEqualTo(":5000000000000");
      assertThat(earlier.call("PERSIST h")).isEqualTo(":1");
      assertThat(earlier.call("PEXPIRETIME h")).isEqualTo(":4000000000000");

      // Balancers cache pages, so only a new one shows that the nodes still have them.
      cluster.balancers().getLast().kill();
      cluster.bringBack();
      try (RespSocket fresh = cluster.connect(1)) {
        awaitReply(fresh, "TTL h", ":-1");
        assertThat(fresh.call("DUMP h")).isEqualTo(dump);
      }
    }
  }
}
