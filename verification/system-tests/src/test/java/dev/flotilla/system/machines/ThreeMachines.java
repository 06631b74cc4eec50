package dev.flotilla.system.machines;

import static dev.flotilla.system.machines.MachineNetwork.OPERATOR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.docs.ManualNote;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * The cluster of docs/start/three-machines.md, set up by that page's own commands, with TLS and
 * tokens. Machine N, from 1 to 3, runs the node nN and the balancer bN.
 *
 * <p>The Debian package is made from this checkout's jars, unless {@code -Dflotilla.deb=FILE} names
 * one that is built already.
 */
public final class ThreeMachines implements AutoCloseable {
  public static final List<Integer> MACHINES = List.of(1, 2, 3);
  public static final int HTTP_PORT = 8080;
  public static final int REDIS_PORT = 6379;
  public static final int SENTINEL_PORT = 26379;
  public static final String MASTER_NAME = "mymaster";

  /** The application's user, who may read and write all keys. */
  public static final String USER = "app";

  /** The headings of the page's steps that set the cluster up. */
  static final List<String> STEPS =
      List.of(
          "1. Install the package",
          "2. Create the bundles",
          "3. Install the bundles",
          "4. Initialise the cluster");

  private static final String PAGE = "docs/start/three-machines.md";

  private final MachineNetwork network;
  private final List<LinuxMachine> machines;

  /** The page's commands that change the operator's shell, and so precede each later command. */
  private final Set<String> shellState = new LinkedHashSet<>();

  private ThreeMachines(Path folder, MachineNetwork network) {
    this.network = network;
    this.machines =
        IntStream.rangeClosed(1, OPERATOR)
            .mapToObj(number -> new LinuxMachine(folder.resolve("disks"), network, number))
            .toList();
  }

  /** Follows the page until the cluster serves. Skips the test if this system cannot run it. */
  public static ThreeMachines start(Path folder) throws IOException {
    return start(folder, debianPackage(folder), STEPS);
  }

  static ThreeMachines start(Path folder, Path deb, List<String> steps) throws IOException {
    ThreeMachines cluster = new ThreeMachines(folder, MachineNetwork.create());
    try {
      cluster.machines.forEach(LinuxMachine::boot);
      String name =
          HostTools.run(
              "dpkg-deb",
              "--showformat=${Package}_${Version}_${Architecture}.deb",
              "--show",
              deb.toString());
      Files.copy(deb, cluster.operatorFile(name));
      for (String step : steps) {
        cluster.follow(step);
      }
      return cluster;
    } catch (IOException | RuntimeException | AssertionError e) {
      cluster.close();
      throw e;
    }
  }

  /** Skips the test if a tool for the package or the machines is missing. */
  static Path debianPackage(Path folder) {
    String tools = "apt dpkg-deb zip unzip curl redis-cli nft setpriv";
    assumeTrue(
        HostTools.attempt("bash", "-c", "hash " + tools).exit() == 0, "the test needs " + tools);
    String built = System.getProperty("flotilla.deb");
    if (built != null) {
      return Path.of(built);
    }
    String script =
        "cd ../deploy/packages && archive=$(./archive.sh \"$0\")"
            + " && archive=$(./runtime.sh \"$archive\") && ./deb.sh \"$archive\"";
    String java = "JAVA_HOME=" + System.getProperty("java.home");
    String printed = HostTools.run("env", java, "bash", "-c", script, folder.toString());
    return Path.of(printed.lines().toList().getLast());
  }

  /** Runs the commands below a heading of the page, and returns what they printed. */
  String follow(String heading) throws IOException {
    List<String> commands = ManualNote.runBy(ThreeMachines.class, PAGE, heading);
    assertThat(commands).as(heading).isNotEmpty();
    StringBuilder printed = new StringBuilder();
    for (String command : commands) {
      printed.append(operate(command));
      if (command.matches("(export|cd) .*")) {
        shellState.add(command);
      }
    }
    return printed.toString();
  }

