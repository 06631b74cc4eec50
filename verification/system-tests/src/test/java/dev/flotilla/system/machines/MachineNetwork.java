package dev.flotilla.system.machines;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.system.cluster.ClusterNetwork;
import dev.flotilla.system.cluster.Namespaces;
import java.util.List;

/**
 * The network of {@link ThreeMachines} without any processes, so that a competing server can run in
 * it for comparison. The test process can reach every address. A JVM can have only one such network
 * at a time.
 */
public final class MachineNetwork implements AutoCloseable {
  /** The machine that replaces one of the machines 1 to 3. */
  public static final int SPARE = 4;

  /** The operator's own machine. */
  static final int OPERATOR = 5;

  private final Namespaces namespaces;

  private MachineNetwork(Namespaces namespaces) {
    this.namespaces = namespaces;
  }

  /** Skips the test if this system allows no network namespaces. */
  public static MachineNetwork create() {
    ClusterNetwork network = Namespaces.orLoopback(OPERATOR);
    assumeTrue(network instanceof Namespaces, () -> network.whyNotSeparate().orElse(""));
    return new MachineNetwork((Namespaces) network);
  }

  public String address(int machine) {
    return namespaces.address(machine);
  }

  /** Returns the prefix that runs a command in the machine's network namespace. */
  public List<String> inside(int machine) {
    return namespaces.inside(machine);
  }

  /** Silently drops all packets between the machine and everybody else. */
  public void cutOff(int machine) {
    namespaces.unplug(machine);
  }

  /** Separates the machine from the other servers. Clients and the operator still reach it. */
  public void cutOffFromPeers(int machine) {
    for (int peer = 1; peer <= SPARE; peer++) {
      if (peer != machine) {
        namespaces.dropFrom(machine, address(peer), 100);
        namespaces.dropFrom(peer, address(machine), 100);
      }
    }
  }

  /** Removes all partitions. */
  public void heal() {
    for (int machine = 1; machine <= OPERATOR; machine++) {
      namespaces.letThrough(machine);
      namespaces.plugIn(machine);
    }
  }

  @Override
  public void close() {
    namespaces.close();
  }
}
