package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ServerProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The leader and the balancer may open no more than 200 files, and idle clients take what is left.
 */
final class FewFiles implements FaultCase {
  private static final int CONNECT_TIMEOUT_MILLIS = 500;
  private static final int LIMIT = 200;
  private static final int IDLE_CLIENTS = 150;

  private final List<Socket> idleClients = new ArrayList<>();
  private final List<ServerProcess> limited = new ArrayList<>();
  private final List<String> originalLimits = new ArrayList<>();
  private int failedConnections;
  private int peakOpenFiles;

  @Override
  public String name() {
    return LIMIT + " open files at most, and many idle clients";
  }

  @Override
  public boolean affectsAllGroups() {
    return true;
  }

  @Override
  public Set<Need> needs() {
    return Set.of(Need.PRLIMIT);
  }

  @Override
  public void inject(FaultedCluster cluster) {
    int victim = cluster.awaitLeader();
    limited.add(cluster.node(victim));
    limited.add(cluster.balancer());
    limited.forEach(process -> {
      originalLimits.add(softLimit(process));
      limit(process, Integer.toString(LIMIT));
    });
    for (String address :
        List.of(
            cluster.grpcAddress(victim), cluster.httpAddress(victim), cluster.balancerAddress())) {
      for (int i = 0; i < IDLE_CLIENTS; i++) {
        connectIdleClient(address);
      }
    }
    // Measure immediately, because the servers close idle connections after a few seconds.
    limited.forEach(process -> peakOpenFiles = Math.max(peakOpenFiles, process.openFiles()));
  }

  private static String softLimit(ServerProcess process) {
    return HostTools.run(
            "prlimit",
            "--pid",
            Long.toString(process.pid()),
            "--nofile",
            "--noheadings",
            "--output",
            "SOFT")
        .strip();
  }

  /** The soft limit only, so that it can be lifted again. */
  private static void limit(ServerProcess process, String files) {
    HostTools.run("prlimit", "--pid", Long.toString(process.pid()), "--nofile=" + files + ":");
  }

  private void connectIdleClient(String address) {
    int colon = address.lastIndexOf(':');
    Socket socket = new Socket();
    try {
      socket.connect(
          new InetSocketAddress(
              address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))),
          CONNECT_TIMEOUT_MILLIS);
      idleClients.add(socket);
    } catch (IOException e) {
      failedConnections++;
    }
  }

  @Override
  public String shown(FaultedCluster cluster) {
    assertThat(peakOpenFiles)
        .as("open files when the idle clients had come")
        .isGreaterThan(LIMIT - 10);
    List<String> held = new ArrayList<>();
    for (ServerProcess process : limited) {
      held.add(
          process.isAlive()
              ? process.name() + " holds " + process.openFiles()
              : process.name() + " ended with " + process.awaitEnd(Duration.ZERO));
    }
    return idleClients.size()
        + " idle clients connected, "
        + failedConnections
        + " did not; at most "
        + peakOpenFiles
        + " files open, then "
        + held;
  }

  @Override
  public void heal(FaultedCluster cluster) {
    for (Socket idleClient : idleClients) {
      try {
        idleClient.close();
      } catch (IOException e) {
        // Gone already.
      }
    }
    for (int i = 0; i < limited.size(); i++) {
      ServerProcess process = limited.get(i);
      if (process.isAlive()) {
        limit(process, originalLimits.get(i));
      } else {
        process.start();
      }
    }
  }
}
