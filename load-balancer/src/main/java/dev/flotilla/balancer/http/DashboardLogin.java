package dev.flotilla.balancer.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The two halves of a login at the dashboard: the encrypted token, which the page stores and sends
 * in a header, and its random key, which is in an HttpOnly cookie.
 *
 * <p>Browsers send cookies to every port of a host, but keep a page's storage for its own port. So
 * another server gets only a random number, a script never sees the token, and the login ends when
 * the browser drops the cookie. No balancer stores anything, so each accepts the login.
 */
public record DashboardLogin(String encryptedToken, String key) {
  public static final String HEADER = "X-Flotilla-Login";

  private static final String COOKIE_PREFIX = "flotilla-login";
  private static final Pattern PORT = Pattern.compile(":([0-9]{1,5})$");
  private static final int KEY_BYTES = 32;

  /** The nonce can be constant, because a key encrypts only one message. */
  private static final GCMParameterSpec NONCE = new GCMParameterSpec(128, new byte[12]);

  /** Creates a login. {@code random} must be cryptographically secure. */
  public static DashboardLogin of(String token, RandomGenerator random) {
    byte[] key = new byte[KEY_BYTES];
    random.nextBytes(key);
    try {
      byte[] encrypted = run(Cipher.ENCRYPT_MODE, key, token.getBytes(StandardCharsets.UTF_8));
      Base64.Encoder text = Base64.getUrlEncoder().withoutPadding();
      return new DashboardLogin(text.encodeToString(encrypted), text.encodeToString(key));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has AES-GCM", e);
    }
  }

  /**
   * Returns the {@code Set-Cookie} header that stores a key, or deletes it if that is null. Each
   * port has its own cookie. Only the page's origin tells the port and scheme behind a proxy.
   */
  public static String cookie(@Nullable String key, @Nullable String origin) {
    Matcher port = PORT.matcher(String.valueOf(origin));
    boolean https = String.valueOf(origin).startsWith("https:");
    return COOKIE_PREFIX
        + (https ? "-tls" : "")
        + (port.find() ? "-" + port.group(1) : "")
        + (key == null ? "=; Max-Age=0" : "=" + key)
        + "; Path=/; HttpOnly; SameSite=Strict"
        + (https ? "; Secure" : "");
  }

  /** Returns the token of a request's login, or null unless it has both halves. */
  static @Nullable String token(HttpHeaders headers) {
    String encrypted = headers.get(HEADER);
    if (encrypted == null) {
      return null;
    }
    Base64.Decoder bytes = Base64.getUrlDecoder();
    for (Cookie cookie :
        ServerCookieDecoder.STRICT.decodeAll(headers.get(HttpHeaderNames.COOKIE, ""))) {
      if (cookie.name().startsWith(COOKIE_PREFIX)) {
        try {
          return new String(
              run(Cipher.DECRYPT_MODE, bytes.decode(cookie.value()), bytes.decode(encrypted)),
              StandardCharsets.UTF_8);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
          // The cookie belongs to another port's login.
        }
      }
    }
    return null;
  }

  private static byte[] run(int mode, byte[] key, byte[] input) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, new SecretKeySpec(key, "AES"), NONCE);
    return cipher.doFinal(input);
  }
}
