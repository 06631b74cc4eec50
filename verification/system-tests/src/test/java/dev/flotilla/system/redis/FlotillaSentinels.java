package dev.flotilla.system.redis;

import static dev.flotilla.system.machines.ThreeMachines.MASTER_NAME;
import static dev.flotilla.system.machines.ThreeMachines.SENTINEL_PORT;
import static dev.flotilla.system.redis.SentinelServers.await;

import dev.flotilla.system.machines.MachineNetwork;
import dev.flotilla.system.machines.ThreeMachines;
import java.nio.file.Path;
import java.util.Optional;
import tools.jackson.databind.json.JsonMapper;

/** Flotilla's three machines, as the clients of Sentinel see them. */
record FlotillaSentinels(ThreeMachines machines) implements SentinelServers {
  /** Moves the master name to the machine, and all clients with it. */
  void moveClientsTo(int machine) {
    await("the master on machine " + machine)
        .until(() -> {
          int old = master();
          if (old != machine) {
            call(machine, SENTINEL_PORT, "SENTINEL FAILOVER " + MASTER_NAME);
            await("another master").until(() -> master() != old);
          }
          return old == machine;
        });
  }

  /** The machine whose node leads the group {@code meta}. */
  int metaLeader() {
    String request =
        "curl -fsS -m 10 --cacert ~/shop/tls/ca.crt --oauth2-bearer %s https://%s:%d/api/status"
            .formatted(rootToken(), machines.address(master()), ThreeMachines.HTTP_PORT);
    return await("a leader of meta")
        .until(() -> metaLeaderIn(machines.operate(request)), Optional::isPresent)
        .orElseThrow();
  }

  private Optional<Integer> metaLeaderIn(String status) {
    return JsonMapper.shared()
        .readTree(status)
        .path("groups")
        .valueStream()
        .filter(group -> group.path("name").asString().equals("meta"))
        .map(group -> group.path("leader").asString(""))
        .flatMap(leader ->
            ThreeMachines.MACHINES.stream()
                .filter(machine -> leader.startsWith(machines.address(machine) + ":")))
        .findFirst();
  }

  @Override
  public MachineNetwork network() {
    return machines.network();
  }

  @Override
  public Path caFile() {
    return machines.caFile();
  }

  @Override
  public String token() {
    return machines.token();
  }

  @Override
  public String rootToken() {
    return machines.rootToken();
  }

  @Override
  public void kill(int machine) {
    machines.kill(machine);
  }

  @Override
  public void freeze(int machine) {
    machines.freeze(machine);
  }

  @Override
  public void killServer(int machine) {
    machines.killBalancer(machine);
  }

  @Override
  public void restartServer(int machine) {
    machines.restartBalancer(machine);
  }

  @Override
  public void bringBack(int machine) {
    machines.bringBack(machine);
  }

  @Override
  public void close() {
    machines.close();
  }
}
