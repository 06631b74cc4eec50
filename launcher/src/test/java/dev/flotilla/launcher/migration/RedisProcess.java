package dev.flotilla.launcher.migration;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/** A real Redis on a port of loopback. */
public final class RedisProcess implements AutoCloseable {
  public final int port;

  /** The server's RDB file. */
  public final Path dump;

  private final Process process;

  public RedisProcess(Path parent, int port, String... settings) throws IOException {
    this("redis-server", parent, port, settings);
  }

  /** Starts another program than the redis-server on the PATH. */
  public RedisProcess(String program, Path parent, int port, String... settings)
      throws IOException {
    this.port = port;
    Path folder = Files.createTempDirectory(parent, "redis");
    dump = folder.resolve("dump.rdb");
    Path log = folder.resolve("log");
    // A Sentinel needs a file in which it stores its state.
    String file = Files.createFile(folder.resolve("redis.conf")).toString();
    List<String> command = new ArrayList<>(List.of(program, file, "--bind", "127.0.0.1"));
    command.addAll(List.of("--port", "" + port, "--save", "", "--dir", folder.toString()));
    command.addAll(List.of(settings));
    process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            !process.isAlive()
                || Files.readString(log).matches("(?s).*(Ready to accept|Sentinel ID).*"));
    if (!process.isAlive()) {
      throw new IOException(Files.readString(log));
    }
  }

  private RedisProcess(Process process, int port, Path dump) {
    this.process = process;
    this.port = port;
    this.dump = dump;
  }

  /** Starts a Kvrocks, which saves no RDB file. */
  public static RedisProcess kvrocks(String program, Path parent, int port) throws IOException {
    Path folder = Files.createTempDirectory(parent, "kvrocks");
    List<String> settings = List.of("bind 127.0.0.1", "port " + port, "dir " + folder);
    Process process =
        new ProcessBuilder(program, "-c", "" + Files.write(folder.resolve("conf"), settings))
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
    RedisProcess server = new RedisProcess(process, port, folder.resolve("dump.rdb"));
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(server::connect, _ -> true)
        .close();
    return server;
  }

  public String url() {
    return "redis://127.0.0.1:" + port;
  }

  public RespSocket connect() throws IOException {
    return new RespSocket(new Socket(), port);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
