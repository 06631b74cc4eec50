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
 * The process that runs a data directory's cluster, verified before it is signalled: it holds the
 * directory's lock, {@code cluster.json} names it, and its command line is flotilla's. The file
 * alone is no proof, because it survives a crash and process ids are reused.
 */
public record RunningLauncher(
    Path directory, ProcessFile file, ProcessHandle process, Locks locks) {
  @FunctionalInterface
  public interface Locks {
    /** The holder's process id from the lock file; empty when the lock is free. */
    Optional<String> holderOf(Path directory) throws IOException;
  }

  /**
   * @param locks {@link #lockHolder}, or a fake in tests
   * @return empty when nothing runs from the directory
   * @throws CommandFailure when the lock's holder cannot be verified to be the cluster
   */
  public static Optional<RunningLauncher> find(Path directory, Locks locks) throws IOException {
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
   * Tries to take the lock, because an ended process leaves its lock file behind. Releases a free
   * lock at once.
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

  /** Where command lines are not visible, holding the lock is sufficient. */
  static boolean isFlotilla(Optional<String[]> arguments) {
    return arguments.isEmpty()
        || arguments.get().length == 0
        || Arrays.asList(arguments.get()).contains(FlotillaProcess.MAIN);
  }

  public long pid() {
    return process.pid();
  }

  /** Whether the process has ended. A zombie counts as alive, but has released its lock. */
  public boolean hasEnded() {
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
