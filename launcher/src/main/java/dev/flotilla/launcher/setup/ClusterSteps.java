package dev.flotilla.launcher.setup;

import dev.flotilla.balancer.access.ClusterAccess;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.control.balancers.BalancerRoster;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.connect.BootstrapChecks;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.KnownBalancers;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.client.v1.KnownNode;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.FileLayout;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import picocli.CommandLine;

/**
 * The steps of {@code flotilla setup} that act on the running cluster: initialising the cluster,
 * and removing a machine.
 *
 * @param commands builds the picocli parser of another {@code flotilla} command, given its name
 */
record ClusterSteps(
    SetupDirectory directory,
    Terminal terminal,
    BiFunction<Terminal, String, CommandLine> commands,
    Poller poller) {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(30);
  private static final long POLL_MILLIS = 250;
  private static final String CHECK_MACHINES_ADVICE =
      "Check that each machine has its bundle from this directory, and that no firewall blocks its ports. Then repeat the command.";

  /**
   * Bootstraps the cluster, creates the first users and waits for the balancers. Until access
   * control is enabled, balancers admit only clients with certificates, so the cluster is never
   * unprotected. Returns the valid tokens, by user.
   */
  Map<String, String> initialise(InitialUsers users, Duration timeout)
      throws IOException, InterruptedException {
    ClusterConfig config = directory.config();
    if (config.balancer().access() != null) {
      throw BootstrapChecks.preconditionFailed(
          "the users of this cluster are in the file of balancer.access.",
          "Initialise it with: flotilla init");
    }
    boolean isRerun = directory.isFinished();
    if (isRerun) {
      requireData(config, timeout);
    }
    try {
      run("init", "--timeout", timeout.toString());
    } catch (CommandFailure e) {
      throw new CommandFailure(
          e.exitCode(),
          e.text(),
          e.exitCode() == ExitCode.NO_QUORUM
              ? CHECK_MACHINES_ADVICE + "\n       " + e.advice()
              : e.advice(),
          e);
    }
    try (ClusterConnection cluster =
            new ClusterConnection(config, RESPONSE_TIMEOUT, /* stateHash= */ false);
        MetaConnection meta =
            new MetaConnection(FileLayout.of(cluster.config()), cluster.network());
        ClusterAccess access = new ClusterAccess(meta.store())) {
      Map<String, String> tokens = users.create(change -> access.change(change).join());
      awaitBalancers(meta.store(), ClusterMachine.all(config), isRerun, timeout);
      return tokens;
    } catch (CompletionException e) {
      throw CommandFailure.noQuorum(
          "The users were not confirmed: " + (e.getCause() == null ? e : e.getCause()).getMessage(),
          "See flotilla status. The command is safe to repeat.");
    }
  }

  /**
   * Fails unless the nodes still have the cluster's data. If they had lost their disks, a repeated
   * run would bootstrap an empty cluster and replace the tokens.
   */
  private void requireData(ClusterConfig config, Duration timeout) throws InterruptedException {
    try (ClusterConnection cluster =
        new ClusterConnection(config, RESPONSE_TIMEOUT, /* stateHash= */ false)) {
      if (!poller.until(
          () -> BootstrapChecks.isInitialised(config, cluster.fetchView()), timeout, POLL_MILLIS)) {
        throw BootstrapChecks.preconditionFailed(
            "this cluster was initialised before, but no node answers with its data.",
            "Check that the nodes run with their disks mounted, or see flotilla restore. For an empty cluster, delete "
                + directory.tlsDirectory()
                + "/*.token and repeat the command.");
      }
    }
  }

  /**
   * Waits until the balancers are ready. The first run requires all of them; a repeated run
   * requires only one, because a machine may be down.
   */
  private void awaitBalancers(
      MetaStore meta, List<ClusterMachine> machines, boolean isRerun, Duration timeout)
      throws InterruptedException {
    int tolerated = isRerun ? machines.size() - 1 : 0;
    List<String> missing =
        poller.poll(
            () -> unreadyBalancers(machines, KnownBalancers.read(meta, RESPONSE_TIMEOUT)),
            names -> names.size() <= tolerated,
            timeout,
            POLL_MILLIS);
    String problem = "these balancers are not ready: " + String.join(", ", missing) + ".";
    if (missing.size() > tolerated) {
      throw CommandFailure.noQuorum(
          "The cluster is initialised, but " + problem, CHECK_MACHINES_ADVICE);
    }
    if (!missing.isEmpty()) {
      terminal.printErr("warning: " + problem);
    }
  }

  /**
   * Returns the balancers that are not ready. A ready balancer is alive, passes its readiness
   * probe, and has a Redis master chosen for each of its Sentinel master names.
   */
  private static List<String> unreadyBalancers(
      List<ClusterMachine> machines, BalancerRoster roster) {
    List<String> ready =
        roster.alive().stream()
            .filter(balancer ->
                balancer.getMastersList().stream()
                    .allMatch(name -> roster.master(name).isPresent()))
            .filter(balancer -> HttpProbe.isReady(balancer.getHttp()))
            .map(balancer -> balancer.getName())
            .toList();
    return machines.stream()
        .filter(machine -> !ready.contains(machine.balancer().name()))
        .map(machine -> machine.balancer().name() + " (" + machine.address() + ")")
        .toList();
  }

  void remove(ClusterMachine machine) throws IOException, InterruptedException {
    ClusterConfig config = directory.config();
    List<Integer> others =
        ClusterMachine.all(config).stream()
            .filter(other -> !other.equals(machine))
            .map(other -> other.node().id())
            .toList();
    if (others.size() < ClusterFileText.VOTERS_PER_GROUP) {
      throw BootstrapChecks.preconditionFailed(
          "a cluster needs three machines.",
          "First add the replacement, and install its bundle: flotilla setup add ADDRESS");
    }
    // A replacement that was installed a moment ago may not have registered yet.
    try (ClusterConnection cluster =
        new ClusterConnection(config, RESPONSE_TIMEOUT, /* stateHash= */ false)) {
      poller.until(() -> registeredNodes(cluster).containsAll(others), JOIN_TIMEOUT, POLL_MILLIS);
    }
    // Remove the balancer first. The cluster refuses to remove a running balancer, so the command
    // then fails before it has changed anything.
    removeIfKnown("balancers", machine.balancer().name());
    removeIfKnown("nodes", machine.node().name());
  }

  private static List<Integer> registeredNodes(ClusterConnection cluster) {
    var _ = cluster.fetchView(); // Also refreshes the cached list of nodes and groups.
    return cluster.layoutMessage().getNodesList().stream()
        .filter(node -> !node.getRemoved())
        .map(KnownNode::getId)
        .toList();
  }

  /** Removes a node or balancer, unless it is unknown because its bundle was never installed. */
  private void removeIfKnown(String kind, String name) throws InterruptedException {
    try {
      run(kind, "remove", name);
    } catch (CommandFailure e) {
      if (e.exitCode() != ExitCode.NOT_FOUND) {
        throw e;
      }
    }
  }

  /** Runs another command for this cluster, and throws its failure instead of printing it. */
  private void run(String... command) throws InterruptedException {
    String[] arguments =
        Stream.concat(Stream.of(command), Stream.of("--cluster", directory.file().toString()))
            .toArray(String[]::new);
    try {
      new CommandLine.RunLast().execute(commands.apply(terminal, command[0]).parseArgs(arguments));
    } catch (CommandLine.ExecutionException e) {
      if (e.getCause() instanceof InterruptedException interrupted) {
        throw interrupted;
      }
      throw e.getCause() instanceof RuntimeException failure ? failure : e;
    }
  }
}
