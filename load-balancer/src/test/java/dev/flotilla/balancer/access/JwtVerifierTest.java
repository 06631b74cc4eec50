package dev.flotilla.balancer.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.testing.Fuzzer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class JwtVerifierTest {
  private static final String ISSUER = "https://login.example.com";

  @TempDir private Path folder;
  private Instant now = Instant.parse("2026-12-01T00:00:00Z");
  private Path file;
  private ECKey key;
  private JwtKeys keys;
  private JwtVerifier verifier;

  @BeforeEach
  void publishAKey() throws Exception {
    key = new ECKeyGenerator(Curve.P_256).generate();
    file = Files.writeString(folder.resolve("keys.json"), new JWKSet(key).toString());
    keys = JwtKeys.start(file.toUri());
    verifier = verifier("roles");
  }

  @AfterEach
  void close() {
    keys.close();
  }

  private JwtVerifier verifier(String rolesClaim) {
    return new JwtVerifier(
        new JwtOptions(ISSUER, "db", file.toUri(), rolesClaim, 0), keys, () -> now);
  }

  private void publish(String text) throws IOException {
    Files.writeString(file, text);
    keys.refresh();
  }

  private JWTClaimsSet.Builder claims() {
    return new JWTClaimsSet.Builder()
        .issuer(ISSUER)
        .audience("db")
        .subject("admin")
        .expirationTime(Date.from(now.plusSeconds(600)))
        .claim("roles", List.of("reader"));
  }

  private String signed(JWTClaimsSet.Builder claims) throws JOSEException {
    return signed(claims, new JWSHeader(JWSAlgorithm.ES256), new ECDSASigner(key));
  }

  private static String signed(JWTClaimsSet.Builder claims, JWSHeader header, JWSSigner signer)
      throws JOSEException {
    SignedJWT jwt = new SignedJWT(header, claims.build());
    jwt.sign(signer);
    return jwt.serialize();
  }

  @Test
  void aTokenHasItsRolesUntilItExpiresAlsoInAnOpenWatch() throws Exception {
    AccessControl access = new AccessControl(new TestAccess(), verifier);
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    AdmissionControl gate =
        new AdmissionControl(
            new NoGroups(),
            TestGates.LIMITS,
            TestGates.queue(),
            access,
            new AuditTrail(AuditTrail.Options.DEFAULT, _ -> {}, meters),
            meters);
    String bearer = "Bearer " + signed(claims());
    Principal principal = access.identify(access.rules(), bearer).orElseThrow();
    KeyInterval watched = KeyInterval.ofPrefix(ByteString.copyFromUtf8("app/"));
    try (Permit watch = gate.tryAdmit(gate.connect("10.0.0.1", principal))) {
      assertThat(watch.permissions().mayRead(watched)).isTrue();
      assertThat(watch.permissions().mayWrite(watched))
          .as("a right of the cluster's user admin")
          .isFalse();
      now = now.plusSeconds(600);
      assertThat(watch.permissions().mayRead(watched)).isFalse();
    }
    assertThat(access.identify(access.rules(), bearer)).isEmpty();
  }

  @Test
  void wrongClaimsAreRefused() throws Exception {
    for (JWTClaimsSet.Builder wrong :
        List.of(
            claims().issuer("https://other.example.com"),
            claims().issuer(null),
            claims().audience("mail"),
            claims().claim("aud", null),
            claims().subject(null),
            claims().subject("a\nb"),
            claims().expirationTime(null),
            claims().expirationTime(Date.from(now)),
            claims().notBeforeTime(Date.from(now.plusSeconds(120))),
            claims().claim("roles", null),
            claims().claim("roles", List.of(7, AccessRules.ROOT, AccessRules.CLIENT_ROLE)),
            claims().claim("padding", "x".repeat(20_000)))) {
      assertThat(verifier.identify(signed(wrong))).as("%s", wrong.build()).isEmpty();
    }
  }

  @Test
  void onlyTheIssuersPrivateKeySigns() throws Exception {
    ECKey own = new ECKeyGenerator(Curve.P_256).generate();
    JWSHeader withOwnKey = new JWSHeader.Builder(JWSAlgorithm.ES256).jwk(own.toPublicJWK()).build();
    assertThat(
            List.of(
                new PlainJWT(claims().build()).serialize(),
                signed(claims(), withOwnKey, new ECDSASigner(own)),
                signed(
                    claims(),
                    new JWSHeader(JWSAlgorithm.HS256),
                    new MACSigner(key.toPublicKey().getEncoded())),
                signed(claims()).replaceFirst("[^.]+$", "A".repeat(86))))
        .allSatisfy(forged -> assertThat(verifier.identify(forged)).isEmpty());
  }

  @Test
  @Tag("slow")
  void keysRotateAndSurviveABrokenFile() throws Exception {
    RSAKey next = new RSAKeyGenerator(2_048).generate();
    String older = signed(claims());
    String newer = signed(claims(), new JWSHeader(JWSAlgorithm.RS256), new RSASSASigner(next));
    Principal open = verifier.identify(older).orElseThrow();
    assertThat(verifier.identify(newer)).isEmpty();

    publish(new JWKSet(List.<JWK>of(key, next)).toString());
    publish(new JWKSet(List.<JWK>of(key, next)) + "{");
    assertThat(verifier.identify(newer)).isPresent();
    assertThat(open.isValid()).isTrue();
    assertThatThrownBy(() -> JwtKeys.start(file.toUri()))
        .hasMessageContaining("expected a JWK set");

    publish(new JWKSet(next).toString());
    assertThat(open.isValid()).isFalse();
    assertThat(verifier.identify(older)).isEmpty();
  }

  @Test
  void anInvalidFileKeepsOnlyTheKeysThatItStillHas() throws Exception {
    String own = key.toPublicJWK().toString();
    String other = new ECKeyGenerator(Curve.P_256).generate().toPublicJWK().toString();
    Principal open = verifier.identify(signed(claims())).orElseThrow();

    for (String rest : List.of(other + ",", other + "\n// ," + own + "\n", "/* " + own + " */")) {
      publish("{\"keys\": [\n" + rest + "]}}");
      assertThat(open.isValid()).as(rest).isFalse();
    }
    publish("{\"keys\": [" + own);
    assertThat(open.isValid()).isTrue();
    Files.delete(file);
    keys.refresh();
    assertThat(open.isValid()).isFalse();
  }

  @Test
  void anIssuersKeysSurviveItsOutageButNotTheirRemovalFromAnInvalidSet() throws Exception {
    try (TestIssuer issuer = new TestIssuer()) {
      AccessControl access = issuer.access(0);
      Principal open = access.identify(access.rules(), issuer.token("ann", "reader")).orElseThrow();

      issuer.answer("<html>Down for maintenance</html>");
      assertThat(open.isValid()).isTrue();
      issuer.answer("{\"keys\": [{\"kty\": \"EC\"}]}");
      assertThat(open.isValid()).isFalse();
    }
  }

  @Test
  void rolesMayBeNestedOrNamedByAUrl() throws Exception {
    String token =
        signed(claims().claim("realm", Map.of("roles", List.of("a"))).claim(ISSUER + "/role", "b"));
    assertThat(verifier("realm.roles").identify(token).orElseThrow().roles()).containsExactly("a");
    assertThat(verifier(ISSUER + "/role").identify(token).orElseThrow().roles())
        .containsExactly("b");
  }

  /** A group called "shop admin" must not get the role admin. */
  @Test
  void onlyScopesAreSplitAtBlanks() throws Exception {
    String token = signed(claims().claim("scp", "a b").claim("group", "shop admin"));
    assertThat(verifier("scp").identify(token).orElseThrow().roles()).containsOnly("a", "b");
    assertThat(verifier("group").identify(token).orElseThrow().roles()).containsOnly("shop admin");
  }

  @Test
  void noHeaderMakesAnUnsignedTokenValid() {
    Fuzzer.of("JWT headers")
        .examples(
            "{\"alg\":\"ES256\",\"kid\":\"1\",\"crit\":[\"b64\"],\"b64\":false}",
            "{\"a\":" + "[".repeat(10_000))
        .run(header ->
            assertThat(
                    verifier.identify(Base64.getUrlEncoder().encodeToString(header) + ".e30.AAAA"))
                .isEmpty());
  }
}
