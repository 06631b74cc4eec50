package dev.flotilla.launcher.cluster;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.raft.env.DirectoryInUseException;
import dev.flotilla.raft.env.DirectoryLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * The {@code flotilla up} process that runs a data directory's cluster. The process is verified
 * before it is signalled: it must hold the directory's lock, be listed in {@code cluster.json}, and
 * have a Flotilla command line. The file alone is not sufficient, because it survives a crash and
 * process ids are reused.
 */
public record RunningLauncher(
    Path directory, ProcessFile file, ProcessHandle process, LockProbe locks) {
  @FunctionalInterface
  public interface LockProbe {
    /** Returns the id of the process that holds the directory's lock, if any. */
    Optional<String> holderOf(Path directory) throws IOException;
  }

  /**
   * Finds the launcher of a data directory.
   *
   * @param locks {@link #lockHolder}, or a fake in tests
   * @return the launcher, or empty if no process is using the directory
   * @throws CommandFailure if the lock's holder cannot be verified to be the launcher
   */
  public static Optional<RunningLauncher> find(Path directory, LockProbe locks) throws IOException {
    Optional<String> holder = locks.holderOf(directory);
    if (holder.isEmpty()) {
      return Optional.empty();
    }
    Optional<ProcessFile> file = ProcessFile.read(directory);
    if (file.isEmpty() || !holder.get().equals(Long.toString(file.get().launcherPid()))) {
      throw CommandFailure.failed(
          "%s is in use by process %s, which %s does not name."
              .formatted(directory, holder.get(), ProcessFile.NAME),
          "It may be starting or ending; try again in a moment.");
    }
    long pid = file.get().launcherPid();
    Optional<ProcessHandle> process =
        ProcessHandle.of(pid)
            .filter(ProcessHandle::isAlive)
            .filter(found -> isFlotilla(found.info().arguments()));
    if (process.isEmpty()) {
      throw CommandFailure.failed(
          "%s is in use by process %d, which is not a visible flotilla process."
              .formatted(directory, pid),
          "Does it run in a container, or on another machine? Stop it there.");
    }
    return Optional.of(new RunningLauncher(directory, file.get(), process.get(), locks));
  }

  /**
   * Returns the id of the process that holds the directory's lock, if any. Tests the lock by
   * acquiring and releasing it, because the lock file outlives its process.
   */
  public static Optional<String> lockHolder(Path directory) throws IOException {
    if (!Files.exists(directory.resolve(DataDirectory.LOCK_NAME))) {
      return Optional.empty();
    }
    try (DirectoryLock _ = DirectoryLock.acquire(directory)) {
      return Optional.empty();
    } catch (DirectoryInUseException e) {
      return Optional.of(e.holderPid());
    }
  }

  /**
   * Returns whether the arguments are those of a Flotilla process. Also returns true if the system
   * hides command lines, in which case holding the lock is sufficient evidence.
   */
  static boolean isFlotilla(Optional<String[]> arguments) {
    return arguments.isEmpty()
        || arguments.get().length == 0
        || Arrays.asList(arguments.get()).contains(FlotillaProcess.MAIN_CLASS);
  }

  public long pid() {
    return process.pid();
  }

  /** Returns whether the process has exited. A zombie counts as alive but has no lock. */
  public boolean hasExited() {
    if (!process.isAlive()) {
      return true;
    }
    try {
      return !locks.holderOf(directory).equals(Optional.of(Long.toString(pid())));
    } catch (IOException e) {
      return false;
    }
  }
}
