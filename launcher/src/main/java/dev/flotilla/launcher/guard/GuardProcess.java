package dev.flotilla.launcher.guard;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.URISyntaxException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Starts and controls a {@link Guard}, from the process that holds the lock. */
public final class GuardProcess {
  private static final List<String> JVM_OPTIONS =
      List.of(
          "--enable-native-access=ALL-UNNAMED",
          "-Xmx32m",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:-UsePerfData",
          "-Xlog:disable",
          "-XX:+DisplayVMOutputToStderr");

  /** Smaller changes of the deadline are jitter from reading the clock twice, not renewals. */
  private static final long MIN_RENEWAL_NANOS = Duration.ofMillis(100).toNanos();

  /** The outcome of the command, which is reported only once none of its processes is alive. */
  public sealed interface Outcome {
    record Exited(int code) implements Outcome {}

    /** The command was stopped because the lease had expired or was about to expire. */
    record Expired() implements Outcome {}

    record Failed(String message) implements Outcome {}
  }

  private final Process guard;
  private final LineChannel channel;
  private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
  private volatile Optional<ProcessHandle> command = Optional.empty();
  private Optional<Long> sentDeadline = Optional.empty();

  private GuardProcess(Process guard, LineChannel channel) {
    this.guard = guard;
    this.channel = channel;
  }

  /** Starts the guard, which starts the command after the first call to {@link #extendDeadline}. */
  public static GuardProcess start(List<String> command, long fencingToken) throws IOException {
    // The directory is accessible only to this user.
    Path directory = Files.createTempDirectory("flotilla-");
    Path socket = directory.resolve("guard");
    try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
      ProcessBuilder builder = new ProcessBuilder(commandLine(socket, command)).inheritIO();
      builder.environment().put(CallerEnvironment.TOKEN_VARIABLE, Long.toString(fencingToken));
      // Variables such as JAVA_TOOL_OPTIONS are meant for the command, not for the guard's JVM.
      CallerEnvironment.removeJavaOptions(builder.environment());
      Process guard = builder.start();
      // Unblocks accept() if the guard exits without connecting.
      var _ = guard.onExit().thenRun(() -> close(server));
      GuardProcess started = new GuardProcess(guard, new LineChannel(server.accept()));
      Thread.ofVirtual().start(started::listen);
      return started;
    } finally {
      Files.deleteIfExists(socket);
      Files.deleteIfExists(directory);
    }
  }

  private static void close(ServerSocketChannel server) {
    try {
      server.close();
    } catch (IOException e) {
      // A listening socket has no data to lose.
    }
  }

  private static List<String> commandLine(Path socket, List<String> command) throws IOException {
    List<String> line = new ArrayList<>();
    line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    line.addAll(JVM_OPTIONS);
    try {
      Path jar = Path.of(Guard.class.getProtectionDomain().getCodeSource().getLocation().toURI());
      line.addAll(List.of("-cp", jar.toString(), Guard.class.getName(), socket.toString()));
    } catch (URISyntaxException e) {
      throw new IOException(e);
    }
    line.addAll(command);
    return line;
  }

  private void listen() {
    channel.forEachLine(line -> {
      String argument = line.substring(line.indexOf(' ') + 1);
      switch (line.split(" ", 2)[0]) {
        case "started" -> command = ProcessHandle.of(Long.parseLong(argument));
        case "ended" -> outcome.complete(new Outcome.Exited(Integer.parseInt(argument)));
        case "expired" -> outcome.complete(new Outcome.Expired());
        default -> outcome.complete(new Outcome.Failed("The command does not start: " + argument));
      }
    });
    if (!outcome.isDone()) {
      killKnownProcesses();
      outcome.complete(
          new Outcome.Failed("The command was killed, because its guard process ended."));
    }
  }

  private void killKnownProcesses() {
    Stream.of(
            guard.descendants(),
            command.stream(),
            command.stream().flatMap(ProcessHandle::descendants))
        .flatMap(processes -> processes)
        .toList()
        .forEach(ProcessHandle::destroyForcibly);
  }

  /** Sends the guard a renewed lease's deadline. Must be called often, from a single thread. */
  public void extendDeadline(Supplier<Duration> timeLeft) {
    // Read the clock first, so that a pause in between makes the deadline earlier, never later.
    long now = System.nanoTime();
    Duration remaining = timeLeft.get();
    long deadline = now + remaining.toNanos();
    if (remaining.isPositive()
        && (sentDeadline.isEmpty() || deadline - sentDeadline.get() > MIN_RENEWAL_NANOS)) {
      sentDeadline = Optional.of(deadline);
      channel.send("deadline " + deadline);
    }
  }

  /** Requests the guard to send the command SIGTERM, followed by SIGKILL after a grace period. */
  public void stop() {
    channel.send("stop");
  }

  public void kill() {
    channel.send("kill");
    if (!outcome.isDone()) {
      killKnownProcesses(); // The guard may be paused and unable to react.
    }
  }

  public CompletableFuture<Outcome> outcome() {
    return outcome.copy();
  }
}
