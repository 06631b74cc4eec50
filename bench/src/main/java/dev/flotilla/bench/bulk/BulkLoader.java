package dev.flotilla.bench.bulk;

import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Writes numbered keys in batches of 1,000, with two batches in flight. A batch is retried as a
 * whole if any of its writes fails.
 */
public record BulkLoader(BulkLoader.Sender sender) {
  private static final int BATCH_KEYS = 1_000;
  private static final int IN_FLIGHT = 2;
  private static final int MAX_ATTEMPTS = 20;
  private static final long BACKOFF_MILLIS = 50;
  private static final Pattern SUCCESS_STATUS = Pattern.compile("\"status\":20[01]");

  /** Sends one batch. */
  public interface Sender {
    /**
     * Writes the keys from {@code first} (inclusive) to {@code end} (exclusive), and returns
     * whether all writes succeeded.
     */
    boolean send(int first, int end) throws IOException, InterruptedException;
  }

  /** Returns a loader that posts to {@code /v1/kv:batch} on the balancer at the given host:port. */
  public static BulkLoader overHttp(String balancer, BulkKeys keys) {
    return new BulkLoader((first, end) -> {
      StringBuilder body = new StringBuilder((end - first) * (keys.valueBytes() + 64));
      for (int number = first; number < end; number++) {
        body.append(number == first ? "{\"ops\":[" : ",")
            .append("{\"op\":\"put\",\"key\":\"")
            .append(keys.key(number))
            .append("\",\"value\":\"")
            .append(keys.value(number))
            .append("\"}");
      }
      HttpResponse<String> response =
          LocalHttp.send("POST", balancer, "/v1/kv:batch", body.append("]}").toString());
      return response.statusCode() == 200
          && SUCCESS_STATUS.matcher(response.body()).results().count() == end - first;
    });
  }

  /** Returns a loader that uses {@link FlotillaClient#executeAll}. */
  public static BulkLoader overClient(FlotillaClient client, BulkKeys keys) {
    return new BulkLoader((first, end) ->
        client
            .executeAll(
                IntStream.range(first, end)
                    .mapToObj(n -> Request.put(keys.key(n), keys.value(n)))
                    .toList())
            .stream()
            .allMatch(Outcome.Applied.class::isInstance));
  }

  /**
   * Writes the keys from {@code first} (inclusive) to {@code end} (exclusive).
   *
   * @return the number of batch retries
   * @throws IOException if a batch exhausts its attempts
   */
  public long load(int first, int end) throws IOException, InterruptedException {
    AtomicInteger next = new AtomicInteger(first);
    AtomicLong retries = new AtomicLong();
    Callable<Long> worker =
        () -> {
          try {
            for (int from = next.getAndAdd(BATCH_KEYS);
                from < end;
                from = next.getAndAdd(BATCH_KEYS)) {
              retries.addAndGet(write(from, Math.min(end, from + BATCH_KEYS)));
            }
            return retries.get();
          } finally {
            next.set(end); // A failure stops the other workers too.
          }
        };
    try (ExecutorService threads = Executors.newFixedThreadPool(IN_FLIGHT)) {
      for (Future<Long> done : threads.invokeAll(Collections.nCopies(IN_FLIGHT, worker))) {
        done.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("the keys could not be loaded: " + e.getCause(), e);
    }
    return retries.get();
  }

  private int write(int first, int end) throws IOException, InterruptedException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      if (sender.send(first, end)) {
        return attempt;
      }
      Thread.sleep(BACKOFF_MILLIS * attempt);
    }
    throw new IOException("the batch from key " + first + " has failed " + MAX_ATTEMPTS + " times");
  }
}
