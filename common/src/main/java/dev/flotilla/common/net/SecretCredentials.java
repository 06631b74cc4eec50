package dev.flotilla.common.net;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.AuthenticationGrpc;
import dev.flotilla.proto.client.v1.ChallengeReply;
import dev.flotilla.proto.client.v1.ChallengeRequest;
import dev.flotilla.proto.client.v1.ClientGrpc;
import io.grpc.Attributes;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The caller's side of the proofs of the {@link ClusterSecret}, for one channel. The first call on
 * a connection waits for the node's proof. A node without the same secret gets no proof, but is
 * still called unless the secret is required.
 */
final class SecretCredentials implements ClientInterceptor {
  private record Proof(Attributes connection, ClusterSecret.Key key, ByteString value) {}

  private final ClusterSecret secret;
  private final NodeAddress address;
  private volatile @Nullable Proof last;

  SecretCredentials(ClusterSecret secret, NodeAddress address) {
    this.secret = secret;
    this.address = address;
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    ClusterSecret.Key key = secret.current();
    // The layout is public, and each request for it has a connection of its own.
    if (method.equals(ClientGrpc.getLayoutMethod())
        || (key == null && secret.beginUnprovedCall())) {
      return next.newCall(method, options);
    }
    CallCredentials credentials =
        new CallCredentials() {
          @Override
          public void applyRequestMetadata(
              RequestInfo call, Executor unused, MetadataApplier applier) {
            Attributes connection = call.getTransportAttrs();
            Proof known = last;
            if (key == null) {
              applier.fail(Status.UNAUTHENTICATED.withDescription(secret.file() + " is missing"));
            } else if (known != null
                && known.key().equals(key)
                && known.connection().equals(connection)) {
              applier.apply(headers(known));
            } else {
              new Challenge(connection, key, applier).send(next, options);
            }
          }
        };
    return next.newCall(method, options.withCallCredentials(credentials));
  }

  private static Metadata headers(Proof proof) {
    Metadata headers = new Metadata();
    headers.put(ClusterSecret.PROOF_HEADER, proof.value().toByteArray());
    return headers;
  }

  private final class Challenge implements StreamObserver<ChallengeReply> {
    private final ByteString nonce = ClusterSecret.nonce();
    private final Attributes connection;
    private final ClusterSecret.Key key;
    private final CallCredentials.MetadataApplier applier;
    private ChallengeReply reply = ChallengeReply.getDefaultInstance();

    Challenge(
        Attributes connection, ClusterSecret.Key key, CallCredentials.MetadataApplier applier) {
      this.connection = connection;
      this.key = key;
      this.applier = applier;
    }

    void send(Channel channel, CallOptions options) {
      ClientCalls.asyncUnaryCall(
          channel.newCall(
              AuthenticationGrpc.getChallengeMethod(),
              CallOptions.DEFAULT.withDeadline(options.getDeadline())),
          ChallengeRequest.newBuilder().setNonce(nonce).build(),
          this);
    }

    @Override
    public void onNext(ChallengeReply received) {
      reply = received;
    }

    @Override
    public void onError(Throwable failure) {
      Status status = Status.fromThrowable(failure);
      if (status.getCode() == Status.Code.UNIMPLEMENTED) {
        onCompleted(); // a node of the previous release
      } else {
        applier.fail(status);
      }
    }

    @Override
    public void onCompleted() {
      if (isNodeProved()) {
        Proof proof = new Proof(connection, key, key.callerProof(reply.getNonce()));
        last = proof;
        applier.apply(headers(proof));
      } else if (!secret.beginUnprovedCall()) {
        applier.fail(
            Status.UNAUTHENTICATED.withDescription(
                "%s does not have the secret that is in %s here"
                    .formatted(address, secret.file())));
      } else {
        applier.apply(new Metadata());
      }
    }

    /** The advertised address matches behind a proxy, and the socket's under any other name. */
    private boolean isNodeProved() {
      return Stream.of(
              address.toString(),
              ClusterSecret.addressOf(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)))
          .map(name -> key.nodeProof(nonce, name))
          .anyMatch(expected ->
              reply.getProofsList().stream()
                  .anyMatch(given -> ClusterSecret.matches(expected, given.toByteArray())));
    }
  }
}
