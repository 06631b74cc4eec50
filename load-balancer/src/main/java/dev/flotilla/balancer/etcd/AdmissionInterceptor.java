package dev.flotilla.balancer.etcd;

import com.google.protobuf.MessageLite;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.balancer.admission.LargeBody;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.http.CertificateCheck;
import dev.flotilla.client.routing.TraceParent;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.proto.etcd.v3.ElectionGrpc;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.health.v1.HealthGrpc;
import dev.flotilla.proto.mvcc.v1.PutRequest;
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
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates each gRPC call of the etcd API and passes it through admission control. While the
 * call runs, its {@link Permit} is in the gRPC context. A call that exceeds the limits fails with
 * {@code RESOURCE_EXHAUSTED} and etcd's error text.
 */
public final class AdmissionInterceptor implements ServerInterceptor {
  /** The permit of the current call. The interceptor closes it. */
  static final Context.Key<Permit> PERMIT = Context.key("flotilla-permit");

  /** Whether the call fails while there is no leader, so that its client tries another address. */
  static final Context.Key<Boolean> NEEDS_LEADER = Context.keyWithDefault("hasleader", false);

  /** Whether the call came through the JSON gateway, so that the response is sent as JSON. */
  public static final Context.Key<Boolean> IN_JSON = Context.keyWithDefault("json", false);

  /**
   * Receives the permit of a call that may send one large request. The transport binds it while it
   * opens a stream, because grpc-java does not say which stream a call belongs to.
   */
  public static final ScopedValue<Consumer<Permit>> ON_ADMITTED = ScopedValue.newInstance();

  /** The {@linkplain dev.flotilla.memory.MemoryPlan#destinationLimit destination} of all calls. */
  public static final String DESTINATION = "etcd";

  public static final Status TOO_MANY_REQUESTS =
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

  private static final Set<String> LONG_LIVED_METHODS =
      Set.of(
          WatchGrpc.getWatchMethod().getFullMethodName(),
          HealthGrpc.getWatchMethod().getFullMethodName(),
          LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName(),
          LockGrpc.getLockMethod().getFullMethodName(),
          ElectionGrpc.getCampaignMethod().getFullMethodName(),
          ElectionGrpc.getObserveMethod().getFullMethodName());

  /** The estimated heap of a long-lived call, without its watches. */
  public static final int STREAM_BYTES = 2 << 10;

  private final AdmissionControl admission;

