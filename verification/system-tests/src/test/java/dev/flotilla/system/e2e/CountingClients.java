package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.AddResult;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.faults.PlainHttp;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;

/**
 * Clients that continuously increment counters, read them and list keys, half over HTTP and half
 * with the Java client. Every response is checked, and every request must succeed.
 */
final class CountingClients implements AutoCloseable {
  /** Enough counters that most slot moves include one. */
  static final int COUNTERS = 2_048;

  private static final int TIMEOUT_MILLIS = 30_000;

  private final FlotillaClient client;
  private final String balancer;
  private final StoredKeys stored;
  private final CounterHistory history;
  private final boolean outage;
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final List<Thread> threads = new ArrayList<>();
  private final LongAdder requests = new LongAdder();
  private volatile boolean running = true;

  /**
   * Starts the clients.
   *
   * @param outage whether the cluster will be down for a while. Clients then retry a failed request
   *     with its original sequence number
   */
  CountingClients(
      int count,
      FlotillaClient client,
      String balancer,
      StoredKeys stored,
      CounterHistory history,
      boolean outage) {
    this.client = client;
    this.balancer = balancer;
    this.stored = stored;
    this.history = history;
    this.outage = outage;
    for (int i = 0; i < count; i++) {
      threads.add(Thread.ofPlatform().daemon().name("client-" + i).start(new Worker(i)::run));
    }
  }

  private final class Worker {
    private final int number;
    private final String name = UUID.randomUUID().toString();
    private final SplittableRandom random;
    private final PlainHttp http = new PlainHttp(balancer);
    private final boolean overHttp;

    /**
     * Whether this worker assigns sequence numbers, instead of the balancer or the client library.
     */
    private final boolean numbersItsWrites;

    private long seq;

    Worker(int number) {
      this.number = number;
      this.random = new SplittableRandom(number);
      this.overHttp = number % 2 == 0;
      this.numbersItsWrites = outage || number % 4 < 2;
    }

    void run() {
      try (http) {
        while (running) {
          int counter = random.nextInt(COUNTERS);
          if (number < 2) {
            attempt(() -> list(random.nextInt(stored.blocks())));
          } else if (random.nextInt(4) == 0) {
            attempt(() -> read(counter));
          } else {
            CounterHistory.Floor floor = history.beginIncrement(counter);
            seq++;
            attempt(() -> increment(counter, floor));
          }
          requests.increment();
        }
      } catch (Throwable e) {
        failures.add(e);
      }
    }

    private void attempt(Call call) throws IOException {
      if (!outage) {
        call.run();
        return;
      }
      Awaitility.await()
          .atMost(Duration.ofMinutes(5))
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(500))
          .ignoreExceptionsMatching(e -> e instanceof IOException || e instanceof FlotillaException)
          .until(() -> {
            call.run();
            return true;
          });
    }

    private void increment(int counter, CounterHistory.Floor floor) throws IOException {
      if (overHttp) {
        Map<String, String> identity =
            numbersItsWrites
                ? Map.of("X-Client-Id", name, "X-Request-Seq", "" + seq, "X-Acked-Below", "" + seq)
                : Map.of();
        PlainHttp.Answer answer = send("POST", "/" + key(counter) + "?add=1", identity);
        history.incremented(
            counter, floor, Long.parseLong(answer.body().strip()), revision(answer));
      } else {
        FlotillaClient caller = numbersItsWrites ? client.withIdentity(name, seq) : client;
        AddResult result = caller.execute(Request.add(key(counter), 1));
        history.incremented(counter, floor, result.sum(), result.revision());
      }
    }

    private void read(int counter) throws IOException {
      CounterHistory.Floor floor = history.beginRead(counter);
      if (overHttp) {
        PlainHttp.Answer answer = send("GET", "/" + key(counter), Map.of());
        boolean absent = answer.status() == 404;
        history.read(
            counter,
            floor,
            absent ? 0 : Long.parseLong(answer.body()),
            absent ? 0 : revision(answer));
      } else {
        Optional<StoredValue> value = client.get(key(counter));
        history.read(
            counter,
            floor,
            value.map(it -> Long.parseLong(it.text())).orElse(0L),
            value.map(StoredValue::revision).orElse(0L));
      }
    }

    private void list(int block) throws IOException {
      if (!overHttp) {
        stored.check(client, block);
        return;
      }
      List<String> listed = new ArrayList<>();
      String cursor = "";
      do {
        String query = "?limit=300&prefix=" + StoredKeys.prefix(block);
        JsonNode page =
            Json.MAPPER.readTree(
                send("GET", query + (cursor.isEmpty() ? "" : "&cursor=" + cursor), Map.of())
                    .body());
        page.path("keys").forEach(key -> listed.add(key.path("key").asString()));
        cursor = page.path("cursor").isNull() ? "" : page.path("cursor").asString("");
      } while (!cursor.isEmpty());
      stored.checkNames(block, listed);
    }

    private PlainHttp.Answer send(String method, String path, Map<String, String> headers)
        throws IOException {
      PlainHttp.Answer answer =
          http.send(method, "/v1/kv" + path, headers, new byte[0], TIMEOUT_MILLIS);
      if (answer.status() >= 300 && answer.status() != 404) {
        throw new IOException(method + " " + path + ": " + answer.status() + " " + answer.body());
      }
      return answer;
    }
  }

  private interface Call {
    void run() throws IOException;
  }

  private static long revision(PlainHttp.Answer answer) {
    return Long.parseLong(answer.header("x-flotilla-revision"));
  }

  static String key(int counter) {
    return CounterWatchers.PREFIX + counter;
  }

  long requests() {
    return requests.sum();
  }

  void assertNothingFailed() {
    assertThat(failures).as("failed among %d requests", requests()).isEmpty();
  }

  /** Stops the clients, waits for outstanding responses and asserts that no request failed. */
  void finish() throws InterruptedException {
    close();
    for (Thread thread : threads) {
      thread.join();
    }
    assertNothingFailed();
  }

  @Override
  public void close() {
    running = false;
  }
}
