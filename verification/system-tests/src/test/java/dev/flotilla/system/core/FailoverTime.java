package dev.flotilla.system.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.e2e.FormClient;
import dev.flotilla.system.e2e.Ledger;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.TestReporter;

/** How long a group is without a leader when its leader is killed, as HTTP clients see it. */
final class FailoverTime {
  private FailoverTime() {}

  /** Kills the leader of each of these groups in turn. No acknowledged write may be lost. */
  static void measure(SharedCluster cluster, List<String> groups, TestReporter figures)
      throws IOException {
    List<Long> recoveriesMillis = new ArrayList<>();
    Ledger ledger = new Ledger(cluster.balancerAddress());
    try (ledger) {
      ledger.start(2, "ledger-");
      for (String group : groups) {
        String leader = cluster.awaitLeaderOf(group);
        recoveriesMillis.add(recovery(cluster, group, leader).toMillis());
        figures.publishEntry(
            String.format(
                Locale.ROOT,
                "kill %2d: leader %s of %s, next success after %d ms",
                recoveriesMillis.size(),
                leader,
                group,
                recoveriesMillis.getLast()));
        cluster.bringBack(leader);
      }
    }
    ledger.assertNothingIsLost();
    Collections.sort(recoveriesMillis);
    figures.publishEntry(
        String.format(
            Locale.ROOT,
            "%d kills of leaders: median %d ms, worst %d ms; %d acknowledged writes, none lost; %d without an answer",
            groups.size(),
            recoveriesMillis.get(groups.size() / 2),
            recoveriesMillis.getLast(),
            ledger.ackedCount(),
            ledger.openCount()));
    assertThat(recoveriesMillis).hasSameSizeAs(groups);
  }

  /**
   * Kills the leader while a client writes to its group, and returns the time until a write
   * succeeds in a higher term.
   */
  private static Duration recovery(SharedCluster cluster, String group, String leader)
      throws IOException {
    AtomicLong term = new AtomicLong();
    AtomicLong killedNanos = new AtomicLong(Long.MAX_VALUE);
    AtomicLong successNanos = new AtomicLong();
    AtomicBoolean stop = new AtomicBoolean();
    try (FormClient client = new FormClient(cluster.balancerAddress())) {
      String key = keyOf(group, client);
      Thread writer =
          Thread.ofPlatform()
              .start(() -> {
                long oldTerm = 0;
                for (long i = 0; !stop.get(); i++) {
                  try {
                    FormClient.Answer answer = client.set(key, "v" + i);
                    if (!answer.isSuccess()) {
                      continue;
                    }
                    if (killedNanos.get() == Long.MAX_VALUE) {
                      oldTerm = answer.term();
                      term.set(oldTerm);
                    } else if (answer.term() > oldTerm) {
                      successNanos.set(System.nanoTime());
                      return;
                    }
                  } catch (IOException e) {
                    // Retry: the balancer is still up, and the group will recover.
                  }
                }
              });
      try {
        Awaitility.await("a write").atMost(Duration.ofSeconds(30)).until(() -> term.get() > 0);
        killedNanos.set(System.nanoTime());
        cluster.node(leader).kill();
        Awaitility.await("a success after the kill")
            .atMost(Duration.ofSeconds(60))
            .pollInterval(Duration.ofMillis(5))
            .until(() -> successNanos.get() != 0);
        return Duration.ofNanos(successNanos.get() - killedNanos.get());
      } finally {
        stop.set(true);
        try {
          writer.join();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      }
    }
  }

  static String keyOf(String group, FormClient client) throws IOException {
    for (int i = 0; i < 1_000; i++) {
      String key = "probe-" + i;
      if (client.get(key).group().equals(group)) {
        return key;
      }
    }
    throw new IllegalStateException("no key of " + group);
  }
}
