package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.balancer.load.FakeOperation;
import dev.flotilla.proto.access.v1.Level;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.URLConnection;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class LoadRoutesTest {
  private static final String LONG = "secret" + "x".repeat(600);

  private final TestAccess access =
      new TestAccess(
          TestAccess.table().toBuilder()
              .addUsers(TestAccess.user("anna", "observer", "reader"))
              .addRoles(
                  TestAccess.role(
                      "narrow", Level.LEVEL_OBSERVE, TestAccess.grant(LONG + "/mine", true, false)))
              .addUsers(TestAccess.user("bert", "narrow"))
              .build());
  private final TestApi api = TestApi.guarded(new FakeKv(1), access);

  @AfterEach
  void close() {
    api.close();
  }

  private HttpResponse<String> call(String user, String method, String path, String body) {
    return api.call(
        method, path, body, "Authorization", "Bearer " + user, "Content-Type", WebResponse.JSON);
  }

  @Test
  void aReaderOfOnePrefixLearnsNoOtherNameAndNobodyAValue() {
    assertThat(call("operator", "POST", "/api/slow", "{\"slowerThan\":\"0ms\"}").body())
        .contains("\"slowerThanMicros\":0");
    for (String key : List.of("app/mine", "secret", LONG + "/other")) {
      call("admin", "PUT", "/v1/kv/" + key, "confidential");
    }
    call("admin", "GET", "/v1/kv?prefix=secret/", "");
    IntStream.range(0, 200)
        .forEach(_ -> api.operator.lone.load.onOperationEnd(new FakeOperation("secret")));
    api.operator.lone.passSecond();

    for (String path : List.of("/api/top", "/api/slow")) {
      assertThat(call("admin", "GET", path, "").body())
          .contains("\"key\":\"secret\"", "c2VjcmV0", "\"cut\":true")
          .doesNotContain("confidential");
      assertThat(call("anna", "GET", path, "").body())
          .contains("\"key\":\"app/mine\"")
          .doesNotContain("secret", "c2VjcmV0");
      assertThat(call("bert", "GET", path, "").body()).doesNotContain("secret", "c2VjcmV0", "app/");
    }
    assertThat(call("anna", "GET", "/api/top", "").body())
        .contains("A key that you may not read is hot");
  }

  @Test
  void theStatusAndTheDashboardNameARefusedKeyOnlyToItsReaders() throws IOException {
    api.operator.lone.load.limitExceeded(
        "memory", "del", ByteString.copyFromUtf8("app/mine"), "ERR at secret");

    assertThat(statusAndSnapshot("admin"))
        .allSatisfy(json -> assertThat(json).contains("app/mine", "ERR at secret"));
    assertThat(statusAndSnapshot("anna"))
        .allSatisfy(json -> assertThat(json).contains("app/mine").doesNotContain("secret"));
    assertThat(statusAndSnapshot("bert"))
        .allSatisfy(
            json -> assertThat(json).contains("DEL", "-Xmx").doesNotContain("app/mine", "secret"));
  }

  private List<String> statusAndSnapshot(String user) throws IOException {
    URLConnection events =
        URI.create("http://127.0.0.1:" + api.server.port() + "/api/events")
            .toURL()
            .openConnection();
    events.setRequestProperty("Authorization", "Bearer " + user);
    events.setReadTimeout(30_000);
    try (var in =
        new BufferedReader(
            new InputStreamReader(events.getInputStream(), StandardCharsets.UTF_8))) {
      return List.of(
          call(user, "GET", "/api/status", "").body(),
          in.lines().filter(line -> line.contains("\"findings\"")).findFirst().orElseThrow());
    }
  }

  @Test
  void settingsAreCheckedAndTheirChangeIsAudited() {
    for (String body :
        List.of("{}", "{\"slowerThan\":\"soon\"}", "{\"maxEntries\":\"1025\"}", "{\"x\":\"1\"}")) {
      assertThat(call("operator", "POST", "/api/slow", body).statusCode()).as(body).isEqualTo(400);
    }
    assertThat(call("operator", "GET", "/api/top?limit=51", "").statusCode()).isEqualTo(400);

    String off = "{\"slowerThan\":\"off\",\"maxEntries\":\"7\"}";
    assertThat(call("operator", "POST", "/api/slow", off).body())
        .startsWith("{\"slowerThanMicros\":-1,\"maxEntries\":7,");
    Awaitility.await().until(() -> api.audit.stream().anyMatch(line -> line.contains("slow set")));
  }
}
