package dev.flotilla.launcher.cluster;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.server.node.PrivateDirectory;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises the processes of a local cluster in {@code flotilla up}: starts them, adopts those
 * that were started manually, reports their exits, lists them in {@code cluster.json}, and stops
 * them. A process that exits is restarted only on request, because users kill nodes to observe how
 * the cluster reacts.
 */
public final class Supervisor implements AutoCloseable {

  /** The balancer's name, in the same namespace as node names. */
  public static final String BALANCER = "balancer";

  private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * The shutdown timeout, chosen so that the JVM exits within five seconds of Ctrl-C. A training
   * run for the JVM's AOT cache needs longer, to write its recording.
   */
  private static final Duration STOP_TIMEOUT =
      AotTrainingRun.isRequested() ? AotTrainingRun.STOP_TIMEOUT : Duration.ofSeconds(4);

  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(1);

  private final DataDirectory directory;
  private final Map<String, String> settings;
  private final Terminal terminal;
  private final StopSignals signals;
  private final ProcessFile.PortProblems portProblems;

  private final LongSupplier kernelKills;

  private final SupervisorInbox inbox;

  private final long startedMillis = System.currentTimeMillis();
  private final Map<String, SupervisedProcess> processes = new ConcurrentHashMap<>();
  private final ScheduledExecutorService scheduler =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("supervisor").factory());

  private final PeriodicTask pollTask = Tasks.PROCESS.named("supervisor");
  private final PeriodicTask inboxTask = Tasks.PROCESS.named("supervisor-inbox");
  private final PeriodicTask fileWriteTask = Tasks.PROCESS.named("supervisor-file");

  private final PeriodicTask failureRelayTask = Tasks.PROCESS.named("supervisor-relay");

  /** The cluster configuration, including the nodes that have joined since startup. */
  private ClusterConfig config;

  private @Nullable JvmCluster jvmCluster;
  private @Nullable ChildCommands commands;
  private long seenKernelKills;
  private boolean childExited;
  private boolean fileIsOutdated;
  private boolean stopped;
  private boolean starting = true;

  /**
   * Builds the command lines of the child processes.
   *
   * @param script the start script, which sets the JVM options
   * @param arguments the arguments of every child, such as {@code --set x=y}
   * @param balancerArguments additional arguments for the balancer, which take precedence
   */
  public record ChildCommands(
      String script, List<String> arguments, List<String> balancerArguments) {
    List<String> of(String name, DataDirectory directory) {
      boolean isNode = !name.equals(BALANCER);
      List<String> command = new ArrayList<>(List.of(script, isNode ? "node" : BALANCER));
      command.addAll(List.of("--cluster", directory.configFile().toString()));
      command.addAll(arguments);
      command.addAll(isNode ? List.of("--name", name) : balancerArguments);
      return command;
    }
  }

  /**
   * Creates a supervisor without starting any process. The settings (this run's overrides) and the
   * port problems are published in {@code cluster.json} for other commands.
   */
  public Supervisor(
      DataDirectory directory,
      ClusterConfig config,
      Map<String, String> settings,
      Terminal terminal,
      StopSignals signals,
      ProcessFile.PortProblems portProblems,
      LongSupplier kernelKills) {
    this.kernelKills = kernelKills;
    this.seenKernelKills = kernelKills.getAsLong();
    this.directory = directory;
    this.config = config;
    this.settings = settings;
    this.terminal = terminal;
    this.signals = signals;
    this.portProblems = portProblems;
    this.inbox = new SupervisorInbox(directory.path(), ProcessHandle.current().pid());
  }

  /** Supervises a cluster that runs in this JVM. */
  public synchronized void start(JvmCluster cluster) throws IOException {
    jvmCluster = cluster;
    startWatching();
  }

  /** Starts every node and the balancer as a child process. */
  public synchronized void start(ChildCommands children) throws IOException {
    commands = children;
    ProcessFile.delete(directory.path()); // A child must not read the settings of an earlier run.
    PrivateDirectory.create(config.logDirectory());
    // Skip the nodes that have been removed, according to the layout in the data directories.
    for (ClusterConfig.Node node : CurrentLayout.lastKnown(config).remainingNodes(config)) {
      spawn(children, node.name(), Redirect.to(logFile(node.name() + ".out")));
    }
    spawn(children, BALANCER, Redirect.to(logFile(BALANCER + ".out")));
    ClusterConfig initialConfig = config;
    failureRelayTask.repeat(
        FailureRelay.REPORT_INTERVAL,
        () -> FailureRelay.send(initialConfig, Tasks.PROCESS.failing()));
    startWatching();
  }

  private void startWatching() throws IOException {
    processFile().write(directory.path());
    pollTask.repeat(scheduler, Duration.ZERO, POLL_INTERVAL, this::poll);
  }

  private void spawn(ChildCommands children, String name, Redirect output) throws IOException {
    SupervisedProcess process = SupervisedProcess.start(children.of(name, directory), output);
    processes.put(name, process);
    process.handle().onExit().thenRunAsync(() -> pollTask.run(this::poll), scheduler);
  }

  private File logFile(String name) {
    return config.logDirectory().resolve(name).toFile();
  }

  private synchronized void poll() {
    if (stopped) {
      return;
    }
    Map<String, SupervisedProcess> before = Map.copyOf(processes);
    before.forEach(this::removeIfExited);
    inboxTask.run(this::handleRequests);
    // If the cluster has removed or refused a node in this JVM, stop that node.
    Optional<String> removalReason =
        jvmCluster == null ? Optional.empty() : jvmCluster.stopRemovedNode();
    removalReason.ifPresent(terminal::line);
    if (processes.equals(before) && removalReason.isEmpty() && !fileIsOutdated) {
      return;
    }
    fileIsOutdated = !fileWriteTask.run(this::writeFile);
    if (jvmCluster == null && processes.isEmpty()) {
      signals.fail("every process ended");
    }
  }

  private void writeFile() throws IOException {
    try {
      processFile().write(directory.path());
    } catch (IOException e) {
      if (!fileIsOutdated) {
        terminal.printErr("warning: cluster.json could not be written: " + e.getMessage());
      }
      throw e;
    }
  }

  private void removeIfExited(String name, SupervisedProcess process) {
    if (process.isRunning()) {
      return;
    }
    processes.remove(name);
    long pid = process.handle().pid();
    String label = name + " (pid " + pid + ") ";
    Process child = process.child();
    if (isNode(name) && CurrentLayout.lastKnown(config).config().node(name).isEmpty()) {
      LOG.info("event=node-removed name={} pid={}", name, pid);
      terminal.line(label + "was removed from the cluster and has stopped.");
      return;
    }
    if (child == null || commands == null) {
      LOG.warn("event=process-ended name={} pid={}", name, pid);
      String advice =
          isNode(name)
              ? ". Start it again with: flotilla node "
                  + name
                  + " --cluster "
                  + ShellWords.quote(directory.path().toString())
              : "";
      terminal.printErr(terminal.red(label + "ended") + advice);
      return;
    }
    childExited = true;
    LOG.warn("event=child-ended name={} pid={} exit={}", name, pid, child.exitValue());
    String cause = ExitCode.describe(child.exitValue());
    if (child.exitValue() == OutOfMemory.EXIT_CODE) {
      cause = "ran out of memory (exit code 3). " + OutOfMemory.REMEDY;
    } else if (child.exitValue() == OutOfMemory.KILLED
        && kernelKills.getAsLong() > seenKernelKills) {
      seenKernelKills++;
      cause += ", " + OutOfMemory.KILLED_BY_KERNEL;
      logKernelKill(name);
    }
    terminal.printErr(
        "%s. Its log: %s%n  start it again with: %s"
            .formatted(
                terminal.red(label + cause),
                logFile(name + ".log"),
                String.join(" ", commands.of(name, directory))));
  }

  /** Writes to a child's log what the child could not. */
  private void logKernelKill(String name) {
    String line =
        "%tFT%<tT.%<tLZ ERROR [supervisor] flotilla - event=out-of-memory reason=\"killed, %s\"%n"
            .formatted(ZonedDateTime.now(ZoneOffset.UTC), OutOfMemory.KILLED_BY_KERNEL);
    try {
      Files.writeString(logFile(name + ".log").toPath(), line, CREATE, APPEND);
    } catch (IOException e) {
      LOG.warn("event=log-not-written name={}", name, e);
    }
  }

  private void handleRequests() throws IOException {
    for (SupervisorInbox.Request request : inbox.requests()) {
      // Leave the request queued until the exit of that name's previous process is reported.
      if (!processes.containsKey(request.name())) {
        inbox.remove(request);
        handleRequest(request.name(), request.pid());
      }
    }
  }

  /** Adopts the running process with the given id or, without an id, starts the named node. */
  private void handleRequest(String name, long pid) throws IOException {
    if (pid > 0) {
      FlotillaProcess.find(pid)
          .ifPresent(found -> processes.put(name, new SupervisedProcess(found, null)));
    } else if (commands != null && isNode(name) && !stopped) {
      spawn(commands, name, Redirect.appendTo(logFile(name + ".restarted.out")));
    }
    if (processes.containsKey(name)) {
      LOG.info("event=process-found name={} pid={}", name, pidOf(name));
      terminal.line(terminal.green(name + " runs") + ", pid " + pidOf(name));
    }
    if (!isNode(name)) {
      // The process may be a new node that has added itself to the stored cluster configuration.
      directory
          .storedConfig()
          .flatMap(all -> all.node(name))
          .ifPresent(n -> config = config.with(n));
    }
  }

  private boolean isNode(String name) {
    return config.node(name).isPresent();
  }

  /** Returns the process id of the named node or balancer, or 0 while it is down. */
  private long pidOf(String name) {
    SupervisedProcess process = processes.get(name);
    if (process != null) {
      return process.handle().pid();
    }
    return jvmCluster != null && jvmCluster.hosts(name) ? ProcessHandle.current().pid() : 0;
  }

  /** Returns whether a child's exit was reported, so a starting cluster cannot become ready. */
  public synchronized boolean hasChildExited() {
    return childExited;
  }

  /** Returns the current contents of {@code cluster.json}. */
  public synchronized ProcessFile processFile() {
    List<String> childArguments = commands == null ? null : commands.arguments();
    CurrentLayout current = CurrentLayout.lastKnown(config);
    return ProcessFile.of(
        config.with(current.config().groups(), current.remainingNodes(config)),
        directory.configFile(),
        startedMillis,
        this::pidOf,
        childArguments,
        portProblems,
        settings,
        starting);
  }

  /** Marks startup as complete in {@code cluster.json}. {@code flotilla start} waits for this. */
  public synchronized void markReady() {
    starting = false;
    fileIsOutdated = !fileWriteTask.run(this::writeFile);
  }

  /**
   * Stops the balancers, then the nodes, one at a time within each group. Kills the processes that
   * do not stop in time, such as paused ones. Returns whether everything stopped cleanly.
   */
  public synchronized boolean stop() {
    stopped = true;
    scheduler.shutdown();
    inboxTask.run(this::handleRequests);
    List.of(pollTask, inboxTask, fileWriteTask, failureRelayTask).forEach(PeriodicTask::close);
    long startNanos = System.nanoTime();
    // Nodes in other processes stop first, so that those in this JVM can take over leadership.
    boolean clean = stopProcesses(jvmCluster == null ? STOP_TIMEOUT : STOP_TIMEOUT.dividedBy(2));
    if (jvmCluster != null) {
      // Hanging processes must not use up the time that the nodes in this JVM need to flush.
      long spentNanos = Math.min(System.nanoTime() - startNanos, STOP_TIMEOUT.toNanos() / 2);
      clean &= jvmCluster.stop(STOP_TIMEOUT.minusNanos(spentNanos));
    }
    return clean;
  }

  private boolean stopProcesses(Duration timeout) {
    StopOrder.NodeStopper stopper =
        (name, nodeTimeout) ->
            !processes.containsKey(name) || processes.get(name).stop(nodeTimeout);
    try {
      boolean clean = true;
      for (String name : processes.keySet()) {
        clean &= isNode(name) || stopper.stop(name, timeout);
      }
      clean &= StopOrder.stopAll(config, timeout, stopper);
      processes.values().forEach(process -> process.handle().destroyForcibly());
      for (SupervisedProcess process : processes.values()) {
        process.awaitExit(KILL_TIMEOUT);
      }
      return clean;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Stops the cluster if it is still running, and deletes {@code cluster.json}. */
  @Override
  public synchronized void close() throws IOException {
    if (!stopped) {
      stop();
    }
    ProcessFile.delete(directory.path());
    FileTree.delete(directory.path().resolve(SupervisorInbox.DIRECTORY_NAME));
  }
}
