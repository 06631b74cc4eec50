package dev.flotilla.client.exchange;

import com.google.protobuf.ByteString;
import dev.flotilla.client.connection.BalancerUrls;
import dev.flotilla.client.connection.TlsFailures;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.ExchangeHeader;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP client for the balancers that the user configured. Each request is an exchange: a batch
 * of calls, answered by a stream of responses. The client uses one balancer until that fails, and
 * then fails over to the next. Thread-safe.
 */
public final class Balancers implements AutoCloseable {
  private static final long MIN_HEADER_TIMEOUT_NANOS = 1_000_000_000L;

  /**
   * The longest wait for response headers before failing over. The request may be renewing the
   * lease of a distributed lock, and must then reach another balancer before the lease expires.
   */
  private static final long MAX_HEADER_TIMEOUT_NANOS = 3_000_000_000L;

  /** The time to upload a byte at 250 kB per second. */
  private static final long NANOS_PER_BYTE = 4_000;

  private static final int MAX_ERROR_BODY_BYTES = 2_048;

  private static final Pattern TOKEN = Pattern.compile("\\p{Graph}+");

  private final List<URI> addresses;
  private final List<URI> routes;
  private final @Nullable Supplier<String> token;
  private final HttpClient http;
  private final AtomicInteger current;

  /**
   * The threads that read responses. They are platform threads, because an application that
   * saturates the virtual thread scheduler would otherwise delay lease renewals.
   */
  private final ExecutorService threads =
      Executors.newCachedThreadPool(
          Thread.ofPlatform().daemon().name("flotilla-client-http").factory());

  /**
   * Creates a client that starts with a random balancer.
   *
   * @param addresses the configured addresses, of which only HTTP and HTTPS URLs are used
   * @param tls the TLS context, or null to trust the system's certificate authorities
   * @param token supplies the bearer token for each request, or null to send none
   * @throws IllegalArgumentException when there is no balancer URL, or a URL is malformed
   */
  public Balancers(
      List<String> addresses,
      @Nullable SSLContext tls,
      @Nullable Supplier<String> token,
      RandomGenerator random) {
    this.addresses = addresses.stream().filter(Balancers::isAddress).map(Balancers::parse).toList();
    if (this.addresses.isEmpty()) {
      throw new IllegalArgumentException(
          "only balancers take a token or a user's certificate; name one as http://host:port or"
              + " https://host:port instead of "
              + String.join(", ", addresses));
    }
    this.routes =
        this.addresses.stream().map(url -> BalancerUrls.of(url, CallFormat.PATH)).toList();
    this.token = token;
    this.current = new AtomicInteger(random.nextInt(this.addresses.size()));
    HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    this.http = (tls == null ? builder : builder.sslContext(tls)).build();
  }

  private static boolean isAddress(String address) {
    return address.startsWith("http://") || address.startsWith("https://");
  }

  private static URI parse(String address) {
    URI uri = URI.create(address);
    if (uri.getHost() == null) {
      throw new IllegalArgumentException("expected http://host:port, found " + address);
    }
    return uri;
  }

  /** Strips the token, or throws {@code IllegalArgumentException} without revealing the token. */
  public static String checkedToken(String text) {
    String stripped = text.strip();
    if (!TOKEN.matcher(stripped).matches()) {
      throw new IllegalArgumentException("a token is one word of printable ASCII characters");
    }
    return stripped;
  }

  /** Returns the index of the balancer in use. */
  int current() {
    return current.get();
  }

  /** Switches to the next balancer, unless a concurrent failure has already done so. */
  void failOver(int balancer) {
    current.compareAndSet(balancer, (balancer + 1) % addresses.size());
  }

  /** Runs a blocking task, which cancelling interrupts. Does nothing after {@link #close}. */
  Future<?> start(Runnable task) {
    try {
      return threads.submit(task);
    } catch (RejectedExecutionException closed) {
      return CompletableFuture.completedFuture(null);
    }
  }

