package dev.flotilla.system.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.FreePorts;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * Bootstraps a cluster from a real Redis's RDB files, runs FLUSHDB, and follows
 * docs/operate/undo.md.
 */
final class UndoPageIT extends PageShell {
  private static final String REDIS = "redis-cli -s redis.sock ";
  private static final String FILL =
      """
      set text plain
      set session alive ex 100000
      hset user name ann
      sadd tags one
      xadd events 1-1 kind click
      xgroup create events readers 0
      xreadgroup group readers bob streams events >
      eval "for i = 1, 5000 do redis.call('rpush', 'queue', i) redis.call('zadd', 'board', i, i) end" 0
      setrange large 9000000 end
      eval "redis.call('hset', 'user', 'photo', string.rep('0123456789', 500000))" 0
      function load "#!lua name=lib\\nredis.register_function('one', function() return 1 end)"
      """;
  private static final String READ =
      """
      get text
      hlen user
      hget user name
      eval "return redis.sha1hex(redis.call('hget', 'user', 'photo') .. redis.call('get', 'large'))" 0
      smembers tags
      xrange events - +
      xpending events readers
      lrange queue 0 -1
      zrange board 0 -1 withscores
      strlen large
      fcall one 0
      """;

  private final int port = FreePorts.base();
  private final String ours = "redis-cli -p " + port + " ";

  @Test
  void everyKeyBeforeAFlushComesBack() throws Exception {
    String expected = foundOnRedis();
    run("flotilla backup run backups &");
    awaitCutAfter(awaitCutAfter(Instant.now()));
    run(ours + "set last written-after-the-cut; " + ours + "flushdb; " + ours + "rpush queue new");
    awaitCutAfter(Instant.now());

    // The installed redis-check-rdb may be that of Redis 7.0.
    replacements.put("--file before.rdb", "--file before.rdb --format rdb7");
    String time = "";
    for (String line : Files.readAllLines(root.resolve("docs/operate/undo.md"))) {
      if (line.startsWith("flotilla logs")) {
        time = run(line).split(" ", -1)[0];
        replacements.put("2026-03-01T14:05:07.412Z", time);
      } else if (line.endsWith("--dry-run")) {
        assertThat(run(line)).contains("10 keys would be written");
        assertThat(run(ours + "-n 1 dbsize")).isEqualTo("0\n");
      } else if (line.startsWith("flotilla ")) {
        assertThat(run(line)).contains("10 keys written");
      }
    }
    assertThat(run(ours + "-n 1 < read")).isEqualTo(expected);
    assertThat(run("redis-check-rdb before.rdb")).contains("10 keys read");

    String inPlace = "flotilla undelete backups --prefix redis/ --to " + time;
    run(ours + "function flush");
    assertThat(run(inPlace)).contains("exists already: queue in database 0", "1 kept", "1 library");
    assertThat(run(ours + "lrange queue 0 -1")).isEqualTo("new\n");
    assertThat(run(inPlace + " --overwrite")).contains("exists already: queue in database 0");
    assertThat(run(ours + "< read")).isEqualTo(expected);
  }

  /**
   * Bootstraps the cluster from RDB files, and returns the real Redis's replies to {@link #READ}.
   */
  private String foundOnRedis() throws Exception {
    Files.writeString(directory.resolve("fill"), FILL);
    Files.writeString(directory.resolve("read"), READ);
    run("redis-server --port 0 --unixsocket redis.sock &");
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> run(REDIS + "ping || true").equals("PONG\n"));
    assertThat(run(REDIS + "< fill")).doesNotContain("ERR");
    String expected = run(REDIS + "< read");
    String deadline = run(REDIS + "pexpiretime session");
    run(REDIS + "save && mv dump.rdb a.rdb");
    run(
        "printf 'flushall\\nset second file\\nsave\\n' | "
            + REDIS
            + "&& gzip < dump.rdb > b.rdb.gz");

    run(
        "flotilla start --restore a.rdb b.rdb.gz --groups 3 --nodes 3 --base-port 18080 --set balancer.redis=127.0.0.1:"
            + port);
    assertThat(run(ours + "< read")).isEqualTo(expected);
    assertThat(run(ours + "pexpiretime session")).isEqualTo(deadline);
    assertThat(run(ours + "info keyspace")).contains("db0:keys=9,expires=1");
    assertThat(run(ours + "keys 't*'")).isEqualTo("tags\ntext\n");
    return expected;
  }
}
