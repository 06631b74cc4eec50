package dev.flotilla.testing;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** SeaweedFS as a real S3 server with one bucket: on loopback, without telemetry, with one user. */
public final class SeaweedServer implements AutoCloseable {
  public static final String MISSING = "SeaweedFS is missing; name its program weed in SEAWEEDFS";
  public static final String BUCKET = "backups";
  public static final String REGION = "us-east-1";
  public static final String ACCESS_KEY = "tester";
  public static final String SECRET_KEY = "secret-of-the-tester";

  private static final String HOST = "127.0.0.1";
  private static final List<String> PARTS = List.of("master", "volume", "filer", "s3");

  private final int basePort = FreePorts.base();
  private final Process process;

  /** The program that {@code SEAWEEDFS} names, or else the one on the path. */
  public static Optional<Path> find() {
    return Stream.concat(
            Stream.ofNullable(System.getenv("SEAWEEDFS")).map(Path::of),
            Stream.of(System.getenv("PATH").split(":")).map(folder -> Path.of(folder, "weed")))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /** Starts the server and waits until it accepts uploads. */
  public SeaweedServer(Path program, Path folder) throws IOException {
    Files.createDirectories(folder);
    Path users =
        Files.writeString(
            folder.resolve("users.json"),
            """
            {"identities": [{"name": "tester", "actions": ["Admin", "Read", "Write", "List"],
              "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
            """
                .formatted(ACCESS_KEY, SECRET_KEY));
    List<String> command =
        new ArrayList<>(
            List.of(
                program.toString(),
                "server",
                "-dir=" + folder,
                "-ip=" + HOST,
                "-ip.bind=" + HOST,
                "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=30",
                "-filer.localSocket=" + folder.resolve("filer.sock"),
                "-s3",
                "-s3.config=" + users,
                "-s3.port.iceberg=0",
                "-s3.localSocket=" + folder.resolve("s3.sock")));
    for (String part : PARTS) {
      command.add("-%s.port=%d".formatted(part, port(part)));
      command.add("-%s.port.grpc=%d".formatted(part, port(part) + PARTS.size()));
    }
    Path log = folder.resolve("log");
    ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
    builder.environment().clear();
    process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try (HttpClient http = HttpClient.newHttpClient()) {
      Awaitility.await()
          .atMost(Duration.ofSeconds(90))
          .ignoreExceptionsInstanceOf(IOException.class)
          .failFast(() -> !process.isAlive())
          .until(() -> isReady(http));
    } catch (RuntimeException e) {
      close();
      throw new IOException("SeaweedFS has not started: " + Files.readString(log), e);
    }
  }

  /** Probes with an upload, which also creates the bucket, a directory under {@code /buckets}. */
  private boolean isReady(HttpClient http) throws IOException, InterruptedException {
    URI object = URI.create("http://%s:%d/buckets/%s/ready".formatted(HOST, port("filer"), BUCKET));
    return status(
                http, HttpRequest.newBuilder(object).PUT(HttpRequest.BodyPublishers.ofString("x")))
            < 300
        && status(http, HttpRequest.newBuilder(endpoint().resolve("/status"))) == 200;
  }

  private static int status(HttpClient http, HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return http.send(
            request.timeout(Duration.ofSeconds(20)).build(), HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }

  private int port(String part) {
    return basePort + PARTS.indexOf(part);
  }

  public URI endpoint() {
    return URI.create("http://" + HOST + ":" + port("s3"));
  }

  /** The variables with which a command reaches this server, and nothing else. */
  public Map<String, String> environment() {
    return Map.of(
        "AWS_ENDPOINT_URL", endpoint().toString(),
        "AWS_REGION", REGION,
        "AWS_ACCESS_KEY_ID", ACCESS_KEY,
        "AWS_SECRET_ACCESS_KEY", SECRET_KEY,
        "AWS_EC2_METADATA_DISABLED", "true");
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
