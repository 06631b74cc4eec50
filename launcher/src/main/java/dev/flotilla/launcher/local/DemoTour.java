package dev.flotilla.launcher.local;

import dev.flotilla.balancer.operator.LocalNodes.Action;
import dev.flotilla.balancer.operator.LocalNodes.RefusedException;
import dev.flotilla.control.balancers.BalancerRoster;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.launcher.chaos.LocalCluster;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.connect.KnownBalancers;
import dev.flotilla.launcher.connect.TopologyApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.status.ChangeDisplay;
import dev.flotilla.launcher.status.ClusterTable;
import dev.flotilla.launcher.status.GroupTable;
import dev.flotilla.launcher.status.StateComparison;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The steps of {@code flotilla demo}: write keys, kill a leader, verify the data, and add a group
 * under load. Each step prints the equivalent command.
 */
final class DemoTour {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration HASH_TIMEOUT = Duration.ofSeconds(35);
  private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 100;
  private static final int KEYS = 300;
  private static final String KEY = "greeting";
  private static final String NEW_GROUP = "g4";

  private final Terminal terminal;
  private final Path directory;
  private final ClusterConfig config;
  private final HttpApi client;
  private int stepNumber;

  /** Creates a tour of the data directory's running cluster, which has one process per node. */
  DemoTour(Terminal terminal, Path directory) {
    this.terminal = terminal;
    this.directory = directory;
    // The process file describes the running cluster, including its overrides of the configuration.
    this.config =
        ClusterYaml.read(
            new DataDirectory(directory).configFile(),
            Overrides.none()
                .inherit(
                    ProcessFile.read(directory)
                        .map(ProcessFile::activeOverrides)
                        .orElse(Map.of())));
    this.client =
        new HttpApi(
            ClusterOption.parseUrl(config.balancer().advertise().toString()), REQUEST_TIMEOUT);
  }

  /**
   * The results of the tour.
   *
   * @param keys the number of keys written
   * @param found the number of keys read back intact after the failover
   * @param group the group whose leader was killed
   * @param killed the name of the killed node
   * @param nextLeader the group's leader after the failover
   * @param writeMillis the time taken to write all keys sequentially
   * @param nextWriteMillis the time from the kill until the next write to the group was
   *     acknowledged
   * @param caughtUpMillis the time from the restart of the killed node until it had caught up
   */
  record Results(
      int keys,
      int found,
      String group,
      String killed,
      String nextLeader,
      long writeMillis,
      long nextWriteMillis,
      long caughtUpMillis,
      List<StateComparison.Verdict> replicas,
      ScaleOutResult growth) {}

  /** The results of adding a group: the slots that migrated, and the requests sent meanwhile. */
  record ScaleOutResult(String group, int slots, long millis, long requests, long failed) {}

  /** Runs all steps. Fails when a key is missing, replicas differ, or a step times out. */
  Results run() throws InterruptedException {
    printStep(
        "Nine nodes, three groups of keys, an etcd, and a balancer: ten processes",
        "flotilla up --processes");
    printStatus();

    printStep(
        KEYS + " keys, each on the disks of a majority before its answer",
        "flotilla set KEY VALUE");
    long startNanos = System.nanoTime();
    for (int i = 0; i < KEYS; i++) {
      put("demo/" + i, "value " + i);
    }
    HttpApi.Response written = put(KEY, "hello");
    long writeMillis = millisSince(startNanos);
    String group = written.group();
    terminal.line(
        "Written in %d ms, one after the other. %s is in %s.".formatted(writeMillis, KEY, group));
    String leader = leaderOf(group);
    printStep("The leader of " + group + " dies", "flotilla chaos kill " + leader);
    terminal.line(terminal.red(injectFault(Action.KILL, leader)));
    startNanos = System.nanoTime();
    put(KEY, "hello again");
    long nextWriteMillis = millisSince(startNanos);
    String nextLeader = leaderOf(group);
    terminal.line(
        "The next write to %s was answered after %s: a follower noticed, was elected, and holds"
                .formatted(group, terminal.bold(nextWriteMillis + " ms"))
            + " everything.");
    printStatus();

    printStep("Nothing is lost", "flotilla get " + KEY);
    terminal.line(text(client.read(KEY)));
    int found = 0;
    for (int i = 0; i < KEYS; i++) {
      found += text(client.read("demo/" + i)).equals("value " + i) ? 1 : 0;
    }
    terminal.line(found + " of " + KEYS + " other keys hold what was written.");
    if (found != KEYS) {
      throw CommandFailure.failed("Keys are missing.", "");
    }

    printStep("The dead node comes back and catches up", "flotilla chaos restart " + leader);
    terminal.line(injectFault(Action.RESTART, leader));
    startNanos = System.nanoTime();
    terminal.progress("waiting for " + leader + " to catch up");
    if (!Poller.SYSTEM.until(() -> hasCaughtUp(leader), WAIT_TIMEOUT, POLL_MILLIS)) {
      throw CommandFailure.noQuorum("Timed out waiting for " + leader + " to catch up.", "");
    }
    long caughtUpMillis = millisSince(startNanos);
    terminal.line(leader + " caught up after " + caughtUpMillis + " ms.");

    printStep("All replicas have the same state", "flotilla verify");
    StateComparison comparison = new StateComparison();
    try (ClusterConnection cluster =
        new ClusterConnection(config, HASH_TIMEOUT, /* stateHash= */ true)) {
      terminal.progress("waiting for replicas at the same index");
      if (!comparison.poll(cluster, WAIT_TIMEOUT)) {
        throw CommandFailure.noQuorum("Timed out waiting for replicas at the same index.", "");
      }
    }
    for (StateComparison.Verdict verdict : comparison.verdicts()) {
      terminal.line(
          "%s: %s at index %d, state hash %s"
              .formatted(
                  verdict.group(),
                  String.join(" ", verdict.same()),
                  verdict.index(),
                  verdict.stateHash()));
      if (!verdict.differing().isEmpty()) {
        throw CommandFailure.failed("Replicas differ.", "");
      }
    }
    printStatus();
    ScaleOutResult growth = addGroupUnderLoad();

    printStep("The end", "Ctrl-C in the terminal of flotilla up");
    return new Results(
        KEYS,
        found,
        group,
        leader,
        nextLeader,
        writeMillis,
        nextWriteMillis,
        caughtUpMillis,
        comparison.verdicts(),
        growth);
  }

