package dev.flotilla.bench.compare.server;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The processes of one trial. Closing ends all of them and what they started: asked first, killed
 * when they take too long. Safe for several threads, since an interrupted run is closed by the
 * thread of the shutdown.
 */
public final class Processes implements AutoCloseable {

  private static final long GRACE_SECONDS = 20;
  private static final int TAIL_LINES = 15;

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

  /** Starts a server; what it prints goes to a log file by its name. */
  public Process start(String name, List<String> command, Map<String, String> more)
      throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(more);
    return begin(builder.redirectOutput(Redirect.appendTo(log(name).toFile())));
  }

  /** Starts a process whose standard output is read by the caller; the rest goes to its log. */
  public Process startToRead(String name, List<String> command) throws IOException {
    return begin(new ProcessBuilder(command).redirectError(Redirect.appendTo(log(name).toFile())));
  }

  private synchronized Process begin(ProcessBuilder builder) throws IOException {
    if (closed) {
      throw new IOException("the run is being ended");
    }
    Process process = builder.directory(directory.toFile()).start();
    started.add(process);
    process.getOutputStream().close();
    Files.writeString(
        pidFile, process.pid() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    return process;
  }

  /** Where the process of this name prints to. */
  Path log(String name) {
    return directory.resolve(name + ".log");
  }

  /** The ends of all logs, to show why something did not start. */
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
  public synchronized void close() {
    closed = true;
    List<ProcessHandle> all = new ArrayList<>();
    for (Process process : started) {
      // Listed before they are orphans, which nobody finds any more.
      process.descendants().forEach(all::add);
      all.add(process.toHandle());
    }
    // A supervisor ends its own children, in an order it knows; what it left is not asked.
    started.forEach(Process::destroy);
    awaitExit(started.stream().map(Process::toHandle));
    all.forEach(ProcessHandle::destroyForcibly);
    awaitExit(all.stream());
    started.clear();
  }

  /** A process that takes longer is killed next, or hangs in the kernel. */
  private static void awaitExit(Stream<ProcessHandle> processes) {
    CompletableFuture.allOf(
            processes.map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, GRACE_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  /** Deletes a directory and all in it. */
  public static void deleteTree(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }
}
