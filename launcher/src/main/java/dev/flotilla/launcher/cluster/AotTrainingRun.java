package dev.flotilla.launcher.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The training run for the JVM's AOT cache. Sends a mixed load to a cluster whose JVMs record
 * loaded classes and hot methods. Later starts compile these methods first.
 */
public final class AotTrainingRun {
  /** The shutdown timeout, which is long because each JVM writes its recording on exit. */
  public static final Duration STOP_TIMEOUT = Duration.ofMinutes(2);

  /** The file in the training's directory that tells {@link StartCaches} that the cluster runs. */
  static final String READY_FILE = "ready";

  private static final String DIRECTORY_VARIABLE = "FLOTILLA_REHEARSAL";
  private static final int CONNECTIONS = 32;

  /** The rounds of each kind. A method becomes hot after 5,000 calls. */
  private static final int ROUNDS = 8_000;

  private static final Duration MAX_TIME = Duration.ofMinutes(2);
  private static final Duration CPU_SAMPLE_INTERVAL = Duration.ofSeconds(1);
  private static final String VALUE = "v".repeat(128);
  private static final String LARGE_VALUE = "v".repeat(200_000);

  /**
   * Every so many rounds include rare kinds of work. The JIT compiler leaves out branches that the
   * training never took, so their first use would send the code of all requests back to the
   * interpreter.
   */
  private static final int ROUNDS_PER_RARE_WORK = 100;

  private final String balancerUrl;
  private final @Nullable String etcdUrl;
  private final @Nullable String redisAddress;
  private final AtomicInteger nextRound = new AtomicInteger();
  private final AtomicInteger nextRedisRound = new AtomicInteger();

  /** Takes base URLs such as {@code http://127.0.0.1:8080}, and null for a port that is off. */
  public AotTrainingRun(
      String balancerUrl, @Nullable String etcdUrl, @Nullable String redisAddress) {
    this.redisAddress = redisAddress;
    this.balancerUrl = balancerUrl;
    this.etcdUrl = etcdUrl;
  }

  /** Returns whether this process was started only for the training run. */
  public static boolean isRequested() {
    return System.getenv(DIRECTORY_VARIABLE) != null;
  }

  /** Sends the load and waits for the JIT compilers to finish. Ignores failed requests. */
  public void run() throws IOException, InterruptedException {
    Files.createFile(Path.of(System.getenv(DIRECTORY_VARIABLE), READY_FILE));
    System.setProperty("http.maxConnections", Integer.toString(CONNECTIONS));
    long endNanos = System.nanoTime() + MAX_TIME.toNanos();
    try (ExecutorService workers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < CONNECTIONS; i++) {
        workers.execute(() -> runRedisRounds(endNanos));
        workers.execute(() -> {
          for (int round = nextRound.getAndIncrement();
              round < ROUNDS && System.nanoTime() < endNanos;
              round = nextRound.getAndIncrement()) {
            runRound("key" + round);
            if (round % ROUNDS_PER_RARE_WORK == 0) {
              runRareWork("rare" + round);
            }
            if (round == ROUNDS / 2) {
              // Move leadership, so that a node records both leader and follower code.
              send(
                  "POST", balancerUrl + "/api/step-down", "application/json", "{\"group\":\"g1\"}");
            }
          }
        });
      }
    }
    // JIT compilation continues after the load. Low CPU use is the only sign that it is done.
    Duration before;
    do {
      before = cpuTime();
      Thread.sleep(CPU_SAMPLE_INTERVAL);
    } while (cpuTime().minus(before).compareTo(CPU_SAMPLE_INTERVAL.dividedBy(2)) > 0
        && System.nanoTime() < endNanos);
  }

  private void runRedisRounds(long endNanos) {
    if (redisAddress == null) {
      return;
    }
    try (RedisTraining redis = new RedisTraining(redisAddress)) {
      for (int round = nextRedisRound.getAndIncrement();
          round < ROUNDS && System.nanoTime() < endNanos;
          round = nextRedisRound.getAndIncrement()) {
        redis.runRound(round);
        if (round % ROUNDS_PER_RARE_WORK == 0) {
          redis.runRareWork(round, LARGE_VALUE);
        }
      }
    } catch (IOException _) {
      // The other connections take over the remaining rounds.
    }
  }

  private static Duration cpuTime() {
    ProcessHandle self = ProcessHandle.current();
    return Stream.concat(Stream.of(self), self.children())
        .flatMap(process -> process.info().totalCpuDuration().stream())
        .reduce(Duration.ZERO, Duration::plus);
  }

  private void runRound(String key) {
    String form = "application/x-www-form-urlencoded";
    send(
        "POST",
        balancerUrl + "/request",
        form,
        "key=%1$s&request=SET%%7C%1$s%%7C%2$s".formatted(key, VALUE));
    send("POST", balancerUrl + "/request", form, "key=%1$s&request=GET%%7C%1$s%%7C".formatted(key));
    send("PUT", balancerUrl + "/v1/kv/" + key, "text/plain", VALUE);
    send("GET", balancerUrl + "/v1/kv/" + key, "", null);
    if (etcdUrl != null) {
      String encoded = Base64.getEncoder().encodeToString(key.getBytes(UTF_8));
      String json = "application/json";
      send(
          "POST",
          etcdUrl + "/v3/kv/put",
          json,
          "{\"key\":\"%s\",\"value\":\"%<s\"}".formatted(encoded));
      send("POST", etcdUrl + "/v3/kv/range", json, "{\"key\":\"%s\"}".formatted(encoded));
    }
  }

  private void runRareWork(String prefix) {
    String keys = balancerUrl + "/v1/kv";
    for (int i = 0; i < 3; i++) {
      send("PUT", keys + "/" + prefix + "/" + i, "application/octet-stream", LARGE_VALUE);
    }
    send("GET", keys + "/" + prefix + "/0", "", null);
    send("GET", keys + "?prefix=" + prefix + "/", "", null);
    send("DELETE", keys + "?prefix=" + prefix + "/", "", null);
    send("GET", balancerUrl + "/api/status", "", null);
    send("GET", balancerUrl + "/metrics", "", null);
  }

  private static void send(String method, String url, String type, @Nullable String body) {
    try {
      HttpURLConnection connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
      connection.setRequestMethod(method);
      if (body != null) {
        connection.setRequestProperty("Content-Type", type);
        connection.setDoOutput(true);
        connection.getOutputStream().write(body.getBytes(UTF_8));
      }
      InputStream response =
          connection.getResponseCode() < 400
              ? connection.getInputStream()
              : connection.getErrorStream();
      if (response != null) {
        response.readAllBytes(); // Drains the body so that the connection can be reused.
      }
    } catch (IOException e) {
      // A failed request only makes the cache slightly less complete.
    }
  }
}
