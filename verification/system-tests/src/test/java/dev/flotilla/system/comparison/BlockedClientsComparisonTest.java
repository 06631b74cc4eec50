package dev.flotilla.system.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares with Redis 8.8 what blocked clients get from random pipelines. In the templates, an at
 * sign is a random digit of a key's name, and {@code #} a number that grows.
 */
@Tag("slow")
class BlockedClientsComparisonTest {
  private static final long SEED = Long.getLong("flotilla.comparison.seed", 1);
  private static final int CASES = 150 * Integer.getInteger("flotilla.comparison.rounds", 1);

  private record Family(List<String> setup, List<String> waits, List<String> writes) {}

  private static final List<Family> FAMILIES =
      List.of(
          new Family(
              List.of("DEL l0 l1 l2"),
              List.of(
                  "BLPOP l@ 0",
                  "BRPOP l@ l@ 0",
                  "BLMPOP 0 2 l@ l@ LEFT COUNT 2",
                  "BLMOVE l@ l@ LEFT RIGHT 0",
                  "BRPOPLPUSH l@ l@ 0"),
              List.of(
                  "LPUSH l@ #",
                  "RPUSH l@ # # #",
                  "LPOP l@",
                  "DEL l@",
                  "LLEN l@",
                  "RENAME l@ l@",
                  "LMOVE l@ l@ LEFT LEFT",
                  "EVAL redis.call('RPUSH','l@','#');return(redis.call('LPUSH','l@','#')) 0")),
          new Family(
              List.of("DEL z0 z1 z2"),
              List.of("BZPOPMIN z@ 0", "BZPOPMAX z@ z@ 0", "BZMPOP 0 2 z@ z@ MIN COUNT 2"),
              List.of(
                  "ZADD z@ # #",
                  "ZADD z@ # # # #",
                  "ZPOPMIN z@",
                  "DEL z@",
                  "ZCARD z@",
                  "COPY z0 z@")),
          new Family(
              Stream.of("DEL s0 s1 s2", "0 g0", "0 g1", "0 g2", "1 g0", "1 g1", "1 g2")
                  .map(line ->
                      line.startsWith("DEL") ? line : "XGROUP CREATE s" + line + " $ MKSTREAM")
                  .toList(),
              List.of(
                  "XREAD BLOCK 0 STREAMS s@ $",
                  "XREAD BLOCK 0 STREAMS s0 s1 $ $",
                  "XREADGROUP GROUP g@ c@ BLOCK 0 STREAMS s0 >",
                  "XREADGROUP GROUP g@ c@ COUNT 1 BLOCK 0 STREAMS s0 s1 > >"),
              List.of(
                  "XADD s@ # f v",
                  "XADD s0 # f v",
                  "XTRIM s@ MAXLEN 0",
                  "DEL s@",
                  "XGROUP DESTROY s0 g@",
                  "XREADGROUP GROUP g@ me STREAMS s0 >")));

  private final SplittableRandom random = new SplittableRandom(SEED);
  private int number;

  private List<String> fill(String template) {
    StringBuilder line = new StringBuilder();
    for (char c : template.toCharArray()) {
      line.append(c == '@' ? "" + random.nextInt(3) : c == '#' ? "" + ++number : "" + c);
    }
    return List.of(line.toString().split(" ", -1));
  }

  private List<List<String>> some(List<String> templates, int most) {
    return random
        .ints(1 + random.nextInt(most), 0, templates.size())
        .mapToObj(index -> fill(templates.get(index)))
        .toList();
  }

  @Test
  void blockedClientsGetWhatTheyGetFromRedis(@TempDir Path temp) throws Exception {
    int port = FreePorts.base();
    try (ReferenceRedis redis = ReferenceRedis.redis8(temp);
        InJvmCluster cluster =
            ClusterBuilder.in(temp)
                .nodes(1)
                .group("g1", "n1")
                .group("g2", "n1")
                .balancer("redis: '127.0.0.1:" + port + "'")
                .inThisJvm()) {
      cluster.awaitReady();
      List<String> differences = new ArrayList<>();
      for (int i = 0; i < CASES; i++) {
        Family family = FAMILIES.get(i % FAMILIES.size());
        List<List<String>> waits = some(family.waits, 5);
        List<List<String>> writes = new ArrayList<>(some(family.writes, 4));
        if (random.nextBoolean()) {
          writes.addFirst(List.of("MULTI"));
          writes.add(List.of("EXEC"));
        }
        writes.addAll(some(family.writes, 3));
        List<Frame> expected = run(redis.port(), family, waits, writes);
        List<Frame> actual = run(port, family, waits, writes);
        if (!actual.equals(expected)) {
          differences.add("%n%s, then %s:%n%s%n%s".formatted(waits, writes, expected, actual));
        }
      }
      assertThat(differences).as("with the seed %d", SEED).isEmpty();
    }
  }

  /** Returns the replies to the writes, and then those of the waiters. */
  private List<Frame> run(
      int port, Family family, List<List<String>> waits, List<List<String>> writes)
      throws IOException {
    List<FrameSocket> waiters = new ArrayList<>();
    try (FrameSocket writer = new FrameSocket(port)) {
      for (String line : family.setup) {
        writer.call(fill(line));
      }
      List<String> ids = new ArrayList<>();
      for (List<String> wait : waits) {
        waiters.add(new FrameSocket(port));
        ids.add(waiters.getLast().call("CLIENT", "ID").text());
        waiters.getLast().send(List.of(wait));
        String blocked = "\nblocked_clients:" + waiters.size() + "\r";
        await()
            .pollInSameThread()
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofMillis(1))
            .until(() -> writer.call("INFO", "clients").text().contains(blocked));
      }
      writer.send(writes);
      List<Frame> replies = new ArrayList<>();
      for (int i = 0; i < writes.size(); i++) {
        replies.add(writer.read());
      }
      for (int i = 0; i < waiters.size(); i++) {
        writer.call("CLIENT", "UNBLOCK", ids.get(i));
        replies.add(waiters.get(i).read());
      }
      return replies;
    } finally {
      for (FrameSocket waiter : waiters) {
        waiter.close();
      }
    }
  }
}
