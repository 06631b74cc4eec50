package dev.flotilla.system.redis;

import static dev.flotilla.system.machines.ThreeMachines.MACHINES;
import static dev.flotilla.system.machines.ThreeMachines.MASTER_NAME;
import static dev.flotilla.system.machines.ThreeMachines.REDIS_PORT;
import static dev.flotilla.system.machines.ThreeMachines.SENTINEL_PORT;
import static dev.flotilla.system.redis.SentinelServers.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.machines.MachineNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The baseline for comparison: a Valkey server and a real Sentinel on each of three machines. The
 * Sentinels suspect a master after 5 s. {@code VALKEY_SERVER} names the executable.
 */
final class ValkeySentinels implements SentinelServers {
  private static final String PROGRAM =
      System.getenv().getOrDefault("VALKEY_SERVER", "valkey-server");

  private static final String COMMON =
      """
      bind %1$s
      port 0
      tls-port %2$d
      tls-cert-file ../ca.crt
      tls-key-file ../ca.key
      tls-ca-cert-file ../ca.crt
      tls-auth-clients no
      tls-replication yes
      requirepass %3$s
      """;
  private static final String SERVER =
      """
      primaryauth %s
      appendonly yes
      repl-diskless-sync-delay 0
      """;

  /**
   * The failover timeout is short because Sentinel waits twice that long between failovers, which
   * must not prolong an outage.
   */
  private static final String SENTINEL =
      """
      sentinel monitor %1$s %2$s 2
      sentinel auth-pass %1$s %3$s
      sentinel down-after-milliseconds %1$s 5000
      sentinel failover-timeout %1$s 2500
      """;

  private final Path folder;
  private final MachineNetwork network = MachineNetwork.create();
  private final String password = UUID.randomUUID().toString();
  private final List<LibraryProgram> servers = new ArrayList<>();
  private final List<LibraryProgram> sentinels = new ArrayList<>();

  private ValkeySentinels(Path folder) {
    this.folder = folder;
  }

  static ValkeySentinels start(Path folder) throws IOException {
    assumeTrue(HostTools.attempt(PROGRAM, "--version").exit() == 0, PROGRAM + " is missing");
    ValkeySentinels valkey = new ValkeySentinels(folder);
    try {
      valkey.createCertificate();
      valkey.startPrograms();
      return valkey;
    } catch (IOException | RuntimeException e) {
      valkey.close();
      throw e;
    }
  }

  private void createCertificate() {
    String command =
        "cd \"$0\" && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
            + " -subj /CN=valkey -keyout ca.key -out ca.crt -addext subjectAltName=IP:"
            + MACHINES.stream().map(network::address).collect(Collectors.joining(",IP:"));
    HostTools.run("bash", "-c", command, folder.toString());
  }

  private void startPrograms() throws IOException {
    String first = network.address(1) + " " + REDIS_PORT;
    for (int machine : MACHINES) {
      String role = machine == 1 ? "" : "replicaof " + first;
      servers.add(startProgram(machine, REDIS_PORT, SERVER.formatted(password) + role));
    }
    awaitReplicasOf(1);
    for (int machine : MACHINES) {
      String settings = SENTINEL.formatted(MASTER_NAME, first, password);
      sentinels.add(startProgram(machine, SENTINEL_PORT, settings, "--sentinel"));
    }
    awaitSentinels();
  }

  private LibraryProgram startProgram(int machine, int port, String settings, String... options)
      throws IOException {
    Path home = Files.createDirectory(folder.resolve(machine + "-" + port));
    String common = COMMON.formatted(network.address(machine), port, password);
    Files.writeString(home.resolve("valkey.conf"), common + settings);
    List<String> line = new ArrayList<>(network.inside(machine));
    line.addAll(List.of("env", "-C", home.toString(), PROGRAM, "valkey.conf"));
    line.addAll(List.of(options));
    var program = new LibraryProgram(home, "valkey", List.of(), line.toArray(String[]::new));
    program.start();
    return program;
  }

  private void awaitReplicasOf(int master) {
    await("two replicas")
        .untilAsserted(() ->
            assertThat(call(master, REDIS_PORT, "INFO replication"))
                .filteredOn(line -> line.contains("state=online"))
                .hasSize(2));
  }

  private void awaitSentinels() {
    for (int machine : MACHINES) {
      await("Sentinel " + machine)
          .untilAsserted(() -> {
            assertThat(call(machine, SENTINEL_PORT, "INFO sentinel")).contains("sentinel_tilt:0");
            assertThat(call(machine, SENTINEL_PORT, "SENTINEL SENTINELS " + MASTER_NAME))
                .filteredOn(flags -> flags.matches("sentinel(,master_down)?"))
                .hasSize(2);
          });
    }
  }

  private List<LibraryProgram> programsOf(int machine) {
    return List.of(servers.get(machine - 1), sentinels.get(machine - 1));
  }

  @Override
  public MachineNetwork network() {
    return network;
  }

  @Override
  public Path caFile() {
    return folder.resolve("ca.crt");
  }

  @Override
  public String token() {
    return password;
  }

  @Override
  public String rootToken() {
    return password;
  }

  @Override
  public void kill(int machine) {
    programsOf(machine).forEach(LibraryProgram::close);
  }

  @Override
  public void freeze(int machine) {
    programsOf(machine).forEach(program -> program.signal("STOP"));
  }

  @Override
  public void killServer(int machine) {
    servers.get(machine - 1).close();
  }

  @Override
  public void restartServer(int machine) {
    call(machine, SENTINEL_PORT, "SENTINEL FAILOVER " + MASTER_NAME + " COORDINATED");
    await("another master").until(() -> master() != machine);
    LibraryProgram server = servers.get(machine - 1);
    server.signal("TERM");
    await("the server's end").until(() -> !server.isAlive());
    server.start();
  }

  @Override
  public void bringBack(int machine) {
    // A Sentinel that returns from a partition can demote the new master before it learns of the
    // failover. A restarted Sentinel waits long enough.
    kill(machine);
    network.heal();
    sentinels.get(machine - 1).start();
    int master = master();
    servers.get(machine - 1).start();
    // The Sentinels would demote the old master too, but only after 10 s.
    String demote = "REPLICAOF " + network.address(master) + " " + REDIS_PORT;
    await("the old master").untilAsserted(() -> call(machine, REDIS_PORT, demote));
    awaitReplicasOf(master);
    awaitSentinels();
  }

  @Override
  public void close() {
    servers.forEach(LibraryProgram::close);
    sentinels.forEach(LibraryProgram::close);
    network.close();
  }
}
