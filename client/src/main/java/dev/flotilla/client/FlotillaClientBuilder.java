package dev.flotilla.client;

import dev.flotilla.client.exchange.Balancers;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.common.text.Urls;
import dev.flotilla.common.tls.CertificateFiles;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Configures and connects a {@link FlotillaClient}. */
public final class FlotillaClientBuilder {
  static final Duration MAX_TIMEOUT = Duration.ofMinutes(10);

  static {
    OptionalLogging.initializeSlf4jQuietly();
  }

  private final List<String> addresses;
  private Duration timeout = Duration.ofSeconds(5);
  private Duration connectTimeout = Duration.ofSeconds(10);
  private @Nullable String clusterId;
  private @Nullable CertificateFiles files;
  private @Nullable Path trustedAuthorities;
  private @Nullable Supplier<String> token;
  private @Nullable Path secretFile;
  private boolean throughBalancers;
  private RequestTracer tracer = TracedCall.NONE;

  FlotillaClientBuilder(List<String> addresses) {
    if (addresses.isEmpty()) {
      throw new IllegalArgumentException("name a node (host:port) or balancer (http://host:port)");
    }
    if (addresses.stream().anyMatch(Urls::hasUserInfo)) {
      throw new IllegalArgumentException(
          "an address must not have a user or a password; log in with token()");
    }
    this.addresses = addresses;
  }

  /**
   * Sets how long a request may take, including retries. The default is 5 seconds; a leader
   * election takes less than a second.
   *
   * {@snippet :
   * FlotillaClient client =
   *     FlotillaClient.builder("127.0.0.1:7001").timeout(Duration.ofSeconds(1)).connect();
   * }
   *
   * @param newTimeout up to 10 minutes
   */
  public FlotillaClientBuilder timeout(Duration newTimeout) {
    checkedNanos(newTimeout);
    timeout = newTimeout;
    return this;
  }

  /**
   * Sets how long {@link #connect} tries to find the cluster. The default is 10 seconds.
   *
   * {@snippet :
   * FlotillaClient client =
   *     FlotillaClient.builder("127.0.0.1:7001").connectTimeout(Duration.ofMinutes(1)).connect();
   * }
   *
   * @param newTimeout up to 10 minutes
   */
  public FlotillaClientBuilder connectTimeout(Duration newTimeout) {
    checkedNanos(newTimeout);
    connectTimeout = newTimeout;
    return this;
  }

  /**
   * Connects to the cluster with this id only, so that a wrong address fails immediately. By
   * default the client accepts any cluster.
   *
   * {@snippet :
   * FlotillaClient client =
   *     FlotillaClient.builder("127.0.0.1:7001").clusterId("production").connect();
   * }
   */
  public FlotillaClientBuilder clusterId(String id) {
    clusterId = id;
    return this;
  }

  /**
   * Connects with TLS, which a cluster with certificates requires. {@code flotilla cert create
   * client/NAME} creates the files. The client reloads them when they change. A certificate for
   * {@code user/NAME} implies {@link #throughBalancers}, because the balancers check a user's
   * permissions, whereas a {@code client} may access every key.
   *
   * {@snippet :
   * Path tls = Path.of("tls");
   * FlotillaClient client =
   *     FlotillaClient.builder("10.0.0.1:7001")
   *         .tls(tls.resolve("ca.crt"), tls.resolve("client-shop.crt"), tls.resolve("client-shop.key"))
   *         .connect();
   * }
   *
   * @param authorities PEM file with the certificate authorities to trust
   * @param certificate PEM file with the certificate of this program
   * @param key PEM file with its key
   */
  public FlotillaClientBuilder tls(Path authorities, Path certificate, Path key) {
    files =
        new CertificateFiles(authorities, certificate, key, authorities.resolveSibling("ca.crl"));
    trustedAuthorities = null;
    return this;
  }

  /**
   * Trusts these certificate authorities at {@code https://} addresses, instead of the system's.
   * This method is for a client with a {@link #token(String)} and no certificate, and implies
   * {@link #throughBalancers}. The file is read once.
   *
   * {@snippet :
   * FlotillaClient client =
   *     FlotillaClient.builder("https://10.0.0.1:8080")
   *         .tls(Path.of("ca.crt"))
   *         .token(System.getenv("FLOTILLA_TOKEN"))
   *         .connect();
   * }
   *
   * @param authorities PEM file with the certificate authorities to trust
   */
  public FlotillaClientBuilder tls(Path authorities) {
    files = null;
    trustedAuthorities = authorities;
    return this;
  }

