package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Request;
import dev.flotilla.launcher.connect.HttpApi;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * One transaction over all groups, from callers that stay connected while a cluster is upgraded.
 */
final class TransactionsAndLevel implements AutoCloseable {
  private static final String PREFIX = "together/";
  private static final String ADVICE = "flotilla upgrade finalize";
  private static final List<String> KEYS =
      IntStream.range(0, 20).mapToObj(i -> PREFIX + i).toList();

  private final UpgradedCluster cluster;
  private final HttpApi http;
  private final List<FlotillaClient> clients;

  /** Connects the callers. The balancer's release must support transactions. */
  TransactionsAndLevel(UpgradedCluster cluster, String url, String token) {
    this.cluster = cluster;
    http = new HttpApi(URI.create(url), UpgradedCluster.PATIENCE, null, token);
    clients =
        List.of(
            FlotillaClient.builder(cluster.grpcAddress(1))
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

  void assertRefused() {
    HttpApi.Response refusal = addOverHttp();
    assertThat(refusal.status()).isEqualTo(503);
    assertThat(refusal.document().toString()).contains(ADVICE, "not_applied");
    for (FlotillaClient client : clients) {
      // A client with a token retries until its timeout.
      assertThatThrownBy(() -> add(client.withTimeout(Duration.ofSeconds(5))))
          .isInstanceOf(NotAppliedException.class)
          .hasMessageContaining(ADVICE);
    }
    cluster.assertNoTransactions();
    assertThat(clients.getFirst().scan(PREFIX)).isEmpty();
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
