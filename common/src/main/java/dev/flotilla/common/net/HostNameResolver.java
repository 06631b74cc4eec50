package dev.flotilla.common.net;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Resolves host names with no cache but Java's. gRPC's own resolver keeps an address for 30
 * seconds, in which a restarted pod has long got another, and rejects names that are invalid in a
 * URI, such as the {@code stack_n1} of a container network.
 */
final class HostNameResolver extends NameResolver {
  private static final String SCHEME = "flotilla-host";

  private final String host;
  private final int port;
  private final Executor executor;
  private final AtomicBoolean resolving = new AtomicBoolean();
  private @Nullable Listener2 listener;

  private HostNameResolver(String host, int port, Executor executor) {
    this.host = host;
    this.port = port;
    this.executor = executor;
  }

  /** Returns an address's gRPC target string. {@link Provider} must be registered with gRPC. */
  static String target(NodeAddress address) {
    return SCHEME + ":///" + address;
  }

  @Override
  public String getServiceAuthority() {
    // Nodes ignore the authority, but a service mesh may route by it.
    return URI.create("//" + host).getHost() == null ? "node" : host + ":" + port;
  }

  @Override
  public void start(Listener2 newListener) {
    listener = newListener;
    refresh();
  }

  @Override
  public void refresh() {
    Listener2 current = listener;
    if (current != null && resolving.compareAndSet(false, true)) {
      executor.execute(() -> {
        ResolutionResult result;
        try {
          result = resolve();
        } finally {
          resolving.set(false);
        }
        current.onResult(result);
      });
    }
  }

  private ResolutionResult resolve() {
    StatusOr<List<EquivalentAddressGroup>> addresses;
    try {
      addresses =
          StatusOr.fromValue(
              Arrays.stream(InetAddress.getAllByName(host))
                  .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, port)))
                  .toList());
    } catch (UnknownHostException e) {
      addresses =
          StatusOr.fromStatus(
              Status.UNAVAILABLE.withDescription("unknown host " + host).withCause(e));
    }
    return ResolutionResult.newBuilder().setAddressesOrError(addresses).build();
  }

  @Override
  public void shutdown() {
    listener = null;
  }

  static final class Provider extends NameResolverProvider {
    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return 5;
    }

    @Override
    public String getDefaultScheme() {
      return SCHEME;
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, Args args) {
      if (!SCHEME.equals(target.getScheme())) {
        return null;
      }
      NodeAddress address = NodeAddress.parse(target.getPath().substring(1));
      Executor executor = args.getOffloadExecutor();
      return new HostNameResolver(
          address.host(), address.port(), executor == null ? Runnable::run : executor);
    }
  }
}