  public AdmissionInterceptor(AdmissionControl admission) {
    this.admission = admission;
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
      permit.setContext(TraceParent.of(headers.get(TRACE_PARENT), headers.get(TRACE_STATE)));
      MethodDescriptor<Q, A> method = call.getMethodDescriptor();
      if (ON_ADMITTED.isBound()
          && method.getType().clientSendsOneMessage()
          && MethodPrivileges.of(method) != Privilege.ANYONE) {
        ON_ADMITTED.get().accept(permit);
      }
      Context context = context(Context.current(), permit, headers.get(HAS_LEADER));
      return new AdmittedCallListener<>(
          Contexts.interceptCall(context, call, headers, next), call, permit);
    } catch (RuntimeException e) {
      release(permit); // no listener exists yet to release the permit
      throw e;
    }
  }

  /**
   * Admits a call. The permit must be passed to {@link #release} exactly once when the call is
   * over.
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
    AccessRules rules = admission.access().rules();
    // A TLS port requires a certificate or, with authentication enabled, a token.
    if (rules.isAuthDisabled() && !CertificateCheck.isAcceptedClient(session)) {
      String advice = "show a client certificate, as with --cert and --key";
      throw Status.UNAUTHENTICATED.withDescription(advice).asRuntimeException();
    }
    Privilege needed = MethodPrivileges.of(method);
    // The balancer cannot authorize calls until it has read the users and roles from the cluster.
    if (!rules.isLoaded() && needed != Privilege.ANYONE) {
      throw EtcdErrors.noLeader();
    }
    String token = rules.isAuthDisabled() || needed == Privilege.ANYONE ? null : sentToken;
    Optional<Principal> principal =
        token != null
            ? admission.access().identifyAtEtcdPort(rules, token)
            : Optional.ofNullable(CertificateCheck.principal(session));
    // Tracks the resource usage of this user, or anonymous address, until disconnect().
    Caller caller = admission.connect(address, principal.orElse(null));
    boolean unknownToken = token != null && principal.isEmpty();
    StatusRuntimeException denial = accessError(caller, unknownToken, method);
    Permit permit = admission.newUncountedPermit(caller);
    if (denial != null
        || !(isLongLived(method) ? permit.tryStartWaiting(STREAM_BYTES) : permit.tryStart(0))) {
      admission.disconnect(caller);
      throw denial == null ? TOO_MANY_REQUESTS.asRuntimeException() : denial;
    }
    return permit;
  }

  /** Returns the error for a caller that may not call the method, or null if it may. */
  private @Nullable StatusRuntimeException accessError(
      Caller caller, boolean unknownToken, MethodDescriptor<?, ?> method) {
    if (unknownToken) {
      admission.audit().logFailedLogin(caller, "unknown token");
      // As in etcd, the stream opens and each of its watches is refused. Clients then log in again.
      return method.getFullMethodName().equals(WatchGrpc.getWatchMethod().getFullMethodName())
          ? null
          : EtcdErrors.invalidToken();
    }
    if (admission.permits(caller, MethodPrivileges.of(method))) {
      return null;
    }
    if (caller.principal() == null) {
      return EtcdErrors.noUser();
    }
    admission.audit().logDenial(caller, method.getFullMethodName(), List.of());
    return EtcdErrors.permissionDenied();
  }

  /** Reserves what a received request and its small response still need, or returns false. */
  static boolean tryReserve(Permit permit, MessageLite request) {
    int bytes = request.getSerializedSize();
    boolean returnsNoValue = request instanceof PutRequest put && !put.getPrevKv();
    return permit.tryCharge(returnsNoValue ? bytes : Math.max(bytes, Permit.VALUE_BYTES))
        && (bytes <= AdmissionControl.SMALL_BYTES
            || permit.hasLargeBody()
            || new LargeBody(permit, DESTINATION, bytes).tryReserve(bytes));
  }

  public void release(Permit permit) {
    permit.clientWait().onClientLeft(Presence.GAVE_UP); // gRPC cannot send and close
    permit.close();
    admission.disconnect(permit.caller());
  }

  /** Returns an admitted call's gRPC context, given etcd's {@code hasleader} header or null. */
  public static Context context(Context parent, Permit permit, @Nullable String hasLeader) {
    Context admitted = parent.withValue(PERMIT, permit);
    return "true".equals(hasLeader) ? admitted.withValue(NEEDS_LEADER, true) : admitted;
  }

  private static @Nullable String token(Metadata headers) {
    String token = headers.get(TOKEN);
    return token == null ? headers.get(AUTHORIZATION) : token;
  }

  /** Returns whether calls of this method stay open and mostly wait, as watches do. */
  public static boolean isLongLived(MethodDescriptor<?, ?> method) {
    return LONG_LIVED_METHODS.contains(method.getFullMethodName());
  }

  /** Returns the IP address that identifies a caller with this remote address. */
  public static String address(@Nullable SocketAddress remote) {
    return remote instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress()
        : "unknown";
  }

  private final class AdmittedCallListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private final Permit permit;

    /**
     * Whether the client sends a single message. Request streams consist of many small messages, so
     * this listener neither charges memory nor rechecks permissions for them.
     */
    private final boolean oneRequest;

    private boolean refused;

    AdmittedCallListener(ServerCall.Listener<Q> service, ServerCall<Q, ?> call, Permit permit) {
      super(service);
      this.call = call;
      this.permit = permit;
      this.oneRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
    }

    @Override
    public void onMessage(Q message) {
      if (oneRequest && message instanceof MessageLite sized && !tryReserve(permit, sized)) {
        refused = true;
        call.close(TOO_MANY_REQUESTS, new Metadata());
      }
      if (!refused) {
        super.onMessage(message);
      }
    }

    @Override
    public void onHalfClose() {
      // Checks again: the call executes now, possibly long after its headers were admitted.
      Privilege needed = MethodPrivileges.of(call.getMethodDescriptor());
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
        release(permit);
      }
    }

    @Override
    public void onComplete() {
      try {
        super.onComplete();
      } finally {
        release(permit);
      }
    }
  }
}
