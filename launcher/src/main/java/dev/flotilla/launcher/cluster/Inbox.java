package dev.flotilla.launcher.cluster;

import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.proto.task.PeriodicTask;
import dev.flotilla.proto.task.Tasks;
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
 * Requests of other processes to the {@link Supervisor} of a data directory. Each is an empty file,
 * so only users who may write the directory can make one.
 */
public final class Inbox {
  static final String NAME = "inbox";

  private static final Pattern FILE_NAME = Pattern.compile("(\\d{1,18})-(.+)");
  private static final Duration WATCH_EVERY = Duration.ofMillis(200);

  private final Path folder;

  /**
   * @param name of a node or balancer
   * @param pid its process, which the supervisor is to adopt; 0 = the supervisor is to start one
   */
  public record Request(long pid, String name) {}

  /** Each launcher has its own folder, so that it never reads requests to an earlier one. */
  public Inbox(Path dataDirectory, long launcherPid) {
    this.folder = dataDirectory.resolve(NAME).resolve(Long.toString(launcherPid));
  }

  /**
   * Makes this process, which was started by hand, stop when the directory's launcher ends, however
   * that ends.
   *
   * @return the launcher's inbox; empty when none runs, and this process is on its own
   */
  public static Optional<Inbox> attach(Path dataDirectory, StopSignals signals) throws IOException {
    Optional<ProcessHandle> launcher =
        RunningLauncher.lockHolder(dataDirectory)
            .filter(holder -> holder.matches("\\d{1,18}"))
            .flatMap(holder -> FlotillaProcess.find(Long.parseLong(holder), "up"));
    launcher.ifPresent(process -> watch(process, signals));
    return launcher.map(process -> new Inbox(dataDirectory, process.pid()));
  }

  /**
   * Polls, because Java is not notified when a process other than its child ends. {@link
   * ProcessHandle#onExit} polls too, but up to five seconds apart, and counts a zombie as alive.
   */
  private static void watch(ProcessHandle launcher, StopSignals signals) {
    PeriodicTask task = Tasks.PROCESS.named("launcher-watch");
    task.repeat(
        WATCH_EVERY,
        () -> {
          if (!FlotillaProcess.runs(launcher)) {
            signals.stop("the supervisor ended");
            task.close();
          }
        });
  }

  /** Tells the supervisor that this process now serves under the name. */
  public void announce(String name) {
    try {
      add(new Request(ProcessHandle.current().pid(), name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public void add(Request request) throws IOException {
    PrivateDirectory.create(folder);
    Files.writeString(file(request), "");
  }

  public void remove(Request request) throws IOException {
    Files.deleteIfExists(file(request));
  }

  List<Request> requests() throws IOException {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> FILE_NAME.matcher(String.valueOf(file.getFileName())))
          .filter(Matcher::matches)
          .map(name -> new Request(Long.parseLong(name.group(1)), name.group(2)))
          .toList();
    }
  }

  private Path file(Request request) {
    return folder.resolve(request.pid + "-" + request.name);
  }
}
