package dev.flotilla.launcher.setup;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.common.text.TextFile;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements the argument parsing and output of {@code flotilla setup}, which provisions a cluster
 * on several machines by installing a {@link MachineBundle} on each.
 */
@Command(
    name = "setup",
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Sets up a cluster of three or more machines, with TLS and tokens.",
      "",
      "Each machine runs a node and a balancer under systemd. Every step is safe to repeat.",
      "docs/start/three-machines.md describes them."
    },
    footer = {
      "  flotilla setup create 10.0.0.1 10.0.0.2 10.0.0.3     on your own machine",
      "  flotilla setup install 10.0.0.1.zip                  on each machine, as root",
      "  flotilla setup finish                                on your own machine"
    })
public final class SetupCommand implements Runnable {
  private static final String ADDRESS_HELP = "The machine's IP address or host name.";

  @Spec private CommandSpec spec = CommandSpec.create();

  private final Terminal terminal;
  private final BiFunction<Terminal, String, CommandLine> commands;

  /** {@code commands} builds the picocli parser of another command, given its name. */
  public SetupCommand(Terminal terminal, BiFunction<Terminal, String, CommandLine> commands) {
    this.terminal = terminal;
    this.commands = commands;
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "Which command?");
  }

  @Command(
      name = "create",
      description = {
        "Writes the cluster file, the certificates, and a bundle for each machine.",
        "A rerun keeps the cluster file, and writes the bundles from it again. It replaces only those",
        "certificates that lack an address, are revoked, or expire within 30 days."
      })
  int create(
      @Mixin SetupOptions options,
      @Parameters(
              paramLabel = "ADDRESS",
              arity = "0..*",
              split = ",",
              description = "The machines' IP addresses or host names. Not needed for a rerun.")
          @Nullable List<String> addresses,
      @Option(
              names = "--name",
              paramLabel = "NAME",
              description = "The cluster's name, which cannot change later. Default: production.")
          @Nullable String name,
      @Option(
              names = "--groups",
              paramLabel = "N",
              description =
                  "The number of groups that share the keys, from 1 to 99. Choose one for every two cores of all machines. A rerun can change it until setup finish. Default: one for every three machines.")
          @Nullable Integer groups)
      throws IOException {
    SetupDirectory directory = options.directory();
    List<String> given = addresses == null ? List.of() : addresses;
    directory.create(name, MachineAddress.parseAll(given), groups);
    if (given.stream().anyMatch(address -> address.contains("\r"))) {
      terminal.printErr(
          "warning: the addresses have Windows line ends, which ssh will not accept. Remove them with: tr -d '\\r'");
    }
    int machines = ClusterMachine.all(directory.config()).size();
    boolean hasDefaultGroups =
        groups == null
            && !directory.isFinished()
            && directory.groups() == GroupCount.byDefault(machines);
    return printBundles(
        options,
        directory.writeBundles(),
        "Wrote the bundles of "
            + directory.file()
            + ". Keep that directory private, and back it up."
            + (hasDefaultGroups
                ? System.lineSeparator() + GroupCount.advice(machines, directory.groups())
                : ""),
        "If the cluster is new, then run: flotilla setup finish --cluster "
            + ShellWords.quote(directory.file()));
  }

  @Command(
      name = "install",
      description = {
        "Installs this machine's bundle, and starts its node and balancer. Run it as root.",
        "It never changes data, and restarts no running member of an initialised cluster.",
        "Exit code 78 if the bundle is damaged, or belongs to another machine or cluster."
      })
  int install(
      @Parameters(
              paramLabel = "BUNDLE",
              description = "The bundle's file, or - for standard input.")
          String file,
      @Option(
              names = "--behind-nat",
              description =
                  "Accepts a bundle for an address that this machine does not have. Its addresses in the cluster file then need listen and advertise.")
          boolean behindNat,
      @Option(
              names = "--new-authority",
              description =
                  "Accepts a bundle of another certificate authority, after you have lost the directory with ca.key. The machine then accepts only peers that have it too.")
          boolean newAuthority,
      @Mixin OutputOption output)
      throws IOException, InterruptedException {
    MachineBundle bundle;
    try (InputStream in = file.equals("-") ? System.in : Files.newInputStream(Path.of(file))) {
      bundle = MachineBundle.read(in);
    } catch (IOException e) {
      throw CommandFailure.failed(
          "Cannot read " + file + ": " + TextFile.describeFailure(e) + ".", "", e);
    }
    boolean isNew = !Files.exists(Installation.CLUSTER_FILE);
    // The result names the processes that still run with the previous cluster file.
    List<String> outdated =
        new BundleInstaller(new SystemdHost(), bundle).install(behindNat, newAuthority);
    ClusterMachine machine = bundle.machine();
    Map<String, @Nullable Object> document = document(machine);
    document.put("awaitingRestart", outdated);
    output.print(
        terminal,
        document,
        "%s and %s of the cluster %s run on %s."
            .formatted(
                machine.node().name(),
                machine.balancer().name(),
                bundle.config().clusterId(),
                machine.address()));
    if (!outdated.isEmpty() && !output.json()) {
      terminal.line(
          "The cluster file has changed. New settings or addresses take effect when you restart "
              + String.join(" and ", outdated)
              + "; adding or removing a machine needs no restart.");
    }
    if (isNew && !output.json()) {
      adviseOnGroups(bundle.config());
    }
    return ExitCode.DONE;
  }

  /** Only a machine of the cluster knows how many cores it has. */
  private void adviseOnGroups(ClusterConfig config) {
    int machines = ClusterMachine.all(config).size();
    int groups = config.groups(GroupKind.KV).size();
    int cores = Runtime.getRuntime().availableProcessors();
    if (groups == GroupCount.byDefault(machines)) {
      terminal.printErr(
          "note: %d machines with %d cores should have %d groups, and the file has %d. For a new cluster, see flotilla setup create --groups."
              .formatted(machines, cores, GroupCount.recommended(machines, cores), groups));
    }
  }

  @Command(
      name = "finish",
      description = {
        "Initialises the cluster, enables access control, and prints how to connect.",
        "It creates the users root and app, whose tokens it writes to tls/root.token and tls/app.token.",
        "A rerun issues a new token only if its file is missing. The first run needs all machines."
      })
  int finish(
      @Mixin SetupOptions options,
      @Option(
              names = "--timeout",
              paramLabel = "DURATION",
              defaultValue = "1m",
              converter = OptionConverters.Timeout.class,
              description =
                  "How long to wait for nodes, and then for balancers. Default: ${DEFAULT-VALUE}.")
          Duration timeout)
      throws IOException, InterruptedException {
    SetupDirectory directory = options.directory();
    InitialUsers users = new InitialUsers(directory.tlsDirectory(), new SecureRandom());
    Map<String, String> tokens = clusterSteps(options).initialise(users, timeout);
    ConnectionDetails details =
        ConnectionDetails.of(
            directory.config(), directory.tlsDirectory(), tokens.get(InitialUsers.APP));
    options.output.print(
        terminal,
        details,
        "Access control is on. An application connects with:",
        "",
        details.text(),
        "To log in to the dashboard, use the token in " + users.tokenFile(AccessRules.ROOT) + ".",
        "For further commands: export FLOTILLA_CLUSTER=" + ShellWords.quote(directory.file()));
    for (String user : InitialUsers.NAMES) {
      if (!tokens.containsKey(user)) {
        terminal.printErr(
            "warning: the token in %s is no longer valid. For a new one, delete that file and repeat the command."
                .formatted(users.tokenFile(user)));
      }
    }
    return ExitCode.DONE;
  }

  @Command(name = "add", description = "Adds a machine to the cluster file, and writes its bundle.")
  int add(
      @Mixin SetupOptions options,
      @Parameters(paramLabel = "ADDRESS", description = ADDRESS_HELP) String address)
      throws IOException {
    SetupDirectory directory = options.directory();
    ClusterMachine machine = directory.add(MachineAddress.parse(address));
    directory.writeBundles();
    return printBundles(
        options,
        List.of(machine),
        "%s is the machine of %s and %s."
            .formatted(machine.address(), machine.node().name(), machine.balancer().name()),
        "It then joins the cluster by itself.");
  }

  @Command(
      name = "remove",
      description = {
        "Removes a machine from the cluster, and revokes its certificates. It may be down.",
        "Its replicas move to other machines first. If it still runs, stop its balancer beforehand."
      })
  int remove(
      @Mixin SetupOptions options,
      @Parameters(paramLabel = "ADDRESS", description = ADDRESS_HELP) String given)
      throws IOException, InterruptedException {
    SetupDirectory directory = options.directory();
    MachineAddress address = MachineAddress.parse(given);
    if (!directory.knows(address)) {
      throw CommandFailure.notFound(
          directory.file() + " has no machine with the address " + address + ".",
          "See: flotilla nodes");
    }
    Optional<ClusterMachine> machine = directory.machine(address);
    if (machine.isPresent()) {
      clusterSteps(options).remove(machine.get());
      directory.remove(machine.get());
    } else {
      directory.removeNode(address);
    }
    return printBundles(
        options,
        directory.writeBundles(),
        address
            + " is removed. The other machines refuse its certificates once they have their new bundles.",
        "Also take its address out of your applications' settings.");
  }

  /** Returns the setup steps that act on the running cluster rather than on files. */
  private ClusterSteps clusterSteps(SetupOptions options) {
    return new ClusterSteps(
        options.directory(),
        options.output.json() ? terminal.stderrOnly() : terminal,
        commands,
        Poller.SYSTEM);
  }

  private int printBundles(
      SetupOptions options, List<ClusterMachine> machines, String summary, String nextStep) {
    List<Object> documents = new ArrayList<>();
    StringJoiner installs = new StringJoiner(System.lineSeparator()).add("To install:");
    for (ClusterMachine machine : machines) {
      String bundle = options.directory().bundle(machine).toString();
      Map<String, @Nullable Object> document = document(machine);
      document.put("bundle", bundle);
      documents.add(document);
      installs.add(
          "  ssh %s flotilla setup install - < %s"
              .formatted(ShellWords.quote("root@" + machine.address()), ShellWords.quote(bundle)));
    }
    options.output.print(
        terminal, Json.object("machines", documents), summary, installs.toString(), nextStep);
    return ExitCode.DONE;
  }

  private static Map<String, @Nullable Object> document(ClusterMachine machine) {
    return Json.object(
        "address",
        machine.address().host(),
        "node",
        machine.node().name(),
        "balancer",
        machine.balancer().name());
  }
}
