package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.RunningLauncher;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.data.FakeBalancer;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartCommandTest {
  @TempDir Path directory;

  private final CommandRun run = new CommandRun();
  private final List<List<String>> started = new ArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private final int basePort = FreePorts.base();
  private FakeBalancer balancer;
  private FakeLauncher launcher;

  @BeforeEach
  void startFakes() throws IOException {
    balancer = new FakeBalancer();
    launcher = new FakeLauncher(false);
  }

  @AfterEach
  void stopFakes() throws IOException {
    balancer.close();
    launcher.close();
  }

  private int start(
      StartCommand.ProcessStarter starter, RunningLauncher.LockProbe locks, String... arguments)
      throws IOException {
    List<String> all = new ArrayList<>(List.of("--data-dir", directory.toString()));
    all.addAll(List.of("--base-port", Integer.toString(basePort)));
    all.addAll(List.of(arguments));
    Poller poller = new Poller(nanos::get, millis -> nanos.addAndGet(millis * 1_000_000));
    return run.run(
        new StartCommand(
            run.terminal, new StartCommand.Dependencies("/x/flotilla", starter, locks, poller)),
        all.toArray(String[]::new));
  }

  /** Simulates a launcher process that is ready immediately. */
  private Process comesUp(List<String> command, Path output) throws IOException {
    started.add(command);
    launcher.write(directory, balancer.address());
    return launcher.process;
  }

  @Test
  void aSuccessfulStartPrintsTheReadyScreenAndTheStopCommand() throws IOException {
    assertThat(start(this::comesUp, RunningLauncher::lockHolder)).isEqualTo(ExitCode.DONE);
    assertThat(run.out())
        .contains(
            "n1    g1     127.0.0.1:7001",
            "Ready in 0.0 s   balancer " + balancer.url(),
            "  flotilla stop --cluster " + directory);
    assertThat(started.getFirst()).startsWith("/x/flotilla", "up", "--data-dir");
    assertThat(directory.resolve("logs")).isDirectory();
  }

  @Test
  void aBalancerThatAnswersIsNotEnoughWhileUpStillFinalizesAnUpgrade() throws IOException {
    StartCommand.ProcessStarter stillStarting =
        (command, output) -> {
          Process process = comesUp(command, output);
          Path file = directory.resolve("cluster.json");
          Files.writeString(file, "{\"starting\":true," + Files.readString(file).substring(1));
          return process;
        };

    assertThat(start(stillStarting, RunningLauncher::lockHolder)).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.out()).doesNotContain("Ready");
  }

  @Test
  void aTakenDefaultPortIsIgnoredIfTheSetOptionOverridesIt() throws IOException {
    try (ServerSocket taken = new ServerSocket()) {
      HostPort usual =
          new LocalLayout(basePort, 1, 1).config("c", directory).node(1).grpc().listen();
      taken.bind(new InetSocketAddress(usual.host(), usual.port()));

      String moved = "--set=nodes.n1.grpc=127.0.0.1:" + FreePorts.base();
      assertThat(start(this::comesUp, RunningLauncher::lockHolder, moved)).as(run::err).isZero();
    }
  }

  @Test
  void aFlagThatIsSetToFalseIsNotHandedOn() throws IOException {
    start(this::comesUp, RunningLauncher::lockHolder, "--enable-chaos=false", "--processes=true");
    assertThat(started.getFirst()).contains("--processes").doesNotContain("--enable-chaos");
  }

  @Test
  void optionsAreHandedOn() throws IOException {
    start(
        this::comesUp,
        RunningLauncher::lockHolder,
        "--processes",
        "--groups",
        "2",
        "--nodes-per-group",
        "1",
        "--nodes",
        "2",
        "--enable-chaos",
        "--grafana",
        "http://h",
        "--set",
        "timings.heartbeat=100ms");
    assertThat(String.join(" ", started.getFirst()))
        .endsWith(
            " --processes --groups 2 --nodes-per-group 1 --nodes 2 --enable-chaos"
                + " --grafana http://h --set timings.heartbeat=100ms");
  }

  @Test
  void theFolderSuppliesWhatTheOptionsLeaveOut() throws Exception {
    new DataDirectory(directory).prepare(new LocalLayout(FreePorts.base(), 2, 1), Overrides.none());
    // Two nodes are too few for the default of three in a group.
    assertThat(start(this::comesUp, RunningLauncher::lockHolder, "--nodes", "2"))
        .as(run::err)
        .isZero();
    assertThat(started.getFirst()).endsWith("--nodes", "2");
  }

  @Test
  void jsonIsOneDocument() throws IOException {
    assertThat(start(this::comesUp, RunningLauncher::lockHolder, "-o", "json"))
        .isEqualTo(ExitCode.DONE);
    assertThat(run.outLines())
        .singleElement()
        .asString()
        .startsWith("{\"ready\":true,")
        .contains(
            "\"alreadyRunning\":false", "\"pid\":" + launcher.process.pid(), "\"groups\":[\"g1\"]");
  }

  @Test
  void aLauncherThatExitsBeforeReadinessIsReportedWithItsOutput() throws IOException {
    StartCommand.ProcessStarter fails =
        (command, output) -> {
          Files.writeString(output, "error: 2 ports are taken\n");
          launcher.close();
          return launcher.process;
        };
    assertThat(start(fails, RunningLauncher::lockHolder)).isEqualTo(ExitCode.FAILED);
    assertThat(run.err())
        .contains("before the cluster was ready", "  error: 2 ports are taken", "up.out");
  }

  @Test
  void theLaunchersBadConfigurationAndNoQuorumExitCodesArePropagated() throws IOException {
    Process refuses = new ProcessBuilder("sh", "-c", "exit 78").start();
    refuses.onExit().join();
    assertThat(start((command, output) -> refuses, RunningLauncher::lockHolder))
        .isEqualTo(ExitCode.BAD_CONFIGURATION);
    Process notReady = new ProcessBuilder("sh", "-c", "exit 5").start();
    notReady.onExit().join();
    assertThat(start((command, output) -> notReady, RunningLauncher::lockHolder))
        .isEqualTo(ExitCode.NO_QUORUM);
  }

  @Test
  void aReadinessTimeoutFailsButLeavesTheLauncherRunning() throws IOException {
    balancer.ready = false;
    // Each poll sends a real request, so the fake clock passes the timeout in one step.
    Poller impatient = new Poller(nanos::get, millis -> nanos.addAndGet(300_000_000_000L));
    int code =
        run.run(
            new StartCommand(
                run.terminal,
                new StartCommand.Dependencies(
                    "/x/flotilla", this::comesUp, RunningLauncher::lockHolder, impatient)),
            "--data-dir",
            directory.toString(),
            "--base-port",
            Integer.toString(FreePorts.base()));
    assertThat(code).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.err()).contains("not ready after 240 s", "flotilla stop --cluster");
    assertThat(launcher.process.isAlive()).isTrue();
  }

  @Test
  void aRestoreThatTimesOutReportsItsOwnTimeout() {
    Poller hourly = new Poller(nanos::get, _ -> nanos.addAndGet(3_600_000_000_000L));
    StartCommand.Dependencies dependencies =
        new StartCommand.Dependencies(
            "/x/flotilla", (_, _) -> launcher.process, RunningLauncher::lockHolder, hourly);
    int code =
        run.run(
            new StartCommand(run.terminal, dependencies),
            "--data-dir=" + directory,
            "--base-port=" + basePort,
            "--restore=" + directory.resolve("backup"));
    assertThat(code).as(run::err).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.err()).contains("not ready after 86400 s");
  }

  @Test
  void aStaleProcessFileIsNotMistakenForTheNewCluster() throws IOException {
    FakeLauncher.write(directory, 4_000_000, 1, balancer.address());
    StartCommand.ProcessStarter silent = (command, output) -> launcher.process;
    assertThat(start(silent, RunningLauncher::lockHolder)).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(balancer.requests).isEmpty();
  }

  @Test
  void aRunningClusterIsNotStartedAgain() throws IOException {
    launcher.write(directory, balancer.address());
    assertThat(start(this::comesUp, launcher.locks())).isEqualTo(ExitCode.DONE);
    assertThat(started).isEmpty();
    assertThat(run.out()).contains("Already running as it was started", balancer.url());
  }

  @Test
  void aRunningClusterThatIsNotReadyExitsWithNoQuorum() throws IOException {
    balancer.ready = false;
    launcher.write(directory, balancer.address());
    assertThat(start(this::comesUp, launcher.locks())).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.err()).contains("not every group has a leader");
    assertThat(started).isEmpty();
  }

  @Test
  void aDeadBalancerOfARunningClusterIsReportedAsTheCause() throws IOException {
    balancer.ready = false;
    launcher.write(directory, balancer.address());
    Path file = directory.resolve("cluster.json");
    Files.writeString(file, Files.readString(file).replace("{\"pid\":1,", "{\"pid\":0,"));
    assertThat(start(this::comesUp, launcher.locks())).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.err()).contains("its balancer has ended", "flotilla balancer --cluster");
  }

  @Test
  void freshIsRefusedWhileTheClusterRuns() throws IOException {
    launcher.write(directory, balancer.address());
    assertThat(start(this::comesUp, launcher.locks(), "--fresh")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("Stop it first: flotilla stop");
    assertThat(started).isEmpty();
  }

  @Test
  void freshChecksTheSettingsBeforeItDeletesAnything() throws Exception {
    DataDirectory data = new DataDirectory(directory);
    data.prepare(new LocalLayout(FreePorts.base(), 1, 1), Overrides.none());
    assertThat(start(this::comesUp, RunningLauncher::lockHolder, "--fresh", "--set", "nothing=1"))
        .isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(data.configFile()).exists();
    assertThat(started).isEmpty();
  }

  @Test
  void aFolderLockedByAnotherProcessIsRefusedWithItsPid() throws IOException {
    assertThat(start(this::comesUp, folder -> Optional.of("77"))).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("in use by process 77");
    assertThat(started).isEmpty();
  }

  @Test
  void zeroGroupsIsAUsageError() throws IOException {
    assertThat(start(this::comesUp, RunningLauncher::lockHolder, "--groups", "0"))
        .isEqualTo(ExitCode.USAGE);
    assertThat(started).isEmpty();
  }

  @Test
  void runningWithoutTheStartScriptFailsWithAdvice() throws IOException {
    StartCommand.Dependencies dependencies =
        new StartCommand.Dependencies(
            null, this::comesUp, RunningLauncher::lockHolder, launcher.withoutWaiting());
    assertThat(
            run.run(
                new StartCommand(run.terminal, dependencies),
                "--data-dir",
                directory.resolve("new").toString()))
        .isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("./flotilla rather than java");
  }

  @Test
  void aSecureClusterIsReadyWhenItsTokenIsThere() throws IOException {
    Path token = directory.resolve("tls").resolve(ProcessFile.ROOT_TOKEN);
    Poller makesToken =
        new Poller(
            nanos::get,
            millis -> {
              nanos.addAndGet(millis * 1_000_000);
              assertThatCode(() -> Files.writeString(token, "t")).doesNotThrowAnyException();
            });

    assertThat(startSecure(makesToken)).as(run::err).isZero();

    assertThat(run.out()).contains("its token: cat " + token);
  }

  @Test
  void aTokenThatDoesNotComeIsReported() throws IOException {
    assertThat(startSecure(launcher.withoutWaiting())).isZero();

    assertThat(run.err()).contains("no token was created");
  }

  private int startSecure(Poller poller) throws IOException {
    int port = FreePorts.base();
    StartCommand.ProcessStarter starter =
        (command, output) -> {
          DataDirectory data = new DataDirectory(directory);
          assertThatCode(() -> data.prepare(new LocalLayout(port, 1, 1), true, Overrides.none()))
              .doesNotThrowAnyException();
          Path tls = Files.createDirectories(directory.resolve("tls"));
          Process process = comesUp(command, output);
          Path file = directory.resolve(ProcessFile.NAME);
          Files.writeString(
              file, "{\"certificates\":\"" + tls + "\"," + Files.readString(file).substring(1));
          return process;
        };
    return run.run(
        new StartCommand(
            run.terminal,
            new StartCommand.Dependencies(
                "/x/flotilla", starter, RunningLauncher::lockHolder, poller)),
        "--data-dir=" + directory,
        "--base-port=" + port,
        "--secure");
  }
}
