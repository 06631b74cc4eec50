package dev.flotilla.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The process of {@code flotilla up --single}. It exits when its standard input ends, which the
 * kernel sees to however this JVM ends.
 */
final class ChildServer implements AutoCloseable {
  enum Port {
    NODE("nodes.n1.grpc"),
    NODE_HTTP("nodes.n1.http"),
    HTTP("balancer.http"),
    REDIS("balancer.redis"),
    ETCD("balancer.etcd");

    private final String setting;

    Port(String setting) {
      this.setting = setting;
    }
  }

  private static final String HOST = "127.0.0.1";
  private static final int MAX_ATTEMPTS = 3;
  private static final int POLL_MILLIS = 5;
  private static final int TAIL_BYTES = 8 << 10;

  private final Process process;
  private final CacheDirectory.Run run;
  private final Map<Port, String> addresses;
  private boolean isClosed;

  private ChildServer(Process process, CacheDirectory.Run run, Map<Port, String> addresses) {
    this.process = process;
    this.run = run;
    this.addresses = addresses;
  }

  /**
   * Returns a server that is ready. Another program may take a port before the server binds it, and
   * release it again, so every early exit gets another attempt with new ports.
   */
  static ChildServer start(ServerJava java, CacheDirectory cache, Path artifact, Duration timeout)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    for (int attempt = 1; ; attempt++) {
      try (Attempt next = new Attempt(cache.newRun())) {
        ServerJars jars = ServerJars.unpack(artifact, cache, next.run.path());
        ClassArchive archive = new ClassArchive(java, jars, next.run.path());
        // A damaged archive may be why the first attempt failed.
        ChildServer server = next.launch(java, jars, attempt == 1 ? archive.options() : List.of());
        if (server.awaitReady(deadline)) {
          archive.createIfRecorded();
          next.isKept = true;
          return server;
        }
        boolean isLate = System.nanoTime() - deadline >= 0;
        if (isLate || attempt == MAX_ATTEMPTS) {
          throw server.failure(
              isLate ? "is not ready after " + timeout.toSeconds() + " s" : "did not start");
        }
      }
    }
  }

  /** One try to start a server, which leaves nothing behind unless it is kept. */
  private static final class Attempt implements AutoCloseable {
    private final CacheDirectory.Run run;
    private @Nullable Process process;
    private boolean isKept;

    Attempt(CacheDirectory.Run run) {
      this.run = run;
    }

    ChildServer launch(ServerJava java, ServerJars jars, List<String> options) throws IOException {
      Map<Port, String> addresses = freeAddresses();
      List<String> arguments = new ArrayList<>(options);
      arguments.add("-Dflotilla.native=" + jars.directory().resolve("native"));
      arguments.add("dev.flotilla.launcher.Main");
      arguments.addAll(List.of("up", "--single", "--supervised", "-o", "json"));
      arguments.add("--data-dir=" + run.path().resolve("data"));
      addresses.forEach((port, address) -> arguments.add("--set=" + port.setting + "=" + address));
      // A pipe that nobody reads would block the server.
      process = java.command(jars, arguments).redirectOutput(output(run).toFile()).start();
      return new ChildServer(process, run, addresses);
    }

    @Override
    public void close() {
      if (!isKept) {
        if (process != null) {
          kill(process);
        }
        run.close();
      }
    }
  }

  /** Keeps each port bound until all are chosen, so that they differ. */
  private static Map<Port, String> freeAddresses() throws IOException {
    Map<Port, String> addresses = new EnumMap<>(Port.class);
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (Port port : Port.values()) {
        sockets.add(new ServerSocket());
        sockets.getLast().bind(new InetSocketAddress(HOST, 0));
        addresses.put(port, HOST + ":" + sockets.getLast().getLocalPort());
      }
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
    return addresses;
  }

  private static Path output(CacheDirectory.Run run) {
    return run.path().resolve("output");
  }

  /** Reads the server's own report, because a port that answers may be another program's. */
  private boolean awaitReady(long deadline) throws InterruptedException {
    while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)
        && System.nanoTime() - deadline < 0) {
      String printed = tail(output(run));
      if (printed.contains("\"ready\":true") && printed.endsWith("\n")) {
        // A server whose etcd port is taken starts without one.
        return printed.contains("\"etcd\":\"" + address(Port.ETCD) + "\"");
      }
    }
    return false;
  }

  String address(Port port) {
    return Objects.requireNonNull(addresses.get(port));
  }

  synchronized void requireRunning() {
    if (isClosed) {
      throw new IllegalStateException("Flotilla's test server is closed");
    }
    if (!process.isAlive()) {
      throw failure("has died");
    }
  }

  private IllegalStateException failure(String what) {
    return new IllegalStateException(
        String.format(
            Locale.ROOT,
            "Flotilla's test server %s%s.%nIts output:%n%s%nIts log:%n%s",
            what,
            process.isAlive() ? "" : " (exit code " + process.exitValue() + ")",
            tail(output(run)),
            tail(run.path().resolve("data/logs/flotilla.log"))));
  }

  private static String tail(Path path) {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
      long length = file.length();
      byte[] bytes = new byte[(int) Math.min(length, TAIL_BYTES)];
      file.seek(length - bytes.length);
      file.readFully(bytes);
      return new String(bytes, UTF_8);
    } catch (IOException e) {
      return "(none)";
    }
  }

  /** The data is temporary, so it needs no orderly stop. */
  private static void kill(Process process) {
    process.destroyForcibly().onExit().join();
  }

  @Override
  public synchronized void close() {
    if (!isClosed) {
      try (run) {
        requireRunning();
        kill(process);
      } finally {
        isClosed = true;
      }
    }
  }
}
