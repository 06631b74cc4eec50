package dev.flotilla.balancer.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.TestAccess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

final class GatewayLoginTest {
  private final EtcdPort etcd = new EtcdPort(new TestAccess());
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @AfterEach
  void close() {
    http.shutdownNow();
    etcd.close();
  }

  private HttpResponse<String> post(String path, String token, String json)
      throws IOException, InterruptedException {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + etcd.port() + "/v3/" + path))
            .header("Authorization", token)
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void aLoginWithAPasswordWorksAtTheJsonGateway() throws Exception {
    String user = "{'name':'reader','password':'p'}";
    assertThat(post("auth/user/changepw", "admin", user).statusCode()).isEqualTo(200);
    String login =
        JsonMapper.shared()
            .readTree(post("auth/authenticate", "none", user).body())
            .path("token")
            .asString();

    // The keys are app/a, which the user may read, and other.
    assertThat(post("kv/range", login, "{'key':'YXBwL2E='}").statusCode()).isEqualTo(200);
    assertThat(post("kv/range", login, "{'key':'b3RoZXI='}").statusCode()).isEqualTo(403);
  }
}
