import dev.flotilla.client.FlotillaClient;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;

/** A program for the client of release 0.1. It connects anew for the call on each line of its input. */
public final class SingleCalls {
  /** The argument is the address of a node. */
  public static void main(String[] arguments) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      Object answer;
      try (FlotillaClient client = FlotillaClient.connect(arguments[0])) {
        answer = call(client.withTimeout(Duration.ofSeconds(20)), line);
      } catch (RuntimeException e) {
        answer = e;
      }
      System.out.println(line + ": " + answer);
    }
  }

  private static Object call(FlotillaClient client, String name) throws Exception {
    return switch (name) {
      case "get" -> client.get("key");
      case "put" -> client.put("key", "value");
      case "list" -> client.scan("").count();
      case "watch" -> client.watch("").next(Duration.ofSeconds(20));
      case "etcd" -> client.keyspace().get("key");
      default -> "unknown";
    };
  }
}
