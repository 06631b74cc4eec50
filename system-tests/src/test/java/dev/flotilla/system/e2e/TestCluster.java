package dev.flotilla.system.e2e;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * The built distribution with real processes, in a folder and on ports of its own. Pids come from
 * this cluster's own {@code cluster.json}, and only processes whose command line names its folder
 * are ever subject to faults.
 */
final class TestCluster implements AutoCloseable {
  /** Ten JVMs on a machine that does other things too. */
  private static final Duration START_TIMEOUT = Duration.ofSeconds(240);

  private final Path script;
  private final Path directory;
  private final int basePort;
  private final List<String> arguments;
  private final List<Process> startedByHand = new ArrayList<>();
  private SuiteAdmin admin;
  private Process launcher;
  private Path output;

  private TestCluster(Path directory, int basePort, List<String> arguments) {
    this.script = script();
    this.directory = directory;
    this.basePort = basePort;
    this.arguments = arguments;
  }

  /** Starts {@code flotilla up} and waits until it says it is ready. */
  static TestCluster start(Path directory, String... arguments) throws IOException {
    TestCluster cluster = new TestCluster(directory, FreePorts.base(), List.of(arguments));
    cluster.up();
    try {
      SuiteSecurity.useCertificates(Path.of(cluster.file().configuration()));
      SuiteSecurity.enableAccess();
    } catch (IOException | RuntimeException | AssertionError e) {
      cluster.launcher.destroy();
      throw e;
    }
    cluster.admin = new SuiteAdmin();
    return cluster;
  }

  private static Path script() {
    Path module = Path.of("").toAbsolutePath();
    Path root = Files.exists(module.resolve("flotilla")) ? module : module.getParent();
    return root.resolve("flotilla");
  }

  /** Starts (again) and waits until ready. */
  void up() throws IOException {
    up(arguments);
  }

  /** The same with everything in one process, which is there sooner. */
  void upInOneProcess() throws IOException {
    up(arguments.stream().filter(argument -> !argument.equals("--processes")).toList());
  }

