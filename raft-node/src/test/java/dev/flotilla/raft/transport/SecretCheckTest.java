package dev.flotilla.raft.transport;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.common.net.CallAttributes;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.BootstrapReply;
import dev.flotilla.proto.admin.v1.BootstrapRequest;
import dev.flotilla.proto.client.v1.AuthenticationGrpc;
import dev.flotilla.proto.client.v1.ChallengeReply;
import dev.flotilla.proto.client.v1.ChallengeRequest;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.PeerGrpc;
import dev.flotilla.raft.transport.SecretCheck.Mode;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests both sides of the proofs of the cluster's secret, over sockets. */
@Timeout(60)
class SecretCheckTest {
  private static final String SECRET = "a".repeat(32);

  @TempDir private Path temp;

  private final Network network = new Network(1);
  private final List<Runnable> closers = new ArrayList<>();

  /** The proofs that the servers have received. */
  private final List<byte[]> proofs = new CopyOnWriteArrayList<>();

  private SecretCheck check;
  private int node;

  @BeforeEach
  void startNode() throws IOException {
    check = new SecretCheck(with(SECRET), new NodeAddress("n1.example", 7001));
    check.setMode(Mode.REQUIRED);
    node =
        start(
            server()
                .addTransportFilter(check)
                .intercept(check)
                .intercept(new CallAttributes())
                .addService(check.service()));
  }

  @AfterEach
  void stop() {
    closers.forEach(Runnable::run);
    network.close();
  }

  private Network with(String secret) throws IOException {
    Path file = Files.writeString(Files.createTempFile(temp, "secret", ""), secret + "\n");
    return network.withSecret(ClusterSecret.follow(file));
  }

  private ServerBuilder<?> server() {
    return network
        .serverBuilder(new InetSocketAddress("127.0.0.1", 0))
        .addService(new Bootstraps())
        .addService(new Echo())
        .intercept(
            new ServerInterceptor() {
              @Override
              public <Q, A> ServerCall.Listener<Q> interceptCall(
                  ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                byte[] proof = headers.get(ClusterSecret.PROOF_HEADER);
                if (proof != null) {
                  proofs.add(proof);
                }
                return next.startCall(call, headers);
              }
            });
  }

  private int start(ServerBuilder<?> builder) throws IOException {
    Server server = builder.build().start();
    closers.add(server::shutdownNow);
    return server.getPort();
  }

  private ManagedChannel channel(Network as, int port) {
    ManagedChannel channel =
        as.channelBuilder(new NodeAddress("127.0.0.1", port), as.nextLoop()).build();
    closers.add(channel::shutdownNow);
    return channel;
  }

