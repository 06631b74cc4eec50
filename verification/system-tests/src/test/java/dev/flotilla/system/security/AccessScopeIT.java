package dev.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** A grant or a privilege opens nothing more at another port of the same cluster. */
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class AccessScopeIT {
  @TempDir private static Path directory;
  @TempDir private static Path files;
  private static InJvmCluster cluster;
  private static String url;
  private static String rootToken = "none-yet";

  @BeforeAll
  static void start() throws Exception {
    cluster =
        ClusterBuilder.in(directory)
            .nodes(1)
            .group("g1", "n1")
            .keyspace("etcd", 100, "n1")
            .keyspace("jobs", 102, "n1")
            .etcdPort()
            .redisPort()
            .inThisJvm()
            .awaitReady();
    url = "http://" + cluster.config().balancer().advertise();
    rootToken = token("access enable");
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private static String flotilla(String line, String token) throws IOException {
    Path file = Files.writeString(files.resolve("token"), token);
    CommandRun run = new CommandRun();
    assertThat(run.run((line + " -c " + url + " --token-file " + file).split(" ")))
        .as(run::err)
        .isZero();
    return run.out();
  }

  private static String flotilla(String line) throws IOException {
    return flotilla(line, rootToken);
  }

  private static String token(String line) throws IOException {
    return JsonMapper.shared().readTree(flotilla(line + " -o json")).path("token").asString();
  }

  private static HttpResponse<String> send(String address, String token, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(address))
            .header("Authorization", token)
            .method(
                body.isEmpty() ? "GET" : "POST",
                HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
            .build();
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    }
  }

  private static String etcd(String path, String body) {
    String port = "http://" + cluster.config().balancer().etcd().advertise();
    HttpResponse<String> response = send(port + "/v3/auth/" + path, rootToken, body);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return response.body();
  }

  private static RespSocket redis(String token) throws IOException {
    RespSocket socket =
        new RespSocket(new Socket(), cluster.config().balancer().redis().listen().port());
    assertThat(socket.call("AUTH " + token)).isEqualTo("+OK");
    return socket;
  }

  @Test
  void aGrantAndALoginAtEtcdsPortOpenOnlyItsKeyspace() throws IOException {
    etcd("role/add", "{'name':'viewer'}");
    etcd("role/grant", "{'name':'viewer','perm':{'key':'AA==','range_end':'AA=='}}");
    String token = token("access add-user eve --role viewer");
    etcd("user/changepw", "{'name':'eve','password':'secret'}");
    String login =
        JsonMapper.shared()
            .readTree(etcd("authenticate", "{'name':'eve','password':'secret'}"))
            .path("token")
            .asString();

    assertThat(send(url + "/api/keyspace/keys", login, "").statusCode()).isEqualTo(401);
    assertThat(send(url + "/api/keyspace/keys", token, "").statusCode()).isEqualTo(200);
    assertThat(send(url + "/v1/kv/k", token, "").statusCode()).isEqualTo(403);
    try (RespSocket redis = redis(token)) {
      assertThat(redis.call("GET k")).startsWith("-NOPERM");
      assertThat(redis.call("AUTH eve " + login)).startsWith("-WRONGPASS");
    }
    try (FlotillaClient client = FlotillaClient.builder(url).token(token).connect()) {
      assertThat(client.keyspace("etcd").get("k")).isEmpty();
      assertThatThrownBy(() -> client.keyspace("jobs").get("k"))
          .hasMessageContaining("permission denied");
    }
    assertThat(flotilla("access test eve k").lines())
        .containsExactly("read: no, write: no", "in the keyspace etcd: read: yes, write: no");
    assertThat(flotilla("access list")).containsPattern("(?m)^viewer +\\* +etcd$");
  }

  @Test
  void anObserverLearnsNothingAboutTheQuotaOfAnotherDatabase() throws IOException {
    flotilla("access grant watch --level observe --read redis/0/shop:");
    String token = token("access add-user olga --role watch");
    flotilla("quota set redis/0/ --bytes 5000000");
    flotilla("quota set redis/1/ --bytes 7000000");

    try (RespSocket root = redis(rootToken);
        RespSocket observer = redis(token)) {
      root.call("SELECT 1");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> root.call("INFO memory").contains("maxmemory:7000000"));
      assertThat(observer.call("INFO memory")).contains("maxmemory:5000000");
      observer.call("SELECT 1");
      assertThat(observer.call("INFO memory")).contains("maxmemory:0");
      assertThat(observer.call("CONFIG GET maxmemory")).doesNotContain("7000000");
    }
    assertThat(flotilla("quota", token))
        .contains("redis/0/", "are not shown")
        .doesNotContain("redis/1/");
  }

  @Test
  void theListOfChannelsNamesNoKeyThatTheUserMayNotRead() throws IOException {
    flotilla("access grant chat --read redis/{pubsub}/");
    flotilla("access grant chat --read redis/0/own:");
    String token = token("access add-user carl --role chat");

    try (RespSocket root = redis(rootToken);
        RespSocket user = redis(token)) {
      root.call("SUBSCRIBE __keyspace@0__:own:1 __keyspace@0__:secret news");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> user.call("PUBSUB CHANNELS").contains("news"));
      assertThat(user.call("PUBSUB CHANNELS")).contains("own:1").doesNotContain("secret");
    }
  }
}
