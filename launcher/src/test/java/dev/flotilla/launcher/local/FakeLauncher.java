package dev.flotilla.launcher.local;

import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.RunningLauncher;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A process that looks like a launcher: its command line contains the main class, {@code
 * cluster.json} has its pid, and a fake probe reports it as the lock holder. The process runs until
 * its input ends.
 */
final class FakeLauncher implements AutoCloseable {
  private static final String MAIN = "dev.flotilla.launcher.Main";

  final Process process;

  /** A fake clock that advances only when a poller sleeps. */
  final AtomicLong nanos = new AtomicLong();

  /**
   * Starts the process.
   *
   * @param ignoresTerm whether the process ignores SIGTERM
   */
  FakeLauncher(boolean ignoresTerm) throws IOException {
    String trap = ignoresTerm ? "trap '' TERM; " : "";
    // The echo signals that the shell has installed its trap.
    process = new ProcessBuilder("sh", "-c", trap + "echo here; read line; exit 0", MAIN).start();
    BufferedReader answer = process.inputReader(StandardCharsets.UTF_8);
    if (!"here".equals(answer.readLine())) {
      throw new IOException("the shell does not answer");
    }
  }

  /** Writes a {@code cluster.json} with the pid of the fake launcher. */
  void write(Path directory, String balancer) throws IOException {
    write(directory, process.pid(), System.currentTimeMillis(), balancer);
  }

  static void write(Path directory, long pid, long startedMillis, String balancer)
      throws IOException {
    Files.createDirectories(directory);
    Files.writeString(
        directory.resolve("cluster.json"),
        "{\"cluster\":\"c\",\"version\":\"1\",\"launcherPid\":"
            + pid
            + ",\"processes\":false,\"startedMillis\":"
            + startedMillis
            + ",\"configuration\":\"f\",\"nodes\":[{\"id\":1,\"name\":\"n1\",\"group\":\"g1\","
            + "\"pid\":1,\"grpc\":\"127.0.0.1:7001\",\"http\":\"127.0.0.1:8081\","
            + "\"directory\":\"d\"}],\"balancer\":{\"pid\":1,\"http\":\""
            + balancer
            + "\"},\"groups\":[],\"nodeArguments\":[]}");
  }

  /** Returns a probe that reports the process as the holder of every lock while it is alive. */
  RunningLauncher.LockProbe locks() {
    return directory ->
        process.isAlive() ? Optional.of(Long.toString(process.pid())) : Optional.empty();
  }

  /**
   * Returns a poller whose sleep waits for the process to exit and then advances the fake clock.
   */
  Poller untilItEnds() {
    return new Poller(
        nanos::get,
        millis -> {
          process.waitFor();
          nanos.addAndGet(millis * 1_000_000);
        });
  }

  /** Returns a poller whose sleep only advances the fake clock. */
  Poller withoutWaiting() {
    return new Poller(nanos::get, millis -> nanos.addAndGet(millis * 1_000_000));
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly();
    process.onExit().join();
  }
}
