package dev.flotilla.launcher.connect;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.discovery.BalancerSource;
import dev.flotilla.client.exchange.Balancers;
import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.options.TlsOptions;
import dev.flotilla.launcher.options.TokenOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.cluster.StoreConnection;
import io.netty.handler.ssl.SslContext;
import java.net.URI;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of the commands that connect to a balancer, and the factory of their clients. */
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
      converter = OptionConverters.Timeout.class,
      description = "How long to wait for a response, as in 500ms or 10s. Default: 10s.")
  private Duration timeout = DEFAULT_TIMEOUT;

  @Mixin private OutputOption output = new OutputOption();

  /** The selected balancer, which is cached because selection requires health probes. */
  private @Nullable Balancer selected;

  public boolean json() {
    return output.json();
  }

  public HttpApi client() {
    Balancer balancer = balancer();
    return new HttpApi(balancer.url(), timeout, tls.context(balancer.certificates()), token.token())
        .withFailover(() -> selectBalancer().url());
  }

  /**
   * Opens a Java client. With a token or a user's certificate, all requests go through the
   * balancer. Otherwise the client uses the balancer only to discover the nodes.
   *
   * @throws CommandFailure if the cluster cannot be reached
   */
  public FlotillaClient connect() {
    Balancer balancer = balancer();
    Optional<CertificateFiles> files = tls.files(balancer.certificates());
    files.filter(each -> !Files.isReadable(each.key())).ifPresent(tls::requireUsable);
    String secret = token.token();
    if (secret == null && files.isEmpty() && needsLogIn(balancer)) {
      throw CommandFailure.failed("The cluster requires a login.", HttpApi.LOGIN_ADVICE);
    }
    FlotillaClientBuilder builder = FlotillaClient.builder(balancer.urls().toArray(String[]::new));
    try {
      builder.timeout(timeout);
    } catch (IllegalArgumentException tooLong) {
      throw CommandFailure.usage("--timeout is at most 10m for this command.", "");
    }
    files.ifPresent(certificates ->
        builder.tls(certificates.authorities(), certificates.certificate(), certificates.key()));
    if (secret != null) {
      builder.token(secret);
    }
    if (files.isEmpty() && "https".equals(balancer.url().getScheme())) {
      tls.authorities().ifPresent(builder::tls);
    }
    try {
      return builder.connect();
    } catch (NotAppliedException e) {
      throw CommandFailure.failed(
          String.valueOf(e.getMessage()),
          e.reason() == Outcome.Reason.INVALID
              ? HttpApi.LOGIN_ADVICE
              : ConnectFailure.of(e)
                  .map(ConnectErrors::advice)
                  .orElse(
                      "https".equals(balancer.url().getScheme()) && files.isEmpty()
                          ? ConnectErrors.advice(ConnectFailure.UNTRUSTED)
                          : ConnectErrors.startAdvice(balancer.url())),
          e);
    }
  }

  /** Returns a connection with a long default timeout, so that a slow failover aborts no copy. */
  public StoreConnection bulkConnection(FlotillaClient client) {
    return StoreConnection.of(client.withTimeout(bulkTimeout()));
  }

  public Duration bulkTimeout() {
    return timeout.equals(DEFAULT_TIMEOUT) ? BULK_TIMEOUT : timeout;
  }

  /**
   * Returns a progress reporter that writes to standard error. With {@code -o json} it prints
   * nothing, because programs then parse standard error too.
   */
  public CopyProgress progress(Terminal terminal, String verb) {
    return json()
        ? CopyProgress.silent()
        : new CopyProgress(verb, System::nanoTime, CopyProgress.LOG_INTERVAL, terminal::printErr);
  }

  /** Connects to the balancer's {@code /v1/exchange}, for watches and the feature level. */
  public ExchangeConnection exchange() {
    return new ExchangeConnection(
        () -> {
          Balancer balancer = balancer();
          String secret = token.token();
          return new Balancers(
              balancer.urls(),
              tls.context(balancer.certificates()),
              secret == null ? null : () -> secret,
              new SecureRandom());
        },
        timeout);
  }

  /** Returns whether the balancer rejects an anonymous request for the cluster's layout. */
  private boolean needsLogIn(Balancer balancer) {
    HttpApi api = new HttpApi(balancer.url(), PROBE_TIMEOUT, tls.context(balancer.certificates()));
    try {
      return api.send("GET", BalancerSource.PATH).status() == 401;
    } catch (CommandFailure noResponse) {
      return false;
    }
  }

  /** Returns the TLS context for the gRPC ports, or null to use the system's trust store. */
  public @Nullable SslContext grpcContext() {
    return tls.grpcContext(balancer().certificates());
  }

  /** Returns the TLS context for the Redis port, or null to use the system's trust store. */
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
   * The balancer to connect to.
   *
   * @param urls {@code url}, followed by fallback URLs from the cluster file
   * @param certificates the admin certificate; empty without TLS, or if only a URL was given
   */
  private record Balancer(URI url, List<String> urls, Optional<CertificateFiles> certificates) {}

  private Balancer balancer() {
    return selected == null ? selectBalancer() : selected;
  }

  private Balancer selectBalancer() {
    Optional<URI> url = cluster.balancer();
    if (url.isPresent()) {
      return new Balancer(url.get(), List.of(url.get().toString()), Optional.empty());
    }
    LocalConfig file = configuredBalancers();
    BalancerSummary live =
        BalancerFinder.of(cluster).find(file.balancers(), _ -> true).orElseThrow();
    // Skip the balancers listed before the live one, because their probes did not succeed.
    List<String> urls =
        Stream.concat(
                Stream.of(live), file.balancers().stream().dropWhile(each -> !each.equals(live)))
            .map(each -> file.scheme() + each.http())
            .distinct()
            .toList();
    selected = new Balancer(ClusterOption.parseUrl(urls.getFirst()), urls, file.certificates());
    return selected;
  }

  /** Returns the {@code host:port} of an API on a live balancer, or empty if none offers it. */
  public Optional<String> addressOf(Function<BalancerSummary, String> port) {
    return BalancerFinder.of(cluster)
        .find(configuredBalancers().balancers(), each -> !port.apply(each).isEmpty())
        .map(port);
  }

  private record LocalConfig(
      List<BalancerSummary> balancers, String scheme, Optional<CertificateFiles> certificates) {}

  /** Returns the local balancers, preferring the {@link ProcessFile}, which parses faster. */
  private LocalConfig configuredBalancers() {
    Optional<ProcessFile> running =
        cluster.file().isPresent() ? Optional.empty() : ProcessFile.read(cluster.directory());
    if (running.isPresent()) {
      var entry = running.get().balancer();
      // Only the addresses matter.
      BalancerSummary summary =
          new BalancerSummary(
              "",
              BalancerSummary.UP,
              0,
              "",
              entry.http(),
              Objects.toString(entry.etcd(), ""),
              Objects.toString(entry.redis(), ""),
              "",
              List.of());
      return new LocalConfig(List.of(summary), running.get().url(""), running.get().adminFiles());
    }
    ClusterConfig config = cluster.config();
    return new LocalConfig(
        ConfiguredBalancers.all(config).stream()
            .map(each -> KnownBalancers.toSummary(each, BalancerSummary.UP))
            .toList(),
        config.scheme(),
        Optional.ofNullable(config.security().tls())
            .map(tlsConfig -> tlsConfig.files(ProcessCredentials.ADMIN)));
  }
}
