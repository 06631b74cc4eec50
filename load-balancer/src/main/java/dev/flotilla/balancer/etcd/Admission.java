package dev.flotilla.balancer.etcd;

import com.google.protobuf.MessageLite;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.gate.Caller;
import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.balancer.gate.RequestKind;
import dev.flotilla.balancer.http.CertificateCheck;
import dev.flotilla.client.routing.TraceParent;
import dev.flotilla.proto.etcd.v3.ElectionGrpc;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.health.v1.HealthGrpc;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates each gRPC call of the etcd API and passes it through admission control. While the
 * call runs, its {@link Permit} is in the gRPC context. A call that exceeds the limits fails with
 * {@code RESOURCE_EXHAUSTED} and etcd's error text.
 */
public final class Admission implements ServerInterceptor {
  /** The permit of the current call. The interceptor closes it. */
  static final Context.Key<Permit> PERMIT = Context.key("flotilla-permit");

  /** Whether the call fails while there is no leader, so that its client tries another address. */
  static final Context.Key<Boolean> NEEDS_LEADER = Context.keyWithDefault("hasleader", false);

  /** Whether the call came through the JSON gateway, so that the response is sent as JSON. */
  public static final Context.Key<Boolean> IN_JSON = Context.keyWithDefault("json", false);

  public static final Status REFUSED =
      Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: too many requests");

