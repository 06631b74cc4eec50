package dev.flotilla.launcher.migration;

import dev.flotilla.common.text.TextFile;
import dev.flotilla.common.tls.Pem;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.transfer.resp.MasterLocator;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisServerException;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import dev.flotilla.transfer.resp.RedisTls;
import dev.flotilla.transfer.resp.SentinelLocator;
import dev.flotilla.transfer.resp.SentinelUrl;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The authentication and TLS options for the server that {@code --redis} specifies. */
final class RedisConnectionOptions {
  @Option(
      names = "--redis-password-file",
      paramLabel = "FILE",
      description = "A file with Redis's password, which keeps it out of the process list.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--redis-sentinel-password-file",
      paramLabel = "FILE",
      description = "A file with the Sentinels' password. Default: no password is sent.")
  private @Nullable Path sentinelPasswordFile;

  @Option(
      names = "--redis-sentinel-user",
      paramLabel = "NAME",
      description = "The user name for the Sentinels. Default: the Sentinels' default user.")
  private @Nullable String sentinelUser;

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
          "The host name in Redis's certificate, if you connect by another name, as through a tunnel.")
  private @Nullable String serverName;

  @Option(
      names = "--redis-any-name",
      description =
          "Accepts any certificate from the authority in --redis-ca, whatever host it names.")
  private boolean acceptsAnyName;

  @Option(
      names = "--redis-insecure",
      description = "Accepts any certificate, so anybody on the network could impersonate Redis.")
  private boolean insecure;

  boolean isAnySet() {
    return acceptsAnyName
        || insecure
        || Stream.<@Nullable Object>of(
                passwordFile,
                authorities,
                certificate,
                key,
                serverName,
                sentinelPasswordFile,
                sentinelUser)
            .anyMatch(Objects::nonNull);
  }

  RedisEndpoint endpoint(String url) {
    SentinelUrl sentinels =
        SentinelUrl.hasSentinelScheme(url) ? SentinelUrl.parse("--redis", url) : null;
    RedisAddress address =
        withPassword(
            url,
            sentinels == null
                ? RedisAddress.parse("--redis", url)
                : sentinels.sentinels().getFirst());
    if (sentinelPasswordFile == null && sentinelUser != null) {
      throw CommandFailure.usage("--redis-sentinel-user needs --redis-sentinel-password-file.", "");
    }
    if (sentinelPasswordFile != null && sentinels == null) {
      throw CommandFailure.usage(
          "--redis-sentinel-password-file needs --redis redis+sentinel://HOST,HOST/MASTER.", "");
    }
    if (acceptsAnyName && authorities == null) {
      throw CommandFailure.usage(
          "--redis-any-name needs --redis-ca.",
          "Anybody can get a certificate for some name from a public authority.");
    }
    RedisTls tls = new RedisTls(tls(address), serverName, !acceptsAnyName && !insecure);
    if (sentinels == null) {
      return new RedisEndpoint(address, tls);
    }
    String password =
        sentinelPasswordFile == null
            ? null
            : firstLine("--redis-sentinel-password-file", sentinelPasswordFile);
    MasterLocator locator =
        new SentinelLocator(
            sentinels.sentinels().stream()
                .map(sentinel -> sentinel.withLogin(Objects.toString(sentinelUser, ""), password))
                .toList(),
            sentinels.master(),
            address,
            tls);
    return new RedisEndpoint(locator.locate(), tls).followMaster(locator);
  }

  private RedisAddress withPassword(String url, RedisAddress address) {
    if (passwordFile == null) {
      return address;
    }
    // A URL without a colon before the @ is normally parsed as having only a password. With a
    // password file, that text is the user name.
    String user =
        address.user().isEmpty() ? Objects.toString(address.password(), "") : address.user();
    if (url.matches("[^@]*//[^@]*:[^@].*@.*")) {
      throw CommandFailure.usage("The URL has a password, and so has --redis-password-file.", "");
    }
    return address.withLogin(user, firstLine("--redis-password-file", passwordFile));
  }

  private static String firstLine(String option, Path file) {
    try {
      return TextFile.read(file).lines().findFirst().orElse("");
    } catch (IOException e) {
      throw CommandFailure.usage(
          "%s: %s cannot be read: %s".formatted(option, file, TextFile.describeFailure(e)), "");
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
   * Converts the failure of a copy, adding advice on connection, login and Sentinel problems.
   *
   * @param advice maps the failure's causes to command-specific advice, which may be empty
   */
  CommandFailure toCommandFailure(RedisServerException e, Function<Set<Cause>, String> advice) {
    String message = String.valueOf(e.getMessage()).replaceFirst("\\.$", "");
    Set<Cause> causes = e.causes();
    String generalAdvice =
        e instanceof OutageException && advice.apply(causes).isEmpty()
            ? connectionAdvice(causes)
            : orLoginAdvice(causes, advice.apply(causes));
    return CommandFailure.failed(
        "The copy failed: " + message + ".", sentinelAdvice(causes, generalAdvice), e);
  }

  private static String sentinelAdvice(Set<Cause> causes, String fallback) {
    if (causes.contains(Cause.FAILOVER)) {
      return "Copy again when the failover has ended.";
    }
    if (!causes.contains(Cause.NO_SENTINEL)) {
      return fallback;
    }
    if (causes.contains(Cause.LOGIN)) {
      return "Sentinels get only the login of --redis-sentinel-password-file and --redis-sentinel-user. It needs +sentinel|master and +sentinel|ckquorum.";
    }
    if (causes.contains(Cause.UNKNOWN_MASTER)) {
      return "SENTINEL MASTERS lists the masters' names.";
    }
    if (causes.contains(Cause.UNKNOWN_COMMAND)) {
      return "Give the Sentinels' port, which is usually 26379.";
    }
    return causes.contains(Cause.NO_QUORUM)
        ? "Repair the Sentinels, or name the master itself with redis://."
        : fallback;
  }

  private String connectionAdvice(Set<Cause> causes) {
    if (causes.contains(Cause.WRONG_NAME)) {
      return "The certificate does not name this host. Give its name with --redis-tls-name, or accept any from your authority with --redis-any-name.";
    }
    if (causes.contains(Cause.UNTRUSTED)) {
      return (authorities == null
              ? "Redis's authority goes into --redis-ca."
              : "The certificate has expired, or is not from the authority in --redis-ca.")
          + " If the service publishes none, --redis-insecure skips the check.";
    }
    if (causes.contains(Cause.UNKNOWN_HOST)) {
      return "Check that the host name resolves on this machine.";
    }
    if (causes.contains(Cause.TLS)) {
      return "Check that this port has TLS"
          + (certificate == null
              ? ", and whether it demands --redis-cert and --redis-key."
              : ", and accepts your certificate.");
    }
    return "Check the address. For a server with TLS use "
        + (causes.contains(Cause.NO_SENTINEL) ? "rediss+sentinel://." : "rediss://.");
  }

  private static String orLoginAdvice(Set<Cause> causes, String specificAdvice) {
    return specificAdvice.isEmpty() && causes.contains(Cause.LOGIN)
        ? "Redis takes a password in its URL, and this cluster a token or a certificate."
        : specificAdvice;
  }
}
