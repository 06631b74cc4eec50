package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.machines.ThreeMachines;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that Sentinel clients with the manual's settings fail over automatically while the master's
 * machine is down. Each fault lasts until all clients work again.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class SentinelClientsIT {
  private enum Outage {
    KILLED,
    FROZEN,
    CUT_OFF,
    CUT_OFF_FROM_PEERS
  }

  private static final List<Outage> TOTAL_OUTAGES =
      List.of(Outage.KILLED, Outage.FROZEN, Outage.CUT_OFF);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private final TestReporter reporter;

  SentinelClientsIT(TestReporter reporter) {
    this.reporter = reporter;
  }

  @Test
  void clientsSurviveEachOutageOfEachMachineAndLoseNoWrite() throws IOException {
    try (var servers = new FlotillaSentinels(ThreeMachines.start(temp));
        var clients = new SentinelClients(temp, servers)) {
      clients.startAll();
      for (Outage outage : TOTAL_OUTAGES) {
        var remaining = new TreeSet<>(ThreeMachines.MACHINES);
        while (!remaining.isEmpty()) {
          int master = servers.master();
          int victim = remaining.remove(master) ? master : remaining.removeFirst();
          servers.moveClientsTo(victim);
          clients.awaitWork("the master on machine " + victim);
          survive(servers, clients, victim, outage);
        }
      }
      // Most libraries ask the first machine's Sentinel first, so they must get past its rejection.
      servers.moveClientsTo(1);
      clients.awaitWork("the master on machine 1");
      survive(servers, clients, 1, Outage.CUT_OFF_FROM_PEERS);

      assertThat(clients.lostWrites()).isEmpty();
      reportWrites(clients);
    }
  }

  /** Valkey replicates asynchronously, so its lost writes are only reported. */
  @Test
  void theSameSettingsWorkWithValkeyAndRealSentinels() throws IOException {
    try (var servers = ValkeySentinels.start(temp);
        var clients = new SentinelClients(temp, servers)) {
      clients.startAll();
      for (Outage outage : TOTAL_OUTAGES) {
        survive(servers, clients, servers.master(), outage);
      }
      reportWrites(clients);
    }
  }

  private void survive(
      SentinelServers servers, SentinelClients clients, int victim, Outage outage) {
    assertThat(servers.master()).as("the master before the outage").isEqualTo(victim);
    switch (outage) {
      case KILLED -> servers.kill(victim);
      case FROZEN -> servers.freeze(victim);
      case CUT_OFF -> servers.network().cutOff(victim);
      case CUT_OFF_FROM_PEERS -> servers.network().cutOffFromPeers(victim);
    }
    String situation = "machine " + victim + " " + outage;
    reporter.publishEntry(situation + ", ms until work: " + clients.awaitWork(situation));
    servers.bringBack(victim);
    clients.awaitWork("the return after " + situation);
  }

  private void reportWrites(SentinelClients clients) {
    reporter.publishEntry(
        "%d of %d acknowledged writes are lost"
            .formatted(clients.lostWrites().size(), clients.acknowledgedWrites().size()));
  }
}
