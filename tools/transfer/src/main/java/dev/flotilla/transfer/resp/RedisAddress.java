package dev.flotilla.transfer.resp;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.transfer.TransferException;
import java.net.URL;
import java.net.URLDecoder;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A parsed Redis URL. Neither {@link #toString} nor any error message reveals the password. The
 * user is empty for the default user, and the database is null if the URL has none.
 */
public record RedisAddress(
    boolean tls,
    String host,
    int port,
    String user,
    @Nullable String password,
    @Nullable Integer database) {
  private static final int DEFAULT_PORT = 6_379;
  private static final Pattern URL =
      Pattern.compile(
          "(?i:(?:redis|valkey)(s)?)://(?:(?:([^:]*):)?(.*)@)?(\\[[\\p{XDigit}:.]+]|[\\w.-]+)(?::(\\d{1,5}))?"
              + "(?:(?:/|/?\\?db=)(\\d{1,5})|/)?");

  /** Parses a URL, or throws a {@link TransferException} that names the {@code option}. */
  public static RedisAddress parse(String option, String url) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()) {
      throw malformed(option);
    }
    int port = parts.group(5) == null ? DEFAULT_PORT : Integer.parseInt(parts.group(5));
    if (port < 1 || port > 65_535) {
      throw malformed(option);
    }
    String password = decode(option, parts.group(3));
    return new RedisAddress(
        parts.group(1) != null,
        parts.group(4),
        port,
        decode(option, parts.group(2)),
        password.isEmpty() ? null : password,
        parts.group(6) == null ? null : Integer.valueOf(parts.group(6)));
  }

  private static String decode(String option, @Nullable String part) {
    try {
      return part == null ? "" : URLDecoder.decode(part.replace("+", "%2B"), UTF_8);
    } catch (IllegalArgumentException mayContainPassword) {
      throw malformed(option);
    }
  }

  private static TransferException malformed(String option) {
    return TransferException.usage(
        option + " takes redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS.",
        "In a password, write % as %25. Leave out a library's options after the ?.");
  }

  /** Returns another server's address, with the same credentials and database. */
  public RedisAddress withHost(String otherHost, int otherPort) {
    return new RedisAddress(tls, otherHost, otherPort, user, password, database);
  }

  public RedisAddress withLogin(String name, @Nullable String secret) {
    return new RedisAddress(tls, host, port, name, secret, database);
  }

  @Override
  public String toString() {
    return (tls ? "rediss://" : "redis://") + host + ":" + port;
  }
}
