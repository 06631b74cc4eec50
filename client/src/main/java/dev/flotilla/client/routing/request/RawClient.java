package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.Layout;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests that the public API lacks over a client's connections, for Flotilla's command-line
 * tools. The client registers an accessor, like the JDK's {@code SharedSecrets}, so that none of
 * this becomes part of its exported package.
 */
public abstract class RawClient {
  private static volatile @Nullable Function<Object, RawClient> accessor;

  public static void register(Function<Object, RawClient> ofClient) {
    accessor = ofClient;
  }

  /** Returns the raw interface of a {@code FlotillaClient}, whose timeout applies. */
  public static RawClient of(Object client) {
    return Objects.requireNonNull(accessor).apply(client);
  }

  public abstract CompletableFuture<KvAnswer> send(KvRequest request);

  public abstract List<CompletableFuture<KvAnswer>> sendAll(List<KvRequest> requests);

  /** Returns whether {@link #sendAll} puts several writes into one log entry. */
  public abstract boolean combinesWrites();

  public abstract Layout layout();
}
