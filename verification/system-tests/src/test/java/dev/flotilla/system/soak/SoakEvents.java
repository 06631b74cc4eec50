package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.Supervisor;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.system.core.CountingWriters;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** What happens to the cluster while its clients run. */
final class SoakEvents {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final TestCluster cluster;
  private final SoakProcesses processes;
  private final PacedClients clients;
  private final CountingWriters counters;

  SoakEvents(
      TestCluster cluster,
      SoakProcesses processes,
      PacedClients clients,
      CountingWriters counters) {
    this.cluster = cluster;
    this.processes = processes;
    this.clients = clients;
    this.counters = counters;
  }

  void addGroup() {
    run("groups", "add", "g2", "--cluster", cluster.directory().toString());
    cluster.awaitCaughtUp();
    assertThat(SuiteAdmin.replicas(cluster.awaitAllAnswer(), "g2"))
        .as("the replicas of the new group have keys")
        .hasSize(3)
        .allMatch(replica -> replica.getKeys() > 0);
  }

  void backUp(Path target) {
    run("backup", "create", target.toString(), "--cluster", cluster.directory().toString());
    assertThat(run("backup", "verify", "--deep", target.toString())).contains("Intact: 1 backup");
  }

  /** The export must be of one instant, although the tokens move meanwhile. */
  void export() {
    String lines = run("export", "--without-etcd", "--cluster", cluster.directory().toString());
    assertThat(countKeys(lines, "redis/0/" + MovingTokens.PREFIX)).isEqualTo(MovingTokens.COUNT);
    assertThat(countKeys(lines, "config/")).isEqualTo(SoakLoad.STABLE_KEYS);
  }

  private static long countKeys(String export, String prefix) {
    return export.lines().filter(line -> line.startsWith("{\"key\":\"" + prefix)).count();
  }

  /** Kills the balancer and the node that leads g1 and etcd, and starts both again. */
  void killMachine() throws IOException {
    String node = cluster.awaitLeaderOf("g1");
    cluster.makeLeader("etcd", ProcessCluster.id(node), TIMEOUT);
    processes.assertAllAlive();
    clients.beginOutage();
    cluster.killWithBalancer(node);
    // The other nodes must serve without the machine, and it must have writes to catch up on.
    counters.awaitProgress();
    cluster.startBalancer();
    cluster.startNode(node, "--set", SoakIT.SMALL_LOG);
    processes.awaitSuccessor(node);
    processes.awaitSuccessor(Supervisor.BALANCER);
    cluster.awaitCaughtUp();
    clients.endOutage();
  }

  private static String run(String... arguments) {
    CommandRun run = new CommandRun();
    assertThat(run.run(arguments)).as(() -> run.out() + run.err()).isZero();
    return run.out();
  }
}
