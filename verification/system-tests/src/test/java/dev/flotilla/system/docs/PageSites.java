package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.Sites;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Two distant sites, each with a directory that holds the files from the manual's page on sites.
 * Only the addresses are replaced. Each of the page's commands runs in the site that its comment
 * names.
 */
final class PageSites implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final Pattern ADDRESS = Pattern.compile("(east|west)(\\d):7001");
  private static final Pattern PLACE = Pattern.compile("# in (east|west)$");

  private final SitesPage page = SitesPage.read();
  private final Path directory;
  private final Sites sites;
  private final Map<String, List<ServerProcess>> nodes = new HashMap<>();
  private final List<Process> services = new ArrayList<>();

  PageSites(Path directory) throws IOException {
    this.directory = directory;
    sites = Sites.named(Sites.EAST, Sites.WEST);
  }

  /** Links the sites, and installs the given files and their certificates in both. */
  void prepare(String... files) throws IOException {
    sites.link(Sites.EAST, Sites.WEST, Duration.ofMillis(60), Sites.GIGABIT);
    // No balancer runs. With the default address, a command might find one that is not ours.
    String balancer = "balancer: {http: '%s:8080'}\n".formatted(sites.address(Sites.WEST));
    for (String site : sites.names()) {
      Files.createDirectories(directory.resolve(site));
      nodes.put(site, new ArrayList<>());
      for (String file : files) {
        Files.writeString(
            directory.resolve(site).resolve(file),
            ADDRESS
                    .matcher(page.files().get(file))
                    .replaceAll(host -> sites.address(host.group(1)) + ":700" + host.group(2))
                + balancer);
      }
    }
    for (String file : files) {
      run(file, "cert", "create");
    }
    HostTools.run("cp", "-a", path(Sites.WEST, "tls"), path(Sites.EAST, "tls"));
  }

  String path(String site, String file) {
    return directory.resolve(site).resolve(file).toString();
  }

  /** Starts the nodes that the file places in this site, without waiting for them. */
  void start(String site, String file, Map<String, String> variables) {
    List<ServerProcess> started = new ArrayList<>();
    for (ClusterConfig.Node node : config(file).nodes()) {
      if (node.grpcAddress().startsWith(sites.address(site) + ":")) {
        ServerProcess process =
            new ServerProcess(
                node.name(),
                Release.THIS,
                sites.inside(site),
                List.of("node", node.name(), "--cluster", path(site, file), "--supervised"),
                Map.of("FLOTILLA_SUPERVISED", "1"),
                Path.of(path(site, node.name() + ".out")));
        process.start(variables);
        nodes.get(site).add(process);
        started.add(process);
      }
    }
    assertThat(started).isNotEmpty();
  }

  private ClusterConfig config(String file) {
    return ClusterYaml.read(Path.of(path(Sites.WEST, file)), Overrides.none());
  }

  /**
   * Runs a command that the page does not show, without WAN latency, and asserts that it succeeds.
   */
  String run(String file, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--cluster", path(Sites.WEST, file)));
    CommandRun run = new CommandRun();
    assertThat(run.run(all.toArray(String[]::new))).as(() -> run.out() + run.err()).isZero();
    return run.out();
  }

  FlotillaClient client(String file) {
    Path tls = Path.of(path(Sites.WEST, "tls"));
    return FlotillaClient.builder(config(file).grpcAddresses().values().toArray(String[]::new))
        .tls(tls.resolve("ca.crt"), tls.resolve("admin.crt"), tls.resolve("admin.key"))
        .timeout(PATIENCE)
        .connect();
  }

  List<ManualCommand> commands(String heading) {
    List<ManualCommand> commands = ManualCommand.of(page.page().section(heading));
    assertThat(commands).as(heading).isNotEmpty();
    return commands;
  }

  /** Runs the commands below a heading, and returns what each has printed. */
  List<String> follow(String heading) throws IOException, InterruptedException {
    List<String> printed = new ArrayList<>();
    for (ManualCommand command : commands(heading)) {
      printed.add(follow(command));
    }
    return printed;
  }

  /** A command that ends with {@code &} goes on until {@link #stopService}. */
  String follow(ManualCommand command) throws IOException, InterruptedException {
    Matcher place = PLACE.matcher(command.text());
    assertThat(place.find()).as("%s says where it runs", command).isTrue();
    String line = command.line();
    ProcessBuilder shell = Release.THIS.command();
    shell.command(new ArrayList<>(sites.inside(place.group(1))));
    shell.command().addAll(List.of("setpriv", "--pdeathsig", "KILL", "bash", "-c"));
    shell.command().add("exec " + line.replaceFirst(" &$", ""));
    shell.directory(directory.resolve(place.group(1)).toFile());
    shell
        .environment()
        .merge("PATH", File.pathSeparator, (old, colon) -> Release.THIS.root() + colon + old);
    if (line.endsWith(" &")) {
      services.add(shell.redirectErrorStream(true).redirectOutput(serviceLog().toFile()).start());
      return "";
    }
    Release.Ran ran = Release.run(shell, PATIENCE);
    assertThat(ran.exitCode()).as("%s%n%s", command, ran.output()).isZero();
    return ran.output();
  }

  /** Returns the log of the most recently started service. */
  Path serviceLog() {
    return directory.resolve("service.out");
  }

  void stopService() throws InterruptedException {
    Process service = services.getLast();
    service.destroy();
    assertThat(service.waitFor(PATIENCE)).isTrue();
    assertThat(service.exitValue()).as(HostTools.read(serviceLog())).isZero();
  }

  void stopNodes(String site) {
    ServerProcess.killAll(nodes.get(site));
  }

  /**
   * Destroys the site's nodes and disks. The link is cut first, so that peers do not even see their
   * connections close.
   */
  void destroy(String site) {
    sites.cut(site);
    stopNodes(site);
    nodes.get(site).forEach(node -> HostTools.run("rm", "-r", path(site, node.name())));
    nodes.get(site).clear();
  }

  void reconnect(String site) {
    sites.heal(site);
  }

  @Override
  public void close() {
    services.forEach(service -> service.destroyForcibly().onExit().join());
    nodes.values().forEach(ServerProcess::killAll);
    sites.close();
  }
}
