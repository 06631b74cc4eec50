package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.launcher.connect.HttpApi;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * One transaction over all groups, from callers that stay connected while a cluster is upgraded.
 */
final class TransactionsAndLevel implements AutoCloseable {
  private static final String PREFIX = "together/";
  private static final List<String> KEYS =
      IntStream.range(0, 20).mapToObj(i -> PREFIX + i).toList();

  private final UpgradedCluster cluster;
  private final HttpApi http;
  private final List<FlotillaClient> clients;

  TransactionsAndLevel(UpgradedCluster cluster, String url, String token) {
    this.cluster = cluster;
    http = new HttpApi(URI.create(url), UpgradedCluster.PATIENCE, null, token);
    clients =
        List.of(
            FlotillaClient.builder(cluster.grpcAddress(1))
                .secretFile(cluster.config().secretFile())
                .timeout(UpgradedCluster.PATIENCE)
                .connect(),
            FlotillaClient.builder(url).token(token).timeout(UpgradedCluster.PATIENCE).connect());
  }

  private HttpApi.Response addOverHttp() {
    var ops = KEYS.stream().map(key -> Map.of("op", "add", "key", key, "delta", 1)).toList();
    return http.post("/v1/kv:txn", Map.of("ops", ops));
  }

  private static void add(FlotillaClient client) {
    var adds = KEYS.stream().map(key -> Request.add(key, 1)).toList();
    assertThat(client.execute(Request.txn(adds))).isPresent();
  }

  /** Each of the three callers adds one to every key. */
  void assertWorks() {
    String sum =
        Long.toString(
            3
                + clients
                    .getFirst()
                    .get(KEYS.getFirst())
                    .map(value -> Long.parseLong(value.text()))
                    .orElse(0L));
    HttpApi.Response answer = addOverHttp();
    assertThat(answer.status()).as(answer.detail()).isEqualTo(200);
    clients.forEach(TransactionsAndLevel::add);
    assertThat(KEYS).map(key -> clients.getFirst().get(key).orElseThrow().text()).containsOnly(sum);
    cluster.awaitNoTransactions();
  }

  @Override
  public void close() {
    clients.forEach(FlotillaClient::close);
  }
}
