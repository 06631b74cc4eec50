package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.system.cluster.HostTools;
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

/** Tests hash field expiry with real processes and client libraries. */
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
}
