package dev.flotilla.backup.plugins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.backup.plugin.S3Settings.Credentials;
import dev.flotilla.backup.plugin.S3Settings.NetworkSettings;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.testing.MockProxy;
import dev.flotilla.testing.MockS3;
import dev.flotilla.testing.MockS3.Answer;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests S3 access with private CAs, proxies and IAM roles. Every server is a mock on loopback. */
final class S3RouteTest {
  private static final Path COMPANY = Path.of("src/test/resources/company");
  private static final String AUTHORITY = COMPANY.resolve("authority.pem").toString();
  private static final Credentials KEY = new S3Settings.AccessKey("id", "secret", null);
  private static final NetworkSettings DIRECT = new NetworkSettings("", "", "", "");

  @TempDir Path temp;

  private static S3Settings settings(MockS3 s3, Credentials login, NetworkSettings route) {
    return new S3Settings(MockS3.BUCKET, "", "r", s3.endpoint(), true, login, route);
  }

  private static void use(MockS3 s3, NetworkSettings route) throws IOException {
    try (Target target = S3Target.open(settings(s3, KEY, route))) {
      target.put("g/a", new byte[] {1});
      assertThat(target.get("g/a")).hasValue(new byte[] {1});
    }
  }

  @Test
  void aPrivateCaNeedsItsBundleAndHttpsIsTunnelledThroughTheProxy() throws Exception {
    try (MockS3 s3 = MockS3.withTls(COMPANY.resolve("server.p12"));
        MockProxy proxy = new MockProxy(s3.endpoint(), "user:a+b@c")) {
      assertThatThrownBy(() -> use(s3, DIRECT)).hasMessageContaining("AWS_CA_BUNDLE");
      assertThatThrownBy(() -> use(s3, new NetworkSettings("pom.xml", "", "", "")))
          .hasMessageContaining("not a readable file of certificates");
      use(s3, new NetworkSettings(AUTHORITY, proxy.address(), "", ""));
      assertThat(proxy.passed).isEmpty();
      use(
          s3,
          new NetworkSettings(AUTHORITY, "", "http://user:a+b%40c@" + proxy.address() + "/", ""));
      assertThat(proxy.passed).isNotEmpty().allMatch(line -> line.startsWith("CONNECT "));
      assertThatThrownBy(
              () -> use(s3, new NetworkSettings(AUTHORITY, "", "u:p@" + proxy.address(), "")))
          .hasMessageContaining("the proxy asks for");
    }
  }

  @Test
  void plainHttpHasAProxyOfItsOwn() throws IOException {
    try (MockS3 s3 = new MockS3();
        MockProxy proxy = new MockProxy(s3.endpoint(), "u:p")) {
      use(s3, new NetworkSettings("", "u:p@" + proxy.address(), "", "localhost, 127.0.0.0/8"));
      assertThat(proxy.passed).isEmpty();
      use(s3, new NetworkSettings("", "u:p@" + proxy.address(), "", "localhost"));
      assertThat(proxy.passed).hasSize(2);
      assertThatThrownBy(() ->
              use(s3, new NetworkSettings("", "socks5://u:hidden@" + proxy.address(), "", "")))
          .hasMessage("HTTP_PROXY must look like http://USER:PASSWORD@HOST:PORT");
    }
  }

  /** These hosts are never resolved or contacted. */
  @ParameterizedTest
  @CsvSource({
    "s3.corp.test, *, true",
    "s3.corp.test, corp.test, true",
    "s3.corp.test, .CORP.test, true",
    "s3.corp.test, *.corp.test, true",
    "s3.corp.test, s3.corp.test:443, true",
    "s3.corp.test, s3.corp.test:9000, false",
    "s3.corp.test, orp.test, false",
    "s3.corp.test, '', false",
    "192.0.2.200, 192.0.2.128/25, true",
    "192.0.2.100, 192.0.2.128/25, false",
    "[::1], ::1, true"
  })
  void noProxySettingMatchesDomainsPortsAndNetworks(String host, String noProxy, boolean exempt) {
    assertThat(Proxies.isExempt(URI.create("https://" + host), noProxy)).isEqualTo(exempt);
  }

  @Test
  void aRoleIsRenewedWithTheCurrentToken() throws IOException {
    Path token = temp.resolve("token");
    try (MockS3 s3 = new MockS3()) {
      Credentials role =
          new S3Settings.WebIdentity("arn:role", "s", token.toString(), s3.endpoint());
      try (Target target = S3Target.open(settings(s3, role, DIRECT))) {
        assertThatThrownBy(target::directories).hasMessageContaining(token + " cannot be read");
        Files.writeString(token, "first\n");
        s3.fault = _ -> Answer.DENIED;
        assertThatThrownBy(target::directories)
            .hasMessageStartingWith("the token service answers AccessDenied");
      }
      // The SDK repeats a refusal for up to five seconds without asking again.
      try (Target target = S3Target.open(settings(s3, role, DIRECT))) {
        s3.fault = _ -> null;
        s3.roleLifetime = Duration.ofSeconds(30);
        assertThat(target.directories()).isEmpty();
        Files.writeString(token, "second");
        assertThat(target.directories()).isEmpty();
      }
      assertThat(s3.keysOf("STS")).contains("first").endsWith("second");
      assertThat(s3.requests.getLast().headers().getFirst("Authorization"))
          .contains(MockS3.ROLE_KEY);
    }
  }

  @Test
  void aStalledRequestFailsAsTransient() throws IOException {
    try (MockS3 s3 = new MockS3();
        Target target = S3Target.open(settings(s3, KEY, DIRECT), Duration.ofMillis(50))) {
      s3.fault =
          _ -> {
            new CountDownLatch(1).await();
            return null;
          };
      assertThatThrownBy(() -> target.put("g/a", new byte[1]))
          .hasMessageContainingAll("does not answer", "--s3-endpoint")
          .isInstanceOfSatisfying(
              TargetException.class,
              e -> assertThat(e.kind()).isEqualTo(TargetException.Kind.TRANSIENT));
    }
  }
}