  private ScaleOutResult addGroupUnderLoad() throws InterruptedException {
    printStep(
        "A fourth group takes its share, while clients count", "flotilla groups add " + NEW_GROUP);
    TopologyApi api = new TopologyApi(client);
    long startNanos = System.nanoTime();
    try (DemoLoad load = new DemoLoad(client)) {
      int slots = api.addGroup(NewGroup.named(NEW_GROUP), ChangeOptions.DEFAULT).slots();
      Overview after =
          new ChangeDisplay(terminal, api).await(terminal, ChangeDisplay::isRebalanced);
      long millis = millisSince(startNanos);
      DemoLoad.Result result = load.finish();
      terminal.line(
          "%d slots moved in %d ms. Of %d increments meanwhile %d failed; the counters add up to %d."
              .formatted(slots, millis, result.requests(), result.failed(), result.counterSum()));
      terminal.line();
      terminal.line(GroupTable.text(terminal, after));
      if (result.failed() == 0 && result.counterSum() != result.requests()) {
        throw CommandFailure.failed("The counters are wrong.", "");
      }
      return new ScaleOutResult(NEW_GROUP, slots, millis, result.requests(), result.failed());
    }
  }

  private void printStep(String title, String command) {
    terminal.line();
    terminal.line(terminal.bold(++stepNumber + ". " + title) + terminal.dim("   $ " + command));
  }

  private ClusterView fetchView() {
    try (ClusterConnection cluster =
        new ClusterConnection(config, REQUEST_TIMEOUT, /* stateHash= */ false)) {
      return cluster.fetchView();
    }
  }

  private void printStatus() {
    terminal.line();
    // The empty roster shows only the balancers in the configuration.
    ClusterView view =
        fetchView()
            .withBalancers(
                KnownBalancers.merge(BalancerRoster.EMPTY, /* isCurrent= */ true, config));
    terminal.line(
        new ClusterTable(config, view, view.diagnosis(), /* withHash= */ false).text(terminal, ""));
  }

  private HttpApi.Response put(String key, String value) {
    return client.write(key, value.getBytes(StandardCharsets.UTF_8));
  }

  private static String text(HttpApi.Response response) {
    return new String(response.body(), StandardCharsets.UTF_8);
  }

  private String leaderOf(String group) {
    return fetchView()
        .group(config.groupNamed(group).id())
        .map(ClusterView.Group::leader)
        .map(leader -> config.nodeName(leader.node().id()))
        .orElseThrow(() -> CommandFailure.noQuorum(group + " has no leader.", ""));
  }

  private boolean hasCaughtUp(String node) {
    int id = config.node(node).orElseThrow().id();
    return fetchView().groups().stream()
        .allMatch(group -> group.member(id).map(member -> isCurrent(group, member)).orElse(true));
  }

  private static boolean isCurrent(ClusterView.Group group, ClusterView.Member member) {
    return member.state().isActive()
        && group.leader() != null
        && member.replica().getAppliedIndex() >= group.commitIndex();
  }

  private String injectFault(Action action, String node) {
    try {
      return new LocalCluster(directory).perform(action, node);
    } catch (RefusedException e) {
      throw CommandFailure.failed(e.getMessage() + ".", "", e);
    }
  }

  private static long millisSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1_000_000;
  }
}
