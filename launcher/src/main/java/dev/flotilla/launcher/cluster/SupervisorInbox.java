package dev.flotilla.launcher.cluster;

import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.server.node.PrivateDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A directory through which other processes send requests to the {@link Supervisor}. Each request
 * is an empty file, so only users with write access to the data directory can send requests.
 */
public final class SupervisorInbox {
  static final String DIRECTORY_NAME = "inbox";

  private static final Pattern FILE_NAME = Pattern.compile("(\\d{1,18})-(.+)");
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final Path directory;

  /** A request to supervise a manually started node or balancer, or to start one (pid 0). */
  public record Request(long pid, String name) {}

  /** Each launcher has its own directory, so that it never reads an earlier one's requests. */
  public SupervisorInbox(Path dataDirectory, long launcherPid) {
    this.directory = dataDirectory.resolve(DIRECTORY_NAME).resolve(Long.toString(launcherPid));
  }

  /**
   * Arranges for this manually started process to stop when the data directory's launcher exits for
   * any reason. Returns the launcher's inbox, or empty if no launcher is running.
   */
  public static Optional<SupervisorInbox> attach(Path dataDirectory, StopSignals signals)
      throws IOException {
    Optional<ProcessHandle> launcher =
        RunningLauncher.lockHolder(dataDirectory)
            .filter(holder -> holder.matches("\\d{1,18}"))
            .flatMap(holder -> FlotillaProcess.find(Long.parseLong(holder), "up"));
    launcher.ifPresent(process -> watch(process, signals));
    return launcher.map(process -> new SupervisorInbox(dataDirectory, process.pid()));
  }

  /**
   * Requests a stop when the launcher exits. Polls, because Java is notified only of the exit of
   * child processes. {@link ProcessHandle#onExit} polls too, but up to five seconds apart, and
   * counts a zombie as alive.
   */
  private static void watch(ProcessHandle launcher, StopSignals signals) {
    PeriodicTask task = Tasks.PROCESS.named("launcher-watch");
    task.repeat(
        POLL_INTERVAL,
        () -> {
          if (!FlotillaProcess.isRunning(launcher)) {
            signals.stop("the supervisor ended");
            task.close();
          }
        });
  }

  /** Notifies the supervisor that this process runs the named node or balancer. */
  public void announce(String name) {
    try {
      add(new Request(ProcessHandle.current().pid(), name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public void add(Request request) throws IOException {
    PrivateDirectory.create(directory);
    Files.writeString(file(request), "");
  }

  public void remove(Request request) throws IOException {
    Files.deleteIfExists(file(request));
  }

  List<Request> requests() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> FILE_NAME.matcher(String.valueOf(file.getFileName())))
          .filter(Matcher::matches)
          .map(name -> new Request(Long.parseLong(name.group(1)), name.group(2)))
          .toList();
    }
  }

  private Path file(Request request) {
    return directory.resolve(request.pid + "-" + request.name);
  }
}