  /** Runs a command that must succeed in the operator's shell, such as {@code flotilla status}. */
  public String operate(String command) {
    return machine(OPERATOR).run(inShell(command));
  }

  /** Runs a command in the operator's shell, whatever its exit code. */
  public HostTools.Ran attempt(String command) {
    return machine(OPERATOR).attempt(inShell(command));
  }

  /**
   * Builds the shell script for a command, replacing only the page's addresses and CPU
   * architecture.
   */
  private String inShell(String command) {
    return ("set -e\n" + String.join("\n", shellState) + "\n" + command)
        .replace("10.0.0.", address(1).replaceFirst("1$", ""))
        .replace("amd64", "aarch64".equals(System.getProperty("os.arch")) ? "arm64" : "amd64");
  }

  LinuxMachine machine(int number) {
    return machines.get(number - 1);
  }

  Path operatorFile(String name) {
    return machine(OPERATOR).homeFile(name);
  }

  public MachineNetwork network() {
    return network;
  }

  public String address(int machine) {
    return network.address(machine);
  }

  /** Each machine's Sentinel, as {@code host:port}. */
  public List<String> sentinels() {
    return MACHINES.stream().map(machine -> address(machine) + ":" + SENTINEL_PORT).toList();
  }

  public Path caFile() {
    return operatorFile("shop/tls/ca.crt");
  }

  /** The token of {@link #USER}, which is the password of the Redis and Sentinel ports. */
  public String token() {
    return HostTools.read(operatorFile("shop/tls/app.token")).strip();
  }

  public String rootToken() {
    return HostTools.read(operatorFile("shop/tls/root.token")).strip();
  }

  /** The directory with a machine's log files. */
  public Path logs(int machine) {
    return machine(machine).file("/var/lib/flotilla/logs");
  }

  /**
   * Prepares a program that runs beside the machines, with the test's own files and tools. Its
   * environment has SENTINELS (comma-separated), MASTER_NAME, CA_FILE and TOKEN.
   */
  public ProcessBuilder client(String... command) {
    ProcessBuilder builder = new ProcessBuilder(command);
    Map<String, String> environment = builder.environment();
    environment.put("SENTINELS", String.join(",", sentinels()));
    environment.put("MASTER_NAME", MASTER_NAME);
    environment.put("CA_FILE", caFile().toString());
    environment.put("TOKEN", token());
    return builder;
  }

  /** Kills the machine's processes. Its kernel still resets connections, unless it is cut off. */
  public void kill(int machine) {
    machine(machine).kill();
  }

  /** Suspends the machine's node and balancer. Its kernel still accepts connections. */
  public void freeze(int machine) {
    machine(machine).run("systemctl kill --signal=STOP 'flotilla-*'");
  }

  /** Silently drops all packets to and from the machine. */
  public void cutOff(int machine) {
    network.cutOff(machine);
  }

  /** Stops the balancer with SIGTERM and starts it again, without waiting until it is ready. */
  public void restartBalancer(int machine) {
    machine(machine).run("systemctl restart flotilla-balancer");
  }

  /** Kills the balancer, which stays down until {@link #bringBack}. */
  public void killBalancer(int machine) {
    machine(machine).run("systemctl kill --signal=KILL flotilla-balancer");
  }

  /** Ends any fault of the machine, and waits until its node and balancer are ready. */
  public void bringBack(int machine) {
    network.heal();
    if (machine(machine).isOn()) {
      machine(machine).run("systemctl kill --signal=CONT 'flotilla-*'; systemctl default");
    } else {
      machine(machine).boot();
    }
    awaitReady(machine);
  }

  public void awaitReady(int machine) {
    String probe = "curl -fsS -m 5 --cacert ~/shop/tls/ca.crt https://%s:%d/readyz";
    for (int port : List.of(8081, HTTP_PORT)) {
      Awaitility.await()
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofMillis(500))
          .untilAsserted(() -> operate(probe.formatted(address(machine), port)));
    }
  }

  @Override
  public void close() {
    machines.forEach(LinuxMachine::kill);
    network.close();
  }
}
