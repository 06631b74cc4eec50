import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.client.StoredValue;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A program written against the client of release 0.2, which RollingUpgradeIT runs with the jar of
 * each release. It uses every operation on sharded keys, and answers each line of its input.
 */
public final class EveryOperation {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private record Call(String expected, Function<FlotillaClient, Object> send) {}

  /** Arguments: the address of a node, or that of a balancer and a token. */
  public static void main(String[] arguments) throws Exception {
    FlotillaClientBuilder builder =
        FlotillaClient.builder(arguments[0]).timeout(PATIENCE).connectTimeout(PATIENCE);
    if (arguments.length > 1) {
      // The jar of 0.2 has no such method.
      builder.getClass().getMethod("token", String.class).invoke(builder, arguments[1]);
    }
    try (FlotillaClient client = builder.connect()) {
      BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] words = line.split(" ");
        String answer;
        try {
          answer = words[0].equals("check") ? check(client, words[1]) : numbered(client, words[1]);
        } catch (RuntimeException e) {
          answer = e.toString();
        }
        System.out.println(line + ": " + answer);
      }
    }
  }

  /** On one key, so that a call that took effect again would get another answer. */
  private static List<Call> writes(String key) {
    return List.of(
        new Call("false", client -> client.touch(key, DAY)),
        new Call("Optional.+\\d.*", client -> client.execute(Request.put(key, "5").ifAbsent())),
        new Call("Optional.empty", client -> client.execute(Request.put(key, "6").ifAbsent())),
        new Call("7", client -> client.add(key, 2)),
        new Call("Optional.+6.*", client -> client.execute(Request.add(key, -1).between(0, 9))),
        new Call("Optional.empty", client -> client.execute(Request.add(key, 99).between(0, 9))),
        new Call("true", client -> client.touch(key, DAY)),
        new Call("6@\\d+", client -> describe(client.getAndTouch(key, DAY))),
        new Call(
            "Optional.+\\d.*", client -> client.execute(Request.put(key, "x").ttl(DAY).ifPresent())),
        new Call("Optional.empty", client -> client.execute(Request.delete(key).ifRevision(1L << 40))),
        new Call("x@\\d+", client -> describe(client.getAndDelete(key))),
        new Call("\\d+", client -> client.put(key, "last")),
        new Call("true", client -> client.delete(key)));
  }

  private static String describe(Optional<StoredValue> value) {
    return value.map(found -> found.text() + "@" + found.revision()).orElse("absent");
  }

  /** Each write with a number of this name, and the number again for the next write. */
  private static String numbered(FlotillaClient client, String name) {
    List<Call> calls = writes(name);
    List<Object> answers = new ArrayList<>();
    for (int number = 1; number <= calls.size(); number++) {
      FlotillaClient numbered = client.withIdentity("every-operation-" + name, number);
      Call call = calls.get(number - 1);
      answers.add(expect(call.expected, call.send.apply(numbered)));
      Object reused;
      try {
        reused = calls.get(number % calls.size()).send.apply(numbered);
      } catch (FlotillaException | IllegalArgumentException e) {
        reused = e;
      }
      expect(".*Exception.*another command.*", reused);
    }
    return "ok " + answers;
  }

  /** Writes without a number of the caller, batches, reads, lists and a watch. */
  private static String check(FlotillaClient client, String prefix) {
    writes(prefix + "one").forEach(call -> expect(call.expected, call.send.apply(client)));
    String many = prefix + "many/";
    ShardedWatch watch = client.watch(many);
    List<Request.Put> puts = IntStream.range(0, 50).mapToObj(i -> Request.put(many + i, "v" + i)).toList();
    for (Outcome<?> outcome : client.executeAll(puts)) {
      expect("Applied.*", outcome);
    }
    expect("v7@\\d+", describe(client.get(many + 7)));
    expect("absent", describe(client.get(many + 50)));
    expect("50", client.scan(many).count());
    int changes = 0;
    for (int calls = 0; calls < 50 && changes < 50; calls++) {
      changes += watch.next(PATIENCE).size();
    }
    expect("50", changes);
    expect("50", client.deletePrefix(many));
    return "ok";
  }

  private static Object expect(String pattern, Object found) {
    if (!String.valueOf(found).matches(pattern)) {
      throw new IllegalStateException("expected " + pattern + ", found " + found);
    }
    return found;
  }
}
