package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.TestIssuer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests JSON Web Tokens at the HTTP port, with the issuer's keys fetched over HTTP. */
final class JwtApiTest {
  private final TestIssuer issuer = new TestIssuer();
  private final TestApi api = TestApi.guarded(new FakeKv(1), issuer.access(1));

  JwtApiTest() throws IOException {}

  @AfterEach
  void close() {
    api.close();
    issuer.close();
  }

  private int status(String path, String token) {
    return api.call("GET", path, "", "Authorization", "Bearer " + token).statusCode();
  }

  @Test
  @Tag("slow")
  void theFirstTokenOfARotatedKeyIsAccepted() {
    issuer.rotate();
    assertThat(status("/v1/kv/app/k", issuer.token("ann", "reader"))).isEqualTo(404);
    issuer.rotate();
    assertThat(status("/api/ring", issuer.token("ann", "observer"))).isEqualTo(200);
    issuer.rotate();
    String logIn = "{\"token\":\"" + issuer.token("ann", "observer") + "\"}";
    assertThat(api.call("POST", "/api/log-in", logIn, "Content-Type", "application/json"))
        .matches(answer -> answer.statusCode() == 204);
  }

  @Test
  void forgedTokensShareOneFetchASecond() {
    long startNanos = System.nanoTime();
    List<CompletableFuture<Integer>> answers =
        Stream.generate(issuer::forgedToken)
            .limit(20)
            .map(token ->
                CompletableFuture.supplyAsync(
                    () -> status("/v1/kv/app/k", token), Thread::startVirtualThread))
            .toList();
    assertThat(answers).allMatch(answer -> answer.join() == 401);
    long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
    // One fetch at startup, one for the first token, and one per started second, plus a margin.
    assertThat((long) issuer.fetches.get()).isLessThanOrEqualTo(3 + 2 * seconds);
  }

  @Test
  void aScopeIsAListWithBlanks() {
    assertThat(status("/v1/kv/app/k", issuer.token("ann", "openid  reader profile")))
        .isEqualTo(404);
    assertThat(status("/v1/kv/other", issuer.token("bob", "openid root"))).isEqualTo(403);
  }

  @Test
  void eachSubjectHasARateLimit() {
    String get = "{\"op\":\"get\",\"key\":\"app/k\"}";
    String batch = "{\"ops\":[" + (get + ",").repeat(499) + get + "]}";
    String[] headers = {
      "Content-Type", "application/json", "Authorization", "Bearer " + issuer.token("ann", "reader")
    };
    assertThat(api.call("POST", "/v1/kv:batch", batch, headers).body())
        .contains("jwt:ann may execute 1 operations a second");
    assertThat(status("/v1/kv/app/k", issuer.token("bob", "reader"))).isEqualTo(404);
  }
}
