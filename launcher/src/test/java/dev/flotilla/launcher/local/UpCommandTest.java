package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.Preflight;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class UpCommandTest {
  @Test
  void freshRefusesAUsersFileBeforeItDeletesAnything(@TempDir Path folder) throws Exception {
    DataDirectory directory = new DataDirectory(folder);
    LocalLayout layout = new LocalLayout(FreePorts.base(), 1, 1);
    ClusterConfig config = directory.prepare(layout, Overrides.none());
    Path data = Files.createDirectories(config.node(1).directory());
    Path notes = Files.writeString(folder.resolve("notes.txt"), "keep");

    assertThatThrownBy(() -> UpCommand.clear(directory))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining("notes.txt");
    assertThat(data).exists();
    assertThat(directory.configFile()).exists();

    Files.delete(notes);
    assertThat(UpCommand.clear(directory)).isTrue();
    assertThat(data).doesNotExist();
    assertThat(directory.prepare(layout, Overrides.none()).clusterId())
        .isNotEqualTo(config.clusterId());
  }

  @Test
  void aTakenPortFromTheSetOptionGetsNoBasePortAdvice(@TempDir Path folder) throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      CommandRun run = new CommandRun();
      String set = "--set=nodes.n1.grpc=127.0.0.1:" + taken.getLocalPort();

      int code = run.run("up", "--base-port=" + FreePorts.base(), set, "--data-dir=" + folder);

      assertThat(code).isEqualTo(ExitCode.FAILED);
      assertThat(run.err()).contains("A port is taken").doesNotContain("--base-port");
    }
  }

  @Test
  void singleRefusesOtherLayoutFlags(@TempDir Path folder) {
    for (String shape : List.of("--groups", "--nodes-per-group", "--nodes")) {
      CommandRun run = new CommandRun();
      assertThat(run.run("up", "--single", shape, "3", "--data-dir=" + folder))
          .isEqualTo(ExitCode.USAGE);
      assertThat(run.err()).contains("takes no " + shape + ".");
    }
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void exposeOpensOnlyTheBalancerAndKeepsAnAddressThatIsSet(@TempDir Path folder) {
    ClusterConfig open = preview(folder, "--single", "--expose", "--base-port=18080");
    assertThat(Preflight.allAddresses(open).values())
        .filteredOn(address -> !address.isLoopback())
        .map(String::valueOf)
        .containsExactlyInAnyOrder("0.0.0.0:18080", "0.0.0.0:16379");
    assertThat(open.balancer().advertise()).hasToString("127.0.0.1:18080");

    assertThat(preview(folder, "--expose", "--set=balancer.redis=").balancer().redis()).isNull();
    assertThat(preview(folder, "--expose", "--set=balancer.http=127.0.0.1:90").balancer().listen())
        .hasToString("127.0.0.1:90");
    assertThat(
            preview(folder, "--expose", "--set=balancer.http.advertise=db:90")
                .balancer()
                .advertise())
        .hasToString("db:90");
  }

  @Command
  private static final class Up {
    @Mixin UpOptions options = new UpOptions();
  }

  private static UpOptions options(String... arguments) {
    CommandLine up = new CommandLine(new Up());
    up.parseArgs(arguments);
    return up.<Up>getCommand().options;
  }

  private static ClusterConfig preview(Path folder, String... arguments) {
    UpOptions options = options(arguments);
    return new DataDirectory(folder).preview(options.layout(), false, options.overrides());
  }

  private static ClusterConfig prepare(DataDirectory directory, String... arguments)
      throws Exception {
    return directory.prepare(options(arguments).layout(directory), Overrides.none());
  }

  @Test
  void aLaterStartNeedsNoFlagOfTheLayout(@TempDir Path folder) throws Exception {
    for (String flags : List.of("--single", "--groups=2 --nodes=3", "--nodes-per-group=2")) {
      DataDirectory directory = new DataDirectory(Files.createTempDirectory(folder, "data"));
      ClusterConfig first = prepare(directory, flags.split(" ", -1));
      assertThat(prepare(directory)).as(flags).isEqualTo(first);
    }
  }

  @Test
  void flagsThatFitAreCompletedFromTheFolderAndAJoinedNodeStays(@TempDir Path folder)
      throws Exception {
    DataDirectory directory = new DataDirectory(folder);
    ClusterConfig first = prepare(directory, "--groups=4", "--nodes-per-group=1", "--nodes=2");
    ClusterConfig grown = first.with(preview(folder).node(3));
    Files.writeString(directory.configFile(), ClusterYaml.write(grown));

    for (String flag : List.of("--groups=4", "--nodes-per-group=1", "--nodes=2", "--processes")) {
      assertThat(prepare(directory, flag)).as(flag).isEqualTo(grown);
    }
    assertThat(options("--base-port=9080").layout(directory))
        .isEqualTo(new LocalLayout(9080, 4, 1, 2));
    assertThat(options("--fresh").layout(directory)).isEqualTo(new LocalLayout(8080, 3, 3));
  }

  @Test
  void aFlagThatContradictsTheFolderIsRefused(@TempDir Path folder) throws Exception {
    DataDirectory directory = new DataDirectory(folder);
    prepare(directory, "--groups=2", "--nodes=4");
    // An explicit --groups conflicts even if it has the default value.
    for (String flag :
        List.of("--groups=1", "--groups=3", "--nodes-per-group=1", "--nodes=3", "--single")) {
      assertThatThrownBy(() -> prepare(directory, flag))
          .as(flag)
          .hasMessageContaining("but the flags ask for")
          .isInstanceOfSatisfying(
              CommandFailure.class,
              failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION));
    }
  }

  /** Starting the cluster would overwrite the addresses and directories in the file. */
  @Test
  void aClusterFileWithCustomPortsOrDirectoriesIsRefusedAndLeftUnchanged(@TempDir Path folder)
      throws Exception {
    DataDirectory directory = new DataDirectory(folder);
    prepare(directory, "--groups=1");
    String written = Files.readString(directory.configFile());
    for (String text :
        List.of(
            written.replace("127.0.0.1:7002", "127.0.0.1:7102"),
            written.replace("directory: n2", "directory: disk2"),
            written.replace("127.0.0.1:8080", "127.0.0.1:80"))) {
      Files.writeString(directory.configFile(), text);
      assertThatThrownBy(() -> prepare(directory)).hasMessageContaining("holds cluster");
      assertThat(directory.configFile()).hasContent(text);
    }
  }

  /**
   * Settings are validated after the layout, so an error about a setting proves that the layout was
   * accepted without starting a cluster.
   */
  @Test
  void upAcceptsTheFoldersLayout(@TempDir Path folder) throws Exception {
    String port = "--base-port=" + FreePorts.base();
    prepare(new DataDirectory(folder), "--single", port);
    CommandRun run = new CommandRun();
    assertThat(run.run("up", "--data-dir=" + folder, port, "--set=timings.nothing=1"))
        .isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(run.err()).contains("no such key");
  }

  @Test
  void freshChecksTheSettingsBeforeItDeletesAnything(@TempDir Path folder) throws Exception {
    DataDirectory directory = new DataDirectory(folder);
    int port = FreePorts.base();
    ClusterConfig config = directory.prepare(new LocalLayout(port, 1, 1), Overrides.none());
    Path data = Files.createDirectories(config.node(1).directory());
    String stored = Files.readString(directory.configFile());
    Map<String, String> errors =
        Map.ofEntries(
            Map.entry("timings.nothing=1", "no such key"),
            Map.entry("timings.heartbeat=soon", "timings.heartbeat"),
            Map.entry("nodes.n1.http.listen=192.0.2.1:" + (port + 1), "in plain text"));

    errors.forEach((set, error) -> {
      CommandRun run = new CommandRun();
      assertThat(
              run.run("up", "--fresh", "--data-dir=" + folder, "--base-port=" + port, "--set", set))
          .isEqualTo(ExitCode.BAD_CONFIGURATION);
      assertThat(run.err()).contains(error);
      assertThat(data).exists();
      assertThat(directory.configFile()).hasContent(stored);
    });
  }
}
