package dev.flotilla.launcher.cluster;

import dev.flotilla.launcher.CommandFailure;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Prevents two commands from changing a data directory's cluster file at the same time. Held
 * briefly, in addition to the lock that a running cluster holds on the directory.
 */
final class ConfigFileLock implements AutoCloseable {
  static final String NAME = "flotilla.yaml.lock";

  /** Nodes that join together take the lock in turn, each in a JVM that has just started. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final long RETRY_MILLIS = 20;

  private final FileChannel channel;

  private ConfigFileLock(FileChannel channel) {
    this.channel = channel;
  }

  static ConfigFileLock acquire(Path directory) throws IOException, InterruptedException {
    FileChannel channel =
        FileChannel.open(
            directory.resolve(NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    try {
      while (tryLock(channel) == null) {
        if (System.nanoTime() - deadline >= 0) {
          throw CommandFailure.failed(
              "Another command has been changing " + directory + " for too long.",
              "Look for a flotilla command that hangs.");
        }
        Thread.sleep(RETRY_MILLIS);
      }
      return new ConfigFileLock(channel);
    } catch (IOException | InterruptedException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException heldInThisProcess) {
      return null;
    }
  }

  @Override
  public void close() throws IOException {
    // This releases the lock.
    channel.close();
  }
}
