package dev.flotilla.balancer.access;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.concurrent.atomic.AtomicInteger;

/** An issuer of JSON Web Tokens that publishes its key on a loopback port. */
public final class TestIssuer implements AutoCloseable {
  private static final String NAME = "https://login.example.com";

  public final AtomicInteger fetches = new AtomicInteger();
  private final HttpServer server;
  private final URI uri;
  private final JwtKeys keys;
  private volatile ECKey key = newKey();
  private volatile String published = new JWKSet(key).toString();

  public TestIssuer() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            fetches.incrementAndGet();
            byte[] body = published.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
          }
        });
    server.start();
    uri = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/keys");
    keys = JwtKeys.start(uri);
  }

  private static ECKey newKey() {
    try {
      return new ECKeyGenerator(Curve.P_256).keyIDFromThumbprint(true).generate();
    } catch (JOSEException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Returns access control with the roles of {@link TestAccess}, selected by the JWT's {@code
   * scope} claim.
   */
  public AccessControl access(int operationsPerSecond) {
    return access(operationsPerSecond, InstantSource.system());
  }

  public AccessControl access(int operationsPerSecond, InstantSource clock) {
    JwtOptions options = new JwtOptions(NAME, "db", uri, "scope", operationsPerSecond);
    return new AccessControl(new TestAccess(), new JwtVerifier(options, keys, clock));
  }

  public void rotate() {
    key = newKey();
    published = new JWKSet(key).toString();
  }

  /** Publishes this text instead of the key, and has it fetched. */
  void answer(String text) {
    published = text;
    keys.refresh();
  }

  public String token(String subject, String scope) {
    return signed(key, subject, scope);
  }

  public String forgedToken() {
    return signed(newKey(), "mallory", "reader");
  }

  private static String signed(ECKey key, String subject, String scope) {
    SignedJWT jwt =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()).build(),
            new JWTClaimsSet.Builder()
                .issuer(NAME)
                .audience("db")
                .subject(subject)
                .expirationTime(Date.from(Instant.now().plusSeconds(3_600)))
                .claim("scope", scope)
                .build());
    try {
      jwt.sign(new ECDSASigner(key));
    } catch (JOSEException e) {
      throw new AssertionError(e);
    }
    return jwt.serialize();
  }

  @Override
  public void close() {
    keys.close();
    server.stop(0);
  }
}
