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
 * Load of all kinds on a cluster whose JVMs record what they load and which methods are hot. With
 * that start cache later starts compile these methods first.
 */
public final class Rehearsal {
  /** A JVM writes its record when it ends. */
  public static final Duration STOP_BUDGET = Duration.ofMinutes(2);

  private static final int CONNECTIONS = 32;

  /** The JVM calls a method hot after 5,000 calls. Every round makes six requests. */
  private static final int ROUNDS = 8_000;

  private static final Duration MAX_TIME = Duration.ofMinutes(2);
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final String VALUE = "v".repeat(128);

  private final String balancer;
  private final @Nullable String etcd;
  private final AtomicInteger begun = new AtomicInteger();

  /**
   * @param balancer as in http://127.0.0.1:8080
   * @param etcd the same of the port for etcd's clients; null = there is none
   */
  public Rehearsal(String balancer, @Nullable String etcd) {
    this.balancer = balancer;
    this.etcd = etcd;
  }

  /** Whether this process was started for a rehearsal only. */
  public static boolean isWanted() {
    return System.getenv("FLOTILLA_REHEARSAL") != null;
  }

  /**
   * Returns when the load is over and the compiler has done its work. Failed requests count too.
   */
  public void run() throws InterruptedException {
    System.setProperty("http.maxConnections", Integer.toString(CONNECTIONS));
    long endNanos = System.nanoTime() + MAX_TIME.toNanos();
    try (ExecutorService workers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < CONNECTIONS; i++) {
        workers.execute(() -> {
          for (int round = begun.getAndIncrement();
              round < ROUNDS && System.nanoTime() < endNanos;
              round = begun.getAndIncrement()) {
            round("key" + round);
            if (round == ROUNDS / 2) {
              // A node's cache must know the work of both a leader and a follower.
              send("POST", balancer + "/api/step-down", "application/json", "{\"group\":\"g1\"}");
            }
          }
        });
      }
    }
    // The compilers work on after the load. They report no end, but then the processes get idle.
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
        answer.readAllBytes(); // so that the connection can be used again
      }
    } catch (IOException e) {
      // The cache lacks a little; nobody waits for this request.
    }
  }
}