  /** The header in which etcd's clients send their token. */
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> TRACE_PARENT =
      Metadata.Key.of(TraceParent.PARENT_HEADER, Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> TRACE_STATE =
      Metadata.Key.of(TraceParent.STATE_HEADER, Metadata.ASCII_STRING_MARSHALLER);

  private static final Set<String> WAITING =
      Set.of(
          WatchGrpc.getWatchMethod().getFullMethodName(),
          HealthGrpc.getWatchMethod().getFullMethodName(),
          LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName(),
          LockGrpc.getLockMethod().getFullMethodName(),
          ElectionGrpc.getCampaignMethod().getFullMethodName(),
          ElectionGrpc.getObserveMethod().getFullMethodName());

  private final Gate gate;

  public Admission(Gate gate) {
    this.gate = gate;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Permit permit;
    try {
      permit =
          admit(
              call.getMethodDescriptor(),
              call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION),
              address(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)),
              token(headers));
    } catch (StatusRuntimeException refusal) {
      call.close(refusal.getStatus(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    try {
      permit.attach(TraceParent.of(headers.get(TRACE_PARENT), headers.get(TRACE_STATE)));
      Context context = context(Context.current(), permit, headers.get(HAS_LEADER));
      return new Admitted<>(Contexts.interceptCall(context, call, headers, next), call, permit);
    } catch (RuntimeException e) {
      end(permit); // no listener exists yet to release the permit
      throw e;
    }
  }

  /**
   * Admits a call. The caller must invoke {@link #end} exactly once when the call is over.
   *
   * @param session the TLS session, or null on a port without TLS
   * @param sentToken the client's authentication token, or null if it sent none
   * @throws StatusRuntimeException if the call is rejected
   */
  public Permit admit(
      MethodDescriptor<?, ?> method,
      @Nullable SSLSession session,
      String address,
      @Nullable String sentToken) {
    AccessRules rules = gate.access().rules();
    // A port with TLS requires a certificate. With authentication enabled, a token is accepted
    // instead.
    if (rules.isOpen() && !CertificateCheck.isCaller(session)) {
      String advice = "show a client certificate, as with --cert and --key";
      throw Status.UNAUTHENTICATED.withDescription(advice).asRuntimeException();
    }
    Level needed = MethodLevels.of(method);
    if (!rules.isKnown() && needed != Level.ANYONE) {
      throw EtcdErrors.noLeader();
    }
    String token = rules.isOpen() || needed == Level.ANYONE ? null : sentToken;
    Optional<Principal> principal =
        token != null
            ? gate.access().identify(rules, token)
            : Optional.ofNullable(CertificateCheck.principal(session));
    Caller caller = gate.connect(address, principal.orElse(null));
    boolean unknownToken = token != null && principal.isEmpty();
    StatusRuntimeException denial = denial(caller, unknownToken, method);
    RequestKind kind = waits(method) ? RequestKind.WAITING : RequestKind.OPERATION;
    Permit permit = denial == null ? gate.enter(caller, kind) : null;
    if (permit == null) {
      gate.disconnect(caller);
      throw denial == null ? REFUSED.asRuntimeException() : denial;
    }
    return permit;
  }

  /**
   * Returns the error for a caller that may not call the method, or null if the call is allowed.
   */
  private @Nullable StatusRuntimeException denial(
      Caller caller, boolean unknownToken, MethodDescriptor<?, ?> method) {
    if (unknownToken) {
      gate.audit().logInRefused(caller, "unknown token");
      // As in etcd, the stream opens and each of its watches is refused. Clients then log in again.
      return method.getFullMethodName().equals(WatchGrpc.getWatchMethod().getFullMethodName())
          ? null
          : EtcdErrors.invalidToken();
    }
    if (gate.permits(caller, MethodLevels.of(method))) {
      return null;
    }
    if (caller.principal() == null) {
      return EtcdErrors.noUser();
    }
    gate.audit().denied(caller, method.getFullMethodName(), List.of());
    return EtcdErrors.permissionDenied();
  }

  public void end(Permit permit) {
    permit.close();
    gate.disconnect(permit.caller());
  }

  /**
   * Returns the gRPC context for an admitted call.
   *
   * @param hasLeader the value of etcd's {@code hasleader} header, or null if it is absent
   */
  public static Context context(Context parent, Permit permit, @Nullable String hasLeader) {
    Context admitted = parent.withValue(PERMIT, permit);
    return "true".equals(hasLeader) ? admitted.withValue(NEEDS_LEADER, true) : admitted;
  }

  private static @Nullable String token(Metadata headers) {
    String token = headers.get(TOKEN);
    return token == null ? headers.get(AUTHORIZATION) : token;
  }

  /** Returns whether calls of this method stay open and mostly wait, as watches do. */
  public static boolean waits(MethodDescriptor<?, ?> method) {
    return WAITING.contains(method.getFullMethodName());
  }

  /** Returns the IP address that identifies a caller with this remote address. */
  public static String address(@Nullable SocketAddress remote) {
    return remote instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress()
        : "unknown";
  }

  private final class Admitted<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private final Permit permit;

    /**
     * Whether the client sends a single message. Request streams consist of many small messages, so
     * this listener neither charges memory nor rechecks permissions for them.
     */
    private final boolean oneRequest;

    private boolean refused;

    Admitted(ServerCall.Listener<Q> service, ServerCall<Q, ?> call, Permit permit) {
      super(service);
      this.call = call;
      this.permit = permit;
      this.oneRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
    }

    @Override
    public void onMessage(Q message) {
      if (oneRequest
          && message instanceof MessageLite sized
          && !permit.receive(sized.getSerializedSize())) {
        refused = true;
        call.close(REFUSED, new Metadata());
      }
      if (!refused) {
        super.onMessage(message);
      }
    }

    @Override
    public void onHalfClose() {
      // Checks again: the call executes now, possibly long after its headers were admitted.
      Level needed = MethodLevels.of(call.getMethodDescriptor());
      if (!refused && oneRequest && !permit.permissions().includes(needed)) {
        refused = true;
        call.close(EtcdErrors.invalidToken().getStatus(), new Metadata());
      }
      if (!refused) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      try {
        super.onCancel();
      } finally {
        end(permit);
      }
    }

    @Override
    public void onComplete() {
      try {
        super.onComplete();
      } finally {
        end(permit);
      }
    }
  }
}
