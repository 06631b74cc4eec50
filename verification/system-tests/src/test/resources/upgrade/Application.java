import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.ShardedWatch;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A program written against the client of release 0.1, which RollingUpgradeIT runs with either jar.
 * It counts, reads and lists without a pause, and answers each line of its input.
 */
public final class Application {
  private static final int COUNTERS = 20;
  private static final int THREADS = 2;

  private final AtomicLong rounds = new AtomicLong();
  private final FlotillaClient client;
  private final String prefix;
  private volatile String failure = "";
  private volatile boolean stopping;

  private Application(FlotillaClient client, String prefix) {
    this.client = client;
    this.prefix = prefix;
  }

  /** Arguments: the prefix of its keys, and the address of a node. */
  public static void main(String[] arguments) throws Exception {
    try (FlotillaClient client = FlotillaClient.connect(arguments[1])) {
      new Application(client.withTimeout(Duration.ofSeconds(60)), arguments[0]).run();
    }
  }

  private void run() throws Exception {
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < THREADS; i++) {
      String keys = prefix + i + "/";
      threads.add(Thread.ofPlatform().daemon().start(() -> count(keys)));
    }
    ShardedWatch quiet = client.watch(prefix + "quiet/");
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String answer =
          switch (line.split(" ")[0]) {
            case "progress" -> progress();
            case "stop" -> stop(threads);
            case "get" -> outcome(() -> client.get(prefix + "0/0"));
            case "list" -> outcome(() -> client.scan(prefix).count());
            case "watch" -> outcome(() -> client.watch(prefix).next(Duration.ofSeconds(20)));
            case "open-watch" -> outcome(() -> quiet.next(Duration.ofSeconds(20)));
            default -> "unknown";
          };
      System.out.println(line + ": " + answer);
    }
  }

  /** Each counter belongs to one thread, so a lost or repeated write shows at once. */
  private void count(String keys) {
    try {
      for (long sum = 1; !stopping; sum++) {
        for (int counter = 0; counter < COUNTERS; counter++) {
          expect(sum, client.add(keys + counter, 1));
          expect(sum, client.counter(keys + counter).get());
          Thread.sleep(5);
        }
        expect(COUNTERS, client.scan(keys).count());
        rounds.incrementAndGet();
      }
    } catch (RuntimeException | InterruptedException e) {
      failure = e.toString();
    }
  }

  private static void expect(long expected, long found) {
    if (found != expected) {
      throw new IllegalStateException("expected " + expected + ", found " + found);
    }
  }

  private String progress() throws InterruptedException {
    long wanted = rounds.get() + THREADS + 1;
    while (rounds.get() < wanted && failure.isEmpty()) {
      Thread.sleep(10);
    }
    return failure.isEmpty() ? "ok" : failure;
  }

  private String stop(List<Thread> threads) throws InterruptedException {
    stopping = true;
    for (Thread thread : threads) {
      thread.join();
    }
    return failure.isEmpty() ? "ok" : failure;
  }

  private static String outcome(Callable<Object> call) {
    try {
      return String.valueOf(call.call());
    } catch (Exception e) {
      return e.toString();
    }
  }
}
