package dev.flotilla.raft.transport;

import com.google.protobuf.ByteString;
import dev.flotilla.common.net.CallAttributes;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.tls.CertificateIdentity.Role;
import dev.flotilla.proto.client.v1.AuthenticationGrpc;
import dev.flotilla.proto.client.v1.ChallengeReply;
import dev.flotilla.proto.client.v1.ChallengeRequest;
import dev.flotilla.proto.raft.v1.PeerGrpc;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A node's side of the proofs of the {@link ClusterSecret}. While the secret is required, a caller
 * without it may do only what a certificate of the role {@code monitor} may. Calls are checked when
 * they start, so the requests of a stream cost nothing. Thread-safe.
 */
public final class SecretCheck extends ServerTransportFilter implements ServerInterceptor {
  /** Whom a node serves without the secret, from the most to the fewest. */
  public enum Mode {
    /** Everybody, because access control is off or certificates decide. */
    OPEN,

    /** Raft peers, which the node needs to confirm that access control is still off. */
    PEERS_ONLY,

    /** Nobody, until the node has learned whether access control is on. */
    UNDECIDED,

    /** Nobody, because access control is on. */
    REQUIRED
  }

  private static final Attributes.Key<Connection> CONNECTION = Attributes.Key.create("connection");
  private static final Context.Key<Boolean> PROVED = Context.keyWithDefault("proved", false);

  private static final class Connection {
    /** Set by the first challenge. */
    volatile @Nullable ByteString nonce;
  }

  /** A connection with calls that lack a proof. The mode is the last that admits them all. */
  private record Unproved(Attributes connection, Mode lastMode) {}

  private final Network network;
  private final NodeAddress advertised;

  // Both are written only while synchronized on this object.
  private final Map<Connection, Unproved> unproved = new HashMap<>();
  private volatile Mode mode = Mode.OPEN;

  /**
   * Creates an open check of the network's secret, for the node that others call by this address.
   */
  public SecretCheck(Network network, NodeAddress advertised) {
    this.network = network;
    this.advertised = advertised;
  }

  public Mode mode() {
    return mode;
  }

  /** Changes the mode, and closes the connections whose calls the new one would not admit. */
  public synchronized void setMode(Mode next) {
    mode = next;
    // Closing a connection may remove it from the map at once.
    unproved.values().stream()
        .filter(each -> each.lastMode().compareTo(next) < 0)
        .toList()
        .forEach(each -> network.disconnect(each.connection()));
  }

  /** Returns whether the call that is running on this thread has proved the secret. */
  static boolean callerHasSecret() {
    return PROVED.get();
  }

  @Override
  public Attributes transportReady(Attributes connection) {
    return connection.toBuilder().set(CONNECTION, new Connection()).build();
  }

  @Override
  public synchronized void transportTerminated(@Nullable Attributes connection) {
    if (connection != null) {
      unproved.remove(connection.get(CONNECTION));
    }
  }

  private ClusterSecret.@Nullable Key key() {
    ClusterSecret secret = network.secret();
    return secret == null ? null : secret.current();
  }

  private static Connection connectionOf(Attributes call) {
    return Objects.requireNonNull(call.get(CONNECTION));
  }

  BindableService service() {
    return new AuthenticationGrpc.AuthenticationImplBase() {
      @Override
      public void challenge(ChallengeRequest request, StreamObserver<ChallengeReply> response) {
        response.onNext(answer(request.getNonce(), CallAttributes.current()));
        response.onCompleted();
      }
    };
  }

  private ChallengeReply answer(ByteString callerNonce, Attributes call) {
    ClusterSecret.Key key = key();
    if (key == null) {
      return ChallengeReply.getDefaultInstance();
    }
    Connection connection = connectionOf(call);
    ByteString nonce = Objects.requireNonNullElseGet(connection.nonce, ClusterSecret::nonce);
    connection.nonce = nonce;
    String socket = ClusterSecret.addressOf(call.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR));
    return ChallengeReply.newBuilder()
        .addProofs(key.nodeProof(callerNonce, advertised.toString()))
        .addProofs(key.nodeProof(callerNonce, socket))
        .setNonce(nonce)
        .build();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (isProved(call.getAttributes(), headers)) {
      return Contexts.interceptCall(Context.current().withValue(PROVED, true), call, headers, next);
    }
    Status refusal = admitUnproved(call.getAttributes(), lastMode(call.getMethodDescriptor()));
    if (refusal.isOk()) {
      return next.startCall(call, headers);
    }
    call.close(refusal, new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private boolean isProved(Attributes call, Metadata headers) {
    ClusterSecret.Key key = key();
    ByteString nonce = connectionOf(call).nonce;
    byte[] proof = headers.get(ClusterSecret.PROOF_HEADER);
    return key != null
        && nonce != null
        && proof != null
        && ClusterSecret.matches(key.callerProof(nonce), proof);
  }

  /** Returns the last mode in which a method needs no proof. */
  private static Mode lastMode(MethodDescriptor<?, ?> method) {
    if (MethodAccess.ROLES
        .getOrDefault(method.getFullMethodName(), Set.of())
        .contains(Role.MONITOR)) {
      return Mode.REQUIRED;
    }
    return PeerGrpc.SERVICE_NAME.equals(method.getServiceName()) ? Mode.PEERS_ONLY : Mode.OPEN;
  }

  private synchronized Status admitUnproved(Attributes call, Mode lastMode) {
    if (mode.compareTo(lastMode) > 0) {
      return mode == Mode.REQUIRED
          ? Status.UNAUTHENTICATED.withDescription(ClusterSecret.ADVICE)
          : Status.FAILED_PRECONDITION.withDescription(
              "until this node has learned whether access control is on, it serves only callers"
                  + " that have its file "
                  + ClusterSecret.FILE_NAME);
    }
    unproved.merge(
        connectionOf(call),
        new Unproved(call, lastMode),
        (one, other) -> one.lastMode().compareTo(other.lastMode()) <= 0 ? one : other);
    return Status.OK;
  }
}