  /**
   * Sends calls, blocks until the balancer has admitted the request, and returns the response
   * stream. {@code leftNanos} is the time until the latest deadline of the calls.
   */
  InputStream send(int balancer, ExchangeHeader header, List<Call> calls, long leftNanos)
      throws ExchangeException, IOException, InterruptedException {
    ByteString.Output body = ByteString.newOutput();
    header.writeDelimitedTo(body);
    for (Call call : calls) {
      call.writeDelimitedTo(body);
    }
    HttpRequest.Builder request =
        HttpRequest.newBuilder(routes.get(balancer))
            .timeout(headerTimeout(leftNanos).plusNanos(NANOS_PER_BYTE * body.size()))
            .header("Content-Type", CallFormat.CONTENT_TYPE)
            .POST(HttpRequest.BodyPublishers.ofByteArray(body.toByteString().toByteArray()));
    if (token != null) {
      request.header("Authorization", "Bearer " + nextToken(token));
    }
    HttpResponse<InputStream> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
    String type = response.headers().firstValue("Content-Type").orElse("");
    if (response.statusCode() == 200 && type.equals(CallFormat.CONTENT_TYPE)) {
      return response.body();
    }
    try (InputStream errorBody = response.body()) {
      String text = new String(errorBody.readNBytes(MAX_ERROR_BODY_BYTES), StandardCharsets.UTF_8);
      throw httpFailure(addresses.get(balancer), response.statusCode(), text);
    }
  }

  /**
   * Returns how long to wait for response headers. A healthy balancer sends them immediately, and
   * the wait for an unresponsive one must leave time to try the next.
   */
  private Duration headerTimeout(long leftNanos) {
    return Duration.ofNanos(
        addresses.size() == 1
            ? Math.max(MIN_HEADER_TIMEOUT_NANOS, leftNanos)
            : Math.clamp(leftNanos / 3, MIN_HEADER_TIMEOUT_NANOS, MAX_HEADER_TIMEOUT_NANOS));
  }

  private static String nextToken(Supplier<String> supplier) throws ExchangeException {
    try {
      return checkedToken(supplier.get());
    } catch (RuntimeException e) {
      throw new ExchangeException(
          FailureCode.UNAVAILABLE, /* outcomeUnknown= */ false, "there is no token: " + e);
    }
  }

  private static ExchangeException httpFailure(URI address, int status, String errorBody) {
    Optional<String> given = ProblemJson.member(errorBody, "detail");
    String detail = given.orElse("this is not a Flotilla balancer");
    return switch (status) {
      case 401, 403 ->
          new ExchangeException(
              FailureCode.FORBIDDEN,
              /* outcomeUnknown= */ false,
              status == 403 && given.isPresent() ? detail : "permission denied: " + detail);
      case 413 ->
          new ExchangeException(
              FailureCode.TOO_LARGE,
              /* outcomeUnknown= */ false,
              "the request is too large for " + address);
      case 429 ->
          new ExchangeException(
              FailureCode.OVERLOADED, /* outcomeUnknown= */ false, address + " is overloaded");
      default -> {
        String reason =
            switch (status) {
              case 404, 405 -> "this is not a Flotilla balancer";
              case 502, 503, 504 -> "it is not ready, or a proxy cannot reach it";
              default -> detail;
            };
        // A proxy may have passed the request on before it gave up.
        boolean outcomeUnknown =
            status / 100 != 4
                && !ProblemJson.member(errorBody, "outcome").orElse("").equals("not_applied");
        yield new ExchangeException(
            FailureCode.UNAVAILABLE,
            outcomeUnknown,
            address + ": " + reason + " (HTTP " + status + ")");
      }
    };
  }

  /** Converts a connection failure to the failure of the calls that have no response yet. */
  ExchangeException connectionFailure(int balancer, Exception failure) {
    boolean unsent =
        failure instanceof ConnectException
            || failure instanceof HttpConnectTimeoutException
            || failure instanceof SSLHandshakeException;
    String reason =
        switch (failure) {
          case ConnectException refused -> "nothing listens there";
          case HttpTimeoutException timeout -> "no answer in time";
          default ->
              TlsFailures.describe(failure)
                  .or(() -> Optional.ofNullable(failure.getMessage()))
                  .orElse("the connection broke");
        };
    return new ExchangeException(
        FailureCode.UNAVAILABLE, !unsent, addresses.get(balancer) + ": " + reason);
  }

  @Override
  public void close() {
    threads.shutdownNow();
    http.shutdownNow();
  }
}
