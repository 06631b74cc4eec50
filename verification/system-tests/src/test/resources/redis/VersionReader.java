import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/**
 * Keeps reading and listing keys whose version is raised in one transaction, and fails when a
 * version falls. The arguments are a node's address, the number of keys, and the step between keys.
 */
public final class VersionReader {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  public static void main(String[] arguments) {
    int keys = Integer.parseInt(arguments[1]);
    int stride = Integer.parseInt(arguments[2]);
    try (FlotillaClient client =
        FlotillaClient.builder(arguments[0]).timeout(TIMEOUT).connectTimeout(TIMEOUT).connect()) {
      for (int newest = 0; ; ) {
        int atStart = newest;
        for (int key = 0; key < keys; key += stride) {
          newest = requireAtLeast(newest, client.get("redis/0/k" + key).orElseThrow().text());
        }
        // A list is no snapshot, so its values are compared only with earlier reads.
        List<StoredKey> listed = client.scan(Request.scan("redis/0/k99").withValues()).toList();
        if (listed.size() != 1 + 10 + 100) {
          throw new IllegalStateException("a list has " + listed.size() + " keys");
        }
        for (StoredKey key : listed) {
          requireAtLeast(newest, new String(key.value().orElseThrow(), StandardCharsets.UTF_8));
        }
        System.out.println("read " + atStart);
      }
    }
  }

  private static int requireAtLeast(int newest, String value) {
    int version = Integer.parseInt(value);
    if (version < newest) {
      throw new IllegalStateException("version " + version + " was read after " + newest);
    }
    return version;
  }
}
