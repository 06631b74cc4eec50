package dev.flotilla.system.txn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.JsonNode;

/**
 * Sends transactions with sequence numbers over HTTP, and retries each at the next balancer until
 * its outcome is known. Some deliberately go to two balancers, concurrently or sequentially, and
 * must get the same response.
 */
final class HttpSender implements TxnSender {
  private static final Duration TRY = Duration.ofSeconds(10);

  /** A timeout short enough to expire in the middle of a transaction. */
  private static final Duration HASTY_TRY = Duration.ofMillis(5);

  private record Reply(String balancer, int status, JsonNode body) {
    List<Object> outcome() {
      return List.of(status, body.path("results"), body.path("code"), body.path("op"));
    }
  }

  private final HttpClient http;
  private final List<String> balancers;
  private final String id = UUID.randomUUID().toString();
  private final AtomicInteger answeredTwice = new AtomicInteger();
  private int number;

  HttpSender(HttpClient http, List<String> balancers) {
    this.http = http;
    this.balancers = balancers;
  }

  /** How many writing transactions two different balancers have answered. */
  int answeredTwice() {
    return answeredTwice.get();
  }

  @Override
  public Optional<List<Result>> send(List<? extends Op> ops) {
    String body =
        Json.MAPPER.writeValueAsString(Map.of("ops", ops.stream().map(HttpSender::json).toList()));
    boolean writes = !ops.stream().allMatch(Get.class::isInstance);
    Reply reply = writes ? write(body, ++number) : settle(body, 0, number, TRY);
    if (reply.status != 200) {
      return Optional.empty();
    }
    return Optional.of(reply.body.path("results").valueStream().map(HttpSender::result).toList());
  }

  private Reply write(String body, int seq) {
    if (seq % 3 != 0) {
      return settle(body, seq, seq, seq % 20 == 10 ? HASTY_TRY : TRY);
    }
    CompletableFuture<Reply> first =
        CompletableFuture.supplyAsync(
            () -> settle(body, seq, seq, TRY), Thread::startVirtualThread);
    if (seq % 2 == 0) {
      first.join();
    }
    Reply second = settle(body, seq, seq + 1, TRY);
    assertThat(second.outcome()).as("the repeated %s", body).isEqualTo(first.join().outcome());
    if (!second.balancer.equals(first.join().balancer)) {
      answeredTwice.incrementAndGet();
    }
    return second;
  }

  /**
   * Retries the request until its outcome is known.
   *
   * @param seq the sequence number, or 0 to send none
   * @param turn selects the first balancer
   */
  private Reply settle(String body, int seq, int turn, Duration firstTry) {
    long deadline = System.nanoTime() + TransactionLoad.PATIENCE.toNanos();
    Object last = "";
    for (int tries = 0; System.nanoTime() - deadline < 0; tries++) {
      String balancer = balancers.get((turn + tries) % balancers.size());
      try {
        Reply reply = post(balancer, body, seq, tries == 0 ? firstTry : TRY);
        if (reply.status == 200 || reply.status == 412) {
          return reply;
        }
        assertThat(reply.status).as("%s", reply).isIn(503, 504);
        last = reply;
      } catch (IOException e) {
        last = e;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(e);
      }
    }
    throw new AssertionError("no outcome of the request " + seq + "; at last " + last);
  }

  private Reply post(String balancer, String body, int seq, Duration timeout)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        SuiteSecurity.request(URI.create(SuiteSecurity.url(balancer) + "/v1/kv:txn"))
            .timeout(TRY.multipliedBy(2))
            .header("Content-Type", "application/json")
            .header("X-Timeout", timeout.toMillis() + "ms")
            .POST(HttpRequest.BodyPublishers.ofString(body));
    if (seq > 0) {
      request.header("X-Client-Id", id).header("X-Request-Seq", Integer.toString(seq));
    }
    HttpResponse<String> answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    return new Reply(balancer, answer.statusCode(), Json.MAPPER.readTree(answer.body()));
  }

  private static Map<String, Object> json(Op op) {
    return switch (op) {
      case Get(String key) -> Map.of("op", "get", "key", key);
      case Check(String key, long seen) ->
          Map.of("op", "check", "key", key, "if_change_revision", seen);
      case Put(String key, String value, long seen) ->
          Map.of("op", "put", "key", key, "value", value, "if_change_revision", seen);
      case Add(String key, long delta) -> Map.of("op", "add", "key", key, "delta", delta, "min", 0);
    };
  }

  private static Result result(JsonNode result) {
    JsonNode text = result.path(result.has("sum") ? "sum" : "value");
    return new Result(text.asString(""), result.path("change_revision").asLong(0));
  }
}
