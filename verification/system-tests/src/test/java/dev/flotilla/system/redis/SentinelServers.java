package dev.flotilla.system.redis;

import static dev.flotilla.system.machines.ThreeMachines.MACHINES;
import static dev.flotilla.system.machines.ThreeMachines.MASTER_NAME;
import static dev.flotilla.system.machines.ThreeMachines.SENTINEL_PORT;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.machines.MachineNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Three machines, each with a Redis port and a Sentinel port that need TLS and a password. */
interface SentinelServers extends AutoCloseable {
  MachineNetwork network();

  Path caFile();

  /** The application's password. */
  String token();

  /** The password that allows every command. */
  String rootToken();

  void kill(int machine);

  void freeze(int machine);

  /** Kills only the process that has the Redis port. */
  void killServer(int machine);

  /** Restarts the process that has the Redis port, as an operator would. */
  void restartServer(int machine);

  /** Ends the machine's fault, and waits until the servers can survive the next one. */
  void bringBack(int machine);

  @Override
  void close();

  static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .atMost(Duration.ofSeconds(90))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsInstanceOf(IllegalStateException.class);
  }

  /** Returns a line for each element of the reply. An error is an IllegalStateException. */
  default List<String> call(int machine, int port, String command) {
    List<String> line = new ArrayList<>(List.of("env", "REDISCLI_AUTH=" + rootToken()));
    line.addAll(List.of("timeout", "10", "redis-cli", "-e", "--tls", "--cacert", "" + caFile()));
    line.addAll(List.of("-h", network().address(machine), "-p", "" + port));
    line.addAll(List.of(command.split(" ")));
    return HostTools.run(line.toArray(String[]::new)).lines().toList();
  }

  /** Waits until all Sentinels name the same master, and returns its machine. */
  default int master() {
    return await("one master")
        .until(
            () -> MACHINES.stream().map(this::masterAccordingTo).distinct().toList(),
            masters -> masters.size() == 1)
        .getFirst();
  }

  default int masterAccordingTo(int sentinel) {
    List<String> reply =
        call(sentinel, SENTINEL_PORT, "SENTINEL GET-MASTER-ADDR-BY-NAME " + MASTER_NAME);
    return MACHINES.stream()
        .filter(machine -> reply.contains(network().address(machine)))
        .findFirst()
        .orElseThrow(() -> new AssertionError("the master is no machine: " + reply));
  }
}
