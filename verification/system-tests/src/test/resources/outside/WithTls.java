import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.FlotillaException;
import java.nio.file.Path;
import java.time.Duration;

/** Logs in in each way. Its arguments: the folder of certificates, a node, a balancer, a token. */
public class WithTls {
  public static void main(String[] args) {
    Path tls = Path.of(args[0]);
    Path ca = tls.resolve("ca.crt");
    use("token", FlotillaClient.builder(args[2]).tls(ca).token(args[3]));
    use(
        "user",
        FlotillaClient.builder(args[2])
            .tls(ca, tls.resolve("user-ann.crt"), tls.resolve("user-ann.key")));
    use(
        "node",
        FlotillaClient.builder(args[1])
            .tls(ca, tls.resolve("client-shop.crt"), tls.resolve("client-shop.key")));
  }

  private static void use(String way, FlotillaClientBuilder builder) {
    Duration maxWait = Duration.ofMinutes(1);
    try (FlotillaClient client = builder.timeout(maxWait).connectTimeout(maxWait).connect()) {
      client.put("shop/way", way);
      System.out.println(client.get("shop/way").orElseThrow().text() + ": " + outside(client));
    }
  }

  private static String outside(FlotillaClient client) {
    try {
      client.put("bank/balance", "0");
      return "all keys";
    } catch (FlotillaException refused) {
      return refused.getMessage();
    }
  }
}