  /**
   * Authenticates with a user's token or a JSON Web Token, which implies {@link #throughBalancers}.
   * The client has that user's permissions and limits. If all addresses are those of nodes, the
   * client asks them for the balancers.
   *
   * {@snippet :
   * FlotillaClient client =
   *     FlotillaClient.builder("http://127.0.0.1:8080").token(System.getenv("FLOTILLA_TOKEN")).connect();
   * }
   *
   * @throws IllegalArgumentException when the text cannot be a token
   */
  public FlotillaClientBuilder token(String secret) {
    String checked = Balancers.checkedToken(Objects.requireNonNull(secret, "the token is null"));
    return token(() -> checked);
  }

  /**
   * Like {@link #token(String)}, for a token that is replaced while the client runs.
   *
   * {@snippet :
   * FlotillaClient client =
   *     FlotillaClient.builder("http://127.0.0.1:8080").token(() -> System.getProperty("jwt")).connect();
   * }
   *
   * @param current supplies the token; called before each HTTP request, by several threads, so it
   *     should keep the token in memory
   */
  public FlotillaClientBuilder token(Supplier<String> current) {
    token = Objects.requireNonNull(current, "the token is null");
    return this;
  }

  /**
   * Proves the cluster's secret to the nodes, which require that of a client without a certificate
   * while access control is on. The secret gives all keys and the control of the cluster, so prefer
   * a {@link #token(String)}. The client reloads the file when it changes.
   *
   * {@snippet :
   * FlotillaClient client =
   *     FlotillaClient.builder("127.0.0.1:7001")
   *         .secretFile(Path.of("flotilla-data/cluster.secret"))
   *         .connect();
   * }
   *
   * @param file a copy of {@code cluster.secret} from a server's data directory
   */
  public FlotillaClientBuilder secretFile(Path file) {
    secretFile = Objects.requireNonNull(file, "the file is null");
    return this;
  }

  /**
   * Sends all requests to balancers: those among the addresses, or else those that the nodes name.
   * The client stays with one balancer until it fails; a write that is retried at another balancer
   * takes effect once. A token or a user's certificate implies this.
   *
   * {@snippet :
   * FlotillaClient client =
   *     FlotillaClient.builder("http://10.0.0.1:8080", "http://10.0.0.2:8080")
   *         .throughBalancers()
   *         .connect();
   * }
   */
  public FlotillaClientBuilder throughBalancers() {
    throughBalancers = true;
    return this;
  }

  /**
   * Sets the tracer that creates a span for each request made within a trace. A balancer that also
   * exports traces adds a child span. By default nothing is traced.
   *
   * {@snippet :
   * var openTelemetry = io.opentelemetry.api.GlobalOpenTelemetry.get();
   * FlotillaClient client =
   *     FlotillaClient.builder("127.0.0.1:7001")
   *         .tracer(dev.flotilla.client.opentelemetry.OpenTelemetryTracer.of(openTelemetry))
   *         .connect();
   * }
   */
  public FlotillaClientBuilder tracer(RequestTracer newTracer) {
    tracer = Objects.requireNonNull(newTracer, "the tracer is null");
    return this;
  }

  /**
   * Discovers the cluster and returns a connected client.
   *
   * {@snippet :
   * FlotillaClient client = FlotillaClient.builder("127.0.0.1:7001").connect();
   * }
   *
   * @throws IllegalArgumentException when an address is malformed, or a balancer is needed and none
   *     is named
   * @throws UncheckedIOException when a file of {@link #tls} or {@link #secretFile} is missing or
   *     wrong
   * @throws NotAppliedException when no cluster is found, or one with another id, or the token is
   *     refused, or the cluster needs a login
   */
  public FlotillaClient connect() {
    return new FlotillaClient(
        new ClientRuntime(
            new ConnectionSettings(
                addresses,
                clusterId,
                connectTimeout,
                files,
                trustedAuthorities,
                token,
                secretFile,
                throughBalancers),
            tracer),
        new CallOptions(checkedNanos(timeout), null),
        /* ownsRuntime= */ true);
  }

  /**
   * Validates a timeout and converts it to nanoseconds.
   *
   * @throws IllegalArgumentException when the timeout is not positive or more than 10 minutes
   */
  static long checkedNanos(Duration timeout) {
    if (!timeout.isPositive() || timeout.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException(
          "a timeout must be positive and at most " + MAX_TIMEOUT + ": " + timeout);
    }
    return timeout.toNanos();
  }
}
