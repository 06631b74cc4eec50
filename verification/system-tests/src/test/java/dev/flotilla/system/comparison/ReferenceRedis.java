package dev.flotilla.system.comparison;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A real Redis or Valkey server, started on loopback as the reference for comparisons. */
final class ReferenceRedis implements AutoCloseable {
  private static final String PROGRAM =
      System.getenv().getOrDefault("REDIS_SERVER", "redis-server");

  private static final String VALKEY =
      System.getenv().getOrDefault("VALKEY_SERVER", "valkey-server");

  private final Process process;
  private final int port;

  /** Starts Redis 7.0 without persistence. {@code REDIS_SERVER} names the executable. */
  ReferenceRedis(Path directory) throws IOException {
    this(directory, PROGRAM, " v=7.0.", "no");
  }

  /**
   * Starts Valkey, for features that Redis 7.0 lacks, with an fsync on every write. {@code
   * VALKEY_SERVER} names the executable.
   */
  static ReferenceRedis valkey(Path directory) throws IOException {

    return new ReferenceRedis(directory, VALKEY, "Valkey", "yes");
  }

  /** A Valkey that loads the directory's {@code dump.rdb}. */
  static ReferenceRedis valkeyFromFile(Path directory) throws IOException {
    return new ReferenceRedis(directory, VALKEY, "Valkey", "no");
  }

  /** Starts the release that the port announces. {@code REDIS_7_4_SERVER} names the executable. */
  static ReferenceRedis redis74(Path directory) throws IOException {
    return new ReferenceRedis(
        directory, System.getenv().getOrDefault("REDIS_7_4_SERVER", PROGRAM), " v=7.4.", "no");
  }

  /** Starts Redis 8.8. {@code REDIS_8_SERVER} names the executable. */
  static ReferenceRedis redis8(Path directory) throws IOException {
    return new ReferenceRedis(
        directory, System.getenv().getOrDefault("REDIS_8_SERVER", PROGRAM), " v=8.8.", "no");
  }

  private ReferenceRedis(Path directory, String program, String version, String appendOnly)
      throws IOException {
    assumeTrue(version(program).contains(version), program + " does not say " + version);
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    Path log = directory.resolve("redis.log");
    // --hz sets how many times per second Redis checks blocking commands for timeouts.
    process =
        new ProcessBuilder(
                program,
                "--bind",
                "127.0.0.1",
                "--port",
                "" + port,
                "--save",
                "",
                "--hz",
                "500",
                "--appendonly",
                appendOnly,
                "--appendfsync",
                "always")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    // Wait for the log line, which proves that this process owns the port.
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> Files.readString(log).contains("Ready to accept connections"));
  }

  private static String version(String program) {
    try (InputStream out = new ProcessBuilder(program, "--version").start().getInputStream()) {
      return new String(out.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return abort(program + " is missing: " + e.getMessage());
    }
  }

  int port() {
    return port;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
