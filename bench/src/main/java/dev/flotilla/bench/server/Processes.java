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
 * The processes of one trial. Closing terminates them and their descendants, forcibly after a grace
 * period. Thread-safe, because the shutdown hook closes an interrupted run.
 */
public final class Processes implements AutoCloseable {

  private static final long GRACE_SECONDS = 20;
  private static final int TAIL_LINES = 15;

  /** Sends the signal $0 to the arguments. A process that has ended meanwhile is no failure. */
  private static final String SIGNAL =
      "for pid; do kill -$0 $pid || [ ! -e /proc/$pid ] || failed=1; done; exit ${failed:-0}";

  private final Path directory;
  private final Path pidFile;
  private final List<Process> started = new ArrayList<>();
  private boolean closed;

  /**
   * @param directory exists; logs go there, and processes are expected to keep their data there
   * @param pidFile gets the id of each process, so that the script can end them if this JVM is
   *     killed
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
    Process process = launch(builder.redirectOutput(Redirect.appendTo(log(name).toFile())));
    process.getOutputStream().close();
    return process;
  }

  /**
   * Runs a program to its end and returns what it has printed.
   *
   * @throws IOException when it fails or takes longer than the limit
   */
  public String run(
      String name, List<String> command, Map<String, String> extraEnvironment, Duration limit)
      throws IOException, InterruptedException {
    Files.deleteIfExists(log(name));
    Process process = start(name, command, extraEnvironment);
    if (!process.waitFor(limit)) {
      process.destroyForcibly().waitFor();
      throw new IOException(name + " has not ended within " + limit.toSeconds() + " s");
    }
    String output = Files.readString(log(name), StandardCharsets.ISO_8859_1);
    if (process.exitValue() != 0) {
      throw new IOException(name + " ended with " + process.exitValue() + ": " + output.strip());
    }
    return output;
  }

  /**
   * Starts a process whose standard input and output are the caller's; standard error goes to its
   * log.
   */
  public Process startToRead(String name, List<String> command) throws IOException {
    return launch(new ProcessBuilder(command).redirectError(Redirect.appendTo(log(name).toFile())));
  }

  /** Starts a process whose standard output goes to a file; standard error goes to its log. */
  public Process startInto(Path output, String name, List<String> command) throws IOException {
    return launch(
        new ProcessBuilder(command)
            .redirectOutput(output.toFile())
            .redirectError(Redirect.appendTo(log(name).toFile())));
  }

  private synchronized Process launch(ProcessBuilder builder) throws IOException {
    if (closed) {
      throw new IOException("the run is shutting down");
    }
    Process process = builder.directory(directory.toFile()).start();
    started.add(process);
    record(process.pid());
    return process;
  }

  private void record(long pid) throws IOException {
    Files.writeString(pidFile, pid + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  /** Stops all that was started here, and its descendants, where they are. */
  public void pause() throws IOException, InterruptedException {
    List<Long> pids = living();
    for (long pid : pids) {
      record(pid); // a stopped process does not notice that its supervisor has been ended
    }
    signal("STOP", pids);
  }

  /** Lets them go on. */
  public void proceed() throws IOException, InterruptedException {
    signal("CONT", living());
  }

  /** Sends a signal, such as STOP, to some of these processes. */
  public void signal(String name, List<Long> pids) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("sh", "-c", SIGNAL, name));
    pids.forEach(pid -> command.add(pid.toString()));
    run("kill", command, Map.of(), Duration.ofSeconds(GRACE_SECONDS));
  }

  private synchronized List<Long> living() {
    return started.stream()
        .filter(Process::isAlive)
        .flatMap(process -> Stream.concat(Stream.of(process.toHandle()), process.descendants()))
        .map(ProcessHandle::pid)
        .toList();
  }

  /** The file that gets the output of the process with this name. */
  public Path log(String name) {
    return directory.resolve(name + ".log");
  }

  /** The last lines of all logs, to diagnose a failed start. */
  public String tails() throws IOException {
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
    end(true);
  }

  /** Closes without the grace period. */
  public void kill() {
    end(false);
  }

  private synchronized void end(boolean isGraceful) {
    closed = true;
    List<ProcessHandle> all = new ArrayList<>();
    for (Process process : started) {
      // Collected first: descendants cannot be found after their parent exits.
      process.descendants().forEach(all::add);
      all.add(process.toHandle());
    }
    if (isGraceful) {
      // Only direct children get SIGTERM, so that a supervisor can stop its own children in order.
      started.forEach(Process::destroy);
      awaitExit(started.stream().map(Process::toHandle));
    }
    // A supervisor goes last, because it collects the exit status of its children.
    all.stream().filter(handle -> !isChild(handle)).forEach(ProcessHandle::destroyForcibly);
    awaitExit(all.stream().filter(handle -> !isChild(handle)));
    all.forEach(ProcessHandle::destroyForcibly);
    awaitExit(all.stream());
    started.clear();
  }

  private boolean isChild(ProcessHandle handle) {
    return started.stream().anyMatch(process -> process.pid() == handle.pid());
  }

  /** Waits at most for the grace period. */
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
