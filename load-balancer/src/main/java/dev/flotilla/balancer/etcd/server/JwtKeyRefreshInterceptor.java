package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.common.net.Network;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCall.Listener;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delays the admission of a gRPC call whose JSON Web Token is signed with an unknown key, until the
 * issuer's keys have been refreshed.
 */
record JwtKeyRefreshInterceptor(AccessControl access, Network network)
    implements ServerInterceptor {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  @Override
  public <Q, A> Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String token =
        access.rules().isAuthDisabled()
            ? null
            : headers.get(headers.containsKey(TOKEN) ? TOKEN : AUTHORIZATION);
    CompletableFuture<Void> keys = token == null ? null : access.awaitJwtKeys(token);
    if (keys == null) {
      return next.startCall(call, headers);
    }
    BufferingListener<Q> delayed = new BufferingListener<>();
    Runnable start = () -> delayed.start(next.startCall(call, headers));
    var _ = keys.thenRunAsync(Context.current().wrap(start), network.currentLoop());
    return delayed;
  }

  /**
   * Buffers a call's events until the call has started. The buffer stays small, because no message
   * arrives before the service requests it. Runs on the call's event loop.
   */
  private static final class BufferingListener<Q> extends Listener<Q> {
    private final Queue<Consumer<Listener<Q>>> events = new ArrayDeque<>();
    private @Nullable Listener<Q> service;

    void start(Listener<Q> started) {
      // Delivering an event may trigger another, which must queue behind the earlier events.
      while (!events.isEmpty()) {
        events.remove().accept(started);
      }
      service = started;
    }

    private void forward(Consumer<Listener<Q>> event) {
      if (service == null) {
        events.add(event);
      } else {
        event.accept(service);
      }
    }

    @Override
    public void onMessage(Q message) {
      forward(listener -> listener.onMessage(message));
    }

    @Override
    public void onHalfClose() {
      forward(Listener::onHalfClose);
    }

    @Override
    public void onCancel() {
      forward(Listener::onCancel);
    }

    @Override
    public void onComplete() {
      forward(Listener::onComplete);
    }

    @Override
    public void onReady() {
      forward(Listener::onReady);
    }
  }
}
