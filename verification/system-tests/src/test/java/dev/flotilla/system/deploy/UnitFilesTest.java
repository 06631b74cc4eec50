package dev.flotilla.system.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.testing.Checkout;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the required and forbidden settings of the systemd units. */
class UnitFilesTest {
  private static final Path UNITS = Checkout.ROOT.resolve("deploy/systemd");
  private static final String NODE = "flotilla-node@.service";
  private static final String BALANCER = "flotilla-balancer.service";
  private static final String BACKUP = "flotilla-backup.service";
  private static final String RESTART = "flotilla-restart@.service";
  private static final Path ANALYZE = Path.of("/usr/bin/systemd-analyze");
  private static final Path TARGETS = Path.of("/usr/lib/systemd/system");

  @TempDir private Path root;

  private static List<String> unit(String name) throws IOException {
    return Files.readAllLines(UNITS.resolve(name)).stream()
        .filter(line -> !line.startsWith("#"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {NODE, BALANCER, BACKUP})
  void servicesAreSandboxedButAllowJitCompilation(String name) throws IOException {
    assertThat(unit(name))
        .contains(
            "User=flotilla",
            "NoNewPrivileges=yes",
            "ProtectSystem=strict",
            "CapabilityBoundingSet=",
            "SystemCallFilter=@system-service",
            "StateDirectory=flotilla",
            "LimitNOFILE=65536",
            "Restart=on-failure")
        .noneMatch(line -> line.startsWith("MemoryDenyWriteExecute"));
  }

  @Test
  void aNodeIsNotStartedAgainWhenItsDiskOrItsConfigurationIsBad() throws IOException {
    assertThat(unit(NODE))
        .contains(
            "RestartPreventExitStatus=" + ExitCode.STORAGE + " " + ExitCode.BAD_CONFIGURATION,
            "RequiresMountsFor=/var/lib/flotilla",
            "TimeoutStopSec=60");
  }

  /** The commands get as far as asking the nodes, so they have no unknown option. */
  @Test
  void aRestartWaitsForItsTurnAndForTheNode() throws IOException {
    Path file =
        Files.writeString(
            root.resolve("cluster.yaml"),
            """
            cluster: c
            groups: [{name: g1, nodes: [n1]}]
            nodes: [{name: n1, grpc: "127.0.0.1:%d"}]
            """
                .formatted(FreePorts.base()));
    List<String> steps = unit(RESTART).stream().filter(line -> line.startsWith("Exec")).toList();

    assertThat(steps).hasSize(3).element(1).asString().endsWith("restart flotilla-node@%i.service");
    assertThat(steps.getFirst()).contains("restart begin %i");
    assertThat(steps.getLast()).contains("restart end %i");
    for (String step : List.of(steps.getFirst(), steps.getLast())) {
      String arguments =
          step.substring(step.indexOf(' ') + 1)
              .replace("%i", "n1")
              .replace("/etc/flotilla/cluster.yaml", file.toString());
      CommandRun run = new CommandRun();
      assertThat(run.run(arguments.split(" "))).as(run::err).isEqualTo(ExitCode.NO_QUORUM);
    }
  }

  /** systemd-analyze must accept every line and rate the exposure at most 2.0 out of 10. */
  @ParameterizedTest
  @ValueSource(strings = {"flotilla-node@n1.service", BALANCER, BACKUP})
  void unitsPassSystemdAnalyzeVerifyAndSecurity(String instance) throws Exception {
    assumeTrue(
        Files.isExecutable(ANALYZE) && Files.isDirectory(TARGETS), "systemd is not installed here");
    Path units = Files.createDirectories(root.resolve("etc/systemd/system"));
    for (String name : List.of(NODE, BALANCER, RESTART, BACKUP)) {
      Files.copy(UNITS.resolve(name), units.resolve(name));
    }
    Path targets = Files.createDirectories(root.resolve("usr/lib/systemd/system"));
    try (DirectoryStream<Path> installed = Files.newDirectoryStream(TARGETS, "*.target")) {
      for (Path target : installed) {
        Files.copy(target, targets.resolve(target.getFileName()));
      }
    }
    Path start = root.resolve("opt/flotilla/start");
    Files.createDirectories(start.getParent());
    Files.copy(UNITS.resolveSibling("docker").resolve("start"), start);
    assertThat(start.toFile().setExecutable(true)).isTrue();
    Path bin = Files.createDirectories(root.resolve("usr/bin"));
    Files.copy(start, bin.resolve("systemctl"), StandardCopyOption.COPY_ATTRIBUTES);
    // verify exits with 0 even if it warns about unknown settings, so check its output.
    assertThat(analyze("verify", "--root=" + root, instance, "flotilla-restart@n1.service"))
        .isEmpty();
    assertThat(analyze("security", "--offline=true", "--threshold=20", "--root=" + root, instance))
        .contains("Overall exposure level for " + instance);
  }

  private static String analyze(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(ANALYZE.toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("LC_ALL", "C.UTF-8");
    Process process = builder.start();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(printed).isZero();
    return printed;
  }
}
