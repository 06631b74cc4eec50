package dev.flotilla.client.discovery;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Discovers a cluster's layout from seed addresses. Queries all sources concurrently and takes the
 * first response. If none responds, retries after a pause, in case the cluster is still starting.
 */
public final class Discovery {
  private static final long QUERY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The round trips of a query, including the TCP, TLS and HTTP/2 handshakes. */
  private static final int QUERY_ROUND_TRIPS = 4;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final List<LayoutSource> sources;
  private final @Nullable String clusterId;
  private final RouterEnvironment environment;
  private final Duration timeout;
  private final long deadlineNanos;
  private final CompletableFuture<Layout> found = new CompletableFuture<>();

  /** The URLs of the balancers, from the first source with the layout of the expected cluster. */
  private final CompletableFuture<List<String>> balancers = new CompletableFuture<>();

  /** The reason why each source returned no layout. */
  private final AtomicReferenceArray<String> failures;

  /** The timeout doubles while all sources time out, as the link may have high latency. */
  private volatile long queryTimeoutNanos = QUERY_TIMEOUT_NANOS;

  private volatile boolean allTimedOut;
  private volatile boolean needsLogin;

  private Discovery(
      List<LayoutSource> sources,
      @Nullable String clusterId,
      Duration timeout,
      RouterEnvironment environment) {
    this.sources = List.copyOf(sources);
    this.failures = new AtomicReferenceArray<>(sources.size());
    this.clusterId = clusterId;
    this.timeout = timeout;
    this.environment = environment;
    this.deadlineNanos = environment.ticker().nanoTime() + timeout.toNanos();
  }

  /**
   * Discovers the layout. The future fails with a {@link DiscoveryException} when no source answers
   * in time, or without retries when a source belongs to another cluster or needs a login.
   *
   * @param clusterId id of the expected cluster, or null to accept any
   */
  public static CompletableFuture<Layout> find(
      List<LayoutSource> sources,
      @Nullable String clusterId,
      Duration timeout,
      RouterEnvironment environment) {
    Discovery discovery = new Discovery(sources, clusterId, timeout, environment);
    discovery.queryWithRetries();
    return discovery.found;
  }

  /** Like {@link #find}, but completes with the URLs of the balancers that a node knows. */
  public static CompletableFuture<List<String>> findBalancers(
      List<LayoutSource> nodes,
      @Nullable String clusterId,
      Duration timeout,
      RouterEnvironment environment) {
    Discovery discovery =
        new Discovery(
            nodes.stream().map(CheckedSource::withBalancers).toList(),
            clusterId,
            timeout,
            environment);
    discovery.queryWithRetries();
    return discovery.found.thenCompose(layout -> discovery.balancers);
  }

  /** Like {@link #find}, but queries each source once. */
  public static CompletableFuture<Layout> findOnce(
      List<LayoutSource> sources, String clusterId, RouterEnvironment environment) {
    return findOnce(sources, clusterId, environment, 0);
  }

  /** {@code wanRttNanos} is the round-trip time to sources at other sites, or 0 if unknown. */
  public static CompletableFuture<Layout> findOnce(
      List<LayoutSource> sources,
      String clusterId,
      RouterEnvironment environment,
      long wanRttNanos) {
    long nanos = QUERY_TIMEOUT_NANOS + QUERY_ROUND_TRIPS * wanRttNanos;
    Discovery discovery = new Discovery(sources, clusterId, Duration.ofNanos(nanos), environment);
    discovery.queryTimeoutNanos = nanos;
    var unused = discovery.queryEach().thenRun(discovery::fail);
    return discovery.found;
  }

  private void queryWithRetries() {
    var unused = queryEach().thenRun(this::retryOrFail);
  }

  private CompletableFuture<Void> queryEach() {
    long leftNanos = Math.max(1, deadlineNanos - environment.ticker().nanoTime());
    allTimedOut = true;
    CompletableFuture<?>[] queries = new CompletableFuture<?>[sources.size()];
    Arrays.setAll(queries, i -> query(i, leftNanos));
    return CompletableFuture.allOf(queries);
  }

  private CompletableFuture<Void> query(int i, long leftNanos) {
    LayoutSource source = sources.get(i);
    return source
        .fetch(Duration.ofNanos(Math.min(leftNanos, queryTimeoutNanos)))
        .thenAccept(layout -> onLayout(source, layout))
        .exceptionally(failure -> {
          Throwable cause = failure.getCause() == null ? failure : failure.getCause();
          // A timeout does not replace an earlier failure of this source. The overall deadline may
          // have cut this query short, so the earlier failure is more informative.
          boolean timedOut =
              (cause instanceof DiscoveryException known
                      && known.kind == DiscoveryException.Kind.TIMEOUT)
                  || environment.ticker().nanoTime() - deadlineNanos >= 0;
          if (!timedOut) {
            allTimedOut = false;
          }
          // A client with credentials for the nodes may still get the layout from one of them.
          if (source instanceof CheckedSource
              && cause instanceof DiscoveryException refusal
              && refusal.needsLogin()) {
            needsLogin = true;
          }
          if (failures.get(i) == null || !timedOut) {
            failures.set(i, source + ": " + cause.getMessage());
          }
          return null;
        });
  }

  private void onLayout(LayoutSource source, ClusterLayout layout) {
    if (clusterId != null && !clusterId.equals(layout.getClusterId())) {
      found.completeExceptionally(
          new DiscoveryException(
              "%s belongs to cluster '%s', not to '%s'"
                  .formatted(source, layout.getClusterId(), clusterId),
              DiscoveryException.Kind.OTHER_CLUSTER));
    } else {
      balancers.complete(layout.getBalancersList());
      found.complete(Layout.of(layout));
    }
  }

  private void retryOrFail() {
    if (found.isDone()) {
      return;
    }
    if (needsLogin || environment.ticker().nanoTime() + PAUSE_NANOS >= deadlineNanos) {
      fail();
    } else {
      queryTimeoutNanos =
          allTimedOut
              ? Math.min(2 * queryTimeoutNanos, 4 * QUERY_TIMEOUT_NANOS)
              : QUERY_TIMEOUT_NANOS;
      environment.timer().after(PAUSE_NANOS, this::queryWithRetries);
    }
  }

  private void fail() {
    String reasons =
        IntStream.range(0, sources.size())
            .mapToObj(failures::get)
            .collect(Collectors.joining("; "));
    found.completeExceptionally(
        needsLogin
            ? new DiscoveryException(reasons, DiscoveryException.Kind.NEEDS_LOGIN)
            : new DiscoveryException(
                "no cluster was found within " + timeout.toMillis() + " ms. " + reasons));
  }
}
