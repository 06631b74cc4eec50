import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.client.StoredKey;
import dev.flotilla.client.StoredValue;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A program written against the client of release 0.2, which knows no transactions. Its keys are
 * locked by those of others, or typed. It answers each line of its input.
 */
public final class AmongLocks {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final FlotillaClient client;
  private ShardedWatch watch;

  private AmongLocks(FlotillaClient client) {
    this.client = client;
  }

  /** The argument is the address of a node, or the URL of a balancer that is to get all calls. */
  public static void main(String[] arguments) throws Exception {
    FlotillaClientBuilder builder =
        FlotillaClient.builder(arguments[0]).timeout(PATIENCE).connectTimeout(PATIENCE);
    if (arguments[0].startsWith("http")) {
      // The jar of 0.2 has no such method.
      builder.getClass().getMethod("throughBalancers").invoke(builder);
    }
    try (FlotillaClient client = builder.connect()) {
      AmongLocks program = new AmongLocks(client);
      BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        Object answer;
        try {
          answer = program.answer(line.split(" "));
        } catch (RuntimeException e) {
          answer = e;
        }
        System.out.println(line + ": " + answer);
      }
    }
  }

  private Object answer(String[] words) {
    String prefix = words[1];
    return switch (words[0]) {
      case "watch" -> {
        watch = client.watch(prefix);
        yield "ok";
      }
      case "get" -> client.get(prefix).map(StoredValue::text);
      case "names" -> client.scan(prefix).toList();
      case "list" ->
          client
              .scan(Request.scan(prefix).withValues())
              .map(key -> new String(key.value().orElse(new byte[0]), StandardCharsets.UTF_8))
              .toList();
      case "meet" -> meet(prefix);
      case "events" -> events(Integer.parseInt(words[2]), prefix);
      case "bank" -> bank(prefix, Integer.parseInt(words[2]));
      default -> "unknown";
    };
  }

  /** Makes all calls at once. The answer ends with the time of the quickest. */
  private String meet(String prefix) {
    List<Supplier<Object>> calls =
        List.of(
            () -> client.get(prefix + "get").map(StoredValue::text).orElse("absent"),
            () -> list(prefix + "list/"),
            () -> client.put(prefix + "put", "plain") > 0,
            () ->
                client.executeAll(List.of(Request.add(prefix + "sum", 1), Request.add(prefix + "free", 1)))
                    .stream()
                    .map(outcome -> outcome.orElseThrow().sum())
                    .toList());
    long start = System.nanoTime();
    List<CompletableFuture<Object>> answers =
        calls.stream().map(call -> CompletableFuture.supplyAsync(call, Thread::startVirtualThread)).toList();
    CompletableFuture.anyOf(answers.toArray(CompletableFuture[]::new)).join();
    long millis = (System.nanoTime() - start) / 1_000_000;
    return answers.stream().map(CompletableFuture::join).toList() + " after " + millis;
  }

  private List<String> list(String prefix) {
    return client
        .scan(Request.scan(prefix).withValues())
        .map(key -> key.text().substring(prefix.length()) + "=" + text(key))
        .toList();
  }

  private static String text(StoredKey key) {
    return new String(key.value().orElseThrow(), StandardCharsets.UTF_8);
  }

  /** At least so many changes, by key. */
  private Map<String, List<String>> events(int count, String prefix) {
    Map<String, List<String>> events = new TreeMap<>();
    for (int seen = 0; seen < count; ) {
      for (Change change : next(watch)) {
        events
            .computeIfAbsent(change.key().substring(prefix.length()), _ -> new ArrayList<>())
            .add(change instanceof Change.Put put ? put.entry().text() : "deleted");
        seen++;
      }
    }
    watch.close();
    return events;
  }

  private static List<Change> next(ShardedWatch watch) {
    List<Change> changes = watch.next(PATIENCE);
    require(!changes.isEmpty(), "the watch lacks a change");
    return changes;
  }

  /**
   * Reads, lists and rewrites accounts between which others move money. Whatever it reads must be a
   * value that the watch has too, and a put of a wrong one would change the bank's total.
   */
  private String bank(String prefix, int accounts) {
    record Version(String key, long revision) {}
    Map<Version, String> read = new HashMap<>();
    try (ShardedWatch changes = client.watch(prefix)) {
      List<String> keys = client.scan(prefix).map(StoredKey::text).toList();
      require(keys.size() == accounts, "a short list: " + keys);
      for (int round = 0; round < 5; round++) {
        // Each key now has a change after the start of the watch.
        client.executeAll(keys.stream().map(key -> Request.add(key, 0)).toList()).forEach(Outcome::orElseThrow);
        List<StoredKey> listed = client.scan(Request.scan(prefix).withValues().limit(5)).toList();
        require(listed.stream().map(StoredKey::text).toList().equals(keys), "a short list: " + listed);
        for (StoredKey key : listed) {
          StoredValue value = client.get(key.text()).orElseThrow();
          require(value.revision() >= key.revision(), "an old value of " + key);
          String before = read.put(new Version(key.text(), key.revision()), text(key));
          require(before == null, "an old list: " + key);
          before = read.put(new Version(key.text(), value.revision()), value.text());
          require(before == null || before.equals(value.text()), "two values of " + key);
          client.execute(Request.put(key.text(), value.text()).ifRevision(value.revision()));
        }
      }
      while (!read.isEmpty()) {
        for (Change change : next(changes)) {
          String value = read.remove(new Version(change.key(), change.revision()));
          String watched = ((Change.Put) change).entry().text();
          require(Long.parseLong(watched) >= 0, "an overdraft in the watch: " + watched);
          require(value == null || value.equals(watched), value + " was read, and " + watched + " watched");
        }
      }
    }
    return "ok";
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalStateException(problem);
    }
  }
}
