package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.system.cluster.SmallCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks over real sockets that a balancer's ports behave as the cluster file specifies. */
final class BalancerPortsTest {
  /** A range request for the key "a", which is in Base64. */
  private static final String RANGE = "{\"key\":\"YQ==\"}";

  @TempDir private Path folder;

  @AutoClose
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private HttpResponse<String> post(String url, String body, String token) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create(url))
            .header("Authorization", "Bearer " + token)
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private String awaitRange(String etcd, String token) {
    return Awaitility.await()
        .until(
            () -> post(etcd + "/v3/kv/range", RANGE, token), answer -> answer.statusCode() == 200)
        .body();
  }

  @Test
  void eachNamespaceHasItsOwnPortKeysAndRevisions() throws Exception {
    Duration minute = Duration.ofMinutes(1);
    try (SmallCluster cluster = new SmallCluster(folder, true);
        FlotillaClient client =
            FlotillaClient.builder(cluster.node).connectTimeout(minute).timeout(minute).connect()) {
      assertThat(client.keyspace("jobs").put("a", "job"))
          .isEqualTo(client.keyspace().put("a", "one"));
      assertThat(awaitRange(cluster.jobs, "none")).contains("am9i");
      assertThat(awaitRange(cluster.etcd, "none")).contains("b25l");
      assertThatThrownBy(() -> client.keyspace("meta")).hasMessageContaining("named meta");
    }
  }

  @Test
  void aJwtOpensBothPortsUntilItsKeyIsWithdrawn() throws Exception {
    ECKey key = new ECKeyGenerator(Curve.P_256).generate();
    Path keys = Files.writeString(folder.resolve("keys.json"), new JWKSet(key).toString());
    Files.writeString(
        folder.resolve("access.yaml"), "users: []\nroles: [{name: shop, read: [a], write: [a]}]\n");
    SignedJWT jwt =
        new SignedJWT(
            new JWSHeader(JWSAlgorithm.ES256),
            new JWTClaimsSet.Builder()
                .issuer("login")
                .audience("db")
                .subject("ann")
                .claim("roles", "shop")
                .expirationTime(Date.from(Instant.now().plus(Duration.ofHours(1))))
                .build());
    jwt.sign(new ECDSASigner(key));
    String token = jwt.serialize();
    try (SmallCluster cluster =
        new SmallCluster(
            folder,
            false,
            "access: access.yaml",
            "jwt: {issuer: login, audience: db, keys: keys.json}")) {
      String permitted = cluster.balancer + "/v1/kv/a?add=1";
      assertThat(awaitRange(cluster.etcd, token)).contains("revision");
      Awaitility.await().until(() -> post(permitted, "", token).statusCode() == 200);
      assertThat(post(cluster.balancer + "/v1/kv/b?add=1", "", token).statusCode()).isEqualTo(403);
      Files.writeString(keys, new JWKSet().toString());
      Awaitility.await().until(() -> post(permitted, "", token).statusCode() == 401);
      assertThat(post(cluster.etcd + "/v3/kv/range", RANGE, token).statusCode()).isEqualTo(401);
    }
  }
}
