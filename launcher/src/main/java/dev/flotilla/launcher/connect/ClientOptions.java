package dev.flotilla.launcher.connect;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.discovery.BalancerSource;
import dev.flotilla.client.exchange.Balancers;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.FlagValues;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.options.TlsOptions;
import dev.flotilla.launcher.options.TokenOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.tls.CertificateFiles;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.cluster.StoreConnection;
import io.netty.handler.ssl.SslContext;
import java.net.URI;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options of commands that talk to a balancer. */
public final class ClientOptions {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration BULK_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

  @Mixin private ClusterOption cluster = new ClusterOption();

  @Mixin private TlsOptions tls = new TlsOptions();

  @Mixin private TokenOption token = new TokenOption();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = FlagValues.Wait.class,
      description = "How long to wait for an answer, as in 500ms or 10s. Default: 10s.")
  private Duration timeout = DEFAULT_TIMEOUT;

  @Mixin private OutputOption output = new OutputOption();

  public boolean json() {
    return output.json();
  }

  public HttpApi client() {
    Balancer to = balancer();
    return new HttpApi(to.url(), timeout, tls.context(to.certificates()), token.token());
  }

  /**
   * Connects through the balancer with a token or a user's certificate. Otherwise the balancer only
   * tells where the nodes are.
   *
   * @throws CommandFailure when there is no cluster
   */
  public FlotillaClient connect() {
    Balancer to = balancer();
    Optional<CertificateFiles> files = tls.files(to.certificates());
    String secret = token.token();
    if (secret == null && files.isEmpty() && needsLogIn(to)) {
      throw CommandFailure.failed("The cluster requires a login.", HttpApi.LOG_IN);
    }
    FlotillaClientBuilder builder = FlotillaClient.builder(to.url().toString());
    try {
      builder.timeout(timeout);
    } catch (IllegalArgumentException tooLong) {
      throw CommandFailure.usage("--timeout is at most 10m for this command.", "");
    }
    files.ifPresent(own -> builder.tls(own.authorities(), own.certificate(), own.key()));
    if (secret != null) {
      builder.token(secret);
    }
    if (files.isEmpty() && "https".equals(to.url().getScheme())) {
      tls.authorities().ifPresent(builder::tls);
    }
    try {
      return builder.connect();
    } catch (NotAppliedException e) {
      throw CommandFailure.failed(
          String.valueOf(e.getMessage()),
          e.reason() == Outcome.Reason.INVALID
              ? HttpApi.LOG_IN
              : "https".equals(to.url().getScheme()) && files.isEmpty()
                  ? "To trust another authority: --ca FILE"
                  : "Start a cluster with: flotilla up (or say which cluster with --cluster).",
          e);
    }
  }

  /** Hours of copying should outlast one slow failover, so the default timeout is longer here. */
  public StoreConnection bulk(FlotillaClient client) {
    return StoreConnection.of(
        timeout.equals(DEFAULT_TIMEOUT) ? client.withTimeout(BULK_TIMEOUT) : client);
  }

  /**
   * Shows progress on standard error, except with {@code -o json}, where programs read that too.
   */
  public CopyProgress progress(Terminal terminal, String verb) {
    return json()
        ? CopyProgress.silent()
        : new CopyProgress(verb, System::nanoTime, CopyProgress.LOG_INTERVAL, terminal::problem);
  }

  /** Connects to the balancer for the cluster's level and for watches. */
  public ExchangeConnection exchange() {
    return new ExchangeConnection(
        () -> {
          Balancer to = balancer();
          String secret = token.token();
          return new Balancers(
              List.of(to.url().toString()),
              tls.context(to.certificates()),
              secret == null ? null : () -> secret,
              new SecureRandom());
        },
        timeout);
  }

  private boolean needsLogIn(Balancer to) {
    HttpApi api = new HttpApi(to.url(), PROBE_TIMEOUT, tls.context(to.certificates()));
    try {
      return api.send("GET", BalancerSource.PATH).status() == 401;
    } catch (CommandFailure noAnswer) {
      return false;
    }
  }

  /** TLS for a gRPC port of the balancer; null = use the system's trust store. */
  public @Nullable SslContext grpcContext() {
    return tls.grpcContext(balancer().certificates());
  }

  /** TLS for the Redis port; null = use the system's trust store. */
  public @Nullable SSLContext sslContext() {
    return tls.context(balancer().certificates());
  }

  public @Nullable String token() {
    return token.token();
  }

  public ClusterOption cluster() {
    return cluster;
  }

  public void print(Terminal terminal, Object document, String... text) {
    output.print(terminal, document, text);
  }

  /**
   * @param certificates the admin certificate; empty without TLS, or if only a URL was given
   */
  private record Balancer(URI url, Optional<CertificateFiles> certificates) {}

  private Balancer balancer() {
    Optional<URI> url = cluster.balancer();
    if (url.isPresent()) {
      return new Balancer(url.get(), Optional.empty());
    }
    // Prefer cluster.json, which is faster to parse than the YAML cluster file.
    Optional<ProcessFile> running =
        cluster.file().isPresent() ? Optional.empty() : ProcessFile.read(cluster.directory());
    if (running.isPresent()) {
      ProcessFile file = running.get();
      return new Balancer(ClusterOption.parse(file.url(file.balancer().http())), file.adminFiles());
    }
    ClusterConfig config = cluster.config();
    ClusterConfig.Tls secure = config.security().tls();
    return new Balancer(
        ClusterOption.parse(config.scheme() + config.balancer().advertise()),
        Optional.ofNullable(secure).map(folder -> folder.files(ProcessCredentials.ADMIN)));
  }
}
