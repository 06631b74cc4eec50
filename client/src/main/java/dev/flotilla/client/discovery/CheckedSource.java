package dev.flotilla.client.discovery;

import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A source that fails if its layout is of no use to this client. */
public final class CheckedSource implements LayoutSource {
  private final LayoutSource source;
  private final Function<ClusterLayout, Optional<DiscoveryException>> check;

  private CheckedSource(
      LayoutSource source, Function<ClusterLayout, Optional<DiscoveryException>> check) {
    this.source = source;
    this.check = check;
  }

  /** Wraps a source for a client that calls the nodes, and does not have the cluster's secret. */
  public static LayoutSource withoutSecret(LayoutSource source) {
    return new CheckedSource(
        source,
        layout ->
            layout.getSecretRequired()
                ? Optional.of(
                    new DiscoveryException(
                        ClusterSecret.ADVICE, DiscoveryException.Kind.NEEDS_LOGIN))
                : Optional.empty());
  }

  /** Wraps a node for a client that looks for balancers. */
  static LayoutSource withBalancers(LayoutSource node) {
    return new CheckedSource(
        node,
        layout ->
            layout.getBalancersCount() == 0
                ? Optional.of(
                    new DiscoveryException(
                        "only balancers take a token, and this node knows none; name one as"
                            + " http://host:port"))
                : Optional.empty());
  }

  @Override
  public CompletableFuture<ClusterLayout> fetch(Duration timeout) {
    return source
        .fetch(timeout)
        .thenCompose(layout ->
            check
                .apply(layout)
                .map(CompletableFuture::<ClusterLayout>failedFuture)
                .orElseGet(() -> CompletableFuture.completedFuture(layout)));
  }

  @Override
  public String toString() {
    return source.toString();
  }
}
