package dev.flotilla.system.distance;

import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.SiteCluster;
import dev.flotilla.testing.RespSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The median milliseconds of each kind of request, for one caller in one site. */
final class SiteLatencies {
  private static final int SAMPLES = 15;

  /** Site-local requests get many samples, so that the JIT compilers warm up. */
  private static final int LOCAL_SAMPLES = 5_000;

  /** The number of keys in a multi-key command, which is enough to span both groups. */
  private static final int SPREAD = 12;

  private SiteLatencies() {}

  static Map<String, Double> in(SiteCluster cluster, String site) throws Exception {
    Map<String, Double> medians = new LinkedHashMap<>();
    try (RespSocket redis = cluster.redis(site);
        RespSocket stale = cluster.staleRedis(site);
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      String url = "http://" + cluster.balancerAddress(site) + "/v1/kv";
      String add = "{\"ops\": [{\"op\": \"add\", \"key\": \"%s\", \"delta\": 1}]}".formatted(site);
      var txn =
          HttpRequest.newBuilder(URI.create(url + ":txn"))
              .header("Content-Type", "application/json")
              .POST(HttpRequest.BodyPublishers.ofString(add));
      var read = url + "/" + site + "?consistency=";
      var keys = IntStream.range(0, SPREAD).mapToObj(i -> site + i).toList();
      String mset = "MSET " + String.join(" 1 ", keys) + " 1";
      String increments =
          keys.stream().map(key -> command("APPEND", key, "1")).collect(Collectors.joining());

      medians.put("SET", median(SAMPLES, () -> redis.call("SET " + site + " v")));
      medians.put("GET", median(SAMPLES, () -> redis.call("GET " + site)));
      medians.put("a transaction in one group", median(SAMPLES, () -> send(http, txn)));
      for (String consistency : new String[] {"lease", "stale"}) {
        var get = HttpRequest.newBuilder(URI.create(read + consistency));
        medians.put("`" + consistency + "` read", median(4 * SAMPLES, () -> send(http, get)));
      }
      medians.put(
          "HSET",
          median(SAMPLES, () -> redis.call("HSET hash:" + site + " f " + System.nanoTime())));
      medians.put("MSET over groups", median(SAMPLES, () -> redis.call(mset)));
      medians.put(
          "MULTI that reads and writes several groups",
          median(SAMPLES, () -> multi(redis, increments)));
      medians.put(
          "cached GET at the port for stale reads",
          median(LOCAL_SAMPLES, () -> stale.call("GET " + site)));
    }
    return medians;
  }

  private static String multi(RespSocket redis, String commands) throws Exception {
    redis.write(command("MULTI") + commands + command("EXEC"));
    for (int i = 0; i <= SPREAD; i++) {
      redis.read();
    }
    return redis.read();
  }

  private static String send(HttpClient http, HttpRequest.Builder request) throws Exception {
    HttpResponse<String> answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return answer.body();
  }

  /** Takes fewer samples if they would take minutes. */
  private static double median(int samples, Callable<String> request) throws Exception {
    double[] millis = new double[samples];
    int taken = 0;
    for (double total = 0; taken < samples && (taken < SAMPLES || total < 3_000); ) {
      long start = System.nanoTime();
      String reply = request.call();
      millis[taken] = (System.nanoTime() - start) / 1e6;
      total += millis[taken++];
      assertThat(reply).doesNotStartWith("-").isNotEqualTo(RespSocket.CLOSED);
    }
    Arrays.sort(millis, 0, taken);
    return millis[taken / 2];
  }
}