  private void up(List<String> how) throws IOException {
    // A build started in the background of a shell ignores SIGINT, and so would everything it
    // starts:
    // the signal's default is put back, as a terminal would have it.
    List<String> command =
        new ArrayList<>(List.of("env", "--default-signal=INT", script.toString(), "up"));
    command.addAll(List.of("--data-dir", directory.toString()));
    command.addAll(List.of("--base-port", Integer.toString(basePort)));
    command.addAll(how);
    if (SuiteSecurity.ON) {
      command.add("--secure");
    }
    output = Files.createTempFile("flotilla-up", ".out");
    launcher = process(command, output).start();
    Awaitility.await("ready: " + output)
        .atMost(START_TIMEOUT)
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          if (!launcher.isAlive()) {
            throw new IllegalStateException("up ended: " + Files.readString(output));
          }
          return Files.readString(output).contains("Ready in ");
        });
  }

  private static ProcessBuilder process(List<String> command, Path output) {
    ProcessBuilder builder = new ProcessBuilder(command);
    // The build that is being tested is there already.
    builder.environment().put("FLOTILLA_PREPARED", "1");
    builder.environment().put("FLOTILLA_START_CACHE", "off");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    // Tests choose nodes by what they lead and host. One that wants the planner resumes it.
    builder.environment().put("FLOTILLA_PLACEMENT_PAUSED", "true");
    builder.redirectErrorStream(true);
    builder.redirectOutput(output.toFile());
    return builder;
  }

  String output() throws IOException {
    return Files.readString(output);
  }

  String balancer() {
    return file().balancer().http();
  }

  ProcessFile file() {
    return ProcessFile.read(directory)
        .orElseThrow(() -> new IllegalStateException("no cluster.json"));
  }

  Path directory() {
    return directory;
  }

  /** How every node is, by what it says itself. */
  ClusterView view(boolean stateHash) {
    return admin.view(file().nodes().stream().map(ProcessFile.NodeEntry::grpc).toList(), stateHash);
  }

  /** A page of a node's HTTP port; empty unless the answer is 200. */
  Optional<String> page(String name, String path) {
    return admin.page(node(name).http(), path);
  }

  /** The leader of a group with the highest term, if any node says it leads. */
  Optional<String> leaderOf(String group) {
    return SuiteAdmin.leader(view(false), group).map(leader -> leader.node().name());
  }

  String awaitLeaderOf(String group) {
    return Awaitility.await("a leader of " + group)
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(20))
        .until(() -> leaderOf(group), Optional::isPresent)
        .orElseThrow();
  }

  /** Transfers the leadership of the second group to the leader of the first, and names it. */
  String awaitLeaderOfBoth(String first, String second) {
    return Awaitility.await("one leader of " + first + " and " + second)
        .atMost(Duration.ofSeconds(60))
        .pollDelay(Duration.ZERO)
        .until(
            () -> {
              String wanted = awaitLeaderOf(first);
              String found = awaitLeaderOf(second);
              if (found.equals(wanted)) {
                return Optional.of(wanted);
              }
              transfer(second, found, wanted);
              return Optional.<String>empty();
            },
            Optional::isPresent)
        .orElseThrow();
  }

  private void transfer(String group, String from, String to) {
    ClusterConfig config = ClusterYaml.read(Path.of(file().configuration()), Overrides.none());
    admin.transferLeadership(node(from).grpc(), config.groupNamed(group).id(), node(to).id());
  }

  /** Waits until every replica has applied what its group has committed by now. */
  void awaitCaughtUp() {
    Map<String, Long> committed = new LinkedHashMap<>();
    ClusterView now =
        Awaitility.await("all nodes answer")
            .atMost(Duration.ofSeconds(120))
            .pollDelay(Duration.ZERO)
            .until(() -> view(false), TestCluster::allAnswer);
    SuiteAdmin.replicas(now)
        .forEach(each -> committed.merge(each.getGroupName(), each.getCommitIndex(), Math::max));
    Awaitility.await("replicas caught up")
        .atMost(Duration.ofSeconds(120))
        .pollInterval(Duration.ofMillis(50))
        .until(() -> haveApplied(committed));
  }

  private boolean haveApplied(Map<String, Long> committed) {
    ClusterView view = view(false);
    return allAnswer(view)
        && SuiteAdmin.replicas(view)
            .allMatch(replica ->
                replica.getLeader() != 0
                    && replica.getAppliedIndex()
                        >= committed.getOrDefault(replica.getGroupName(), 0L));
  }

  private static boolean allAnswer(ClusterView view) {
    return view.nodes().stream().allMatch(ClusterView.Node::answers);
  }

  private ProcessFile.NodeEntry node(String name) {
    return file().nodes().stream()
        .filter(entry -> entry.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  /** {@code kill -9} of one node. Returns when it is gone. */
  void kill(String name) {
    kill(node(name).pid());
  }

  /** {@code kill -9} of the nine nodes and the balancer, as near to at once as it gets. */
  void killAll() {
    ProcessFile file = file();
    List<Long> pids =
        new ArrayList<>(file.nodes().stream().map(ProcessFile.NodeEntry::pid).toList());
    pids.add(file.balancer().pid());
    List<ProcessHandle> killed = pids.stream().map(this::ours).toList();
    killed.forEach(ProcessHandle::destroyForcibly);
    killed.forEach(process -> process.onExit().join());
  }

  /** {@code kill -9} of every process, so that the cluster can be started again. */
  void killSupervisorAndAll() {
    killAll();
    killSupervisor();
  }

  /** {@code kill -9} of the supervisor alone. */
  void killSupervisor() {
    launcher.destroyForcibly().onExit().join();
  }

  /** {@code kill -9} of the balancer. Returns when it is gone. */
  void killBalancer() {
    kill(file().balancer().pid());
  }

  private void kill(long pid) {
    ProcessHandle process = ours(pid);
    process.destroyForcibly();
    process.onExit().join();
  }

  /** The process, after making sure that it is one of this cluster's. */
  private ProcessHandle ours(long pid) {
    ProcessHandle process =
        ProcessHandle.of(pid).orElseThrow(() -> new IllegalStateException("no process " + pid));
    String commandLine;
    try {
      commandLine = Files.readString(Path.of("/proc", Long.toString(pid), "cmdline"));
    } catch (IOException e) {
      throw new IllegalStateException("cannot tell whose process " + pid + " is", e);
    }
    if (!commandLine.contains(directory.toString())) {
      throw new IllegalStateException("process " + pid + " is not ours: " + commandLine);
    }
    return process;
  }

  /** {@code flotilla node --name …}, as a person would restart a killed node. */
  void startNode(String name) throws IOException {
    ProcessFile file = file();
    startedByHand.add(
        process(
                List.of(
                    script.toString(), "node", "--config", file.configuration(), "--name", name),
                directory.resolve("logs").resolve(name + ".by-hand.out"))
            .start());
    Awaitility.await(name + " back in cluster.json")
        .atMost(START_TIMEOUT)
        .pollInterval(Duration.ofMillis(100))
        .until(() -> node(name).pid() != 0);
  }

  /** The same for the balancer. */
  void startBalancer() throws IOException {
    startedByHand.add(
        process(
                List.of(script.toString(), "balancer", "--cluster", directory.toString()),
                directory.resolve("logs").resolve("balancer.by-hand.out"))
            .start());
  }

  /** {@code flotilla node NAME --join GROUP}, as a person would add a node to this cluster. */
  void join(String name, String group) throws IOException {
    startNew(name, "--join", group);
  }

  /** {@code flotilla node NAME}, for a node that this cluster does not have yet. */
  void startNew(String name, String option, String value) throws IOException {
    Files.createDirectories(directory.resolve("logs"));
    startedByHand.add(
        process(
                List.of(
                    script.toString(),
                    "node",
                    name,
                    option,
                    value,
                    "--data-dir",
                    directory.toString()),
                directory.resolve("logs").resolve(name + ".by-hand.out"))
            .start());
  }

  void awaitListed(String name) {
    Awaitility.await(name + " in cluster.json")
        .atMost(START_TIMEOUT)
        .pollInterval(Duration.ofMillis(100))
        .until(() ->
            file().nodes().stream()
                .anyMatch(entry -> entry.name().equals(name) && entry.pid() != 0));
  }

  /** What a command printed, and how it ended. */
  record Ran(int exitCode, String output) {}

  /** Any {@code flotilla} command on this cluster's folder, to its end. */
  Ran command(String... arguments) throws IOException, InterruptedException {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--data-dir", directory.toString()));
    return run(all);
  }

  /** Any {@code flotilla} command of the built distribution, to its end. */
  static Ran run(List<String> arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(script().toString()));
    command.addAll(arguments);
    Path printed = Files.createTempFile("flotilla-command", ".out");
    try {
      Process process = process(command, printed).start();
      if (!process.waitFor(120, TimeUnit.SECONDS)) {
        process.destroyForcibly();
        throw new IllegalStateException(
            String.join(" ", command) + " does not end: " + Files.readString(printed));
      }
      return new Ran(process.exitValue(), Files.readString(printed));
    } finally {
      Files.deleteIfExists(printed);
    }
  }

  /** Any {@code flotilla} command that goes on; hears SIGINT as one in a terminal does. */
  static Process begin(Path output, String... arguments) throws IOException {
    return begin(output, Map.of(), arguments);
  }

  /** The same with more environment variables. */
  static Process begin(Path output, Map<String, String> variables, String... arguments)
      throws IOException {
    List<String> command =
        new ArrayList<>(List.of("env", "--default-signal=INT", script().toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = process(command, output);
    builder.environment().putAll(variables);
    return builder.start();
  }

  /** Waits for the launcher to end by itself. */
  int awaitEnd(Duration timeout) throws InterruptedException {
    if (!launcher.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException("still running");
    }
    return launcher.exitValue();
  }

  /** Ctrl-C. Returns the exit code. */
  int interrupt() throws IOException, InterruptedException {
    new ProcessBuilder("kill", "-INT", Long.toString(launcher.pid())).start().waitFor();
    return awaitEnd(Duration.ofSeconds(30));
  }

  @Override
  public void close() throws IOException {
    // Children end with their supervisor, by themselves.
    launcher.destroy();
    for (Process process : startedByHand) {
      process.destroy();
    }
    try {
      if (!launcher.waitFor(10, TimeUnit.SECONDS)) {
        launcher.destroyForcibly();
      }
      for (Process process : startedByHand) {
        if (!process.waitFor(10, TimeUnit.SECONDS)) {
          process.destroyForcibly();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    admin.close();
    Files.deleteIfExists(output);
  }
}
