package dev.flotilla.common.net;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/** Makes a call's connection attributes available to service methods. */
public final class CallAttributes implements ServerInterceptor {
  private static final Context.Key<Attributes> KEY =
      Context.keyWithDefault("attributes", Attributes.EMPTY);

  /** The attributes of the call that is starting on this thread. */
  public static Attributes current() {
    return KEY.get();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return Contexts.interceptCall(
        Context.current().withValue(KEY, call.getAttributes()), call, headers, next);
  }
}
