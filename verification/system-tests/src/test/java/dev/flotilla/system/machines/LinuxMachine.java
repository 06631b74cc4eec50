package dev.flotilla.system.machines;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.HostTools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine with a separate address, processes and copy-on-write system directories, and
 * without Java. The scripts in {@code resources/machines} boot it and emulate systemd and SSH.
 */
final class LinuxMachine {
  private static final Path SCRIPTS = Path.of("src/test/resources/machines").toAbsolutePath();

  private final Path disk;
  private final List<String> network;
  private final boolean isServer;
  private @Nullable Process running;

  LinuxMachine(Path disks, MachineNetwork network, int number) {
    this.disk = disks.resolve(network.address(number));
    this.network = network.inside(number);
    this.isServer = number != MachineNetwork.OPERATOR;
  }

  /** Maps an absolute path inside the machine to its place in the test's directory. */
  Path file(String path) {
    return disk.resolve(path.substring(1));
  }

  /** Returns a file in the home directory of this simulated machine's root user. */
  Path homeFile(String name) {
    return disk.resolve("root").resolve(name);
  }

  boolean isOn() {
    return running != null;
  }

  /** Starts the machine and its enabled services. The machine does not outlive this JVM. */
  void boot() {
    List<String> command = new ArrayList<>(network);
    command.addAll(List.of("unshare", "--mount", "--propagation=private", "--kill-child"));
    // The operator's ssh could not enter a server from a sibling PID namespace.
    if (isServer) {
      command.add("--pid");
    }
    command.addAll(List.of(SCRIPTS.resolve("boot").toString(), disk.toString()));
    try {
      Files.createDirectories(disk);
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      running = process;
      assertThat(process.inputReader().readLine()).isEqualTo("booted");
      long init = process.children().findFirst().orElseThrow().pid();
      Files.writeString(disk.resolve("pid"), Long.toString(init));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    run("systemctl default");
  }

  /** Runs a shell command as root, in {@code /root}. */
  HostTools.Ran attempt(String command) {
    HostTools.Ran ran =
        HostTools.attempt(
            "env",
            "DISKS=" + disk.getParent(),
            SCRIPTS.resolve("ssh").toString(),
            "root@" + disk.getFileName(),
            command);
    // The transcript shows what led to a failure.
    System.out.printf(
        "%s %s, exit code %d: %s%n%s",
        Instant.now(),
        disk.getFileName(),
        ran.exit(),
        command.lines().toList().getLast(),
        ran.text());
    return ran;
  }

  /** Runs a shell command that must succeed, and returns what it printed. */
  String run(String command) {
    HostTools.Ran ran = attempt(command);
    assertThat(ran.exit()).as("%s on %s:%n%s", command, disk.getFileName(), ran.text()).isZero();
    return ran.text();
  }

  /** Kills all of the machine's processes and keeps its disk. */
  void kill() {
    if (running != null) {
      HostTools.run("rm", "-f", disk.resolve("pid").toString());
      running.children().forEach(ProcessHandle::destroyForcibly);
      running.onExit().join();
      running = null;
    }
  }

  /** Kills the machine and empties its disk. */
  void erase() {
    kill();
    HostTools.run("rm", "-rf", disk.toString());
  }
}
