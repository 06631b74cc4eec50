package dev.flotilla.balancer.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HostAndOriginCheckTest {
  private final HostAndOriginCheck check = new HostAndOriginCheck(Set.of("db.example.com"));

  @ParameterizedTest
  @ValueSource(
      strings = {
        "127.0.0.1:8080",
        "10.1.2.3",
        "[::1]:8080",
        "[fd00::1]",
        "localhost:8080",
        "LOCALHOST",
        "my_balancer:8080",
        "flotilla-balancer",
        "balancer.flotilla.svc",
        "balancer.flotilla.svc.cluster.local:8080",
        "db.example.com",
        "DB.example.com:80"
      })
  void ipAddressesLocalNamesAndConfiguredHostNamesAreServed(String host) {
    assertThatCode(() -> check.check(request(HttpMethod.GET, "Host", host)))
        .doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "evil.example:8080",
        "127.0.0.1.evil.example",
        "db.example.com.evil.example",
        "localhost.evil.example",
        "1.2.3.4.5"
      })
  void anUnlistedPublicHostNameIsRefusedAsMisdirected(String host) {
    HttpProblem problem = refused(request(HttpMethod.GET, "Host", host));
    assertThat(problem.status()).isEqualTo(421);
    assertThat(problem.detail()).contains("balancer.host-names");
  }

  @Test
  void crossSiteWritesAreForbidden() {
    String host = "127.0.0.1:8080";
    assertThat(
            refused(request(HttpMethod.POST, "Host", host, "Sec-Fetch-Site", "cross-site"))
                .status())
        .isEqualTo(403);
    assertThat(
            refused(request(HttpMethod.PUT, "Host", host, "Sec-Fetch-Site", "same-site")).status())
        .isEqualTo(403);
    assertThat(
            refused(request(HttpMethod.POST, "Host", host, "Origin", "https://evil.example"))
                .status())
        .isEqualTo(403);
    assertThat(refused(request(HttpMethod.DELETE, "Host", host, "Origin", "null")).status())
        .isEqualTo(403);
  }

  @Test
  void sameOriginWritesNonBrowserWritesAndCrossSiteReadsAreAllowed() {
    for (HttpRequest request :
        new HttpRequest[] {
          request(HttpMethod.POST, "Host", "127.0.0.1:8080"),
          request(HttpMethod.POST, "Host", "localhost:8080", "Origin", "http://localhost:8080"),
          request(HttpMethod.POST, "Host", "localhost", "Sec-Fetch-Site", "same-origin"),
          // A proxy has replaced the host name; the browser still vouches for the page.
          request(
              HttpMethod.POST,
              "Host",
              "balancer",
              "Origin",
              "https://db.example.com",
              "Sec-Fetch-Site",
              "same-origin"),
          request(HttpMethod.GET, "Host", "localhost", "Sec-Fetch-Site", "cross-site"),
        }) {
      assertThatCode(() -> check.check(request)).doesNotThrowAnyException();
    }
  }

  private HttpProblem refused(HttpRequest request) {
    return catchThrowableOfType(HttpProblem.class, () -> check.check(request));
  }

  private static HttpRequest request(HttpMethod method, String... headers) {
    HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, "/");
    for (int i = 0; i < headers.length; i += 2) {
      request.headers().add(headers[i], headers[i + 1]);
    }
    return request;
  }
}
