package dev.flotilla.launcher.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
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
public final class Rehearsal {
  /**
   * The shutdown timeout after a training run, which is long because each JVM writes its recording
   * on exit.
   */
  public static final Duration STOP_BUDGET = Duration.ofMinutes(2);

  private static final int CONNECTIONS = 32;

  /**
   * The number of rounds of six requests each, which exceeds the 5,000 calls after which a method
   * becomes hot.
   */
  private static final int ROUNDS = 8_000;

  private static final Duration MAX_TIME = Duration.ofMinutes(2);
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final String VALUE = "v".repeat(128);

  private final String balancer;
  private final @Nullable String etcd;
  private final AtomicInteger nextRound = new AtomicInteger();

  /**
   * Creates a training run against a running cluster.
   *
   * @param balancer the balancer's base URL, such as {@code http://127.0.0.1:8080}
   * @param etcd the base URL of the etcd API, or null if there is none
   */
  public Rehearsal(String balancer, @Nullable String etcd) {
    this.balancer = balancer;
    this.etcd = etcd;
  }

  /** Returns whether this process was started only for the training run. */
  public static boolean isWanted() {
    return System.getenv("FLOTILLA_REHEARSAL") != null;
  }

  /** Sends the load and waits for the JIT compilers to finish. Ignores failed requests. */
  public void run() throws InterruptedException {
    System.setProperty("http.maxConnections", Integer.toString(CONNECTIONS));
    long endNanos = System.nanoTime() + MAX_TIME.toNanos();
    try (ExecutorService workers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < CONNECTIONS; i++) {
        workers.execute(() -> {
          for (int round = nextRound.getAndIncrement();
              round < ROUNDS && System.nanoTime() < endNanos;
              round = nextRound.getAndIncrement()) {
            round("key" + round);
            if (round == ROUNDS / 2) {
              // Move leadership, so that a node records both leader and follower code.
              send("POST", balancer + "/api/step-down", "application/json", "{\"group\":\"g1\"}");
            }
          }
        });
      }
    }
    // JIT compilation continues after the load. Low CPU use is the only sign that it is done.
    Duration before;
    do {
      before = processorTime();
      Thread.sleep(PAUSE);
    } while (processorTime().minus(before).compareTo(PAUSE.dividedBy(2)) > 0
        && System.nanoTime() < endNanos);
  }

  private static Duration processorTime() {
    ProcessHandle self = ProcessHandle.current();
    return Stream.concat(Stream.of(self), self.children())
        .flatMap(process -> process.info().totalCpuDuration().stream())
        .reduce(Duration.ZERO, Duration::plus);
  }

  private void round(String key) {
    String form = "application/x-www-form-urlencoded";
    send(
        "POST",
        balancer + "/request",
        form,
        "key=%1$s&request=SET%%7C%1$s%%7C%2$s".formatted(key, VALUE));
    send("POST", balancer + "/request", form, "key=%1$s&request=GET%%7C%1$s%%7C".formatted(key));
    send("PUT", balancer + "/v1/kv/" + key, "text/plain", VALUE);
    send("GET", balancer + "/v1/kv/" + key, "", null);
    if (etcd != null) {
      String encoded = Base64.getEncoder().encodeToString(key.getBytes(UTF_8));
      String json = "application/json";
      send(
          "POST",
          etcd + "/v3/kv/put",
          json,
          "{\"key\":\"%s\",\"value\":\"%<s\"}".formatted(encoded));
      send("POST", etcd + "/v3/kv/range", json, "{\"key\":\"%s\"}".formatted(encoded));
    }
  }

  private static void send(String method, String url, String type, @Nullable String body) {
    try {
      HttpURLConnection call = (HttpURLConnection) URI.create(url).toURL().openConnection();
      call.setRequestMethod(method);
      if (body != null) {
        call.setRequestProperty("Content-Type", type);
        call.setDoOutput(true);
        call.getOutputStream().write(body.getBytes(UTF_8));
      }
      InputStream answer =
          call.getResponseCode() < 400 ? call.getInputStream() : call.getErrorStream();
      if (answer != null) {
        answer.readAllBytes(); // Drains the body so that the connection can be reused.
      }
    } catch (IOException e) {
      // A failed request only makes the cache slightly less complete.
    }
  }
}
