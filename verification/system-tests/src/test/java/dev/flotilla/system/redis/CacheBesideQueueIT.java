package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes ten times a cache's quota, more than the disk could hold, while BullMQ uses the same
 * cluster, leaders are killed and a group is added.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class CacheBesideQueueIT {
  private static final int NODES = 3;
  private static final long QUOTA_BYTES = 32 << 20;
  private static final int VALUE_BYTES = 16 << 10;
  private static final int PIPELINE = 16;

  @TempDir private Path temp;

  private final SplittableRandom random = new SplittableRandom(1);

  /** The most that the disk has held during each quota's worth of writes. */
  private final List<Long> peakBytes = new ArrayList<>();

  private int keys;

  @Test
  void noJobIsLostTheCacheIsNeverRefusedAndTheDiskLevelsOff(TestReporter figures) throws Exception {
    Path disk = Files.createDirectory(temp.resolve("disk"));
    String size = "size=" + 8 * NODES * QUOTA_BYTES;
    HostTools.Ran mount =
        HostTools.attempt("mount", "-t", "tmpfs", "-o", size, "flotilla-quota", disk.toString());
    assumeTrue(mount.exit() == 0, "no small disk can be mounted: " + mount.text());
    try (RedisCluster cluster =
        RedisCluster.start(
            RedisCluster.describe(disk, NODES)
                .with(
                    "limits: {segment-bytes: 4MiB, compact-bytes: 4MiB, wal-bytes: 32MiB,"
                        + " disk-reserve-bytes: 16MiB}"))) {
      cluster.run("quota", "set", "redis/1/", "--bytes", "" + QUOTA_BYTES, "--evict");
      runBesideJobs(cluster, disk);
      figures.publishEntry("MiB on the disk", peakBytes.stream().map(b -> b >> 20).toList() + "");

      // Without eviction, the second half would add five quotas on each node.
      assertThat(Collections.max(peakBytes.subList(5, 10)))
          .isLessThan(Collections.max(peakBytes.subList(0, 5)) + 2 * NODES * QUOTA_BYTES);
      await()
          .atMost(RedisCluster.PATIENCE)
          .untilAsserted(() -> {
            JsonNode quota =
                JsonMapper.shared().readTree(cluster.run("quota", "-o", "json")).at("/quotas/0");
            JsonNode walked =
                JsonMapper.shared().readTree(cluster.run("du", "redis/1/", "-o", "json"));
            assertThat(quota.path("usedBytes").asLong())
                .isBetween(QUOTA_BYTES / 2, QUOTA_BYTES)
                .isEqualTo(walked.path("bytes").asLong());
            assertThat(quota.path("refusedWrites").asLong()).isZero();
          });
    } finally {
      HostTools.run("umount", "--lazy", disk.toString());
    }
  }

  private void runBesideJobs(RedisCluster cluster, Path disk) throws Exception {
    Path output = temp.resolve("jobs.out");
    Process bullMq =
        new ProcessBuilder(RedisLibraries.node("jobs.cjs", cluster.port(0), cluster.port(1)))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try (RespSocket cache = cluster.connect(0)) {
      cache.socket().setSoTimeout((int) RedisCluster.PATIENCE.toMillis());
      await()
          .atMost(RedisCluster.PATIENCE)
          .until(() -> HostTools.read(output).contains("completed"));
      assertThat(cache.call("SELECT 1")).isEqualTo("+OK");
      for (int round = 0; round < 10; round++) {
        switch (round) {
          case 2 -> cluster.node(cluster.awaitLeaderOf("g1")).kill();
          case 3, 8 -> cluster.bringBack();
          case 4 -> cluster.run("groups", "add", "g3", "--no-wait");
          case 7 -> cluster.node(cluster.awaitLeaderOf("meta")).kill();
          default -> {}
        }
        writeOneQuota(cache, Files.getFileStore(disk));
      }
      bullMq.getOutputStream().close();
      boolean hasEnded = bullMq.waitFor(RedisCluster.PATIENCE);
      String remarks =
          HostTools.read(output).lines().filter(line -> !line.startsWith("completed ")).toList()
              + "";
      assertThat(hasEnded).as(remarks).isTrue();
      assertThat(remarks).contains("there: all ", "back: all ").doesNotContain("OOM", "Eviction");
    } finally {
      bullMq.destroyForcibly();
    }
  }

  /** Writes one quota's worth of values, not counting writes that fail during an election. */
  private void writeOneQuota(RespSocket cache, FileStore disk) throws IOException {
    long peak = 0;
    for (long written = 0; written < QUOTA_BYTES; ) {
      StringBuilder commands = new StringBuilder();
      for (int i = 0; i < PIPELINE; i++) {
        commands.append(RespSocket.command("SET", "page:" + keys++, incompressible()));
      }
      cache.write(commands.toString());
      for (int i = 0; i < PIPELINE; i++) {
        String reply = cache.read();
        assertThat(reply).matches("\\+OK|-(TRYAGAIN|TIMEOUT|LOADING) .*");
        written += reply.equals("+OK") ? VALUE_BYTES : 0;
      }
      peak = Math.max(peak, disk.getTotalSpace() - disk.getUnallocatedSpace());
    }
    peakBytes.add(peak);
  }

  private String incompressible() {
    byte[] bytes = new byte[VALUE_BYTES];
    random.nextBytes(bytes);
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
