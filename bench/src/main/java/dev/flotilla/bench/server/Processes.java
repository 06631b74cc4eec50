package dev.flotilla.bench.server;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A set of child processes of a benchmark that share a working directory. Closing the set
 * terminates the processes and their descendants, forcibly after a grace period. This class is
 * thread-safe, because a shutdown hook closes it if the benchmark is interrupted.
 */
public final class Processes implements AutoCloseable {

  private static final long GRACE_SECONDS = 20;
  private static final int TAIL_LINES = 15;

  /**
   * A shell script that sends the signal $0 to the process ids in its arguments, ignoring processes
   * that have already exited.
   */
  private static final String SIGNAL_SCRIPT =
      "for pid; do kill -$0 $pid || [ ! -e /proc/$pid ] || failed=1; done; exit ${failed:-0}";

  private final Path directory;
  private final Path pidFile;
  private final List<Process> started = new ArrayList<>();
  private boolean closed;

  /**
   * Creates an empty set.
   *
   * @param directory an existing directory for the processes' logs and data
   * @param pidFile the file to which each process id is appended, so that the {@code bench/run}
   *     script can clean up if this JVM is killed
   */
  public Processes(Path directory, Path pidFile) {
    this.directory = directory;
    this.pidFile = pidFile;
  }

  public Path directory() {
    return directory;
  }

  /** Starts a server and redirects its output to {@code NAME.log}. */
  public Process start(String name, List<String> command, Map<String, String> extraEnvironment)
      throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(extraEnvironment);
    Process process = launch(builder.redirectOutput(Redirect.appendTo(logFile(name).toFile())));
    process.getOutputStream().close();
    return process;
  }

  /**
   * Runs a program to completion and returns its output.
   *
   * @throws IOException if the program fails or times out
   */
  public String run(
      String name, List<String> command, Map<String, String> extraEnvironment, Duration timeout)
      throws IOException, InterruptedException {
    Files.deleteIfExists(logFile(name));
    Process process = start(name, command, extraEnvironment);
    if (!process.waitFor(timeout)) {
      process.destroyForcibly().waitFor();
      throw new IOException(name + " has not ended within " + timeout.toSeconds() + " s");
    }
    String output = Files.readString(logFile(name), StandardCharsets.ISO_8859_1);
    if (process.exitValue() != 0) {
      throw new IOException(name + " ended with " + process.exitValue() + ": " + output.strip());
    }
    return output;
  }

  /**
   * Starts a process whose standard input and output are piped to the caller. Standard error goes
   * to the process's log.
   */
  public Process startPiped(String name, List<String> command) throws IOException {
    return launch(
        new ProcessBuilder(command).redirectError(Redirect.appendTo(logFile(name).toFile())));
  }

  /** Starts a process whose standard output goes to a file; standard error goes to its log. */
  public Process startWithOutputFile(Path output, String name, List<String> command)
      throws IOException {
    return launch(
        new ProcessBuilder(command)
            .redirectOutput(output.toFile())
            .redirectError(Redirect.appendTo(logFile(name).toFile())));
  }

  private synchronized Process launch(ProcessBuilder builder) throws IOException {
    if (closed) {
      throw new IOException("the run is shutting down");
    }
    Process process = builder.directory(directory.toFile()).start();
    started.add(process);
    recordPid(process.pid());
    return process;
  }

  private void recordPid(long pid) throws IOException {
    Files.writeString(pidFile, pid + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  /** Suspends all processes and their descendants with SIGSTOP. */
  public void pause() throws IOException, InterruptedException {
    List<Long> pids = livePids();
    for (long pid : pids) {
      // Record descendants for cleanup too: a suspended process cannot notice that its parent was
      // killed.
      recordPid(pid);
    }
    signal("STOP", pids);
  }

  /** Resumes the suspended processes with SIGCONT. */
  public void resume() throws IOException, InterruptedException {
    signal("CONT", livePids());
  }

  /** Sends a signal, such as STOP, to the given processes. */
  public void signal(String name, List<Long> pids) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("sh", "-c", SIGNAL_SCRIPT, name));
    pids.forEach(pid -> command.add(pid.toString()));
    run("kill", command, Map.of(), Duration.ofSeconds(GRACE_SECONDS));
  }

  private synchronized List<Long> livePids() {
    return started.stream()
        .filter(Process::isAlive)
        .flatMap(process -> Stream.concat(Stream.of(process.toHandle()), process.descendants()))
        .map(ProcessHandle::pid)
        .toList();
  }

  /** Returns the log file of the named process. */
  public Path logFile(String name) {
    return directory.resolve(name + ".log");
  }

  /** Returns the last lines of all logs, for diagnosing a failure. */
  public String logTails() throws IOException {
    StringBuilder text = new StringBuilder();
    try (DirectoryStream<Path> logs = Files.newDirectoryStream(directory, "*.log")) {
      for (Path log : logs) {
        List<String> lines = Files.readAllLines(log, StandardCharsets.ISO_8859_1);
        text.append("--- ").append(log.getFileName()).append('\n');
        lines
            .subList(Math.max(0, lines.size() - TAIL_LINES), lines.size())
            .forEach(line -> text.append(line).append('\n'));
      }
    }
    return text.toString();
  }

  @Override
  public void close() {
    terminate(/* isGraceful= */ true);
  }

  /** Kills all processes without a grace period. */
  public void kill() {
    terminate(/* isGraceful= */ false);
  }

  private synchronized void terminate(boolean isGraceful) {
    closed = true;
    List<ProcessHandle> all = new ArrayList<>();
    for (Process process : started) {
      // Collect descendants first, because they cannot be found after their parent exits.
      process.descendants().forEach(all::add);
      all.add(process.toHandle());
    }
    if (isGraceful) {
      // Only direct children get SIGTERM, so that a supervisor such as "flotilla up" can stop its
      // own children in order.
      started.forEach(Process::destroy);
      awaitExit(started.stream().map(Process::toHandle));
    }
    // Kill direct children last, so that a supervisor can still reap its own children.
    all.stream().filter(handle -> !isChild(handle)).forEach(ProcessHandle::destroyForcibly);
    awaitExit(all.stream().filter(handle -> !isChild(handle)));
    all.forEach(ProcessHandle::destroyForcibly);
    awaitExit(all.stream());
    started.clear();
  }

  private boolean isChild(ProcessHandle handle) {
    return started.stream().anyMatch(process -> process.pid() == handle.pid());
  }

  /** Waits for the processes to exit, for at most the grace period. */
  private static void awaitExit(Stream<ProcessHandle> processes) {
    CompletableFuture.allOf(
            processes.map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, GRACE_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  public static void deleteTree(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }
}
