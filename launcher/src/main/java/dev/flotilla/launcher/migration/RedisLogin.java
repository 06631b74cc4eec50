package dev.flotilla.launcher.migration;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.text.TextFile;
import dev.flotilla.tls.Pem;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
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

  boolean isGiven() {
    return Stream.<@Nullable Object>of(passwordFile, authorities, certificate, key)
        .anyMatch(Objects::nonNull);
  }

  RedisEndpoint endpoint(String url) {
    RedisAddress address = address(url);
    return new RedisEndpoint(address, tls(address));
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
    if (authorities == null && certificate == null && key == null) {
      return null;
    }
    if (!address.tls() || (certificate == null) != (key == null)) {
      throw CommandFailure.usage(
          "Certificates need --redis rediss://..., and --redis-cert goes with --redis-key.", "");
    }
    try {
      SslContextBuilder tls = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
      if (authorities != null) {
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
  static CommandFailure failure(Exception e, UnaryOperator<String> advice) {
    String message = String.valueOf(e.getMessage()).replaceFirst("\\.$", "");
    return CommandFailure.failed(
        "The copy failed: " + message + ".",
        e instanceof IOException
            ? "For a server with TLS use rediss://. Redis's authority goes into --redis-ca."
            : advice(message, advice.apply(message)),
        e);
  }

  private static String advice(String failure, String particular) {
    return particular.isEmpty() && failure.matches(".*(NOAUTH|NOPERM|login).*")
        ? "Redis takes a password in its URL, and this cluster a token or a certificate."
        : particular;
  }
}