  private static Code call(Channel channel) {
    try {
      var _ = AdminGrpc.newBlockingStub(channel).bootstrap(BootstrapRequest.getDefaultInstance());
      return Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  @Test
  void onlyTheSameSecretIsServed() throws IOException {
    ManagedChannel holder = channel(with(SECRET), node);
    assertThat(List.of(call(holder), call(holder))).containsOnly(Code.OK);
    assertThat(call(channel(network, node))).isEqualTo(Code.UNAUTHENTICATED);
    assertThat(call(channel(with("b".repeat(32)), node))).isEqualTo(Code.UNAUTHENTICATED);
  }

  @Test
  void anOpenNodeServesAnotherSecretAndNone() throws IOException {
    check.setMode(Mode.OPEN);
    assertThat(call(channel(network, node))).isEqualTo(Code.OK);
    assertThat(call(channel(with("b".repeat(32)), node))).isEqualTo(Code.OK);
    assertThat(proofs).isEmpty();
  }

  @Test
  void aProofIsValidOnItsOwnConnectionOnly() throws IOException {
    assertThat(call(channel(with(SECRET), node))).isEqualTo(Code.OK);
    Metadata replayed = new Metadata();
    replayed.put(ClusterSecret.PROOF_HEADER, proofs.getFirst());
    Channel other =
        ClientInterceptors.intercept(
            channel(network, node), MetadataUtils.newAttachHeadersInterceptor(replayed));
    assertThat(call(other)).isEqualTo(Code.UNAUTHENTICATED);
    var _ =
        AuthenticationGrpc.newBlockingStub(other).challenge(ChallengeRequest.getDefaultInstance());
    assertThat(call(other)).isEqualTo(Code.UNAUTHENTICATED);
  }

  @Test
  void aServerThatPassesTheChallengeOnGetsNoProof() throws IOException {
    ManagedChannel real = channel(network, node);
    BindableService relay =
        new AuthenticationGrpc.AuthenticationImplBase() {
          @Override
          public void challenge(ChallengeRequest request, StreamObserver<ChallengeReply> reply) {
            AuthenticationGrpc.newStub(real).challenge(request, reply);
          }
        };
    int other = start(server().addService(relay));
    Network caller = with(SECRET);
    assertThat(call(channel(caller, other))).isEqualTo(Code.OK);
    caller.requireSecret(true);
    assertThat(call(channel(caller, other))).isEqualTo(Code.UNAUTHENTICATED);
    assertThat(proofs).isEmpty();
  }

  @Test
  void aNodeOfThePreviousReleaseIsCalledUntilTheSecretIsRequired() throws IOException {
    Network caller = with(SECRET);
    ManagedChannel old = channel(caller, start(server()));
    Peer stream = new Peer(old);
    assertThat(stream.echoed.join()).isEqualTo(Code.OK);

    caller.requireSecret(true);

    assertThat(stream.ended.join()).isNotEqualTo(Code.OK);
    Awaitility.await().until(() -> call(old) == Code.UNAUTHENTICATED);
  }

  @Test
  void aStricterModeEndsOnlyTheStreamsThatItWouldRefuse() throws IOException {
    check.setMode(Mode.PEERS_ONLY);
    assertThat(call(channel(network, node))).isEqualTo(Code.FAILED_PRECONDITION);
    Peer anonymous = new Peer(channel(network, node));
    Peer holder = new Peer(channel(with(SECRET), node));
    assertThat(List.of(anonymous.echoed.join(), holder.echoed.join())).containsOnly(Code.OK);

    check.setMode(Mode.UNDECIDED);

    assertThat(anonymous.ended.join()).isEqualTo(Code.UNAVAILABLE);
    assertThat(new Peer(channel(network, node)).echoed.join()).isEqualTo(Code.FAILED_PRECONDITION);
    holder.out.onCompleted();
    assertThat(holder.ended.join()).isEqualTo(Code.OK);
  }

  @Test
  void anEmptyOrShortFileIsNoSecret() throws IOException {
    for (String text : List.of("", " \n", "changeme")) {
      Path file = Files.writeString(temp.resolve("weak"), text);
      assertThat(ClusterSecret.follow(file).current()).isNull();
      assertThatThrownBy(ClusterSecret.follow(file)::createIfAbsent)
          .hasMessageContaining("at least 32")
          .hasMessageNotContaining("changeme");
    }
  }

  @Test
  void aNewFileIsPrivateAndReachesTheOtherProcesses() throws IOException {
    Path file = temp.resolve(ClusterSecret.FILE_NAME);
    ClusterSecret other = ClusterSecret.follow(file);
    ClusterSecret.follow(file).createIfAbsent();
    String created = Files.readString(file);
    ClusterSecret.follow(file).createIfAbsent();

    assertThat(file).hasContent(created);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    Awaitility.await().until(() -> other.current() != null);
  }

  private static final class Bootstraps extends AdminGrpc.AdminImplBase {
    @Override
    public void bootstrap(BootstrapRequest request, StreamObserver<BootstrapReply> reply) {
      reply.onNext(BootstrapReply.getDefaultInstance());
      reply.onCompleted();
    }
  }

  private static final class Echo extends PeerGrpc.PeerImplBase {
    @Override
    public StreamObserver<MessageBatch> messages(StreamObserver<MessageBatch> replies) {
      return new StreamObserver<>() {
        @Override
        public void onNext(MessageBatch batch) {
          replies.onNext(batch);
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {
          replies.onCompleted();
        }
      };
    }
  }

  /** A stream that has sent one message. */
  private static final class Peer implements StreamObserver<MessageBatch> {
    final CompletableFuture<Code> echoed = new CompletableFuture<Code>().orTimeout(30, SECONDS);
    final CompletableFuture<Code> ended = new CompletableFuture<Code>().orTimeout(30, SECONDS);
    final StreamObserver<MessageBatch> out;

    Peer(Channel channel) {
      out = PeerGrpc.newStub(channel).messages(this);
      out.onNext(MessageBatch.getDefaultInstance());
    }

    @Override
    public void onNext(MessageBatch batch) {
      echoed.complete(Code.OK);
    }

    @Override
    public void onError(Throwable failure) {
      echoed.complete(Status.fromThrowable(failure).getCode());
      ended.complete(Status.fromThrowable(failure).getCode());
    }

    @Override
    public void onCompleted() {
      ended.complete(Code.OK);
    }
  }
}
