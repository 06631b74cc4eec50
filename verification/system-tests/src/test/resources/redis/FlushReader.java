import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.Request;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * Tries to read a large string, flushes database 0, and fails unless all keys are gone at once and
 * a watch gets each deletion. The arguments are a node's address and a Redis port.
 */
public final class FlushReader {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  public static void main(String[] arguments) throws IOException {
    try (FlotillaClient client =
            FlotillaClient.builder(arguments[0]).timeout(TIMEOUT).connectTimeout(TIMEOUT).connect();
        Socket redis = new Socket("127.0.0.1", Integer.parseInt(arguments[1]))) {
      try {
        throw new IllegalStateException("a large string gave " + client.get("redis/0/string"));
      } catch (FlotillaException refused) {
        require(refused.getMessage().contains("Redis"), refused.getMessage());
      }
      var listed = client.scan(Request.scan("redis/0/string").withValues()).toList();
      require(listed.getFirst().value().isEmpty(), "a listing has a part of a large string");

      long keys = client.scan("redis/0/").count();
      try (var watch = client.watch("redis/0/")) {
        redis.getOutputStream().write("FLUSHDB\r\n".getBytes(StandardCharsets.UTF_8));
        require(redis.getInputStream().read() == '+', "the flush has failed");
        require(client.scan("redis/0").count() == 0, "a flushed key is listed");
        for (int key = 0; key < 100; key++) {
          require(client.get("redis/0/k" + key).isEmpty(), "a flushed key is read");
        }
        long events = 0;
        while (events < keys) {
          events += watch.next(TIMEOUT).size();
        }
        require(events == keys, events + " events for " + keys + " keys");
      }
    }
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalStateException(otherwise);
    }
  }
}
