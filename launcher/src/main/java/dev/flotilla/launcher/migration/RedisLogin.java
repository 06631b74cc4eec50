package dev.flotilla.launcher.migration;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.text.TextFile;
import dev.flotilla.tls.Pem;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisTls;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which a copy reaches the Redis that {@code --redis} names. */
final class RedisLogin {
  @Option(
      names = "--redis-password-file",
      paramLabel = "FILE",
      description = "A file with Redis's password, which keeps it out of the process list.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--redis-ca",
      paramLabel = "FILE",
      description = "Redis's certificate authorities. Default: the system's.")
  private @Nullable Path authorities;

  @Option(names = "--redis-cert", paramLabel = "FILE", description = "Your certificate for Redis.")
  private @Nullable Path certificate;

  @Option(names = "--redis-key", paramLabel = "FILE", description = "The key of --redis-cert.")
  private @Nullable Path key;

  @Option(
      names = "--redis-tls-name",
      paramLabel = "NAME",
      description =
          "The name in Redis's certificate, if you reach Redis by another, as in a tunnel.")
  private @Nullable String serverName;

  @Option(
      names = "--redis-any-name",
      description =
          "Accepts any certificate from the authority in --redis-ca, whatever host it names.")
  private boolean acceptsAnyName;

  @Option(
      names = "--redis-insecure",
      description = "Accepts any certificate, so anybody on the network could pose as Redis.")
  private boolean insecure;

  boolean isGiven() {
    return acceptsAnyName
        || insecure
        || Stream.<@Nullable Object>of(passwordFile, authorities, certificate, key, serverName)
            .anyMatch(Objects::nonNull);
  }

  RedisEndpoint endpoint(String url) {
    RedisAddress address = address(url);
    if (acceptsAnyName && authorities == null) {
      throw CommandFailure.usage(
          "--redis-any-name needs --redis-ca.",
          "Anybody can get a certificate for some name from a public authority.");
    }
    return new RedisEndpoint(
        address, new RedisTls(tls(address), serverName, !acceptsAnyName && !insecure));
  }

  private RedisAddress address(String url) {
    RedisAddress given = RedisAddress.parse("--redis", url);
    if (passwordFile == null) {
      return given;
    }
    try {
      // Without a colon, what stands before the @ is the user here.
      String user = given.user().isEmpty() ? Objects.toString(given.password(), "") : given.user();
      if (url.matches("[^@]*//[^@]*:[^@].*@.*")) {
        throw CommandFailure.usage("The URL has a password, and so has --redis-password-file.", "");
      }
      return given.withLogin(user, TextFile.read(passwordFile).lines().findFirst().orElse(""));
    } catch (IOException e) {
      throw CommandFailure.usage(
          "--redis-password-file: %s cannot be read: %s".formatted(passwordFile, TextFile.why(e)),
          "");
    }
  }

  private @Nullable SSLContext tls(RedisAddress address) {
    if (authorities == null
        && certificate == null
        && key == null
        && serverName == null
        && !insecure) {
      return null;
    }
    if (!address.tls() || (certificate == null) != (key == null)) {
      throw CommandFailure.usage(
          "Certificates need --redis rediss://..., and --redis-cert goes with --redis-key.", "");
    }
    try {
      SslContextBuilder tls = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
      if (insecure) {
        tls.trustManager(InsecureTrustManagerFactory.INSTANCE);
      } else if (authorities != null) {
        tls.trustManager(Pem.certificates(authorities));
      }
      if (certificate != null && key != null) {
        tls.keyManager(ClientKey.read(key), Pem.certificates(certificate));
      }
      return ((JdkSslContext) tls.build()).context();
    } catch (IOException e) {
      throw CommandFailure.usage(String.valueOf(e.getMessage()), "");
    }
  }

  /**
   * @param advice for an answer of a server that is no failed login
   */
  CommandFailure failure(Exception e, UnaryOperator<String> advice) {
    String message = String.valueOf(e.getMessage()).replaceFirst("\\.$", "");
    return CommandFailure.failed(
        "The copy failed: " + message + ".",
        e instanceof OutageException && advice.apply(message).isEmpty()
            ? connectionAdvice(message)
            : advice(message, advice.apply(message)),
        e);
  }

  private String connectionAdvice(String failure) {
    if (failure.matches("(?i).*(subject alternative|no name matching|illegal given domain).*")) {
      return "The certificate does not name this host. Give its name with --redis-tls-name, or accept any from your authority with --redis-any-name.";
    }
    if (failure.contains("PKIX")) {
      return (authorities == null
              ? "Redis's authority goes into --redis-ca."
              : "The certificate has expired, or is not from the authority in --redis-ca.")
          + " If the service publishes none, --redis-insecure skips the check.";
    }
    if (failure.startsWith("rediss://")) {
      return "Check that this port has TLS"
          + (certificate == null
              ? ", and whether it demands --redis-cert and --redis-key."
              : ", and accepts your certificate.");
    }
    return "Check the address. For a server with TLS use rediss://.";
  }

  private static String advice(String failure, String particular) {
    return particular.isEmpty() && failure.matches(".*(NOAUTH|NOPERM|login).*")
        ? "Redis takes a password in its URL, and this cluster a token or a certificate."
        : particular;
  }
}
